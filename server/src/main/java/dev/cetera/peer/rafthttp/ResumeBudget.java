package dev.cetera.peer.rafthttp;

/// Bounds the time for which a sender holds its snapshot without progress. It charges all time of a transfer, except
/// that of the attempts after which the receiver has more than ever before. Confined to one thread.
final class ResumeBudget {
    private long leftNanos;
    private long chargedUntil;
    private long highestOffset;

    /// The duration of the last attempt, which is charged once it turns out to have made no progress.
    private long attemptNanos;

    ResumeBudget(long nanos, long nowNanos) {
        this.leftNanos = nanos;
        this.chargedUntil = nowNanos;
    }

    /// Records that an attempt begins at the offset that the receiver has named.
    void begin(long offset, long nowNanos) {
        leftNanos -= nowNanos - chargedUntil + (offset > highestOffset ? 0 : attemptNanos);
        highestOffset = Math.max(highestOffset, offset);
        chargedUntil = nowNanos;
    }

    /// Records that the attempt was interrupted.
    void interrupted(long nowNanos) {
        attemptNanos = nowNanos - chargedUntil;
        chargedUntil = nowNanos;
    }

    /// Returns whether the sender must give up, between two attempts.
    boolean isSpent(long nowNanos) {
        return nowNanos - chargedUntil >= leftNanos;
    }
}
