package dev.cetera.lab.cluster;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/// Records when each write was acknowledged, which writes failed, and every observed violation.
///
/// Guarded by its own monitor, because writers report from their own threads.
public final class WriteLog {
    private static final int MAX_VIOLATIONS = 20;

    /// Pairs of send time and acknowledgment time, from [System#nanoTime], in acknowledgment order.
    private long[] timestamps = new long[1 << 12];

    private int timestampCount;
    private long newestRevision;
    private final Map<String, Integer> failures = new HashMap<>();
    private final StringBuilder violations = new StringBuilder();
    private int violationCount;

    synchronized void recordAck(long sentNanos, long nowNanos, long revision) {
        if (timestampCount == timestamps.length) {
            timestamps = Arrays.copyOf(timestamps, timestampCount * 2);
        }
        timestamps[timestampCount++] = sentNanos;
        timestamps[timestampCount++] = nowNanos;
        newestRevision = Math.max(newestRevision, revision);
    }

    synchronized void recordFailure(String reason) {
        failures.merge(reason, 1, Integer::sum);
    }

    synchronized void recordViolation(String violation) {
        if (++violationCount <= MAX_VIOLATIONS) {
            violations.append(violation).append('\n');
        }
    }

    /// Returns the number of acknowledged writes.
    public synchronized int count() {
        return timestampCount / 2;
    }

    /// Returns the highest acknowledged revision. A linearizable read that starts now must observe it.
    public synchronized long newestRevision() {
        return newestRevision;
    }

    /// Returns the longest gap between acknowledgments that began at or after `fromNanos`.
    public synchronized long longestGapNanos(long fromNanos) {
        long longest = 0;
        for (int i = 2; i < timestampCount; i += 2) {
            if (timestamps[i - 1] - fromNanos >= 0) {
                longest = Math.max(longest, timestamps[i + 1] - timestamps[i - 1]);
            }
        }
        return longest;
    }

    /// Fails if any guarantee was violated.
    public synchronized void check() {
        if (violationCount > 0) {
            throw new AssertionError(violationCount + " violations:\n" + violations);
        }
    }

    /// Returns a one-line summary with the number of writes and the count of each failure.
    @Override
    public synchronized String toString() {
        return count() + " writes acknowledged, failures " + failures;
    }
}
