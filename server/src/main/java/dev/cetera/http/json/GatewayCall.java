package dev.cetera.http.json;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.Reservation;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.net.SendBufferMeter;
import dev.cetera.net.TlsState;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.rpc.InProcessChannel;
import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Turns one incoming HTTP request into a gRPC call and its [JsonResponse]. Confined to the event loop; the call's
/// events may arrive on any thread and are handed over to it.
///
/// A body that is a stream of JSON values is read only as fast as the service consumes it.
///
/// @param <Q> the request type
final class GatewayCall<Q extends Message> extends ClientCall.Listener<byte[]>
        implements InProcessChannel.PartListener {
    private static final Status DEADLINE_EXCEEDED =
            Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

    private final ChannelHandlerContext ctx;
    private final Gateway.CallContext callContext;
    private final Route<Q> route;
    private final JsonResponse jsonResponse;
    private final JsonSplitter splitter;
    private final RequestReader reader;
    private final GatewayMemory memory;
    private final MessageParts parts;
    private final UnsentAccount unsent;
    private Metadata metadata = new Metadata();
    private @Nullable ClientCall<Q, byte[]> call;
    private @Nullable Future<?> bodyDeadline;
    private @Nullable Future<?> deadline;

    /// The JSON bytes of the messages that the service has not consumed yet.
    private long queuedBytes;

    private boolean inputClosed;
    private boolean paused;
    /// Whether the response has ended or the client has disconnected.
    private boolean finished;
    /// What the message or part that is being written counts in the response budget, and (next field) in `unsent`.
    private long reservedBytes;

    private long heldBytes;

    /// Creates a call.
    ///
    /// @param errorHasTrailer whether an error of the service is sent in chunks, with a trailer
    GatewayCall(
            ChannelHandlerContext ctx,
            Gateway.CallContext callContext,
            Route<Q> route,
            ResponseSink responseSink,
            boolean errorHasTrailer) {
        this.ctx = ctx;
        this.callContext = callContext;
        this.route = route;
        this.unsent = SendBufferMeter.accountOf(ctx.channel());
        this.splitter = new JsonSplitter(callContext.maxJsonBytes());
        this.memory = new GatewayMemory(
                callContext.memory(), route, () -> ctx.executor().execute(this::rejectForMemory));
        this.parts = new MessageParts(callContext.responseMemory());
        this.reader = new RequestReader(route.dialect());
        this.jsonResponse = new JsonResponse(
                ctx,
                route,
                responseSink,
                errorHasTrailer,
                this::requestNext,
                this::finish,
                this::releaseResponseMemory);
    }

    /// Admits the call and starts its timers.
    ///
    /// @param contentLength the declared length of the body; 0 if unknown
    /// @param resume runs when the call no longer [waits][#isWaiting]; null if the caller cannot hold back the body
    void begin(HttpHeaders headers, long contentLength, @Nullable Runnable resume) {
        if (!memory.open(headers, contentLength, ctx.executor(), resume == null ? null : waitListener(resume))) {
            rejectForMemory();
            return;
        }
        try {
            var timeout = CallHeaders.timeoutNanos(headers);
            if (timeout != null && timeout < 0) {
                reject(DEADLINE_EXCEEDED);
                return;
            }
            if (timeout != null) {
                deadline = ctx.executor().schedule(() -> reject(DEADLINE_EXCEEDED), timeout, TimeUnit.NANOSECONDS);
            }
        } catch (MalformedRequestException e) {
            reject(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
            return;
        }
        metadata = CallHeaders.metadata(headers);
        if (!route.isClientStreaming()) {
            bodyDeadline = ctx.executor()
                    .schedule(
                            () -> {
                                var _ = ctx.close();
                            },
                            callContext.ioTimeoutMillis(),
                            TimeUnit.MILLISECONDS);
        }
    }

    private Reservation.WaitListener waitListener(Runnable resume) {
        return admitted -> {
            if (!admitted && !inputClosed) {
                rejectForMemory();
            }
            resume.run();
        };
    }

    /// Returns whether the call waits for memory, and must not be given content yet.
    boolean isWaiting() {
        return memory.isWaiting();
    }

    /// Returns whether the call still accepts request content.
    boolean acceptsContent() {
        return !inputClosed;
    }

    // Request

    void onContent(ByteBuf bytes, boolean isLast) {
        memory.received(bytes.readableBytes());
        for (var value = splitter.next(bytes); value != null; value = inputClosed ? null : splitter.next(bytes)) {
            handleValue(value);
        }
        if (inputClosed) {
            splitter.discard();
            return;
        }
        if (splitter.exceedsLimit()) {
            reject(Status.RESOURCE_EXHAUSTED.withDescription("grpc: received message larger than max ("
                    + splitter.length() + " vs. " + callContext.maxJsonBytes() + ")"));
        } else if (!memory.reserveBuffered(splitter.capacity() + queuedBytes)) {
            rejectForMemory();
        } else if (isLast) {
            onRequestEnd();
        }
    }

    private void rejectForMemory() {
        if (!finished) {
            reject(Refusal.TOO_MANY_REQUESTS.status());
        }
    }

    private void onRequestEnd() {
        var remainder = splitter.remainder();
        if (remainder != null) {
            handleValue(remainder);
        }
        if (inputClosed) {
            return;
        }
        if (route.isClientStreaming()) {
            inputClosed = true;
            ensureStarted().halfClose();
        } else if (route.dialect() == Dialect.V3_3) {
            reject(Status.INVALID_ARGUMENT.withDescription("EOF"));
        } else {
            send(route.request());
        }
    }

    private void handleValue(byte[] text) {
        if (!memory.reserveBuffered(text.length + queuedBytes + ClientMemory.MESSAGE_BYTES * countObjects(text))) {
            rejectForMemory();
            return;
        }
        Q message;
        try {
            message = reader.read(text, route.request());
        } catch (MalformedRequestException e) {
            handleMalformed(e);
            return;
        }
        send(message);
        if (paused) {
            queuedBytes += text.length;
        }
    }

    /// Returns an upper bound for the number of messages that parsing creates.
    private static long countObjects(byte[] json) {
        long count = 0;
        for (byte b : json) {
            count += b == '{' ? 1 : 0;
        }
        return count;
    }

    /// Handles a malformed message. As in etcd, a stream that has started is half-closed and ignores the rest of
    /// the body, and any other call fails. A misspelled field, which etcd accepts, always fails the call.
    private void handleMalformed(MalformedRequestException cause) {
        if (cause.isMisspelling()) {
            reject(Status.INVALID_ARGUMENT.withDescription(cause.getMessage()));
        } else if (call != null) {
            inputClosed = true;
            call.halfClose();
        } else {
            var code = route.isClientStreaming() ? Status.UNKNOWN : Status.INVALID_ARGUMENT;
            reject(code.withDescription(cause.getMessage()));
        }
    }

    private void send(Q message) {
        if (!route.isClientStreaming() && !memory.complete(message.getSerializedSize())) {
            rejectForMemory();
            return;
        }
        var clientCall = ensureStarted();
        clientCall.sendMessage(message);
        if (!route.isClientStreaming()) {
            inputClosed = true;
            cancelTimer(bodyDeadline);
            clientCall.halfClose();
        } else if (!clientCall.isReady()) {
            paused = true;
            ctx.channel().config().setAutoRead(false);
        }
    }

    private ClientCall<Q, byte[]> ensureStarted() {
        var clientCall = call;
        if (clientCall == null) {
            var connection = ClientConnection.of(ctx.channel().remoteAddress(), TlsState.session(ctx.channel()));
            var attributes = Attributes.newBuilder()
                    .set(ClientConnection.KEY, connection)
                    .set(ChunkedResponseSink.UNSENT, unsent);
            clientCall = callContext
                    .channel()
                    .onBehalfOf(new Metadata(), attributes.build())
                    .newCall(route.method(), memory.options());
            call = clientCall;
            clientCall.start(this, metadata);
            clientCall.request(1);
        }
        return clientCall;
    }

    /// Fails the request, and cancels the gRPC call if it has started.
    private void reject(Status cause) {
        inputClosed = true;
        splitter.discard();
        memory.close();
        if (call == null) {
            jsonResponse.reject(cause);
        } else {
            jsonResponse.overrideStatus(cause);
            call.cancel(cause.getDescription(), null);
        }
    }

    // Connection events

    /// Resumes writing the response, if any of it is pending.
    void resumeWriting() {
        jsonResponse.writePending();
    }

    /// Cancels the call after the client has disconnected.
    void abort() {
        inputClosed = true;
        finish();
        if (call != null) {
            call.cancel("the client disconnected", null);
        }
        jsonResponse.drop();
    }

    private void finish() {
        finished = true;
        inputClosed = true;
        splitter.discard();
        memory.close();
        releaseResponseMemory();
        parts.drop();
        cancelTimer(bodyDeadline);
        cancelTimer(deadline);
        resumeReading();
    }

    private void releaseResponseMemory() {
        callContext.responseMemory().release(reservedBytes);
        reservedBytes = 0;
        unsent.addHeldBytes(-heldBytes);
        heldBytes = 0;
    }

    private void requestNext() {
        if (call != null && !finished) {
            call.request(1);
        }
    }

    private static void cancelTimer(@Nullable Future<?> timer) {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private void resumeReading() {
        if (paused) {
            paused = false;
            queuedBytes = 0;
            boolean _ =
                    memory.reserveBuffered(splitter.capacity()); // cannot fail, because the reservation only shrinks
            ctx.channel().config().setAutoRead(true);
        }
    }

    // Call events, on any thread

    @Override
    public void onReady() {
        ctx.executor().execute(this::resumeReading);
    }

    @Override
    public void onHeaders(Metadata headers) {
        ctx.executor().execute(jsonResponse::onHeaders);
    }

    @Override
    public void onMessage(byte[] message) {
        receive(message, true);
    }

    @Override
    public void onPart(byte[] part) {
        receive(part, false);
    }

    private void receive(byte[] message, boolean isLast) {
        // Count it before the handoff, or the event loop's queue could hold an unbounded number of messages.
        long bytes = message.length > UnsentAccount.FREE_BYTES
                ? (long) InProcessChannel.EXPANSION_FACTOR * message.length
                : 0;
        unsent.addHeldBytes(bytes);
        ctx.executor().execute(() -> deliver(message, bytes, isLast));
    }

    private void deliver(byte[] message, long bytes, boolean isLast) {
        heldBytes += bytes;
        if (finished || (!isLast && route.isServerStreaming() && parts.tryBuffer(message))) {
            releaseResponseMemory();
            requestNext();
            return;
        }
        reservedBytes += parts.bufferedBytes();
        var joined = parts.take(message, isLast);
        if (isLast) {
            jsonResponse.onMessage(joined);
        } else {
            jsonResponse.onPart(joined);
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        ctx.executor().execute(() -> jsonResponse.close(status));
    }
}
