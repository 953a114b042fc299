package dev.cetera.rpc;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;

/// Decides whether a connection's client may be asked to move. One that renewed its lease elsewhere while its watch
/// stayed at a member that is cut off would get a lock without noticing, and block all other waiters. Thread-safe.
public final class ConnectionUse {
    public static final Attributes.Key<ConnectionUse> KEY = Attributes.Key.create("cetera-connection-use");

    private final AtomicInteger stayingWatches = new AtomicInteger();
    private volatile boolean hasRenewedLease;

    /// Returns the record of a call's connection, or a detached one for a call without a gRPC connection.
    public static ConnectionUse of(ServerCall<?, ?> call) {
        return Objects.requireNonNullElseGet(call.getAttributes().get(KEY), ConnectionUse::new);
    }

    public void onKeepAlive() {
        hasRenewedLease = true;
    }

    /// Counts the watch streams that cannot be redirected, including those of lock and election calls.
    public void addStayingWatches(int delta) {
        stayingWatches.addAndGet(delta);
    }

    public boolean mayMove() {
        return !hasRenewedLease || stayingWatches.get() == 0;
    }
}
