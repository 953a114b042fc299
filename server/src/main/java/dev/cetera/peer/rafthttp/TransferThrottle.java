package dev.cetera.peer.rafthttp;

/// Lets a snapshot transfer yield to replication. It times one entry after another from the leader's log to its commit,
/// and pauses the transfer while that entry is late. The delay covers every resource that the two share: the network's
/// queues, the disks and the processors.
///
/// Pauses take at most a third of the time, so a transfer always ends. It does not pause for an entry that has waited
/// for a second, because the quorum may need the receiver. Confined to the sending thread.
final class TransferThrottle {
    /// An entry is late once it has taken this much longer than the fastest one.
    static final long TOLERANCE_NANOS = 10_000_000;

    /// An entry that takes longer is waiting for a quorum, which may need the transfer's receiver.
    static final long STALLED_NANOS = 1_000_000_000;

    /// The longest pause, which must stay below the idle timeout of a peer connection.
    static final long MAX_CREDIT_NANOS = 250_000_000;

    private static final int SEND_TO_PAUSE_RATIO = 2;

    /// The entry that is being timed, or 0.
    private long timedIndex;

    private long timedSinceNanos;
    private long fastestNanos = STALLED_NANOS;

    /// The time for which the transfer may still pause.
    private long creditNanos;

    private long lastNanos;
    private boolean paused;

    TransferThrottle(long nowNanos) {
        this.lastNanos = nowNanos;
    }

    /// Returns whether the sender must wait a moment and ask again, instead of sending its next chunk.
    boolean mustPause(long lastIndex, long commit, long nowNanos) {
        long elapsed = nowNanos - lastNanos;
        lastNanos = nowNanos;
        creditNanos = paused
                ? creditNanos - elapsed
                : Math.min(MAX_CREDIT_NANOS, creditNanos + elapsed / SEND_TO_PAUSE_RATIO);
        if (timedIndex != 0 && timedIndex <= commit) {
            fastestNanos = Math.min(fastestNanos, nowNanos - timedSinceNanos);
            timedIndex = 0;
        }
        if (timedIndex == 0 && lastIndex > commit) {
            timedIndex = lastIndex;
            timedSinceNanos = nowNanos;
        }
        long age = nowNanos - timedSinceNanos;
        paused = timedIndex != 0 && age > fastestNanos + TOLERANCE_NANOS && age < STALLED_NANOS && creditNanos > 0;
        return paused;
    }
}
