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
    private long[] writes = new long[1 << 12];

    private int used;
    private long newestRevision;
    private final Map<String, Integer> failures = new HashMap<>();
    private final StringBuilder violations = new StringBuilder();
    private int violationCount;

    synchronized void acknowledged(long sentNanos, long nowNanos, long revision) {
        if (used == writes.length) {
            writes = Arrays.copyOf(writes, used * 2);
        }
        writes[used++] = sentNanos;
        writes[used++] = nowNanos;
        newestRevision = Math.max(newestRevision, revision);
    }

    synchronized void failed(String how) {
        failures.merge(how, 1, Integer::sum);
    }

    synchronized void broken(String violation) {
        if (++violationCount <= MAX_VIOLATIONS) {
            violations.append(violation).append('\n');
        }
    }

    /// Returns the number of acknowledged writes.
    public synchronized int count() {
        return used / 2;
    }

    /// Returns the highest acknowledged revision. A linearizable read that starts now must observe it.
    public synchronized long newestRevision() {
        return newestRevision;
    }

    /// Returns the longest gap between acknowledgments that began at or after `fromNanos`.
    public synchronized long longestGapNanos(long fromNanos) {
        long longest = 0;
        for (int i = 2; i < used; i += 2) {
            if (writes[i - 1] - fromNanos >= 0) {
                longest = Math.max(longest, writes[i + 1] - writes[i - 1]);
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
