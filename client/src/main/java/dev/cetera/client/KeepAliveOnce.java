package dev.cetera.client;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.StreamCall;
import dev.cetera.client.transport.CallFuture;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A single lease renewal on its own stream. It is retried on another member after a connection failure or a stale
/// token.
final class KeepAliveOnce extends CallFuture<Lease.KeepAliveResponse>
        implements StreamCall.Listener<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
    private static final int MAX_ATTEMPTS = 100;
    private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    private final CallInvoker calls;
    private final long id;
    private final long startNanos = System.nanoTime();
    private volatile @Nullable StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;
    private int attempts;
    private int reauthentications;

    KeepAliveOnce(CallInvoker calls, long id) {
        this.calls = calls;
        this.id = id;
    }

    CompletableFuture<Lease.KeepAliveResponse> start() {
        open(null);
        return this;
    }

    @Override
    protected void cancelInFlight() {
        var currentStream = stream;
        if (currentStream != null) {
            currentStream.cancel();
        }
    }

    private void open(@Nullable StreamCall<?, ?> failedStream) {
        if (isDoneOrAbandoned()) {
            return; // canceled during the backoff
        }
        attempts++;
        var invoker = calls;
        var timeout = calls.settings().timeout();
        if (timeout != null) {
            var remaining = timeout.minusNanos(System.nanoTime() - startNanos);
            if (remaining.isNegative() || remaining.isZero()) {
                fail(EtcdException.from(
                        calls.transport().deadlineFailure(calls.settings().endpoint(), true)));
                return;
            }
            invoker = calls.within(remaining);
        }
        var openedStream = invoker.open(LeaseGrpc.getLeaseKeepAliveMethod(), failedStream, this);
        stream = openedStream;
        if (isDoneOrAbandoned()) {
            openedStream.cancel(); // canceled before the stream was assigned
        }
    }

    @Override
    public void onOpen(StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> openedStream, String endpoint) {
        openedStream.request(1);
        openedStream.send(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    }

    @Override
    public void onMessage(
            StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> sourceStream, LeaseKeepAliveResponse response) {
        if (response.getTTL() <= 0) {
            fail(new RefusedException(Refusal.LEASE_NOT_FOUND));
        } else {
            succeed(new Lease.KeepAliveResponse(
                    Protos.header(response.getHeader()), response.getID(), response.getTTL()));
        }
        sourceStream.cancel();
    }

    @Override
    public void onClose(
            StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> closedStream, @Nullable CallFailure failure) {
        if (isDoneOrAbandoned()) {
            return;
        }
        var error = failure == null
                ? new ConnectionException("keep-alive stream closed by the member", EtcdException.Fate.UNKNOWN)
                : EtcdException.from(failure);
        boolean retryable = error.code() == Code.UNAVAILABLE
                || error.code() == Code.INTERNAL
                || (calls.hadStaleToken(failure) && reauthentications++ < CallInvoker.MAX_REAUTHENTICATIONS);
        if (!retryable || attempts >= MAX_ATTEMPTS) {
            fail(error);
        } else {
            calls.transport().runAfterDelay(() -> open(closedStream), BACKOFF_NANOS);
        }
    }
}
