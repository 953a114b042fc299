package dev.cetera.http2;

import static dev.cetera.http2.Http2StreamWriter.CHECKS_PER_TIMEOUT;
import static dev.cetera.http2.Http2StreamWriter.MAX_CHUNK_BYTES;

import dev.cetera.heap.HeapSize;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.rpc.ChunkedResponseSink.ChunkConsumer;
import dev.cetera.rpc.ChunkedResponseSink.Source;
import dev.cetera.rpc.DirectConnection.Frames;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.Future;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The responses of one connection that are sent in chunks. The next chunk is produced only when the stream window,
/// the connection window and the socket can take it. All unread responses of a connection therefore cost one chunk
/// in total, plus the state needed to resume them. A response that stays unread for too long is aborted, because it
/// pins a read view of the store.
///
/// Confined to the connection's event loop.
final class ChunkedResponses {
    /// The minimum chunk size, used when the flow-control window is smaller.
    private static final int MIN_CHUNK_BYTES = 4 * 1024;

    /// The total number of checks allowed for one response, even if its client keeps reading: ten times the timeout.
    private static final int MAX_CHECKS = 10 * CHECKS_PER_TIMEOUT;

    /// The response size that earns one additional check, which corresponds to 250 KB/s.
    private static final int BYTES_PER_CHECK = 3_750_000;

    /// The maximum number of chunks being produced at once. Flow control sees a chunk only once it is written, so
    /// without this limit every response would produce one.
    private static final int MAX_PRODUCING = 2;

    /// A chunk above this size, which only a large key-value causes, needs a reservation. Up to this size, every chunk
    /// counts as unsent.
    private static final int OVERSIZED_BYTES = 2 * MAX_CHUNK_BYTES;

    /// What a chunk reserves until its size is known. It suffices for any key-value under the default request limit.
    private static final int EXPECTED_CHUNK_BYTES = 1600 << 10;

    private final Http2StreamWriter writer;
    private final GrpcHttp2ConnectionHandler connection;
    private final MemoryBudget chunkBudget;
    private final UnsentAccount unsent;

    /// Null until the first streamed response.
    private MemoryBudget.@Nullable Account chunkAccount;

    /// The responses that wait until fewer chunks are being produced.
    private final SequencedSet<ChunkedResponse> deferredResponses = new LinkedHashSet<>();

    private int producingCount;
    /// The chunked responses by stream ID, with the most recently served one last.
    private final Map<Integer, ChunkedResponse> responses = new LinkedHashMap<>();

    /// The number of response chunks that are being produced, or are waiting for flow control or the socket.
    private int pendingChunks;

    ChunkedResponses(
            Http2StreamWriter writer,
            GrpcHttp2ConnectionHandler connection,
            MemoryBudget chunkBudget,
            UnsentAccount unsent) {
        this.unsent = unsent;
        this.writer = writer;
        this.connection = connection;
        this.chunkBudget = chunkBudget;
    }

    void send(ChannelHandlerContext context, int stream, int size, Source source) {
        var response = new ChunkedResponse(context, stream, size, source, chunkAccount(context));
        responses.put(stream, response);
        response.start();
    }

    /// Drops the pending response of a stream that either side has closed.
    void onStreamClosed(int stream) {
        var response = responses.remove(stream);
        if (response != null) {
            response.drop();
        }
    }

    /// Handles a chunk that was written or will not be produced, which may free capacity for any response. If there
    /// is capacity for only one chunk, the responses are served round-robin.
    private void onChunkDone(ChunkedResponse owner) {
        pendingChunks--;
        if (pendingChunks == 0) {
            if (responses.remove(owner.id, owner)) {
                responses.put(owner.id, owner);
            }
            for (var iterator = List.copyOf(responses.values()).iterator();
                    pendingChunks == 0 && iterator.hasNext(); ) {
                iterator.next().requestNextChunk();
            }
        }
        owner.requestNextChunk();
    }

