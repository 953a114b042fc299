package dev.cetera.http2;

import dev.cetera.heap.HeapSize;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.Connections;
import dev.cetera.rpc.DirectConnection;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Writes to the streams of one gRPC connection directly, bypassing grpc-java. The next chunk of a large response is
/// produced only when the stream window, the connection window and the socket can take it. All unread responses of a
/// connection therefore cost one chunk in total, plus the state needed to resume them. A response that stays unread for
/// too long is aborted, because it pins a read view of the store.
///
/// Responses that grpc-java buffers whole are throttled by a [ResponseBacklog].
///
/// Confined to the connection's event loop, except for [#send], [#sendFrames], [#runAfterWrites], [#startWhenWritable]
/// and [#adjustUnsentBytes].
final class Http2StreamWriter implements DirectConnection {
    /// The maximum chunk size. Apart from the socket buffer, a connection holds about this much in memory.
    private static final int MAX_CHUNK_BYTES = 64 * 1024;

    /// The minimum chunk size, used when the flow-control window is smaller.
    private static final int MIN_CHUNK_BYTES = 4 * 1024;

    /// The size of an event batch from which the write timeout applies to its client.
    private static final int LARGE_BATCH_BYTES = 256 * 1024;

    /// The largest batch in which each message gets its own frame, as in etcd, because some clients treat a frame
    /// as a message. Larger batches share frames, which saves work for a client with thousands of watches.
    private static final int MAX_SEPARATELY_FRAMED = 4;

    /// The number of progress checks per [ConnectionTimeouts#readMillis].
    private static final int CHECKS_PER_TIMEOUT = 4;

    /// The total number of checks allowed for one response, even if its client keeps reading: ten times the timeout.
    private static final int MAX_CHECKS = 10 * CHECKS_PER_TIMEOUT;

    /// The response size that earns one additional check, which corresponds to 250 KB/s.
    private static final int BYTES_PER_CHECK = 3_750_000;

    /// The maximum number of chunks being produced at once. Flow control sees a chunk only once it is written, so
    /// without this limit every response would produce one.
    private static final int MAX_PRODUCING = 2;

    /// A chunk above this size, which only a large key-value causes, needs a reservation.
    private static final int OVERSIZED_BYTES = 2 * MAX_CHUNK_BYTES;

    /// What a chunk reserves until its size is known. It suffices for any key-value under the default request limit.
    private static final int EXPECTED_CHUNK_BYTES = 1600 << 10;

    private final GrpcHttp2ConnectionHandler connection;
    private final ConnectionTimeouts timeouts;
    private final LongConsumer sentBytesCounter;
    private final Calls calls;
    private final ResponseBacklog responseBacklog;
    private final MemoryBudget chunkBudget;

    /// Null until the first streamed response.
    private MemoryBudget.@Nullable Account chunkAccount;

    /// The responses that wait until fewer chunks are being produced.
    private final SequencedSet<ChunkedResponse> deferredResponses = new LinkedHashSet<>();

    private int producingCount;
    /// The chunked responses by stream ID, with the most recently served one last.
    private final Map<Integer, ChunkedResponse> chunkedResponses = new LinkedHashMap<>();
    private final Map<Integer, EventStream> eventStreams = new HashMap<>();
    /// Null until the first call starts.
    private volatile @Nullable ChannelHandlerContext ctx;
    private volatile int startingStreamId;
    /// Assigned before `ctx`, whose volatile write publishes it.
    private @Nullable ResponseBatcher responseBatcher;

    /// The number of response chunks that are being produced, or are waiting for flow control or the socket.
    private int pendingChunks;

    /// The number of chunks of large event batches that have been written on this connection.
    private long eventChunksWritten;

    private boolean listening;
    private boolean flushScheduled;

    /// The owner of the calls whose responses are written here.
    interface Calls {
        /// Sends any response headers that are being held back, because the message is about to be sent in chunks.
        void beginResponse(int stream);

        /// See [DirectConnection#reservation].
        @Nullable
        Reservation reservation(int stream);

        /// Notifies the service that a call has been cancelled.
        void cancelCall(ChannelHandlerContext ctx, int stream) throws Http2Exception;
    }

    Http2StreamWriter(GrpcHttp2ConnectionHandler connection, ListenerContext listenerContext, Calls calls) {
        this.connection = connection;
        this.timeouts = listenerContext.timeouts();
        this.sentBytesCounter = listenerContext.directServices().responseBytesCounter();
        this.responseBacklog = new ResponseBacklog(
                listenerContext.unsentBytes(), listenerContext.memory().unsentRefusals());
        this.chunkBudget = listenerContext.memory().chunks();
        this.calls = calls;
    }

    /// Marks a stream's call as starting, until [#callStarted] is called.
    void begin(ChannelHandlerContext context, int stream) {
        if (responseBatcher == null) {
            responseBatcher = ResponseBatcher.of(context.executor());
        }
        ctx = context;
        startingStreamId = stream;
    }

    void callStarted() {
        startingStreamId = 0;
    }

