package dev.cetera.http2;

import dev.cetera.memory.Reservation;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.net.Connections;
import dev.cetera.rpc.DirectConnection;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import java.util.ArrayList;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Writes to the streams of one gRPC connection directly, bypassing grpc-java. Large responses are paced by
/// [ChunkedResponses].
///
/// Responses that cannot wait for a turn are throttled by a [ResponseBacklog].
///
/// Confined to the connection's event loop, except for the methods of [DirectConnection].
final class Http2StreamWriter implements DirectConnection {
    /// The maximum chunk size. Apart from the socket buffer, a connection holds about this much in memory.
    static final int MAX_CHUNK_BYTES = 64 * 1024;

    /// The largest batch in which each message gets its own frame, as in etcd, because some clients treat a frame
    /// as a message. Larger batches share frames, which saves work for a client with thousands of watches.
    private static final int MAX_SEPARATELY_FRAMED = 4;

    private final GrpcHttp2ConnectionHandler connection;
    private final Channel channel;
    private final LongConsumer sentBytesCounter;
    private final Calls calls;
    private final ResponseBacklog responseBacklog;
    private final UnsentAccount unsent;
    private final EventAdmission eventAdmission;
    final StreamStallMonitor stalls;

    /// Null until the first chunked response.
    private @Nullable ChunkedResponses chunkedResponses;

    /// Null until the first call starts.
    private volatile @Nullable ChannelHandlerContext ctx;
    private volatile int startingStreamId;
    /// Assigned before `ctx`, whose volatile write publishes it.
    private @Nullable ResponseBatcher responseBatcher;

    private boolean flushScheduled;

    /// The owner of the calls whose responses are written here.
    interface Calls {
        /// Sends any response headers that are being held back, because the message is about to be sent in chunks.
        void beginResponse(int stream);

        /// See [DirectConnection#reservation].
        @Nullable
        Reservation reservation(int stream);

        StallPolicy stallPolicy(int stream);

        /// Notifies the service that a call has been cancelled.
        void cancelCall(ChannelHandlerContext ctx, int stream) throws Http2Exception;
    }

    Http2StreamWriter(
            Channel channel,
            GrpcHttp2ConnectionHandler connection,
            ListenerContext listenerContext,
            UnsentAccount unsent,
            Calls calls) {
        this.connection = connection;
        this.channel = channel;
        this.sentBytesCounter = listenerContext.directServices().responseBytesCounter();
        this.unsent = unsent;
        this.responseBacklog = new ResponseBacklog(unsent);
        this.eventAdmission = new EventAdmission(unsent);
        channel.closeFuture().addListener(_ -> eventAdmission.close());
        this.stalls = new StreamStallMonitor(
                channel.eventLoop(),
                connection.connection(),
                unsent,
                listenerContext.timeouts().readMillis(),
                calls,
                this);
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
        if (chunkedResponses != null) {
            chunkedResponses.onStreamClosed(stream);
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
            var responses = chunkedResponses();
            sentBytesCounter.accept(size);
            calls.beginResponse(stream);
            stalls.setTransferring(stream, true);
            responses.send(context, stream, size, source);
        });
    }

    /// Writes framed messages to a stream. Its headers have already been sent: messages only follow the client's
    /// first request, which the service requests after sending them.
    @Override
    public void sendFrames(int stream, Frames messages, Runnable onWritten) {
        var context = requireContext();
        add(() -> eventAdmission.submit(
                stream, messages.contentBytes(), () -> writeFrames(context, stream, messages, onWritten)));
    }

    private void writeFrames(ChannelHandlerContext context, int stream, Frames messages, Runnable onWritten) {
        sentBytesCounter.accept(messages.contentBytes());
        var data = data(messages);
        int separatelyFramed = messages.messageCount() <= MAX_SEPARATELY_FRAMED ? messages.messageCount() - 1 : 0;
        for (int i = 0; i < separatelyFramed; i++) {
            int length = data.getInt(data.readerIndex() + 1);
            var _ = write(context, stream, data.readRetainedSlice(Frames.PREFIX_BYTES + length));
        }
        write(context, stream, data).addListener(_ -> onWritten.run());
        var http2Stream = connection.connection().stream(stream);
        if (http2Stream != null && !connection.encoder().flowController().isWritable(http2Stream)) {
            stalls.start();
        }
        flushSoon(context);
    }

    /// Writes data and marks a frame boundary, so that later writes on the stream are not merged into its frames.
    ChannelFuture write(ChannelHandlerContext context, int stream, ByteBuf data) {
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
                eventAdmission.onFlushed();
            });
        }
    }

    @Override
    public void runAfterWrites(int stream, Runnable task) {
        add(() -> eventAdmission.runAfterWrites(stream, task));
    }

    @Override
    public @Nullable Reservation reservation(int stream) {
        return calls.reservation(stream);
    }

    @Override
    public void setTransferring(int stream, boolean transferring) {
        add(() -> stalls.setTransferring(stream, transferring));
    }

    @Override
    public boolean isStalled(int stream) {
        return stalls.isStalled(stream);
    }

    @Override
    public void abort(int stream) {
        add(() -> {
            abort(stream, Http2Error.INTERNAL_ERROR);
            if (unsent.isStalled()) {
                Connections.abort(channel); // nothing else frees what has been passed to the socket
            }
        });
    }

    void abort(int stream, Http2Error error) {
        var http2Stream = connection.connection().stream(stream);
        if (http2Stream != null) {
            reset(channel.pipeline().context(connection), stream, error);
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
        unsent.addResponseBytes(deltaBytes);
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
    public void adjustPacedBytes(int deltaBytes) {
        unsent.addPacedBytes(deltaBytes);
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

    /// Returns the chunked responses. Their flow-control listener is registered on first use, because it slows the
    /// connection's other calls slightly.
    private ChunkedResponses chunkedResponses() {
        if (chunkedResponses == null) {
            chunkedResponses = new ChunkedResponses(this, connection, unsent);
            connection.encoder().flowController().listener(chunkedResponses::onWritabilityChanged);
        }
        return chunkedResponses;
    }

    /// Cancels a stream's call and resets the stream.
    void reset(ChannelHandlerContext context, int stream, Http2Error errorCode) {
        try {
            calls.cancelCall(context, stream);
        } catch (Http2Exception failure) {
            connection.onError(context, true, failure);
        }
        var _ = connection.resetStream(context, stream, errorCode.code(), context.newPromise());
        connection.flush(context);
    }
}
