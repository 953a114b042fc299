package dev.cetera.client.transport;

import dev.cetera.api.Refusal;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// What the [LeaderMonitor] knows about the member behind one endpoint. Thread-safe. Times are [System#nanoTime].
final class MemberState {
    /// Whether a member can serve calls.
    enum Availability {
        /// Nothing speaks against the member. This is the initial state.
        SERVING,
        /// The member has no leader, or redirects its clients.
        LEADERLESS,
        /// The member is a learner or has diverged, and rejects most calls.
        REJECTING;

        /// Returns the state that a member's error reveals, or null if it reveals none.
        static @Nullable Availability of(Status status) {
            // By text, because the code of the learner's error differs between releases.
            var text = status.getDescription();
            if (Refusal.NO_LEADER.text().equals(text) || Refusal.REDIRECTED.equals(text)) {
                return LEADERLESS;
            }
            return Refusal.NOT_SUPPORTED_FOR_LEARNER.text().equals(text)
                            || Refusal.DIVERGED.text().equals(text)
                    ? REJECTING
                    : null;
        }
    }

    /// An open call that can be ended when its member is cut off from the quorum.
    interface Evictable {
        /// Whether the call can continue on another member without taking effect twice.
        boolean isRetryable();

        /// Ends the call with [Failures#EVICTED]. May be called more than once.
        void evict();
    }

    private static final long LONG_AGO_NANOS = 1L << 50;

    final Set<Evictable> calls = ConcurrentHashMap.newKeySet();

    /// Whether a periodic probe is in flight.
    final AtomicBoolean isProbeInFlight = new AtomicBoolean();

    /// When the latest periodic probe was sent.
    volatile long lastProbeNanos = System.nanoTime() - LONG_AGO_NANOS;

    private volatile Availability availability = Availability.SERVING;
    private volatile long changedNanos = lastProbeNanos;
    private volatile long lastQuorumNanos = lastProbeNanos;

    Availability availability() {
        return availability;
    }

    boolean isServing() {
        return availability == Availability.SERVING;
    }

    boolean isLeaderless() {
        return availability == Availability.LEADERLESS;
    }

    /// Returns when the availability last changed.
    long changedNanos() {
        return changedNanos;
    }

    /// Sets the availability, and returns whether it has changed.
    synchronized boolean update(Availability newAvailability) {
        if (availability == newAvailability) {
            return false;
        }
        changedNanos = System.nanoTime();
        availability = newAvailability;
        return true;
    }

    /// Records that the member completed a linearizable read that was sent at `sentNanos`.
    synchronized void recordQuorum(long sentNanos) {
        if (sentNanos - lastQuorumNanos > 0) {
            lastQuorumNanos = sentNanos;
        }
    }

    boolean reachedQuorumSince(long nanos) {
        return lastQuorumNanos - nanos >= 0;
    }
}