    /// Drops the pending response of a stream that either side has closed.
    void onStreamClosed(int stream) {
        var response = chunkedResponses.remove(stream);
        if (response != null) {
            response.drop();
        }
    }

    @Override
    public int startingStreamId() {
        var context = ctx;
        return context != null && context.executor().inEventLoop() ? startingStreamId : 0;
    }

    private ChannelHandlerContext requireContext() {
        var context = ctx;
        if (context == null) {
            throw new IllegalStateException("no call has started");
        }
        return context;
    }

    @Override
    public void runBatched(Runnable task) {
        if (requireContext().executor().inEventLoop()) {
            task.run();
        } else {
            add(task);
        }
    }

    private void add(Runnable task) {
        Objects.requireNonNull(responseBatcher).add(task);
    }

    @Override
    public void send(int stream, int size, Source source) {
        var context = requireContext();
        context.executor().execute(() -> {
            registerFlowListener();
            sentBytesCounter.accept(size);
            calls.beginResponse(stream);
            var response = new ChunkedResponse(context, stream, size, source, chunkAccount(context));
            chunkedResponses.put(stream, response);
            response.start();
        });
    }

    /// Writes framed messages to a stream. Its headers have already been sent: messages only follow the client's
    /// first request, which the service requests after sending them.
    @Override
    public void sendFrames(int stream, Frames messages, Runnable onWritten) {
        var context = requireContext();
        add(() -> {
            sentBytesCounter.accept(messages.contentBytes());
            var data = data(messages);
            Function<ByteBuf, ChannelFuture> writer = data.readableBytes() < LARGE_BATCH_BYTES
                    ? part -> write(context, stream, part)
                    : eventStreams.computeIfAbsent(stream, _ -> new EventStream(context, stream))::write;
            int separatelyFramed = messages.messageCount() <= MAX_SEPARATELY_FRAMED ? messages.messageCount() - 1 : 0;
            for (int i = 0; i < separatelyFramed; i++) {
                int length = data.getInt(data.readerIndex() + 1);
                var _ = writer.apply(data.readRetainedSlice(Frames.PREFIX_BYTES + length));
            }
            writer.apply(data).addListener(_ -> onWritten.run());
            flushSoon(context);
        });
    }

    /// Writes data and marks a frame boundary, so that later writes on the stream are not merged into its frames.
    private ChannelFuture write(ChannelHandlerContext context, int stream, ByteBuf data) {
        var writeFuture = connection.encoder().writeData(context, stream, data, 0, false, context.newPromise());
        if (!writeFuture.isDone()) { // if it is done, the stream may be gone
            connection
                    .encoder()
                    .flowController()
                    .addFlowControlled(connection.connection().stream(stream), FrameBoundary.INSTANCE);
        }
        return writeFuture;
    }

    private static ByteBuf data(Frames messages) {
        var lastBuffer = Unpooled.wrappedBuffer(messages.bytes(), 0, messages.length());
        if (messages.leadingArrays().isEmpty()) {
            return lastBuffer;
        }
        var buffers = new ArrayList<ByteBuf>();
        for (var array : messages.leadingArrays()) {
            buffers.add(Unpooled.wrappedBuffer(array));
        }
        buffers.add(lastBuffer);
        // Netty copies the components into one above this limit, and it may append more later.
        return Unpooled.wrappedBuffer(Integer.MAX_VALUE, buffers.toArray(ByteBuf[]::new));
    }

    /// Schedules one flush for everything that is written to this connection until it runs.
    private void flushSoon(ChannelHandlerContext context) {
        if (!flushScheduled) {
            flushScheduled = true;
            context.executor().execute(() -> {
                flushScheduled = false;
                connection.flush(context);
            });
        }
    }

    @Override
    public void runAfterWrites(Runnable task) {
        add(task);
    }

    @Override
    public @Nullable Reservation reservation(int stream) {
        return calls.reservation(stream);
    }

    @Override
    public void abort(int stream) {
        add(() -> abort(stream, Http2Error.INTERNAL_ERROR));
    }

    private void abort(int stream, Http2Error error) {
        var http2Stream = connection.connection().stream(stream);
        if (http2Stream != null) {
            reset(requireContext(), stream, error);
            http2Stream.close(); // Netty would keep the queued data until the client has read the reset
        }
    }

    @Override
    public boolean isOverloaded() {
        return responseBacklog.isOverloaded();
    }

    @Override
    public void adjustUnsentBytes(int deltaBytes) {
        if (deltaBytes == 0) {
            return;
        }
        responseBacklog.addUnsent(deltaBytes);
        var context = ctx;
        if (deltaBytes < 0 && context != null) {
            if (context.executor().inEventLoop()) {
                responseBacklog.drain();
            } else {
                context.executor().execute(responseBacklog::drain);
            }
        }
    }

    @Override
    public void startWhenWritable(ScheduledCall call) {
        var context = requireContext();
        if (context.executor().inEventLoop()) {
            responseBacklog.add(call);
        } else {
            context.executor().execute(() -> responseBacklog.add(call));
        }
    }

