package dev.cetera.node.failover;

import java.util.ArrayDeque;

/// Times raft's writes to the WAL. Confined to the "raft" loop.
final class DiskMonitor {
    /// Entries are applied early once a write has taken this long, which is twice etcd's advice for the p99 of a
    /// sync.
    private static final long DELAY_NANOS = 20_000_000;

    /// How long that continues after the last such write.
    private static final long DELAY_HOLD_NANOS = 1_000_000_000;

    /// The age of a write that counts as slow at a tick.
    private static final long SLOW_NANOS = 200_000_000;

    /// A tick with a slow write adds this much to the score, and any other subtracts 1.
    private static final int SLOW_TICK_SCORE = 5;

    /// The disk is reported as slow from this score on, until the score is 0.
    private static final int SLOW_SCORE = 100;

    private record Write(long sequence, boolean needsSync, long startNanos) {}

    /// Syncs that exceed the election timeout, so that an election that needs this member takes seconds.
    final OverdueSyncs overdueSyncs;

    private final ArrayDeque<Write> pending = new ArrayDeque<>();
    private long delayedUntilNanos;
    private long stalledTicks;
    private long promptTicks = Integer.MAX_VALUE;
    private int score;
    private boolean isSlow;

    /// Whether a sync has completed since the last tick.
    private boolean hasSynced;

    DiskMonitor(long nowNanos, Thresholds thresholds) {
        overdueSyncs = new OverdueSyncs(thresholds.election(), thresholds);
        delayedUntilNanos = nowNanos;
    }

    void onWrite(long sequence, boolean needsSync, long nowNanos) {
        pending.add(new Write(sequence, needsSync, nowNanos));
    }

    void onDurable(long sequence, long nowNanos) {
        var _ = delaysClients(nowNanos);
        stalledTicks = 0;
        while (!pending.isEmpty() && pending.element().sequence() <= sequence) {
            hasSynced |= pending.remove().needsSync();
        }
    }

    void tick(long nowNanos) {
        boolean isLate = oldestAge(nowNanos) >= SLOW_NANOS;
        stalledTicks = pending.isEmpty() ? 0 : stalledTicks + 1;
        overdueSyncs.tick(pending.stream().anyMatch(Write::needsSync), hasSynced);
        hasSynced = false;
        promptTicks = isLate ? 0 : promptTicks + 1;
        score = Math.clamp(score + (isLate ? SLOW_TICK_SCORE : -1L), 0, SLOW_SCORE);
        isSlow = isSlow ? score > 0 : score == SLOW_SCORE;
    }

    private long oldestAge(long nowNanos) {
        return pending.isEmpty() ? 0 : nowNanos - pending.element().startNanos();
    }

    /// Returns whether a recent write has taken long enough for clients to notice.
    boolean delaysClients(long nowNanos) {
        if (oldestAge(nowNanos) >= DELAY_NANOS) {
            delayedUntilNanos = nowNanos + DELAY_HOLD_NANOS;
        }
        return nowNanos - delayedUntilNanos < 0;
    }

    /// Returns the ticks for which writes have been pending and none has completed.
    long stalledTicks() {
        return stalledTicks;
    }

    /// Returns the ticks since a write was last slow.
    long promptTicks() {
        return promptTicks;
    }

    /// Returns whether the disk has been slow for long enough to notify the operator.
    boolean isSlow() {
        return isSlow || overdueSyncs.isLasting();
    }
}
