package dev.cetera.peer.rafthttp;

import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoHumanize;
import dev.cetera.node.spi.RaftReceiver.SnapshotSink;
import dev.cetera.peer.codec.MessageFrameReader;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec.Decoded;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Receives a snapshot: `u64be length · message · database`, up to the end of the body. In a resumable transfer, its
/// parts take the place of the database. The event loop decodes the message, and a separate thread writes the rest,
/// since that blocks on the disk. When too much is queued for that thread, reading from the connection pauses.
///
/// Confined to the connection's event loop, except [#receive], which runs on that thread.
final class SnapshotExchange implements Exchange {
    /// The high watermark of bytes queued for the disk, above which reading pauses until the low watermark.
    private static final int HIGH_WATERMARK = 2 << 20;

    private static final int LOW_WATERMARK = HIGH_WATERMARK / 2;

    /// The size of the writes. The HTTP decoder's pieces are so small that a write for each would take more CPU time
    /// than all else.
    private static final int WRITE_BYTES = 256 << 10;

    /// Opens the destination of the bytes that follow a message.
    @FunctionalInterface
    interface SinkFactory {
        SnapshotSink open(Message.InstallSnapshot message) throws IOException;
    }

    private final HandlerContext context;
    private final PeerContext peerContext;
    private final Responder responder;
    private final SinkFactory sinkFactory;
    private final long offset;
    private final Channel channel;
    private final BlockingQueue<Part> parts = new LinkedBlockingQueue<>();
    private final AtomicInteger queuedBytes = new AtomicInteger();
    private final long startNanos;
    private MessageFrameReader frameReader = new MessageFrameReader();
    /// The bytes reserved from the limit on posted messages. The message is held while its database is received.
    private int reservedBytes;

    /// The bytes that are not queued yet, fewer than [#WRITE_BYTES].
    private @Nullable ByteBuf writeBuffer;

    private boolean receiving;
    private boolean ended;

    /// An item in the queue of the writing thread.
    private sealed interface Part {
        record Bytes(ByteBuf bytes) implements Part {}

        record End() implements Part {}

        /// The request ended before its body was complete.
        record Aborted() implements Part {}
    }

    /// Creates an exchange.
    ///
    /// @param offset the number of bytes that earlier requests of this transfer have delivered
    SnapshotExchange(
            HandlerContext context,
            PeerContext peerContext,
            Responder responder,
            SinkFactory sinkFactory,
            long offset) {
        this.offset = offset;
        this.sinkFactory = sinkFactory;
        this.context = context;
        this.peerContext = peerContext;
        this.responder = responder;
        this.channel = responder.ctx().channel();
        this.startNanos = peerContext.time().nanos();
    }

    @Override
    public void onContent(ByteBuf bytes, ContentState end) {
        if (ended) {
            return;
        }
        if (!receiving) {
            readMessage(bytes);
        }
        while (receiving && bytes.isReadable()) {
            bufferBytes(bytes);
        }
        if (end == ContentState.MALFORMED) {
            abort();
            var _ = channel.close();
        } else if (end == ContentState.LAST && !ended) {
            ended = true;
            if (receiving) {
                queueWriteBuffer();
                parts.add(new Part.End());
            } else {
                reject(400, "failed to decode raft message (unexpected EOF)");
            }
        }
    }

    private void bufferBytes(ByteBuf bytes) {
        if (writeBuffer == null) {
            writeBuffer = channel.alloc().directBuffer(WRITE_BYTES, WRITE_BYTES);
        }
        writeBuffer.writeBytes(bytes, Math.min(bytes.readableBytes(), writeBuffer.writableBytes()));
        if (!writeBuffer.isWritable()) {
            queueWriteBuffer();
        }
    }

    private void queueWriteBuffer() {
        if (writeBuffer != null) {
            if (queuedBytes.addAndGet(writeBuffer.readableBytes()) > HIGH_WATERMARK) {
                channel.config().setAutoRead(false);
            }
            parts.add(new Part.Bytes(writeBuffer));
            writeBuffer = null;
        }
    }

    private void readMessage(ByteBuf bytes) {
        int length = bytes.readableBytes();
        if (!context.tryReserve(length)) {
            reject(400, "failed to decode raft message (too many bytes are being received concurrently)");
            return;
        }
        reservedBytes += length;
        try {
            var decoded = frameReader.next(bytes);
            if (decoded == null) {
                return;
            }
            if (!(decoded instanceof Decoded.RaftMessage(Message.InstallSnapshot snapshotMessage))) {
                peerContext.log().logMerged("unexpected raft message type on snapshot path");
                reject(400, "wrong raft message type");
            } else if (!peerContext.messageReceiver().accepts(snapshotMessage)) {
                reject(500, "failed to process raft message (addressed to another member)");
            } else if (!context.tryAcquireDatabase()) {
                reject(500, "failed to save KV snapshot (too many concurrent snapshots)");
            } else {
                begin(snapshotMessage);
            }
        } catch (MalformedException e) {
            reject(400, "failed to decode raft message (" + e.getMessage() + ")");
        }
    }

