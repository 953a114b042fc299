package dev.cetera.memory;

import java.util.concurrent.TimeUnit;

/// The definition of a stalled client, for sockets, HTTP/2 windows and uploads: the member waits for it, and it does
/// not transfer [#PROGRESS_BYTES] in time. Not thread-safe.
public final class StallClock {
    /// After this time a client ends if others need what it holds.
    public static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(3);

    /// The default time after which it ends in any case, if it holds a view of the store or a file.
    public static final long TIMEOUT_MILLIS = 60_000;

    /// A client cannot keep what it holds by transferring single bytes.
    static final int PROGRESS_BYTES = 16 << 10;

    // A reader shows no progress until it has consumed much of its buffers. So each byte that may be in them gives it
    // more time: 7 s for 1 MB.
    private static final long GRACE_NANOS_PER_BYTE = 7_000;
    private static final long MAX_GRACE_BYTES = 1_000_000;

    private long progressNanos;
    private long bytesSinceProgress;
    private long graceBytes;

    /// Records that the member does not wait for the client.
    public void restart(long nowNanos) {
        progressNanos = nowNanos;
        bytesSinceProgress = 0;
    }

    /// Records that the client has sent bytes.
    void onProgress(long bytes, long nowNanos) {
        bytesSinceProgress += bytes;
        if (bytesSinceProgress >= PROGRESS_BYTES) {
            restart(nowNanos);
        }
    }

    /// Records that the client has accepted bytes.
    public void onDelivered(long bytes, long nowNanos) {
        graceBytes = Math.min(MAX_GRACE_BYTES, graceBytes + bytes);
        onProgress(bytes, nowNanos);
    }

    public long idleNanos(long nowNanos) {
        return nowNanos - progressNanos;
    }

    public boolean isStalled(long nowNanos) {
        return idleNanos(nowNanos) >= STALL_NANOS + graceBytes * GRACE_NANOS_PER_BYTE;
    }
}
