package dev.cetera.http2;

import static dev.cetera.http2.Http2StreamWriter.MAX_CHUNK_BYTES;

import dev.cetera.heap.HeapSize;
import dev.cetera.memory.Reservation;
import dev.cetera.memory.SendPermit;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.rpc.ChunkedResponseSink.ChunkConsumer;
import dev.cetera.rpc.ChunkedResponseSink.Source;
import dev.cetera.rpc.DirectConnection.Frames;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The responses of one connection that are sent in chunks. The next chunk is produced only when the stream window,
/// the connection window and the socket can take it, and when it has a [SendPermit]. All unread responses of a
/// connection therefore cost a few chunks in total, plus one for each stream whose own window is exhausted.
///
/// Confined to the connection's event loop.
final class ChunkedResponses {
    /// The minimum chunk size, used when the flow-control window is smaller.
    private static final int MIN_CHUNK_BYTES = 4 * 1024;

    /// Unread data on one stream can make all streams unwritable, so this many responses may have a chunk regardless.
    private static final int MIN_PENDING = 8;

    /// The maximum number of chunks being produced at once. Flow control sees a chunk only once it is written, so
    /// without this limit every response would produce one.
    private static final int MAX_PRODUCING = 2;

    private final Http2StreamWriter writer;
    private final GrpcHttp2ConnectionHandler connection;
    private final UnsentAccount unsent;

    /// The responses that wait until fewer chunks are being produced.
    private final SequencedSet<ChunkedResponse> deferredResponses = new LinkedHashSet<>();

    private int producingCount;
    /// The chunked responses by stream ID, with the most recently served one last.
    private final Map<Integer, ChunkedResponse> responses = new LinkedHashMap<>();

    /// The number of chunks that are being produced, or are waiting for the connection's window or the socket.
    /// One that waits only for its stream's window does not count, because it must not delay other streams.
    private int pendingChunks;

    ChunkedResponses(Http2StreamWriter writer, GrpcHttp2ConnectionHandler connection, UnsentAccount unsent) {

        this.unsent = unsent;
        this.writer = writer;
        this.connection = connection;
    }

    void send(ChannelHandlerContext context, int stream, int size, Source source) {
        var response = new ChunkedResponse(context, stream, size, source);
        responses.put(stream, response);
        response.requestNextChunk();
    }

    /// Drops the pending response of a stream that either side has closed.
    void onStreamClosed(int stream) {
        var response = responses.remove(stream);
        if (response != null) {
            response.drop();
        }
    }

    /// Handles a chunk that was written or will not be produced.
    private void onChunkDone(ChunkedResponse owner) {
        owner.ownPendingChunks--;
        onConnectionFreed(owner);
    }

    /// Handles a chunk that no longer waits for the connection, which may free capacity for any response. If there is
    /// capacity for only one chunk, the responses are served round-robin.
    private void onConnectionFreed(ChunkedResponse owner) {
        if (--pendingChunks == MIN_PENDING - 1 || pendingChunks == 0) {
            if (responses.remove(owner.id, owner)) {
                responses.put(owner.id, owner);
            }
            for (var iterator = List.copyOf(responses.values()).iterator();
                    pendingChunks < MIN_PENDING && iterator.hasNext(); ) {
                iterator.next().requestNextChunk();
            }
        }
        owner.requestNextChunk();
    }

    /// Lets deferred responses produce their chunks.
    private void onChunkProduced() {
        producingCount--;
        while (producingCount < MAX_PRODUCING && !deferredResponses.isEmpty()) {
            deferredResponses.removeFirst().requestNextChunk();
        }
    }

    /// Requests the next chunk of a stream's response, if it has one.
    void onWritabilityChanged(Http2Stream stream) {
        var response = responses.get(stream.id());
        if (response != null) {
            response.requestNextChunk();
        }
    }

    /// One response that is sent in chunks.
    private final class ChunkedResponse implements ChunkConsumer {
        private final ChannelHandlerContext context;
        private final int id;
        private final Source source;
        private final SendPermit permit = new SendPermit(unsent, SendPermit.Kind.CHUNK);
        private @Nullable ByteBuf prefix;
        private long remainingBytes;
        private boolean awaitingChunk;

        private int ownPendingChunks;

        /// The size of the chunks that are queued and not completely written.
        private int queuedBytes;

        /// Whether the socket took the previous chunk at once.
        private boolean keepsUp;

        private boolean finished;

        ChunkedResponse(ChannelHandlerContext context, int id, int size, Source source) {
            this.context = context;
            this.id = id;
            this.source = source;
            this.remainingBytes = size;
            this.prefix = Unpooled.buffer(Frames.PREFIX_BYTES).writeByte(0).writeInt(size);
        }