    private void reject(int status, String line) {
        ended = true;
        releaseMessage();
        peerContext.log().logMerged(line);
        peerContext.metrics().peers.receiveFailed(0);
        responder.reject(status, line);
    }

    /// Releases the partly received message now, because the rest of the request may be slow to arrive.
    private void releaseMessage() {
        frameReader = new MessageFrameReader();
        context.release(reservedBytes);
    }

    private void begin(Message.InstallSnapshot snapshotMessage) {
        receiving = true;
        int size = frameReader.messageLength();
        peerContext.metrics().peers.received(snapshotMessage.from(), size);
        try {
            peerContext.fileExecutor().execute(() -> receive(snapshotMessage, size));
        } catch (RejectedExecutionException e) {
            receiving = false;
            context.releaseDatabase();
            reject(503, "the member is not serving");
        }
    }

    @Override
    public void abort() {
        if (ended) {
            return;
        }
        ended = true;
        if (receiving) {
            queueWriteBuffer();
            parts.add(new Part.Aborted());
        } else {
            releaseMessage();
        }
    }

    // Writing thread

    private void receive(Message.InstallSnapshot snapshotMessage, int messageSize) {
        var description = "index: " + snapshotMessage.snapshot().meta().index() + ", from: "
                + Long.toHexString(snapshotMessage.from()) + ", raft message size: " + GoHumanize.bytes(messageSize);
        peerContext.log().info("receiving database snapshot [" + description + "]");
        peerContext.metrics().peers.snapshotReceiveStarted(snapshotMessage.from());
        @Nullable String failure = null;
        boolean aborted = false;
        long bytes = 0;
        try (var sink = sinkFactory.open(snapshotMessage)) {
            bytes = write(sink);
            aborted = bytes < 0;
            if (!aborted) {
                sink.finish();
            }
        } catch (IOException e) {
            failure = String.valueOf(e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            failure = "stopped";
        } finally {
            context.releaseDatabase();
            context.release(reservedBytes);
        }
        long elapsedNanos = peerContext.time().nanos() - startNanos;
        boolean saved = failure == null && !aborted;
        peerContext.metrics().peers.snapshotReceived(snapshotMessage.from(), saved, elapsedNanos);
        if (saved) {
            peerContext.metrics().peers.received(snapshotMessage.from(), bytes);
            peerContext
                    .log()
                    .info("successfully received and saved database snapshot [" + description + ", db size: "
                            + GoHumanize.bytes(offset + bytes) + ", took: " + GoDuration.format(elapsedNanos) + "]");
        }
        end(failure, aborted);
    }

    /// Writes the database up to the end of the body. Returns its size, or -1 if the request was aborted.
    private long write(SnapshotSink sink) throws IOException, InterruptedException {
        long total = 0;
        while (true) {
            switch (parts.take()) {
                case Part.Bytes(ByteBuf bytes) -> {
                    int length = bytes.readableBytes();
                    try {
                        for (var buffer : bytes.nioBuffers()) {
                            sink.write(buffer);
                        }
                    } finally {
                        bytes.release();
                        onWritten(length);
                    }
                    total += length;
                }
                case Part.End _ -> {
                    return total;
                }
                case Part.Aborted _ -> {
                    return -1;
                }
            }
        }
    }

    private void onWritten(int length) {
        int remainingBytes = queuedBytes.addAndGet(-length);
        if (remainingBytes < LOW_WATERMARK && remainingBytes + length >= LOW_WATERMARK) {
            onEventLoop(() -> channel.config().setAutoRead(true));
        }
    }

    /// Discards any further content and responds to the sender, unless the request was aborted.
    private void end(@Nullable String failure, boolean aborted) {
        onEventLoop(() -> {
            ended = true;
            receiving = false;
            queueWriteBuffer();
            releaseQueued();
            channel.config().setAutoRead(true);
            if (failure != null) {
                var line = "failed to save KV snapshot (" + failure + ")";
                peerContext.log().error(line);
                // A member that is stopping may continue the transfer after its restart.
                responder.reject(context.peerContext() == null ? 503 : 500, line);
            } else if (!aborted) {
                responder.sendNoContent();
            } else {
                peerContext.log().warning("the transfer of an incoming database snapshot was aborted");
            }
        });
    }

    /// Runs a task on the connection's event loop. A slow disk can outlast that loop at shutdown; nothing more is
    /// queued then, and this thread releases the rest.
    private void onEventLoop(Runnable task) {
        try {
            channel.eventLoop().execute(task);
        } catch (RejectedExecutionException _) {
            releaseQueued();
            parts.add(new Part.Aborted());
        }
    }

    private void releaseQueued() {
        for (var part = parts.poll(); part != null; part = parts.poll()) {
            if (part instanceof Part.Bytes(ByteBuf bytes)) {
                bytes.release();
            }
        }
    }
}
