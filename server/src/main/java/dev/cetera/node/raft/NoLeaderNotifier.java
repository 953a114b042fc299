package dev.cetera.node.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.raft.Status;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/// Notifies listeners after a prolonged period without a leader, so that waiting clients can move to a member that has
/// one.
///
/// Guarded by its own lock; listeners run outside it. [#tick] is confined to the ticking thread.
public final class NoLeaderNotifier {
    /// The number of checks without a leader, one per election timeout, as in etcd. Reconnecting costs clients more
    /// than waiting out a short election.
    private static final int MAX_FAILED_CHECKS = 3;

    private final Supplier<Status> status;
    private final long intervalNanos;

    @GuardedBy("this")
    private final Set<Runnable> listeners = new LinkedHashSet<>();

    private long checkedNanos;
    private int failedChecks;

    public NoLeaderNotifier(MemberConfig config, Supplier<Status> status, long nowNanos) {
        this.status = status;
        this.intervalNanos = config.electionNanos();
        this.checkedNanos = nowNanos;
    }

    public synchronized void addListener(Runnable listener) {
        listeners.add(listener);
    }

    public synchronized void removeListener(Runnable listener) {
        listeners.remove(listener);
    }

    /// Returns the number of registered listeners.
    public synchronized int listenerCount() {
        return listeners.size();
    }

    public void tick(long nowNanos) {
        boolean isDue = nowNanos - checkedNanos >= intervalNanos;
        if (isDue) {
            // Keeps the phase, but does not make up for checks that a pause has missed.
            checkedNanos = nowNanos - checkedNanos < 2 * intervalNanos ? checkedNanos + intervalNanos : nowNanos;
        }
        if (status.get().leader() != 0) {
            failedChecks = 0;
        } else if (isDue && failedChecks < MAX_FAILED_CHECKS) {
            failedChecks++;
        }
        if (failedChecks == MAX_FAILED_CHECKS) {
            drainListeners().forEach(Runnable::run);
        }
    }

    private synchronized List<Runnable> drainListeners() {
        var drained = List.copyOf(listeners);
        listeners.clear();
        return drained;
    }
}