    /// Handles a chunk that was written or will not be produced, which may free capacity for any response. If there
    /// is capacity for only one chunk, the responses are served round-robin.
    private void onChunkDone(ChunkedResponse owner) {
        pendingChunks--;
        if (pendingChunks == 0) {
            if (chunkedResponses.remove(owner.id, owner)) {
                chunkedResponses.put(owner.id, owner);
            }
            for (var iterator = List.copyOf(chunkedResponses.values()).iterator();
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

    /// Registers the flow-control listener. This is deferred until the first chunked response, because it slows the
    /// connection's other calls slightly.
    private void registerFlowListener() {
        if (!listening) {
            listening = true;
            connection.encoder().flowController().listener(stream -> {
                var response = chunkedResponses.get(stream.id());
                if (response != null) {
                    response.requestNextChunk();
                }
            });
        }
    }

    /// Cancels a stream's call and resets the stream.
    private void reset(ChannelHandlerContext context, int stream, Http2Error errorCode) {
        try {
            calls.cancelCall(context, stream);
        } catch (Http2Exception failure) {
            connection.onError(context, true, failure);
        }
        var _ = connection.resetStream(context, stream, errorCode.code(), context.newPromise());
        connection.flush(context);
    }

    private Future<?> scheduleChecks(ChannelHandlerContext context, Runnable check) {
        long intervalMillis = Math.max(1, timeouts.readMillis() / CHECKS_PER_TIMEOUT);
        // Use a fixed delay, so that checks missed during a process pause do not run in a burst.
        return context.executor().scheduleWithFixedDelay(check, intervalMillis, intervalMillis, TimeUnit.MILLISECONDS);
    }

    /// The outgoing events of one stream. Bytes buffered for a client that does not read reduce the budget of the
    /// others.
    private final class EventStream {
        private final ChannelHandlerContext context;
        private final int stream;
        private int pendingChunks;
        private int idleChecks;
        private long writtenAtLastCheck;
        private @Nullable Future<?> checkTimer;

        EventStream(ChannelHandlerContext context, int stream) {
            this.context = context;
            this.stream = stream;
        }

        /// Writes the data in chunks, whose completion shows whether the client is reading.
        ChannelFuture write(ByteBuf data) {
            if (checkTimer == null) {
                checkTimer = scheduleChecks(context, this::checkProgress);
            }
            while (data.readableBytes() > MAX_CHUNK_BYTES) {
                var _ = writeChunk(data.readRetainedSlice(MAX_CHUNK_BYTES));
            }
            return writeChunk(data);
        }

        private ChannelFuture writeChunk(ByteBuf chunk) {
            pendingChunks++;
            return Http2StreamWriter.this.write(context, stream, chunk).addListener(_ -> onChunkWritten());
        }

        private void onChunkWritten() {
            idleChecks = 0;
            eventChunksWritten++;
            if (--pendingChunks == 0) {
                end();
            }
        }

        private void end() {
            eventStreams.remove(stream, this);
            if (checkTimer != null) {
                checkTimer.cancel(false);
            }
        }

        /// Resets the stream if it has stalled, with an error after which the client resumes its watches. If
        /// the reset cannot be written either, closes the connection, which is the only way to free the queued
        /// data.
        private void checkProgress() {
            if (isBlockedByOtherStreams()) {
                idleChecks = 0;
            } else if (++idleChecks == CHECKS_PER_TIMEOUT + 1) {
                reset(context, stream, Http2Error.INTERNAL_ERROR);
            } else if (idleChecks > 2 * CHECKS_PER_TIMEOUT) {
                end();
                Connections.abort(context.channel());
            }
        }

        /// Returns whether this stream has window available and the client is reading other streams.
        private boolean isBlockedByOtherStreams() {
            boolean progressed = eventChunksWritten != writtenAtLastCheck;
            writtenAtLastCheck = eventChunksWritten;
            var http2Stream = connection.connection().stream(stream);
            return progressed
                    && http2Stream != null
                    && connection.encoder().flowController().windowSize(http2Stream) > 0;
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
            checkTimer = scheduleChecks(context, this::checkProgress);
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
            var reservation =
                    account.reserve(() -> context.executor().execute(() -> abort(id, Http2Error.ENHANCE_YOUR_CALM)));
            chunkReservation = reservation;
            long bytes = chunkBudget.capped(HeapSize.ofArray(Math.min(remainingBytes, EXPECTED_CHUNK_BYTES)));
            if (remainingBytes <= OVERSIZED_BYTES || (reservation.pin() && reservation.admit(bytes))) {
                source.dependent(size, this);
                return;
            }
            waitingReservation = reservation;
            reservation.await(bytes, context.executor(), admitted -> {
                waitingReservation = null;
                if (admitted && !finished) {
                    source.dependent(size, this);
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
            context.executor().execute(() -> {
                try {
                    write(Unpooled.wrappedBuffer(chunk, 0, length), isLast, reservation);
                } finally {
                    onChunkProduced();
                }
            });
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
                chunkedResponses.remove(id);
                end();
            }
            Http2StreamWriter.this.write(context, id, data).addListener(_ -> {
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
            reset(context, id, Http2Error.ENHANCE_YOUR_CALM);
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
