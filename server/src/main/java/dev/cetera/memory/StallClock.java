package dev.cetera.memory;

import java.util.concurrent.TimeUnit;

/// The definition of a stalled client, for sockets, HTTP/2 windows and uploads: the member waits for it, and it does
/// not transfer [#PROGRESS_BYTES] in time. Not thread-safe.
///
/// A stalled client is ended in these places, each time because another needs what it holds:
///
/// - `StreamStallMonitor`: an HTTP/2 stream, by its `StallPolicy`
/// - [UnsentAccount#onSample]: a socket, for its unsent bytes
/// - `SendBufferMeter.installForHttp`: an HTTP/1.1 connection, for its view of the store
/// - [Reservation#evictIfStalled]: an upload
/// - `WatchCall.evictIfStalled`: a watch stream, for its unread events
/// - The gRPC proxy's `ResponseWriter.resetIfStalled`: the same at a proxy
public final class StallClock {
    /// After this time a sender ends if others need what it holds.
    static final long SEND_STALL_NANOS = TimeUnit.SECONDS.toNanos(3);

    /// The same for a reader, which shows no progress until it has consumed much of its own buffers.
    public static final long READ_STALL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// The default time after which a reader ends if others need its view of the store or its file.
    public static final long TIMEOUT_MILLIS = 60_000;

    /// A client cannot keep what it holds by transferring single bytes.
    static final int PROGRESS_BYTES = 16 << 10;

    private final long stallNanos;
    private long progressNanos;
    private long bytesSinceProgress;

    public StallClock(long stallNanos) {
        this.stallNanos = stallNanos;
    }

    /// Records that the member does not wait for the client.
    public void restart(long nowNanos) {
        progressNanos = nowNanos;
        bytesSinceProgress = 0;
    }

    /// Records that the client has sent or accepted bytes.
    public void onProgress(long bytes, long nowNanos) {
        bytesSinceProgress += bytes;
        if (bytesSinceProgress >= PROGRESS_BYTES) {
            restart(nowNanos);
        }
    }

    public long idleNanos(long nowNanos) {
        return nowNanos - progressNanos;
    }

    public boolean isStalled(long nowNanos) {
        return idleNanos(nowNanos) >= stallNanos;
    }
}
