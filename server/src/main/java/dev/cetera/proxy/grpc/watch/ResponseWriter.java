package dev.cetera.proxy.grpc.watch;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.DirectConnection;
import dev.cetera.rpc.watch.MessageFramer;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/// Writes the responses of one watch stream to its connection in bulk, and counts those that have not left yet.
/// Confined to the coalescer's thread after construction; the counts fall on the event loop.
final class ResponseWriter {
    /// Unsent bytes at which a stream is given no further response.
    private static final int WINDOW_BYTES = 128 << 10;

    /// The heap of one write, beside its messages.
    private static final int WRITE_BYTES = 512;

    private final WatchCoalescer hub;
    private final ServerCall<?, ByteString> call;
    private final DirectConnection connection;
    private final int stream;
    private final Runnable ready;
    private final MessageFramer framer = new MessageFramer();
    private final AtomicLong unsent = new AtomicLong();
    private volatile boolean stalled;

    /// Must be called while the call starts.
    ///
    /// @param ready runs on the coalescer's thread when the window has opened again
    ResponseWriter(WatchCoalescer hub, ServerCall<?, ByteString> call, Runnable ready) {
        this.hub = hub;
        this.call = call;
        this.connection = (DirectConnection) Objects.requireNonNull(ChunkedResponseSink.of(call));
        this.stream = connection.beginning();
        this.ready = ready;
    }

    boolean isReady() {
        return unsent.get() < WINDOW_BYTES;
    }

    void write(WatchResponse response) {
        var bytes = response.toByteArray();
        framer.begin(bytes.length);
        framer.write(bytes, 0, bytes.length);
        flushIfFull();
    }

    /// Writes the events of a batch from the watcher's position on.
    void write(EventBatch batch, Watcher watcher) {
        int maxBytes = watcher.acceptsFragments ? hub.limits.fragmentBytes() : Integer.MAX_VALUE;
        batch.writeTo(framer, watcher.position, watcher.encodedId, maxBytes);
        flushIfFull();
    }

    private void flushIfFull() {
        if (framer.size() >= WINDOW_BYTES / 4) {
            flush();
        }
    }

    void flush() {
        if (framer.size() > 0) {
            long bytes = WRITE_BYTES + (long) framer.size();
            var frames = framer.take();
            hub.sentMessages.add(frames.number());
            unsent.addAndGet(bytes);
            hub.unsentBytes.addAndGet(bytes);
            connection.pass(stream, frames, () -> sent(bytes));
        }
    }

    private void sent(long bytes) {
        stalled = false;
        if (fallsBelow(unsent, bytes, WINDOW_BYTES)) {
            hub.thread.execute(ready);
        }
        if (fallsBelow(hub.unsentBytes, bytes, hub.limits.budgetBytes())) {
            hub.thread.execute(hub::resumeThrottled);
        }
    }

    private static boolean fallsBelow(AtomicLong count, long decrease, long limit) {
        long before = count.getAndAdd(-decrease);
        return before >= limit && before - decrease < limit;
    }

    /// Resets the stream if responses are unsent and none has left since the previous call. Its client then resumes.
    void resetIfStalled() {
        if (stalled) {
            connection.abort(stream);
        }
        stalled = unsent.get() > 0;
    }

    void close(Status status) {
        flush();
        connection.after(() -> call.close(status, new Metadata()));
    }
}
