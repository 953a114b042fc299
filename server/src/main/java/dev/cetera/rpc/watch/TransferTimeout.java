package dev.cetera.rpc.watch;

import java.util.concurrent.TimeUnit;

/// Limits how long a client may delay a large revision, which holds a read view of the store while it is sent. Only the
/// time in which the client does not read counts, because the member may be serving many others in turn. Confined to
/// the thread that drives the dispatcher.
final class TransferTimeout {
    /// The total allowed for any response, in multiples of the read timeout.
    private static final int TIMEOUTS_IN_TOTAL = 10;

    /// The time that each sent byte adds to the total, which corresponds to 250 KB/s.
    private static final long NANOS_PER_BYTE = 4_000;

    private final long readTimeoutNanos;
    private long checkedAtNanos;
    private long stalledNanos;
    private long remainingNanos;

    /// @param readTimeoutMillis how long a client may read nothing
    TransferTimeout(long readTimeoutMillis, long nowNanos) {
        this.readTimeoutNanos = TimeUnit.MILLISECONDS.toNanos(readTimeoutMillis);
        this.checkedAtNanos = nowNanos;
        this.remainingNanos = TIMEOUTS_IN_TOTAL * readTimeoutNanos;
    }

    void sent(long bytes) {
        stalledNanos = 0;
        remainingNanos += bytes * NANOS_PER_BYTE;
    }

    /// Accounts for the time since the last call, and returns whether the client has taken too long.
    boolean isExpired(boolean clientIsReading, long nowNanos) {
        // A pause of this process is not the client's delay.
        long waitedNanos = clientIsReading ? 0 : Math.min(nowNanos - checkedAtNanos, readTimeoutNanos / 2);
        checkedAtNanos = nowNanos;
        stalledNanos += waitedNanos;
        remainingNanos -= waitedNanos;
        return stalledNanos > readTimeoutNanos || remainingNanos < 0;
    }
}
