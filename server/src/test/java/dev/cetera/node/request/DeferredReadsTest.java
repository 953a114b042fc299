package dev.cetera.node.request;

import static dev.cetera.rpc.GrpcRequests.putOp;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.disk.FakeDisk;
import dev.cetera.logs.LogLines;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.SortMemory;
import dev.cetera.node.StreamedResponse;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests that responses wait for the memory of their sorts, and release the store on every path.
final class DeferredReadsTest {
    /// Enough for a sort to need a reservation, and for the result to be streamed.
    private static final int KEYS = 300;

    private static final ByteString FIRST_KEY = ByteString.copyFromUtf8("k");
    private static final ByteString RANGE_END = ByteString.copyFromUtf8("l");

    private static final RangeRequest SORTED = RangeRequest.newBuilder()
            .setKey(FIRST_KEY)
            .setRangeEnd(RANGE_END)
            .setSortTarget(RangeRequest.SortTarget.MOD)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .build();

    private static final TxnRequest PUT_AND_SORT = TxnRequest.newBuilder()
            .addSuccess(putOp(PutRequest.newBuilder().setKey(FIRST_KEY)))
            .addSuccess(RequestOp.newBuilder().setRequestRange(SORTED))
            .build();

    private final SteppedEngine member;
    private final LocalNode node;
    private final SortMemory memory;
    private final List<SortMemory.Grant> heldGrants = new ArrayList<>();

    DeferredReadsTest() throws Exception {
        member = SteppedEngine.started(new FakeDisk(1));
        for (int i = 0; i < KEYS; i++) {
            member.put("k" + i, "v".repeat(1_000));
        }
        member.runUntilIdle();
        node = new LocalNode(member.engine, new BlockingExecutor(Runnable::run, member.fatalErrors::add));
        memory = member.engine.sortMemory();
    }

    @AfterEach
    void assertNoLeaks() throws Exception {
        try (member) {
            heldGrants.forEach(grant -> grant.release().run());
            assertThat(member.fatalErrors).isEmpty();
            assertThat(memory.usedBytes()).isZero();
            assertThat(member.engine.machine().backend().openTransactions()).isZero();
        }
    }

    private void exhaustMemory() {
        for (var grant = memory.tryAcquire(Long.MAX_VALUE); grant != null; grant = memory.tryAcquire(Long.MAX_VALUE)) {
            heldGrants.add(grant);
        }
    }

    private long revision() {
        return member.engine.machine().store().view().revision();
    }

    @Test
    void aSortWaitsUntilMemoryIsReleased() throws Exception {
        exhaustMemory();
        var range = new RecordingCallback<RawRangeResponse>();
        var txn = new RecordingCallback<StreamedResponse<TxnResponse>>();
        node.range(SORTED, range);
        member.runUntilIdle();
        node.txn(PUT_AND_SORT, txn);
        member.runUntilIdle();
        member.advanceTime(1_000);
        member.engine.timers().sweep();
        assertThat(range.isPending() && txn.isPending()).isTrue();

        heldGrants.removeLast().release().run();

        try (var rangeStream = Objects.requireNonNull(range.values.getFirst().stream());
                var txnStream = Objects.requireNonNull(txn.values.getFirst().stream())) {
            assertThat(rangeStream.kvCount()).isEqualTo(KEYS);
            assertThat(txnStream.kvCount()).isEqualTo(KEYS + 1);
        }
        assertThat(memory.refusals()).isZero();
    }

    @Test
    void aSortThatWaitsPastItsDeadlineIsRefusedCountedAndLogged() throws Exception {
        exhaustMemory();
        long revisionBefore = revision();
        var txn = new RecordingCallback<StreamedResponse<TxnResponse>>();
        try (var log = new LogLines("etcdserver")) {
            node.txn(PUT_AND_SORT, txn);
            member.runUntilIdle();
            member.advanceTime(8_000);
            member.engine.timers().sweep();

            assertThat(log.lines).anyMatch(line -> line.contains("lack of memory: sorted ranges"));
        }
        assertThat(txn.refusals).containsExactly(Refusal.ANSWER_TOO_LARGE);
        assertThat(memory.refusals()).isEqualTo(1);
        assertThat(revision()).isEqualTo(revisionBefore + 1);
    }

    @Test
    void descendingKeyOrderAndSmallSortsDoNotWait() throws Exception {
        exhaustMemory();
        var callback = new RecordingCallback<RawRangeResponse>();
        node.range(SORTED.toBuilder().setLimit(1).build(), callback);
        member.runUntilIdle();
        node.range(SORTED.toBuilder().setSortTarget(RangeRequest.SortTarget.KEY).build(), callback);
        member.runUntilIdle();

        assertThat(callback.values).extracting(RawRangeResponse::kvCount).containsExactly(1L, (long) KEYS);
        Objects.requireNonNull(callback.values.getLast().stream()).close();
    }

    @Test
    void unreadListsLeaveMostOfTheMemoryToSorts() throws Exception {
        var callback = new RecordingCallback<RawRangeResponse>();
        node.range(SORTED.toBuilder().setSortTarget(RangeRequest.SortTarget.KEY).build(), callback);
        member.runUntilIdle();
        try (var _ = Objects.requireNonNull(callback.values.getFirst().stream())) {
            long listBytes = memory.usedBytes();
            assertThat(listBytes).isPositive();

            long rest = memory.limitBytes() / 8 - listBytes;
            assertThat(memory.spare().tryReserve(rest + 1)).isFalse();
            assertThat(memory.spare().tryReserve(rest)).isTrue();
            memory.spare().release(rest);
        }
    }

    @Test
    void shutdownFailsWaitingSortsWithStopped() throws Exception {
        exhaustMemory();
        var range = new RecordingCallback<RawRangeResponse>();
        node.range(SORTED, range);
        member.runUntilIdle();

        member.engine.shutdown().rejectRequests();

        assertThat(range.refusals).containsExactly(Refusal.STOPPED);
    }

    @Test
    void anAppliedWriteIsNotReportedAsRejectedWhenTheWorkersAreBusy() throws Exception {
        var rejectingExecutor = new BlockingExecutor(
                _ -> {
                    throw new RejectedExecutionException();
                },
                member.fatalErrors::add);
        var delete = DeleteRangeRequest.newBuilder()
                .setKey(FIRST_KEY)
                .setRangeEnd(RANGE_END)
                .setPrevKv(true);
        var callback = new RecordingCallback<StreamedResponse<DeleteRangeResponse>>();
        new LocalNode(member.engine, rejectingExecutor).deleteRange(delete.build(), callback);
        member.runUntilIdle();

        assertThat(callback.refusals).containsExactly(Refusal.ANSWER_TOO_LARGE);
    }
}
