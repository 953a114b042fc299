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
    private final SinkFactory sinks;
    private final long offset;
    private final Channel channel;
    private final BlockingQueue<Part> parts = new LinkedBlockingQueue<>();
    private final AtomicInteger queuedBytes = new AtomicInteger();
    private final long startNanos;
    private MessageFrameReader frames = new MessageFrameReader();
    /// The bytes reserved from the limit on posted messages. The message is held while its database is received.
    private int reservedBytes;

    /// The bytes that are not queued yet, fewer than [#WRITE_BYTES].
    private @Nullable ByteBuf gathered;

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
            HandlerContext context, PeerContext peerContext, Responder responder, SinkFactory sinks, long offset) {
        this.offset = offset;
        this.sinks = sinks;
        this.context = context;
        this.peerContext = peerContext;
        this.responder = responder;
        this.channel = responder.ctx().channel();
        this.startNanos = peerContext.time().nanos();
    }

    @Override
    public void content(ByteBuf bytes, End end) {
        if (ended) {
            return;
        }
        if (!receiving) {
            readMessage(bytes);
        }
        while (receiving && bytes.isReadable()) {
            gather(bytes);
        }
        if (end == End.BROKEN) {
            cut();
            var _ = channel.close();
        } else if (end == End.LAST && !ended) {
            ended = true;
            if (receiving) {
                queueGathered();
                parts.add(new Part.End());
            } else {
                refuse(400, "failed to decode raft message (unexpected EOF)");
            }
        }
    }

    private void gather(ByteBuf bytes) {
        if (gathered == null) {
            gathered = channel.alloc().directBuffer(WRITE_BYTES, WRITE_BYTES);
        }
        gathered.writeBytes(bytes, Math.min(bytes.readableBytes(), gathered.writableBytes()));
        if (!gathered.isWritable()) {
            queueGathered();
        }
    }

    private void queueGathered() {
        if (gathered != null) {
            if (queuedBytes.addAndGet(gathered.readableBytes()) > HIGH_WATERMARK) {
                channel.config().setAutoRead(false);
            }
            parts.add(new Part.Bytes(gathered));
            gathered = null;
        }
    }

    private void readMessage(ByteBuf bytes) {
        int more = bytes.readableBytes();
        if (!context.take(more)) {
            refuse(400, "failed to decode raft message (too many bytes are being received concurrently)");
            return;
        }
        reservedBytes += more;
        try {
            var decoded = frames.next(bytes);
            if (decoded == null) {
                return;
            }
            if (!(decoded instanceof Decoded.RaftMessage(Message.InstallSnapshot install))) {
                peerContext.log().merged("unexpected raft message type on snapshot path");
                refuse(400, "wrong raft message type");
            } else if (!peerContext.incoming().accepts(install)) {
                refuse(500, "failed to process raft message (addressed to another member)");
            } else if (!context.tryAcquireDatabase()) {
                refuse(500, "failed to save KV snapshot (too many concurrent snapshots)");
            } else {
                begin(install);
            }
        } catch (MalformedException malformed) {
            refuse(400, "failed to decode raft message (" + malformed.getMessage() + ")");
        }
    }

    private void refuse(int status, String line) {
        ended = true;
        releaseMessage();
        peerContext.log().merged(line);
        peerContext.metrics().peers.receiveFailed(0);
        responder.refuse(status, line);
    }

    /// Releases the partly received message now, because the rest of the request may be slow to arrive.
    private void releaseMessage() {
        frames = new MessageFrameReader();
        context.release(reservedBytes);
    }

    private void begin(Message.InstallSnapshot install) {
        receiving = true;
        int size = frames.messageLength();
        peerContext.metrics().peers.received(install.from(), size);
        try {
            peerContext.files().execute(() -> receive(install, size));
        } catch (RejectedExecutionException stopping) {
            receiving = false;
            context.releaseDatabase();
            refuse(503, "the member is not serving");
        }
    }

    @Override
    public void cut() {
        if (ended) {
            return;
        }
        ended = true;
        if (receiving) {
            queueGathered();
            parts.add(new Part.Aborted());
        } else {
            releaseMessage();
        }
    }

    // Writing thread

    private void receive(Message.InstallSnapshot install, int messageSize) {
        var description = "index: " + install.snapshot().meta().index() + ", from: " + Long.toHexString(install.from())
                + ", raft message size: " + GoHumanize.bytes(messageSize);
        peerContext.log().info("receiving database snapshot [" + description + "]");
        peerContext.metrics().peers.snapshotReceiveBegan(install.from());
        @Nullable String failure = null;
        boolean aborted = false;
        long bytes = 0;
        try (var sink = sinks.open(install)) {
            bytes = write(sink);
            aborted = bytes < 0;
            if (!aborted) {
                sink.finish();
            }
        } catch (IOException failed) {
            failure = String.valueOf(failed.getMessage());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            failure = "stopped";
        } finally {
            context.releaseDatabase();
            context.release(reservedBytes);
        }
        long took = peerContext.time().nanos() - startNanos;
        boolean saved = failure == null && !aborted;
        peerContext.metrics().peers.snapshotReceived(install.from(), saved, took);
        if (saved) {
            peerContext.metrics().peers.received(install.from(), bytes);
            peerContext
                    .log()
                    .info("successfully received and saved database snapshot [" + description + ", db size: "
                            + GoHumanize.bytes(offset + bytes) + ", took: " + GoDuration.text(took) + "]");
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
                        for (var piece : bytes.nioBuffers()) {
                            sink.write(piece);
                        }
                    } finally {
                        bytes.release();
                        written(length);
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

    private void written(int length) {
        int left = queuedBytes.addAndGet(-length);
        if (left < LOW_WATERMARK && left + length >= LOW_WATERMARK) {
            onEventLoop(() -> channel.config().setAutoRead(true));
        }
    }

    /// Discards any further content and responds to the sender, unless the request was aborted.
    private void end(@Nullable String failure, boolean aborted) {
        onEventLoop(() -> {
            ended = true;
            receiving = false;
            queueGathered();
            releaseQueued();
            channel.config().setAutoRead(true);
            if (failure != null) {
                var line = "failed to save KV snapshot (" + failure + ")";
                peerContext.log().error(line);
                // A member that is stopping may continue the transfer after its restart.
                responder.refuse(context.peerContext() == null ? 503 : 500, line);
            } else if (!aborted) {
                responder.noContent();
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
