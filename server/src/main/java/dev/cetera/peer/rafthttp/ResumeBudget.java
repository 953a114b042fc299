package dev.cetera.peer.rafthttp;

/// Bounds the time for which a sender holds its snapshot without progress. It charges all time of a transfer, except
/// that of the attempts after which the receiver has more than ever before. Confined to one thread.
final class ResumeBudget {
    private long remainingNanos;
    private long chargedUntilNanos;
    private long highestOffset;

    /// The duration of the last attempt, which is charged once it turns out to have made no progress.
    private long attemptNanos;

    ResumeBudget(long nanos, long nowNanos) {
        this.remainingNanos = nanos;
        this.chargedUntilNanos = nowNanos;
    }

    /// Records that an attempt begins at the offset that the receiver has named.
    void begin(long offset, long nowNanos) {
        remainingNanos -= nowNanos - chargedUntilNanos + (offset > highestOffset ? 0 : attemptNanos);
        highestOffset = Math.max(highestOffset, offset);
        chargedUntilNanos = nowNanos;
    }

    /// Records that the attempt was interrupted.
    void interrupted(long nowNanos) {
        attemptNanos = nowNanos - chargedUntilNanos;
        chargedUntilNanos = nowNanos;
    }

    /// Returns whether the sender must give up, between two attempts.
    boolean isSpent(long nowNanos) {
        return nowNanos - chargedUntilNanos >= remainingNanos;
    }
}
