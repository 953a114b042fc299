package dev.cetera.node;

import java.util.LinkedHashMap;
import java.util.function.LongUnaryOperator;

/// Recognizes the attempts of one call, which carry no counter: they have the same request and the same deadline.
/// Without a deadline, they must follow each other closely. A wrong match only makes a call wait as it does with etcd.
///
/// Guarded by the lock of its [Availability].

final class RetryTracker {
    /// The precision with which deadlines are compared. Different calls that match are at most this far apart.
    private static final long DEADLINE_STEP_NANOS = 100_000_000;

    /// The longest time from a refusal to the next attempt of a call without a deadline.
    private static final long MAX_GAP_NANOS = 500_000_000;

    private static final int MAX_CALLS = 16_384;

    private record Key(int fingerprint, long deadlineStep) {}

    private record Attempts(long firstNanos, long refusedNanos) {}

    private final LinkedHashMap<Key, Attempts> calls = new LinkedHashMap<>();

    /// Records an attempt, and returns the time since the first attempt of its call.
    ///
    /// @param holdNanos maps that time to the delay of the refusal
    long record(Availability.Attempt attempt, long nowNanos, LongUnaryOperator holdNanos) {
        boolean hasDeadline = attempt.timeoutNanos() != Availability.Attempt.NO_TIMEOUT;
        var key = new Key(
                attempt.fingerprint(),
                hasDeadline ? (nowNanos + attempt.timeoutNanos()) / DEADLINE_STEP_NANOS : Long.MAX_VALUE);
        var known = calls.remove(key);
        long ageNanos = known != null && (hasDeadline || nowNanos - known.refusedNanos() <= MAX_GAP_NANOS)
                ? nowNanos - known.firstNanos()
                : 0;
        calls.put(key, new Attempts(nowNanos - ageNanos, nowNanos + holdNanos.applyAsLong(ageNanos)));
        if (calls.size() > MAX_CALLS) {
            calls.pollFirstEntry();
        }
        return ageNanos;
    }

    void clear() {
        calls.clear();
    }
}
