package dev.cetera.peer.rafthttp;

import dev.cetera.peer.codec.FrameWriter;
import dev.cetera.raft.Message;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.util.concurrent.Future;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The response to a peer's stream request, which lasts as long as the connection. Messages wait in a queue bounded by
/// count and by bytes, are encoded on the connection's event loop while the channel is writable, and are flushed when
/// the queue is empty.
///
/// [#offer], [#poll] and [#wake] are thread-safe; the rest is confined to the connection's event loop.
final class OutgoingStream {
    static final int QUEUE_CAPACITY = 4096;

    /// The number of messages after which the channel is flushed even if more are queued.
    private static final int MAX_UNFLUSHED_MESSAGES = QUEUE_CAPACITY / 2;

    /// The size of the buffer, and thus of the HTTP chunk, that small messages share.
    private static final int BATCH_BYTES = 32 * 1024;

    /// The approximate size of a message, excluding the data of its entries.
    private static final int MESSAGE_WEIGHT = 128;

    private static final int ENTRY_WEIGHT = 64;

    /// Whether the request for this stream announced the failover extensions.
    final boolean supportsFailover;

    private final Channel channel;
    private final FrameWriter frameWriter;
    private final long maxBytes;
    private final long heartbeatNanos;
    private final Queue<Message> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger queuedCount = new AtomicInteger();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final AtomicBoolean drainScheduled = new AtomicBoolean();

    // Confined to the event loop
    private @Nullable Sink sink;
    private @Nullable Future<?> heartbeatTimer;

    /// The listener for this stream's events.
    interface Sink {
        void written(long bytes);

        /// See [dev.cetera.metrics.AppendStats#appendsSent].
        default void appendsWritten(int count, long bytes, long nanos) {}

        /// Reports that the connection was lost. Called at most once, and never after [OutgoingStream#close].
        void connectionLost(String reason);
    }

    /// Creates a stream that is not yet started.
    ///
    /// @param maxBytes the limit on the size of queued messages
    /// @param heartbeatNanos the interval between link heartbeats
    OutgoingStream(Channel channel, StreamType type, long maxBytes, long heartbeatNanos, boolean supportsFailover) {
        this.supportsFailover = supportsFailover;
        this.channel = channel;
        this.frameWriter = type.writer();
        this.maxBytes = maxBytes;
        this.heartbeatNanos = heartbeatNanos;
    }

    /// Starts writing messages and link heartbeats.
    void start(Sink newSink) {
        sink = newSink;
        heartbeatTimer = channel.eventLoop()
                .scheduleAtFixedRate(this::sendHeartbeat, heartbeatNanos, heartbeatNanos, TimeUnit.NANOSECONDS);
        channel.closeFuture().addListener(_ -> connectionLost("the connection was closed"));
        drain();
    }

    /// Queues a message, and returns false if the queue is full. Nothing is written until [#wake].
    boolean offer(Message message) {
        long weight = weight(message);
        if (queuedCount.incrementAndGet() > QUEUE_CAPACITY) {
            queuedCount.decrementAndGet();
            return false;
        }
        if (queuedBytes.addAndGet(weight) > maxBytes && queuedCount.get() > 1) {
            queuedCount.decrementAndGet();
            queuedBytes.addAndGet(-weight);
            return false;
        }
        queue.add(message);
        return true;
    }

    /// Removes and returns the oldest queued message, or null if there is none.
    @Nullable
    Message poll() {
        var message = queue.poll();
        if (message != null) {
            queuedCount.decrementAndGet();
            queuedBytes.addAndGet(-weight(message));
        }
        return message;
    }

    static long weight(Message message) {
        long weight = MESSAGE_WEIGHT;
        switch (message) {
            case Message.Append append -> {
                for (var entry : append.entries()) {
                    weight += ENTRY_WEIGHT + entry.data().length;
                }
            }
            case Message.Propose propose -> {
                for (var payload : propose.payloads()) {
                    weight += ENTRY_WEIGHT + payload.data().length;
                }
            }
            default -> {}
        }
        return weight;
    }

    void wake() {
        if (queuedCount.get() > 0 && drainScheduled.compareAndSet(false, true)) {
            channel.eventLoop().execute(this::drain);
        }
    }

    long queuedBytes() {
        return queuedBytes.get();
    }

    boolean hasQueued() {
        return queuedCount.get() > 0;
    }

    /// Writes queued messages while the channel is writable. Called again when it becomes writable.
    void drain() {
        drainScheduled.set(false); // any later offer schedules another drain
        var currentSink = sink;
        if (currentSink == null || queue.isEmpty() || !channel.isWritable()) {
            return;
        }
        var batch = channel.alloc().directBuffer(BATCH_BYTES);
        int unflushed = 0;
        long writtenBytes = 0;
        int appends = 0;
        long appendBytes = 0;
        long startNanos = System.nanoTime();
        for (var message = poll(); message != null; message = channel.isWritable() ? poll() : null) {
            int size = frameWriter.size(message);
            if (size > batch.writableBytes()) {
                write(batch);
                batch = channel.alloc().directBuffer(Math.max(size, BATCH_BYTES));
            }
            frameWriter.write(message, batch);
            writtenBytes += size;
            if (message instanceof Message.Append) {
                appends++;
                appendBytes += size;
            }
            if (++unflushed > MAX_UNFLUSHED_MESSAGES) {
                write(batch);
                batch = channel.alloc().directBuffer(BATCH_BYTES);
                channel.flush();
                unflushed = 0;
            }
        }
        write(batch);
        channel.flush();
        currentSink.written(writtenBytes);
        if (appends > 0) {
            currentSink.appendsWritten(appends, appendBytes, System.nanoTime() - startNanos);
        }
    }

    private void write(ByteBuf batch) {
        if (batch.isReadable()) {
            var _ = channel.write(new DefaultHttpContent(batch));
        } else {
            batch.release();
        }
    }

    /// Sends a link heartbeat regardless of other traffic, as in etcd. Skipped only while the channel is not writable.
    private void sendHeartbeat() {
        if (channel.isWritable()) {
            var frame = channel.alloc().directBuffer(64);
            frameWriter.writeHeartbeat(frame);
            write(frame);
            channel.flush();
        }
    }

    private void connectionLost(String reason) {
        var currentSink = sink;
        stop();
        if (currentSink != null) {
            currentSink.connectionLost(reason);
        }
    }

    private void stop() {
        sink = null;
        if (heartbeatTimer != null) {
            heartbeatTimer.cancel(false);
        }
    }

    /// Closes the stream without notifying the sink. Callable from any thread.
    void close() {
        channel.eventLoop().execute(() -> {
            stop();
            var _ = channel.close();
        });
    }
}
