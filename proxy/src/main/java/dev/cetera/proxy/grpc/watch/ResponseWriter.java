package dev.cetera.proxy.grpc.watch;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.DirectConnection;
import dev.cetera.rpc.watch.MessageFramer;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Writes the responses of one watch stream to its connection in batches, and tracks the unsent bytes. Confined to the
/// coalescer's thread after construction; the counters are decremented on the event loop.
final class ResponseWriter {
    /// The number of unsent bytes at which the stream stops accepting responses.
    private static final int WINDOW_BYTES = 128 << 10;

    /// The heap overhead of one write, excluding its messages.
    private static final int WRITE_OVERHEAD_BYTES = 512;

    private final WatchCoalescer coalescer;
    private final ServerCall<?, ByteString> call;
    private final DirectConnection connection;
    private final int streamId;
    private final Runnable onReady;
    private final MessageFramer framer = new MessageFramer();
    private final AtomicLong unsentBytes = new AtomicLong();

    /// The rest of the spooled batch that is being sent, which nothing may interrupt.
    private SpooledBatch.@Nullable PartWriter transfer;

    /// The responses that wait for the end of the transfer. No request is read until then, which bounds them.
    private final List<WatchResponse> deferred = new ArrayList<>();

    /// Must be called from `startCall`.
    ///
    /// @param onReady runs on the coalescer's thread when the window reopens
    ResponseWriter(WatchCoalescer coalescer, ServerCall<?, ByteString> call, Runnable onReady) {
        this.coalescer = coalescer;
        this.call = call;
        this.connection = (DirectConnection) Objects.requireNonNull(ChunkedResponseSink.of(call));
        this.streamId = connection.startingStreamId();
        this.onReady = onReady;
    }

    boolean isReady() {
        return transfer == null && unsentBytes.get() < WINDOW_BYTES;
    }

    void write(WatchResponse response) {
        if (transfer != null) {
            deferred.add(response);
            return;
        }
        var bytes = response.toByteArray();
        framer.begin(bytes.length);
        framer.write(bytes, 0, bytes.length);
        flushIfFull();
    }

    /// Writes the events of a batch, starting at the watcher's position.
    void write(EventBatch batch, Watcher watcher) {
        int maxBytes = watcher.acceptsFragments ? coalescer.limits.fragmentBytes() : Integer.MAX_VALUE;
        switch (batch) {
            case HeapBatch heapBatch -> {
                heapBatch.writeTo(framer, watcher.position, watcher.encodedId, maxBytes);
                flushIfFull();
            }
            case SpooledBatch spooledBatch -> {
                transfer = spooledBatch.new PartWriter(watcher.position, watcher.id, maxBytes);
                connection.setTransferring(streamId, true);
                continueTransfer();
            }
        }
    }

    boolean isInTransfer() {
        return transfer != null;
    }

    /// Writes one part if the window allows it, and lets the other streams have their turn before the next.
    void continueTransfer() {
        if (transfer == null || unsentBytes.get() >= WINDOW_BYTES) {
            return;
        }
        transfer.writeNext(framer);
        flush(); // a part must end its batch
        if (!transfer.hasNext()) {
            endTransfer();
            deferred.forEach(this::write);
            deferred.clear();
        }
        coalescer.thread.execute(onReady);
    }

    /// Releases the batch of the current transfer, if there is one.
    void endTransfer() {
        if (transfer != null) {
            connection.setTransferring(streamId, false);
            transfer.close();
            transfer = null;
        }
    }

    private void flushIfFull() {
        if (framer.size() >= WINDOW_BYTES / 4) {
            flush();
        }
    }

    void flush() {
        if (framer.size() > 0) {
            long bytes = WRITE_OVERHEAD_BYTES + (long) framer.size();
            var frames = framer.take();
            coalescer.sentMessages.add(frames.messageCount());
            unsentBytes.addAndGet(bytes);
            coalescer.unsentBytes.addAndGet(bytes);
            connection.sendFrames(streamId, frames, () -> onSent(bytes));
        }
    }

    private void onSent(long bytes) {
        if (decrementCrossesLimit(unsentBytes, bytes, WINDOW_BYTES)) {
            coalescer.thread.execute(onReady);
        }
        if (decrementCrossesLimit(coalescer.unsentBytes, bytes, coalescer.limits.budgetBytes())) {
            coalescer.thread.execute(coalescer::resumeThrottled);
        }
    }

    private static boolean decrementCrossesLimit(AtomicLong count, long decrease, long limit) {
        long previous = count.getAndAdd(-decrease);
        return previous >= limit && previous - decrease < limit;
    }

    /// Resets the stream if its client has stalled. The client then resumes its watches.
    void resetIfStalled() {
        if (unsentBytes.get() > 0 && connection.isStalled(streamId)) {
            connection.abort(streamId);
        }
    }

    void close(Status status) {
        flush();
        connection.runAfterWrites(streamId, () -> call.close(status, new Metadata()));
    }
}
