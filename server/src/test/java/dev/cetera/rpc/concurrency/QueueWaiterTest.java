package dev.cetera.rpc.concurrency;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare.CompareTarget;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.rpc.InProcessChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/// Tests the lock service against a KV service whose responses the test sends, so nothing blocks.
final class QueueWaiterTest {
    private static final LockRequest REQUEST = LockRequest.newBuilder()
            .setName(ByteString.copyFromUtf8("m"))
            .setLease(7)
            .build();

    /// The transactions that await a response.
    private final Queue<Asked> asked = new ArrayDeque<>();

    private final InProcessChannel locks = new InProcessChannel();

    private record Asked(TxnRequest request, StreamObserver<TxnResponse> answer) {
        void answer(TxnResponse response) {
            answer.onNext(response);
            answer.onCompleted();
        }

        boolean deletes() {
            return request.getSuccess(0).hasRequestDeleteRange();
        }
    }

    QueueWaiterTest() {
        var store = new InProcessChannel();
        store.serve(new Services(List.of(
                new KVGrpc.KVImplBase() {
                    @Override
                    public void txn(TxnRequest request, StreamObserver<TxnResponse> answer) {
                        asked.add(new Asked(request, answer));
                    }
                }.bindService())));
        locks.serve(new Services(ConcurrencyServices.definitions(store)));
    }

    private static ResponseOp createdAt(long revision) {
        return one(KeyValue.newBuilder().setCreateRevision(revision));
    }

    private static ResponseOp one(KeyValue.Builder kv) {
        return ResponseOp.newBuilder()
                .setResponseRange(RangeResponse.newBuilder().addKvs(kv))
                .build();
    }

    /// Returns the response for a key that already existed.
    private static TxnResponse found(long own, long first) {
        return TxnResponse.newBuilder()
                .addResponses(createdAt(own))
                .addResponses(createdAt(first))
                .build();
    }

    /// Returns the response for a key that already existed and was rewritten at a revision.
    private static TxnResponse found(long own, long first, long written) {
        return found(own, first).toBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(written))
                .build();
    }

    @Test
    void whoGivesUpDoesNotTakeTheLockFromAnotherCallWithTheSameLease() {
        var lock = LockGrpc.newFutureStub(locks.channel()).lock(REQUEST);
        var entering = asked.remove();
        lock.cancel(true);
        entering.answer(found(5, 5));
        assertThat(asked).isEmpty();
    }

    @Test
    void whoGivesUpBehindSomebodyElseLeaves() {
        var lock = LockGrpc.newFutureStub(locks.channel()).lock(REQUEST);
        var entering = asked.remove();
        lock.cancel(true);
        entering.answer(found(5, 3));
        assertThat(asked.remove().deletes()).isTrue();
    }

    @Test
    void aFailureIsToldWhenTheKeyIsGone() {
        var lock = LockGrpc.newFutureStub(locks.channel()).lock(REQUEST);
        asked.remove().answer(found(5, 3));
        asked.remove()
                .answer()
                .onError(Status.UNAVAILABLE.withDescription("no leader").asRuntimeException());
        var leaving = asked.remove();
        assertThat(leaving.deletes()).isTrue();
        assertThat(lock.isDone()).isFalse();
        leaving.answer(TxnResponse.newBuilder().setSucceeded(true).build());
        assertThat(lock.isDone()).isTrue();
    }

    @Test
    void whoGivesUpLeavesTheKeyToACallThatHasEnteredSince() {
        var lock = LockGrpc.newFutureStub(locks.channel()).lock(REQUEST);
        var entering = asked.remove();
        var put = entering.request().getFailure(2).getRequestPut();
        assertThat(put.getIgnoreValue() && put.getIgnoreLease()).isTrue();
        lock.cancel(true);
        entering.answer(found(5, 3, 12));
        var leaving = asked.remove();
        assertThat(leaving.deletes()).isTrue();
        var onlyWhen = leaving.request().getCompare(0);
        assertThat(onlyWhen.getTarget()).isEqualTo(CompareTarget.MOD);
        assertThat(onlyWhen.getModRevision()).isEqualTo(12);
    }

    @Test
    void aKeyThatAnotherCallWroteLastIsWrittenBeforeTheClientIsToldThatItHasTheLock() {
        var lock = LockGrpc.newFutureStub(locks.channel()).lock(REQUEST);
        asked.remove().answer(found(5, 3, 12));
        var nobody = ResponseOp.newBuilder().setResponseRange(RangeResponse.getDefaultInstance());
        asked.remove()
                .answer(TxnResponse.newBuilder()
                        .addResponses(nobody)
                        .addResponses(
                                one(KeyValue.newBuilder().setCreateRevision(5).setModRevision(13)))
                        .build());
        assertThat(lock.isDone()).isFalse();
        var claim = asked.remove();
        assertThat(claim.request().getSuccess(0).hasRequestPut()).isTrue();
        claim.answer(TxnResponse.newBuilder().setSucceeded(true).build());
        assertThat(lock.isDone()).isTrue();
        assertThat(asked).isEmpty();
    }

    @Test
    void whoGivesUpAFreeLockLeavesIt() {
        var lock = LockGrpc.newFutureStub(locks.channel()).lock(REQUEST);
        var entering = asked.remove();
        lock.cancel(true);
        entering.answer(TxnResponse.newBuilder()
                .setSucceeded(true)
                .setHeader(ResponseHeader.newBuilder().setRevision(12))
                .addResponses(ResponseOp.getDefaultInstance())
                .addResponses(createdAt(12))
                .build());
        var leaving = asked.remove();
        assertThat(leaving.deletes()).isTrue();
        assertThat(leaving.request().getCompare(0).getModRevision()).isEqualTo(12);
    }
}
