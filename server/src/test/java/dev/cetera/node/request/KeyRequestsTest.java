package dev.cetera.node.request;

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
import dev.cetera.node.engine.SteppedEngine.Kept;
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
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(KEY).setLease(lease)))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(KEY).setRevision(revision)));
    }

    private static Kept<StreamedResponse<TxnResponse>> ask(SteppedEngine member, TxnRequest.Builder request)
            throws Exception {
        var localNode = new LocalNode(member.engine, new BlockingExecutor(Runnable::run, member.fatal::add));
        var kept = new Kept<StreamedResponse<TxnResponse>>();
        localNode.txn(request.build(), kept);
        member.settle();
        assertThat(member.fatal).isEmpty();
        return kept;
    }

    /// Go members would leave out the range, and make the change.
    @Test
    void aTransactionThatReadsWhatCannotBeReadIsNotProposed() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1))) {
            member.put("key", "1");
            member.put("key", "2");
            member.compact(3);
            member.settle();
            long applied = member.engine.state().appliedIndex();

            assertThat(ask(member, txn(2, 0)).refusals).containsExactly(Refusal.COMPACTED);
            assertThat(ask(member, txn(4, 0)).refusals).containsExactly(Refusal.FUTURE_REVISION);
            assertThat(member.engine.state().appliedIndex()).isEqualTo(applied);

            assertThat(ask(member, txn(4, 9)).refusals)
                    .as("what is wrong with a put comes first")
                    .containsExactly(Refusal.LEASE_NOT_FOUND);
            assertThat(ask(member, txn(3, 0)).values)
                    .singleElement()
                    .satisfies(done ->
                            assertThat(done.message().getHeader().getRevision()).isEqualTo(4));
        }
    }

    /// It is what "create unless it is there" looks like in JSON.
    @Test
    void aComparisonWithNothingIsProposedAsOneWithZero() {
        var version = Compare.newBuilder().setKey(KEY).setTarget(Compare.CompareTarget.VERSION);
        var value = Compare.newBuilder().setKey(KEY).setTarget(Compare.CompareTarget.VALUE);
        var whole = TxnRequest.newBuilder()
                .addCompare(version.clone().setVersion(0))
                .addCompare(value.clone().setValue(ByteString.EMPTY))
                .addCompare(version.clone().setVersion(3))
                .build();
        var partly = whole.toBuilder().setCompare(0, version).setCompare(1, value);
        assertThat(KeyRequests.spelledOut(partly.build())).isEqualTo(whole).isNotEqualTo(partly.build());
        assertThat(KeyRequests.spelledOut(whole)).isSameAs(whole);
        var mistaken = whole.toBuilder().setCompare(0, version.clone().setCreateRevision(5));
        assertThat(KeyRequests.spelledOut(mistaken.build())).isEqualTo(whole);
    }

    private static RangeRequest.Builder list(long limit) {
        return RangeRequest.newBuilder()
                .setKey(KEY)
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .setLimit(limit);
    }

    /// Returns whether a range completes before any worker has run.
    private static boolean isReadInPlace(SteppedEngine member, RangeRequest.Builder request) throws Exception {
        var workers = new ArrayList<Runnable>();
        var localNode = new LocalNode(member.engine, new BlockingExecutor(workers::add, member.fatal::add));
        var kept = new Kept<RawRangeResponse>();
        localNode.range(request.build(), kept);
        boolean inPlace = !kept.isOpen();
        workers.forEach(Runnable::run);
        assertThat(kept.values).hasSize(1);
        assertThat(member.fatal).isEmpty();
        return inPlace;
    }

    /// Sends a request that waits 150 ms for a worker.
    private static void askSlowly(SteppedEngine member, Consumer<LocalNode> asks) {
        var workers = new ArrayList<Runnable>();
        asks.accept(new LocalNode(member.engine, new BlockingExecutor(workers::add, member.fatal::add)));
        member.pass(150);
        workers.forEach(Runnable::run);
        assertThat(member.fatal).isEmpty();
    }

    @Test
    void slowReadsAreToldOfWhateverBecomesOfThem() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1));
                var log = new LogLines("etcdserver")) {
            member.put("key", "1");
            member.settle();
            var txn = TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestRange(list(0)))
                    .build();
            askSlowly(member, localNode -> localNode.range(list(0).build(), new Kept<>()));
            askSlowly(
                    member, localNode -> localNode.range(list(0).setRevision(9).build(), new Kept<>()));
            askSlowly(member, localNode -> localNode.txn(txn, new Kept<>()));
            var range = "key:\\\"key\\\" range_end:\\\"l\\\" ";
            var end = "\" took too long (150ms) to execute";
            assertThat(log.lines).hasSize(3);
            assertThat(log.lines.get(0))
                    .isEqualTo("read-only range request \"" + range + "\" with result \"range_response_count:1 size:22"
                            + end);
            assertThat(log.lines.get(1))
                    .isEqualTo("read-only range request \"" + range + "revision:9 \" with result \"error:"
                            + Refusal.FUTURE_REVISION.text() + end);
            assertThat(log.lines.get(2))
                    .startsWith("read-only range request \"success:<request_range:<" + range
                            + "> > \" with result \"responses:<range_response_count:1> size:")
                    .endsWith(end);
        }
    }

    /// The calling thread may be the event loop that also sends heartbeats.
    @Test
    void onlyWhatSurelyIsSmallIsReadWhereItIsAskedFor() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1))) {
            member.put("key", "1");
            member.settle();

            assertThat(isReadInPlace(member, RangeRequest.newBuilder().setKey(KEY)))
                    .isTrue();
            assertThat(isReadInPlace(
                            member, RangeRequest.newBuilder().setKey(KEY).setRevision(2)))
                    .isTrue();
            assertThat(isReadInPlace(member, list(0).setCountOnly(true))).isTrue();
            assertThat(isReadInPlace(member, list(16))).isTrue();

            assertThat(isReadInPlace(member, list(16).setSortOrder(RangeRequest.SortOrder.DESCEND)))
                    .isTrue();
            assertThat(isReadInPlace(member, list(17))).isFalse();
            assertThat(isReadInPlace(member, list(0))).isFalse();
            assertThat(isReadInPlace(member, list(1).setRevision(2))).isFalse();
            assertThat(isReadInPlace(member, list(0).setRevision(2).setCountOnly(true)))
                    .isFalse();
        }
    }

    private static int readsOn(StreamedRange list) {
        var piece = new Kept<List<KeyValue>>();
        list.next(1, piece);
        return piece.values.getFirst().size();
    }

    /// An open stream keeps the backend from reusing pages, and holds the memory of its sort.
    @Test
    void aLongListEndsForWhomeverReadsItTooSlowly() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1))) {
            for (int i = 0; i < 5; i++) {
                member.put("key" + i, "v".repeat(100_000));
            }
            member.settle();
            var localNode = new LocalNode(member.engine, new BlockingExecutor(Runnable::run, member.fatal::add));
            var kept = new Kept<RawRangeResponse>();
            localNode.range(list(0).build(), kept);
            localNode.range(
                    list(0).setSortOrder(RangeRequest.SortOrder.DESCEND)
                            .setSortTarget(RangeRequest.SortTarget.MOD)
                            .build(),
                    kept);
            var lists = kept.values.stream()
                    .map(answer -> Objects.requireNonNull(answer.rest()))
                    .toList();
            assertThat(lists)
                    .hasSize(2)
                    .allSatisfy(list -> assertThat(readsOn(list)).isEqualTo(1));
            member.pass(601_000); // 500 kB may take two seconds more than ten minutes
            assertThat(lists).allSatisfy(list -> assertThat(readsOn(list)).isEqualTo(1));
            member.pass(2_000);
            assertThat(lists).allSatisfy(list -> assertThat(readsOn(list)).isZero());
            assertThat(member.engine.machine().room().taken()).isZero();
            assertThat(member.fatal).isEmpty();
        }
    }

    /// "Do I still hold this lock?"
    @Test
    void aTransactionThatOnlyComparesIsNotAnsweredByWhoeverIsCutOff() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            cluster.cutOff(follower);
            var localNode = new LocalNode(follower.engine(), new BlockingExecutor(Runnable::run, broken -> {
                throw new AssertionError(broken);
            }));
            var kept = new Kept<StreamedResponse<TxnResponse>>();
            localNode.txn(
                    TxnRequest.newBuilder()
                            .addCompare(Compare.newBuilder().setKey(KEY))
                            .build(),
                    kept);
            cluster.settle();
            assertThat(kept.isOpen()).isTrue();
            cluster.heal();
            cluster.pass(1_000);
            assertThat(kept.isOpen()).isFalse();
        }
    }
}
