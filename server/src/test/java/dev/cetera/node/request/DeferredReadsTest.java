package dev.cetera.node.request;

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
import dev.cetera.node.engine.SteppedEngine.Kept;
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

    private static final ByteString FIRST = ByteString.copyFromUtf8("k");
    private static final ByteString END = ByteString.copyFromUtf8("l");

    private static final RangeRequest SORTED = RangeRequest.newBuilder()
            .setKey(FIRST)
            .setRangeEnd(END)
            .setSortTarget(RangeRequest.SortTarget.MOD)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .build();

    private static final TxnRequest PUT_AND_SORT = TxnRequest.newBuilder()
            .addSuccess(
                    RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(FIRST)))
            .addSuccess(RequestOp.newBuilder().setRequestRange(SORTED))
            .build();

    private final SteppedEngine member;
    private final LocalNode node;
    private final SortMemory memory;
    private final List<SortMemory.Grant> held = new ArrayList<>();

    DeferredReadsTest() throws Exception {
        member = SteppedEngine.started(new FakeDisk(1));
        for (int i = 0; i < KEYS; i++) {
            member.put("k" + i, "v".repeat(1_000));
        }
        member.settle();
        node = new LocalNode(member.engine, new BlockingExecutor(Runnable::run, member.fatal::add));
        memory = member.engine.sortMemory();
    }

    @AfterEach
    void nothingStaysOpen() throws Exception {
        try (member) {
            held.forEach(grant -> grant.release().run());
            assertThat(member.fatal).isEmpty();
            assertThat(memory.usedBytes()).isZero();
            assertThat(member.engine.machine().backend().transactions()).isZero();
        }
    }

    private void exhaustMemory() {
        for (var grant = memory.tryAcquire(Long.MAX_VALUE); grant != null; grant = memory.tryAcquire(Long.MAX_VALUE)) {
            held.add(grant);
        }
    }

    private long revision() {
        return member.engine.machine().store().view().revision();
    }

    @Test
    void aSortWaitsUntilMemoryIsReleased() throws Exception {
        exhaustMemory();
        var range = new Kept<RawRangeResponse>();
        var txn = new Kept<StreamedResponse<TxnResponse>>();
        node.range(SORTED, range);
        member.settle();
        node.txn(PUT_AND_SORT, txn);
        member.settle();
        member.pass(1_000);
        member.engine.timers().sweep();
        assertThat(range.isOpen() && txn.isOpen()).isTrue();

        held.removeLast().release().run();

        try (var ofRange = Objects.requireNonNull(range.values.getFirst().rest());
                var ofTxn = Objects.requireNonNull(txn.values.getFirst().rest())) {
            assertThat(ofRange.number()).isEqualTo(KEYS);
            assertThat(ofTxn.number()).isEqualTo(KEYS + 1);
        }
        assertThat(memory.refusals()).isZero();
    }

    @Test
    void aSortThatWaitsPastItsDeadlineIsRefusedCountedAndLogged() throws Exception {
        exhaustMemory();
        long before = revision();
        var txn = new Kept<StreamedResponse<TxnResponse>>();
        try (var log = new LogLines("etcdserver")) {
            node.txn(PUT_AND_SORT, txn);
            member.settle();
            member.pass(8_000);
            member.engine.timers().sweep();

            assertThat(log.lines).anyMatch(line -> line.contains("lack of memory: sorted ranges"));
        }
        assertThat(txn.refusals).containsExactly(Refusal.ANSWER_TOO_LARGE);
        assertThat(memory.refusals()).isEqualTo(1);
        assertThat(revision()).isEqualTo(before + 1);
    }

    @Test
    void descendingKeyOrderAndSmallSortsDoNotWait() throws Exception {
        exhaustMemory();
        var kept = new Kept<RawRangeResponse>();
        node.range(SORTED.toBuilder().setLimit(1).build(), kept);
        member.settle();
        node.range(SORTED.toBuilder().setSortTarget(RangeRequest.SortTarget.KEY).build(), kept);
        member.settle();

        assertThat(kept.values).extracting(RawRangeResponse::number).containsExactly(1L, (long) KEYS);
        Objects.requireNonNull(kept.values.getLast().rest()).close();
    }

    @Test
    void aStopRefusesTheSortsThatWait() throws Exception {
        exhaustMemory();
        var range = new Kept<RawRangeResponse>();
        node.range(SORTED, range);
        member.settle();

        member.engine.shutdown().rejectRequests();

        assertThat(range.refusals).containsExactly(Refusal.STOPPED);
    }

    @Test
    void anAppliedWriteIsNotReportedAsRejectedWhenTheWorkersAreBusy() throws Exception {
        var busy = new BlockingExecutor(
                _ -> {
                    throw new RejectedExecutionException();
                },
                member.fatal::add);
        var delete =
                DeleteRangeRequest.newBuilder().setKey(FIRST).setRangeEnd(END).setPrevKv(true);
        var kept = new Kept<StreamedResponse<DeleteRangeResponse>>();
        new LocalNode(member.engine, busy).deleteRange(delete.build(), kept);
        member.settle();

        assertThat(kept.refusals).containsExactly(Refusal.ANSWER_TOO_LARGE);
    }
}
