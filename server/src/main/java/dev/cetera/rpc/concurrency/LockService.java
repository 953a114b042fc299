package dev.cetera.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.api.v3lockpb.LockResponse;
import dev.cetera.api.v3lockpb.UnlockRequest;
import dev.cetera.api.v3lockpb.UnlockResponse;
import dev.cetera.rpc.concurrency.InProcessClient.Callbacks;
import dev.cetera.rpc.concurrency.QueueWaiter.AcquireRequest;
import dev.cetera.rpc.concurrency.QueueWaiter.ExistingValuePolicy;
import io.grpc.stub.StreamObserver;

/// Implements `v3lockpb.Lock`. Thread-safe.
final class LockService extends LockGrpc.LockImplBase {
    private static final String SESSION_EXPIRED = "mutex: session is expired";

    private final ReportedWrites reportedWrites = new ReportedWrites();

    @Override
    public void lock(LockRequest request, StreamObserver<LockResponse> observer) {
        var client = InProcessClient.current();
        var pendingCall = new PendingCall<>(observer);
        client.ensureLease(
                request.getLease(),
                new Callbacks<>(
                        lease -> {
                            var acquireRequest = new AcquireRequest(
                                    request.getName(),
                                    lease,
                                    request.getLease() != 0,
                                    ByteString.EMPTY,
                                    ExistingValuePolicy.KEEP,
                                    SESSION_EXPIRED);
                            pendingCall.start(new QueueWaiter(
                                    client,
                                    reportedWrites,
                                    acquireRequest,
                                    new Callbacks<>(
                                            acquired -> pendingCall.respond(lockResponse(acquired)),
                                            pendingCall::fail)));
                        },
                        pendingCall::fail));
    }

    private static LockResponse lockResponse(QueueWaiter.Acquired acquired) {
        return LockResponse.newBuilder()
                .setHeader(acquired.checkHeader())
                .setKey(acquired.key())
                .build();
    }

    @Override
    public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> observer) {
        var pendingCall = new PendingCall<>(observer);
        InProcessClient.current()
                .delete(
                        request.getKey(),
                        new Callbacks<>(
                                response -> pendingCall.respond(UnlockResponse.newBuilder()
                                        .setHeader(response.getHeader())
                                        .build()),
                                pendingCall::fail));
    }
}
