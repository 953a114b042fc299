package dev.cetera.node.apply;

import dev.cetera.logs.Log;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Stops a member that was removed from its cluster. A member that learns of the removal from its own log keeps running
/// for one second to flush its messages, and longer while it is the leader, because the remaining members must learn
/// that the removal is committed. A member that was offline at the time learns of it from a peer.
///
/// Thread-safe: uses atomics.
public final class RemovalHandler {
    private static final long LINGER_NANOS = 1_000_000_000;

    /// How long a removed leader keeps running if no other member takes over.
    private static final long LINGER_LEADING_NANOS = 5_000_000_000L;

    private static final Log LOG = Log.of("etcdserver");

    private record Applied(long nanos) {}

    private final Runnable removed;
    private final AtomicBoolean notified = new AtomicBoolean();
    private volatile @Nullable Applied applied;

    /// Creates a handler.
    ///
    /// @param removed called once, when the member must stop
    public RemovalHandler(Runnable removed) {
        this.removed = removed;
    }

    /// Records that this member has applied its own removal.
    public void applied(long nowNanos) {
        if (applied == null) {
            applied = new Applied(nowNanos);
        }
    }

    /// Stops the member immediately, as when a peer reports the removal.
    public void learned() {
        if (notified.compareAndSet(false, true)) {
            LOG.error("the member has been permanently removed from the cluster");
            LOG.info("the data-dir used by this member must be removed.");
            removed.run();
        }
    }

    public void check(long nowNanos, boolean leads) {
        var when = applied;
        if (when == null) {
            return;
        }
        long linger = leads ? LINGER_LEADING_NANOS : LINGER_NANOS;
        if (nowNanos - when.nanos() >= linger) {
            learned();
        }
    }
}