        /// Requests the next chunk if there is capacity for it.
        void requestNextChunk() {
            if (finished || awaitingChunk) {
                return;
            }
            var stream = connection.connection().stream(id);
            if (stream == null || stream.isResetSent()) {
                onStreamClosed(id);
            } else if (!stream.isHeadersSent()) {
                context.executor().execute(this::requestNextChunk); // grpc-java has yet to write the headers
            } else if ((ownPendingChunks == 0 && pendingChunks < MIN_PENDING)
                    || connection.encoder().flowController().isWritable(stream)) {
                if (producingCount == MAX_PRODUCING) {
                    deferredResponses.add(this);
                    return;
                }
                producingCount++;
                awaitingChunk = true;
                pendingChunks++;
                ownPendingChunks++;
                produce(chunkSize(stream));
            }
        }

        /// Asks for a chunk when there is memory for it, because a chunk that exists can no longer wait.
        private void produce(int size) {
            Reservation.WaitListener onTurn = admitted -> {
                if (admitted && !finished) {
                    source.nextChunk(size, this);
                } else {
                    onFailure();
                }
            };
            if (permit.acquire(
                    HeapSize.ofArray(Math.min(remainingBytes, (long) size + source.maxItemBytes())), 0, onTurn)) {
                onTurn.onWaitEnded(true);
            }
        }

        private int chunkSize(Http2Stream stream) {
            var flowController = connection.encoder().flowController();
            int window = Math.min(
                    flowController.windowSize(stream),
                    flowController.windowSize(connection.connection().connectionStream()));
            return Math.clamp(window, MIN_CHUNK_BYTES, MAX_CHUNK_BYTES);
        }

        @Override
        public void onChunk(byte[] chunk, int length, boolean isLast) {
            Runnable writeChunk = () -> {
                try {
                    write(Unpooled.wrappedBuffer(chunk, 0, length), isLast);
                } finally {
                    onChunkProduced();
                }
            };
            if (context.executor().inEventLoop()) {
                // Netty polls its sockets before a timer, but runs tasks that submit each other for up to a second.
                // The write is still a task, because a timer would hide its exception.
                var _ = context.executor()
                        .schedule(() -> context.executor().execute(writeChunk), 0, TimeUnit.NANOSECONDS);
            } else {
                context.executor().execute(writeChunk);
            }
        }

        @Override
        public void onFailure() {
            context.executor().execute(() -> {
                abortResponse();
                onChunkDone(this);
                onChunkProduced();
            });
        }

        private void write(ByteBuf chunk, boolean isLast) {
            if (finished) {
                onChunkDone(this);
                return;
            }
            awaitingChunk = false;
            remainingBytes -= chunk.readableBytes();
            if (remainingBytes < 0 || isLast != (remainingBytes == 0)) {
                abortResponse();
                onChunkDone(this);
                throw new IllegalStateException("the message length differs from the declared length");
            }
            var messagePrefix = prefix;
            prefix = null;
            var data = messagePrefix == null ? chunk : Unpooled.wrappedBuffer(messagePrefix, chunk);
            long heldBytes = HeapSize.ofArray(data.readableBytes());
            unsent.addHeldBytes(heldBytes);
            permit.release();
            if (isLast) {
                responses.remove(id);
                end();
            }
            var written = enqueue(data, heldBytes);
            if (keepsUp) {
                requestNextChunk(); // it is read while this one is flushed
            }
            connection.flush(context);
            keepsUp = written.isDone();
            if (isLast) {
                source.onSent();
            } else {
                requestNextChunk();
            }
        }

        /// Queues a chunk, which is pending until the part that fits the stream's window has been written.
        private ChannelFuture enqueue(ByteBuf data, long heldBytes) {
            int bytes = data.readableBytes();
            var stream = connection.connection().stream(id);
            long window = (long) connection.encoder().flowController().windowSize(stream) - queuedBytes;
            queuedBytes += bytes;
            var head = window <= 0 || window >= bytes
                    ? context.newSucceededFuture()
                    : writer.write(context, id, data.readRetainedSlice((int) window));
            var written = writer.write(context, id, data).addListener(_ -> {
                unsent.addHeldBytes(-heldBytes);
                queuedBytes -= bytes;
                ownPendingChunks--;
            });
            (window >= bytes ? written : head).addListener(_ -> onConnectionFreed(this));
            return written.addListener(_ -> requestNextChunk());
        }

        private void abortResponse() {
            if (finished) {
                return;
            }
            writer.reset(context, id, Http2Error.ENHANCE_YOUR_CALM);
            onStreamClosed(id);
        }

        void drop() {
            if (!finished) {
                end();
                source.onDropped();
            }
        }

        private void end() {
            finished = true;
            deferredResponses.remove(this);
            permit.close();
            writer.stalls.setTransferring(id, false);
        }
    }
}
