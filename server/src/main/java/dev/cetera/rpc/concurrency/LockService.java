package dev.cetera.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.api.v3lockpb.LockResponse;
import dev.cetera.api.v3lockpb.UnlockRequest;
import dev.cetera.api.v3lockpb.UnlockResponse;
import dev.cetera.rpc.concurrency.InProcessClient.Outcome;
import dev.cetera.rpc.concurrency.QueueWaiter.AcquireRequest;
import dev.cetera.rpc.concurrency.QueueWaiter.Existing;
import io.grpc.stub.StreamObserver;

/// Implements `v3lockpb.Lock`. Immutable.
final class LockService extends LockGrpc.LockImplBase {
    private static final String LOST = "mutex: session is expired";

    @Override
    public void lock(LockRequest request, StreamObserver<LockResponse> observer) {
        var calls = InProcessClient.current();
        var pendingCall = new PendingCall<>(observer);
        calls.lease(
                request.getLease(),
                new Outcome<>(
                        lease -> {
                            var acquireRequest = new AcquireRequest(
                                    request.getName(),
                                    lease,
                                    request.getLease() != 0,
                                    ByteString.EMPTY,
                                    Existing.KEEP,
                                    LOST);
                            pendingCall.start(new QueueWaiter(
                                    calls,
                                    acquireRequest,
                                    new Outcome<>(
                                            acquired -> pendingCall.answer(held(acquired)), pendingCall::refuse)));
                        },
                        pendingCall::refuse));
    }

    private static LockResponse held(QueueWaiter.Acquired acquired) {
        return LockResponse.newBuilder()
                .setHeader(acquired.checked())
                .setKey(acquired.key())
                .build();
    }

    @Override
    public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> observer) {
        var pendingCall = new PendingCall<>(observer);
        InProcessClient.current()
                .delete(
                        request.getKey(),
                        new Outcome<>(
                                done -> pendingCall.answer(UnlockResponse.newBuilder()
                                        .setHeader(done.getHeader())
                                        .build()),
                                pendingCall::refuse));
    }
}
