package dev.cetera.rpc.concurrency;

import static dev.cetera.rpc.GrpcRequests.lockRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare.CompareTarget;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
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
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the lock service against a KV service whose responses the test sends, so nothing blocks.
final class QueueWaiterTest {
    private static final LockRequest REQUEST = lockRequest(ByteString.copyFromUtf8("m"), 7);

    /// The transactions that await a response.
    private final Queue<PendingTxn> pendingTxns = new ArrayDeque<>();

    private final InProcessChannel locks = new InProcessChannel();

    private record PendingTxn(TxnRequest request, StreamObserver<TxnResponse> responseObserver) {
        void respond(TxnResponse response) {
            responseObserver.onNext(response);
            responseObserver.onCompleted();
        }

        boolean isDelete() {
            return request.getSuccess(0).hasRequestDeleteRange();
        }
    }

    QueueWaiterTest() {
        var store = new InProcessChannel();
        store.serve(new ListHandlerRegistry(List.of(
                new KVGrpc.KVImplBase() {
                    @Override
                    public void txn(TxnRequest request, StreamObserver<TxnResponse> responseObserver) {
                        pendingTxns.add(new PendingTxn(request, responseObserver));
                    }

                    // The key that was created at revision 5 is the owner from revision 9 on.
                    @Override
                    public void range(RangeRequest request, StreamObserver<RangeResponse> responseObserver) {
                        responseObserver.onNext(
                                createdAt(request.getRevision() < 9 ? 3 : 5).getResponseRange());
                        responseObserver.onCompleted();
                    }
                }.bindService())));
        locks.serve(new ListHandlerRegistry(ConcurrencyServices.definitions(store)));
    }

    private static ResponseOp createdAt(long revision) {
        return rangeResponse(KeyValue.newBuilder().setCreateRevision(revision));
    }

    private static ResponseOp rangeResponse(KeyValue.Builder kv) {
        return ResponseOp.newBuilder()
                .setResponseRange(RangeResponse.newBuilder().addKvs(kv))
                .build();
    }

    /// Returns the response for a key that already existed.
    private static TxnResponse existingKeyResponse(long ownCreateRevision, long ownerCreateRevision) {
        return TxnResponse.newBuilder()
                .addResponses(createdAt(ownCreateRevision))
                .addResponses(createdAt(ownerCreateRevision))
                .build();
    }

    /// Returns the response for a key that already existed and was rewritten at a revision.
    private static TxnResponse existingKeyResponse(
            long ownCreateRevision, long ownerCreateRevision, long writeRevision) {
        return existingKeyResponse(ownCreateRevision, ownerCreateRevision).toBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(writeRevision))
                .build();
    }

    /// Starts a call that finds its key waiting, and is about to rewrite it.
    private Future<?> lockExistingKey() {
        var lock = LockGrpc.newFutureStub(locks.channel()).lock(REQUEST);
        pendingTxns.remove().respond(existingKeyResponse(5, 3));
        return lock;
    }

    /// The last writer may still delete the key if it created the key, or rewrote it while it waited.
    @ParameterizedTest
    @CsvSource({"1, 5, true", "2, 8, true", "2, 9, false"})
    void ownerRewritesItsKeyUnlessTheLastWriterKeepsIt(long version, long modRevision, boolean rewrites) {
        var lock = LockGrpc.newFutureStub(locks.channel()).lock(REQUEST);
        var key = rangeResponse(KeyValue.newBuilder()
                .setCreateRevision(5)
                .setModRevision(modRevision)
                .setVersion(version));
        pendingTxns
                .remove()
                .respond(TxnResponse.newBuilder()
                        .addResponses(key)
                        .addResponses(key)
                        .build());

        assertThat(lock.isDone()).isEqualTo(!rewrites);
        assertThat(pendingTxns)
                .hasSize(rewrites ? 1 : 0)
                .allMatch(txn -> txn.request().getFailure(2).hasRequestPut());
    }

    @Test
    void canceledCallKeepsALockHeldByAnotherCallWithItsLease() {
        var lock = lockExistingKey();
        var putTxn = pendingTxns.remove();
        lock.cancel(true);
        putTxn.respond(existingKeyResponse(5, 5));
        assertThat(pendingTxns).isEmpty();
    }

    @Test
    void canceledWaiterBehindTheOwnerDeletesItsKey() {
        var lock = lockExistingKey();
        var putTxn = pendingTxns.remove();
        lock.cancel(true);
        putTxn.respond(existingKeyResponse(5, 3));
        assertThat(pendingTxns.remove().isDelete()).isTrue();
    }

    @Test
    void failureIsReportedOnlyAfterTheKeyIsDeleted() {
        var lock = lockExistingKey();
        pendingTxns.remove().respond(existingKeyResponse(5, 3));
        pendingTxns
                .remove()
                .responseObserver()
                .onError(Status.UNAVAILABLE.withDescription("no leader").asRuntimeException());
        var deleteTxn = pendingTxns.remove();
        assertThat(deleteTxn.isDelete()).isTrue();
        assertThat(lock.isDone()).isFalse();
        deleteTxn.respond(TxnResponse.newBuilder().setSucceeded(true).build());
        assertThat(lock.isDone()).isTrue();
    }

    @Test
    void canceledWaiterDeletesItsKeyOnlyIfUnmodified() {
        var lock = lockExistingKey();
        var putTxn = pendingTxns.remove();
        var put = putTxn.request().getFailure(2).getRequestPut();
        assertThat(put.getIgnoreValue() && put.getIgnoreLease()).isTrue();
        lock.cancel(true);
        putTxn.respond(existingKeyResponse(5, 3, 12));
        var deleteTxn = pendingTxns.remove();
        assertThat(deleteTxn.isDelete()).isTrue();
        var compare = deleteTxn.request().getCompare(0);
        assertThat(compare.getTarget()).isEqualTo(CompareTarget.MOD);
        assertThat(compare.getModRevision()).isEqualTo(12);
    }

    @Test
    void keyLastWrittenByAnotherCallIsRewrittenBeforeLockReturns() {
        var lock = lockExistingKey();
        pendingTxns.remove().respond(existingKeyResponse(5, 3, 12));
        var noPredecessor = ResponseOp.newBuilder().setResponseRange(RangeResponse.getDefaultInstance());
        pendingTxns
                .remove()
                .respond(TxnResponse.newBuilder()
                        .addResponses(noPredecessor)
                        .addResponses(rangeResponse(
                                KeyValue.newBuilder().setCreateRevision(5).setModRevision(13)))
                        .build());
        assertThat(lock.isDone()).isFalse();
        var claim = pendingTxns.remove();
        assertThat(claim.request().getSuccess(0).hasRequestPut()).isTrue();
        claim.respond(TxnResponse.newBuilder().setSucceeded(true).build());
        assertThat(lock.isDone()).isTrue();
        assertThat(pendingTxns).isEmpty();
    }

    @Test
    void canceledCallReleasesTheLockThatItJustAcquired() {
        var lock = LockGrpc.newFutureStub(locks.channel()).lock(REQUEST);
        var putTxn = pendingTxns.remove();
        lock.cancel(true);
        putTxn.respond(TxnResponse.newBuilder()
                .setSucceeded(true)
                .setHeader(ResponseHeader.newBuilder().setRevision(12))
                .addResponses(ResponseOp.getDefaultInstance())
                .addResponses(createdAt(12))
                .build());
        var deleteTxn = pendingTxns.remove();
        assertThat(deleteTxn.isDelete()).isTrue();
        assertThat(deleteTxn.request().getCompare(0).getModRevision()).isEqualTo(12);
    }
}