    private MemoryBudget.Account chunkAccount(ChannelHandlerContext context) {
        if (chunkAccount == null) {
            var account = chunkBudget.open();
            context.channel().closeFuture().addListener(_ -> account.close());
            chunkAccount = account;
        }
        return chunkAccount;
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
        private final MemoryBudget.Account account;
        private @Nullable ByteBuf prefix;
        private long remainingBytes;
        private boolean awaitingChunk;

        /// The memory of the chunk that is being produced.
        private volatile @Nullable Reservation chunkReservation;

        /// The same as `chunkReservation` while that waits for its turn; otherwise null.
        private @Nullable Reservation waitingReservation;

        private boolean finished;
        private int remainingChecks;
        private int idleChecks;
        private @Nullable Future<?> checkTimer;

        ChunkedResponse(ChannelHandlerContext context, int id, int size, Source source, MemoryBudget.Account account) {
            this.account = account;
            this.context = context;
            this.id = id;
            this.source = source;
            this.remainingBytes = size;
            this.remainingChecks = MAX_CHECKS + size / BYTES_PER_CHECK;
            this.prefix = Unpooled.buffer(Frames.PREFIX_BYTES).writeByte(0).writeInt(size);
        }

        void start() {
            checkTimer = writer.scheduleChecks(context, this::checkProgress);
            requestNextChunk();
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
            } else if (pendingChunks == 0
                    || connection.encoder().flowController().isWritable(stream)) {
                // Unread data on other streams makes every stream unwritable, so one chunk is always allowed.
                if (producingCount == MAX_PRODUCING) {
                    deferredResponses.add(this);
                    return;
                }
                producingCount++;
                awaitingChunk = true;
                pendingChunks++;
                idleChecks = 0;
                produce(chunkSize(stream));
            }
        }

        /// Asks for a chunk when there is memory for it, because a chunk that exists can no longer wait.
        private void produce(int size) {
            var reservation = account.reserve(
                    () -> context.executor().execute(() -> writer.abort(id, Http2Error.ENHANCE_YOUR_CALM)));
            chunkReservation = reservation;
            long bytes = chunkBudget.capToLimit(HeapSize.ofArray(Math.min(remainingBytes, EXPECTED_CHUNK_BYTES)));
            if (remainingBytes <= OVERSIZED_BYTES || (reservation.pin() && reservation.admit(bytes))) {
                source.nextChunk(size, this);
                return;
            }
            waitingReservation = reservation;
            reservation.await(bytes, context.executor(), admitted -> {
                waitingReservation = null;
                if (admitted && !finished) {
                    source.nextChunk(size, this);
                } else {
                    onFailure();
                }
            });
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
            var reservation = Objects.requireNonNull(chunkReservation);
            long bytes = length > OVERSIZED_BYTES ? HeapSize.ofArray(chunk.length) : 0;
            if (bytes > 0 && !reservation.growTo(bytes)) {
                onFailure();
                return;
            }
            reservation.shrinkTo(bytes);
            reservation.unpin();
            Runnable writeChunk = () -> {
                try {
                    write(Unpooled.wrappedBuffer(chunk, 0, length), isLast, reservation);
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
            Objects.requireNonNull(chunkReservation).release();
            context.executor().execute(() -> {
                abortResponse();
                onChunkDone(this);
                onChunkProduced();
            });
        }

        private void write(ByteBuf chunk, boolean isLast, Reservation reservation) {
            if (finished) {
                reservation.release();
                onChunkDone(this);
                return;
            }
            awaitingChunk = false;
            remainingBytes -= chunk.readableBytes();
            if (remainingBytes < 0 || isLast != (remainingBytes == 0)) {
                reservation.release();
                abortResponse();
                onChunkDone(this);
                throw new IllegalStateException("the message length differs from the declared length");
            }
            var messagePrefix = prefix;
            prefix = null;
            var data = messagePrefix == null ? chunk : Unpooled.wrappedBuffer(messagePrefix, chunk);
            if (isLast) {
                responses.remove(id);
                end();
            }
            int heldBytes = Math.min(data.readableBytes(), OVERSIZED_BYTES);
            unsent.addHeldBytes(heldBytes);
            writer.write(context, id, data).addListener(_ -> {
                unsent.addHeldBytes(-heldBytes);
                reservation.release();
                onChunkDone(this);
            });
            connection.flush(context);
            if (isLast) {
                source.onSent();
            } else {
                requestNextChunk();
            }
        }

        /// Aborts the response if the client has stalled or is too slow overall, because the response pins a
        /// read view of the backend or heap memory.
        private void checkProgress() {
            if (remainingChecks-- == 0 || (++idleChecks > CHECKS_PER_TIMEOUT && !awaitingChunk)) {
                abortResponse();
            }
            requestNextChunk();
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
            if (waitingReservation != null) {
                waitingReservation.release();
            }
            if (checkTimer != null) {
                checkTimer.cancel(false);
            }
        }
    }
}
