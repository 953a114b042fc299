package dev.cetera.node.request;

import static dev.cetera.rpc.GrpcRequests.putOp;
import static dev.cetera.rpc.GrpcRequests.rangeOp;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.disk.FakeDisk;
import dev.cetera.logs.LogLines;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.StreamedRange;
import dev.cetera.node.StreamedResponse;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.schema.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// The handling of key-value requests before they are proposed.
class KeyRequestsTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    /// Puts the key and reads it at a revision.
    private static TxnRequest.Builder txn(long revision, long lease) {
        return TxnRequest.newBuilder()
                .addSuccess(putOp(PutRequest.newBuilder().setKey(KEY).setLease(lease)))
                .addSuccess(rangeOp(RangeRequest.newBuilder().setKey(KEY).setRevision(revision)));
    }

    private static RecordingCallback<StreamedResponse<TxnResponse>> executeTxn(
            SteppedEngine member, TxnRequest.Builder request) throws Exception {
        var localNode = new LocalNode(member.engine, new BlockingExecutor(Runnable::run, member.fatalErrors::add));
        var callback = new RecordingCallback<StreamedResponse<TxnResponse>>();
        localNode.txn(request.build(), callback);
        member.runUntilIdle();
        assertThat(member.fatalErrors).isEmpty();
        return callback;
    }

    /// Go members would leave out the range, and make the change.
    @Test
    void txnWithCompactedOrFutureRevisionIsNotProposed() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1))) {
            member.put("key", "1");
            member.put("key", "2");
            member.compact(3);
            member.runUntilIdle();
            long appliedIndex = member.engine.state().appliedIndex();

            assertThat(executeTxn(member, txn(2, 0)).refusals).containsExactly(Refusal.COMPACTED);
            assertThat(executeTxn(member, txn(4, 0)).refusals).containsExactly(Refusal.FUTURE_REVISION);
            assertThat(member.engine.state().appliedIndex()).isEqualTo(appliedIndex);

            assertThat(executeTxn(member, txn(4, 9)).refusals)
                    .as("what is wrong with a put comes first")
                    .containsExactly(Refusal.LEASE_NOT_FOUND);
            assertThat(executeTxn(member, txn(3, 0)).values)
                    .singleElement()
                    .satisfies(response -> assertThat(
                                    response.message().getHeader().getRevision())
                            .isEqualTo(4));
        }
    }

    /// It is what "create unless it is there" looks like in JSON.
    @Test
    void compareWithoutValueIsProposedWithExplicitZero() {
        var version = Compare.newBuilder().setKey(KEY).setTarget(Compare.CompareTarget.VERSION);
        var value = Compare.newBuilder().setKey(KEY).setTarget(Compare.CompareTarget.VALUE);
        var explicit = TxnRequest.newBuilder()
                .addCompare(version.clone().setVersion(0))
                .addCompare(value.clone().setValue(ByteString.EMPTY))
                .addCompare(version.clone().setVersion(3))
                .build();
        var implicit = explicit.toBuilder().setCompare(0, version).setCompare(1, value);
        assertThat(KeyRequests.withExplicitCompareValues(implicit.build()))
                .isEqualTo(explicit)
                .isNotEqualTo(implicit.build());
        assertThat(KeyRequests.withExplicitCompareValues(explicit)).isSameAs(explicit);
        var wrongValueField = explicit.toBuilder().setCompare(0, version.clone().setCreateRevision(5));
        assertThat(KeyRequests.withExplicitCompareValues(wrongValueField.build()))
                .isEqualTo(explicit);
    }

    private static RangeRequest.Builder rangeWithLimit(long limit) {
        return RangeRequest.newBuilder()
                .setKey(KEY)
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .setLimit(limit);
    }

    /// Returns whether a range completes before any worker has run.
    private static boolean isReadInline(SteppedEngine member, RangeRequest.Builder request) throws Exception {
        var queuedJobs = new ArrayList<Runnable>();
        var localNode = new LocalNode(member.engine, new BlockingExecutor(queuedJobs::add, member.fatalErrors::add));
        var callback = new RecordingCallback<RawRangeResponse>();
        localNode.range(request.build(), callback);
        boolean inline = !callback.isPending();
        queuedJobs.forEach(Runnable::run);
        assertThat(callback.values).hasSize(1);
        assertThat(member.fatalErrors).isEmpty();
        return inline;
    }

    /// Sends a request that waits 150 ms for a worker.
    private static void runSlowly(SteppedEngine member, Consumer<LocalNode> operation) {
        var queuedJobs = new ArrayList<Runnable>();
        operation.accept(new LocalNode(member.engine, new BlockingExecutor(queuedJobs::add, member.fatalErrors::add)));
        member.advanceTime(150);
        queuedJobs.forEach(Runnable::run);
        assertThat(member.fatalErrors).isEmpty();
    }

    @Test
    void slowReadsAreLoggedOnSuccessAndFailure() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1));
                var log = new LogLines("etcdserver")) {
            member.put("key", "1");
            member.runUntilIdle();
            var txn = TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestRange(rangeWithLimit(0)))
                    .build();
            runSlowly(member, localNode -> localNode.range(rangeWithLimit(0).build(), new RecordingCallback<>()));
            runSlowly(
                    member,
                    localNode ->
                            localNode.range(rangeWithLimit(0).setRevision(9).build(), new RecordingCallback<>()));
            runSlowly(member, localNode -> localNode.txn(txn, new RecordingCallback<>()));
            var rangeText = "key:\\\"key\\\" range_end:\\\"l\\\" ";
            var suffix = "\" took too long (150ms) to execute";
            assertThat(log.lines).hasSize(3);
            assertThat(log.lines.get(0))
                    .isEqualTo("read-only range request \"" + rangeText
                            + "\" with result \"range_response_count:1 size:22" + suffix);
            assertThat(log.lines.get(1))
                    .isEqualTo("read-only range request \"" + rangeText + "revision:9 \" with result \"error:"
                            + Refusal.FUTURE_REVISION.text() + suffix);
            assertThat(log.lines.get(2))
                    .startsWith("read-only range request \"success:<request_range:<" + rangeText
                            + "> > \" with result \"responses:<range_response_count:1> size:")
                    .endsWith(suffix);
        }
    }

    /// The calling thread may be the event loop that also sends heartbeats.
    @Test
    void onlySmallRangesAreReadOnTheCallingThread() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1))) {
            member.put("key", "1");
            member.runUntilIdle();

            assertThat(isReadInline(member, RangeRequest.newBuilder().setKey(KEY)))
                    .isTrue();
            assertThat(isReadInline(
                            member, RangeRequest.newBuilder().setKey(KEY).setRevision(2)))
                    .isTrue();
            assertThat(isReadInline(member, rangeWithLimit(0).setCountOnly(true)))
                    .isTrue();
            assertThat(isReadInline(member, rangeWithLimit(16))).isTrue();

            assertThat(isReadInline(member, rangeWithLimit(16).setSortOrder(RangeRequest.SortOrder.DESCEND)))
                    .isTrue();
            assertThat(isReadInline(member, rangeWithLimit(17))).isFalse();
            assertThat(isReadInline(member, rangeWithLimit(0))).isFalse();
            assertThat(isReadInline(member, rangeWithLimit(1).setRevision(2))).isFalse();
            assertThat(isReadInline(member, rangeWithLimit(0).setRevision(2).setCountOnly(true)))
                    .isFalse();
        }
    }

    private static int nextChunkSize(StreamedRange stream) {
        var chunk = new RecordingCallback<List<KeyValue>>();
        stream.readNext(1, chunk);
        return chunk.values.getFirst().size();
    }

    @Test
    void streamedRangeLastsUntilItIsClosed() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1))) {
            for (int i = 0; i < 5; i++) {
                member.put("key" + i, "v".repeat(100_000));
            }
            member.runUntilIdle();
            var localNode = new LocalNode(member.engine, new BlockingExecutor(Runnable::run, member.fatalErrors::add));
            var callback = new RecordingCallback<RawRangeResponse>();
            localNode.range(rangeWithLimit(0).build(), callback);
            localNode.range(
                    rangeWithLimit(0)
                            .setSortOrder(RangeRequest.SortOrder.DESCEND)
                            .setSortTarget(RangeRequest.SortTarget.MOD)
                            .build(),
                    callback);
            var streams = callback.values.stream()
                    .map(response -> Objects.requireNonNull(response.stream()))
                    .toList();
            assertThat(streams)
                    .hasSize(2)
                    .allSatisfy(stream -> assertThat(nextChunkSize(stream)).isEqualTo(1));
            member.advanceTime(700_000);
            assertThat(streams)
                    .allSatisfy(stream -> assertThat(nextChunkSize(stream)).isEqualTo(1));
            streams.forEach(StreamedRange::close);
            assertThat(streams)
                    .allSatisfy(stream -> assertThat(nextChunkSize(stream)).isZero());
            assertThat(member.engine.machine().responseBudget().reservedBytes()).isZero();
            assertThat(member.fatalErrors).isEmpty();
        }
    }

    /// "Do I still hold this lock?"
    @Test
    void compareOnlyTxnIsLinearizableOnPartitionedFollower() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            cluster.partition(follower);
            var localNode = new LocalNode(follower.engine(), new BlockingExecutor(Runnable::run, error -> {
                throw new AssertionError(error);
            }));
            var callback = new RecordingCallback<StreamedResponse<TxnResponse>>();
            localNode.txn(
                    TxnRequest.newBuilder()
                            .addCompare(Compare.newBuilder().setKey(KEY))
                            .build(),
                    callback);
            cluster.runUntilIdle();
            assertThat(callback.isPending()).isTrue();
            cluster.heal();
            cluster.advanceTime(1_000);
            assertThat(callback.isPending()).isFalse();
        }
    }
}
