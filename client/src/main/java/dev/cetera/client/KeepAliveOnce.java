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
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    private final CallInvoker calls;
    private final long id;
    private final long beganNanos = System.nanoTime();
    private volatile @Nullable StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;
    private int attempts;
    private int logins;

    KeepAliveOnce(CallInvoker calls, long id) {
        this.calls = calls;
        this.id = id;
    }

    CompletableFuture<Lease.KeepAliveResponse> start() {
        open(null);
        return this;
    }

    @Override
    protected void giveUp() {
        var running = stream;
        if (running != null) {
            running.cancel();
        }
    }

    private void open(@Nullable StreamCall<?, ?> failed) {
        if (isOver()) {
            return; // canceled during the backoff
        }
        attempts++;
        var invoker = calls;
        var timeout = calls.settings().timeout();
        if (timeout != null) {
            var remaining = timeout.minusNanos(System.nanoTime() - beganNanos);
            if (remaining.isNegative() || remaining.isZero()) {
                fail(EtcdException.from(
                        calls.transport().expired(calls.settings().endpoint(), true)));
                return;
            }
            invoker = calls.within(remaining);
        }
        var opened = invoker.open(LeaseGrpc.getLeaseKeepAliveMethod(), failed, this);
        stream = opened;
        if (isOver()) {
            opened.cancel(); // canceled before the stream was assigned
        }
    }

    @Override
    public void opened(StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> opened, String endpoint) {
        opened.request(1);
        opened.send(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    }

    @Override
    public void message(
            StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> from, LeaseKeepAliveResponse response) {
        if (response.getTTL() <= 0) {
            fail(new RefusedException(Refusal.LEASE_NOT_FOUND));
        } else {
            succeed(new Lease.KeepAliveResponse(
                    Protos.header(response.getHeader()), response.getID(), response.getTTL()));
        }
        from.cancel();
    }

    @Override
    public void closed(
            StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> closedStream, @Nullable CallFailure failure) {
        if (isOver()) {
            return;
        }
        var error = failure == null
                ? new ConnectionException("keep-alive stream closed by the member", EtcdException.Fate.UNKNOWN)
                : EtcdException.from(failure);
        boolean retryable = error.code() == Code.UNAVAILABLE
                || error.code() == Code.INTERNAL
                || (calls.hadStaleToken(failure) && logins++ < CallInvoker.MAX_LOGINS);
        if (!retryable || attempts >= MAX_ATTEMPTS) {
            fail(error);
        } else {
            calls.transport().afterPause(() -> open(closedStream), PAUSE_NANOS);
        }
    }
}
