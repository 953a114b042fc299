package dev.cetera.node.apply;

import dev.cetera.logs.Log;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Stops a member that was removed from its cluster. A member that learns of the removal from its own log keeps running
/// for one second to flush its messages, and longer while it is the leader, because the remaining members must learn
/// that the removal is committed. A member that was offline at the time learns of it from a peer, and
/// stops even if it has a quorum: after a recovery, that quorum is a second cluster.
///
/// Thread-safe: uses atomics.
public final class RemovalHandler {
    /// Exists in the member directory from an exit as removed until the member serves again.
    public static final String MARKER_FILE = "removed";

    private static final long LINGER_NANOS = 1_000_000_000;

    /// How long a removed leader keeps running if no other member takes over.
    private static final long LINGER_LEADING_NANOS = 5_000_000_000L;

    private static final Log LOG = Log.of("etcdserver");

    private record AppliedRemoval(long nanos) {}

    private final Runnable onRemoved;
    private final AtomicBoolean notified = new AtomicBoolean();
    private final AtomicInteger quarantineTicks;
    private volatile @Nullable AppliedRemoval appliedRemoval;

    /// Creates a handler.
    ///
    /// @param onRemoved called once, when the member must stop
    /// @param quarantineTicks for how long the member ignores its peers' messages, so that the notice which ended
    ///     its last run arrives before it can complete a quorum
    public RemovalHandler(Runnable onRemoved, int quarantineTicks) {
        this.onRemoved = onRemoved;
        this.quarantineTicks = new AtomicInteger(quarantineTicks);
    }

    public boolean ignoresPeers() {
        return (notified.get() && appliedRemoval == null) || quarantineTicks.get() > 0;
    }

    /// Records that this member has applied its own removal.
    public void onRemovalApplied(long nowNanos) {
        if (appliedRemoval == null) {
            appliedRemoval = new AppliedRemoval(nowNanos);
        }
    }

    /// Stops the member immediately, as when a peer reports the removal.
    public void stopNow() {
        if (notified.compareAndSet(false, true)) {
            LOG.error("the member has been permanently removed from the cluster");
            LOG.info("the data-dir used by this member must be removed.");
            onRemoved.run();
        }
    }

    public void tick(long nowNanos, boolean isLeader) {
        quarantineTicks.updateAndGet(ticks -> Math.max(0, ticks - 1));
        var removal = appliedRemoval;
        if (removal == null) {
            return;
        }
        long lingerNanos = isLeader ? LINGER_LEADING_NANOS : LINGER_NANOS;
        if (nowNanos - removal.nanos() >= lingerNanos) {
            stopNow();
        }
    }
}
