package dev.cetera.http.json;

import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Writes a call's responses as JSON: one object, or one object per line for a stream. Chunks are written only while
/// the connection is writable, and the next message is requested once the previous one is fully written. A message that
/// arrives in chunks still forms one object. Each line is a single chunk unless it is very large.
///
/// Confined to the event loop.
final class JsonResponse {
    /// The largest response that Go's server buffers in full and sends with a `Content-Length`.
    private static final int MAX_UNCHUNKED_BYTES = 2048;

    private static final int CHUNK_BYTES = 32 << 10;

    /// The maximum chunk size of a stream. It is large because some clients treat each HTTP chunk as one message,
    /// as Go's server sends them.
    private static final int STREAM_CHUNK_BYTES = 8 << 20;

    private final ChannelHandlerContext ctx;
    private final Route<?> route;
    private final ResponseSink responseSink;
    private final boolean errorHasTrailer;
    private final Runnable requestNext;
    private final Runnable onFinished;
    private final Runnable onConsumed;

    /// Whether [#writePending] is running. Its writes may call it reentrantly.
    private boolean isWriting;

    /// The message that is being written.
    private @Nullable JsonMessageWriter writer;

    /// The last chunk of a unary response. It is held back until the call succeeds.
    private byte @Nullable [] heldChunk;

    private @Nullable Status finalStatus;
    /// A status set by the gateway, which overrides the service's.
    private @Nullable Status statusOverride;
    /// Whether the service has sent its response headers.
    private boolean headersReceived;

    /// Creates the response of one call.
    ///
    /// @param requestNext requests the next message
    /// @param onFinished run once, when nothing more will be written
    /// @param onConsumed run when the connection has been given all of a message or part
    JsonResponse(
            ChannelHandlerContext ctx,
            Route<?> route,
            ResponseSink responseSink,
            boolean errorHasTrailer,
            Runnable requestNext,
            Runnable onFinished,
            Runnable onConsumed) {
        this.ctx = ctx;
        this.route = route;
        this.responseSink = responseSink;
        this.errorHasTrailer = errorHasTrailer;
        this.requestNext = requestNext;
        this.onFinished = onFinished;
        this.onConsumed = onConsumed;
    }

    /// Sends an error response that does not come from the service.
    void reject(Status error) {
        if (!responseSink.isEnded()) {
            responseSink.sendFull(
                    route.dialect().httpStatus(error.getCode()),
                    Map.of("Content-Type", "application/json"),
                    route.dialect().errorBody(error));
            onFinished.run();
        }
    }

    /// Overrides the status with which the call will end.
    void overrideStatus(Status error) {
        statusOverride = error;
    }

    void onHeaders() {
        headersReceived = true;
    }

    void onMessage(byte[] message) {
        if (route.isServerStreaming()) {
            write(message);
            complete();
        } else {
            heldChunk = message;
        }
        writePending();
    }

    /// Writes a part of a message. The last part is passed to [#onMessage].
    void onPart(byte[] part) {
        write(part);
        writePending();
    }

    private void write(byte[] part) {
        if (writer == null) {
            writer = new JsonMessageWriter(route.responseType(), part);
        } else {
            writer.add(part);
        }
    }

    private void complete() {
        if (writer != null) {
            writer.complete();
        }
    }

    void close(Status status) {
        finalStatus = statusOverride == null ? status : statusOverride;
        writePending();
    }

    /// Writes for as long as the connection is writable. Reentrant calls are ignored: Netty reports writability
    /// changes from within a write, and a nested write would interleave with it. No event is lost, because the loop
    /// checks again after each chunk.
    void writePending() {
        if (isWriting) {
            return;
        }
        isWriting = true;
        try {
            while (prepareWrite()
                    && !responseSink.isEnded()
                    && (ctx.channel().isWritable() || !responseSink.isStarted())) {
                write(Objects.requireNonNull(writer));
            }
            if (!prepareWrite() && finalStatus != null && !responseSink.isEnded()) {
                finish(finalStatus);
            }
        } finally {
            isWriting = false;
        }
    }

    /// Returns whether there is data to write. The held-back chunk becomes writable once the call has succeeded.
    private boolean prepareWrite() {
        if (writer != null && !writer.needsInput()) {
            return true;
        }
        var lastChunk = heldChunk;
        if (lastChunk == null || finalStatus == null || !finalStatus.isOk()) {
            return false;
        }
        heldChunk = null;
        write(lastChunk);
        complete();
        return true;
    }

    /// Releases the buffered response after the client has disconnected.
    void drop() {
        writer = null;
        heldChunk = null;
    }

    private void disconnect() {
        if (!responseSink.isEnded()) {
            var _ = ctx.close();
        }
    }

    /// Writes the next chunk of a message. The next message of a stream is requested only when the connection is
    /// writable again.
    private void write(JsonMessageWriter message) {
        if (message.isFinished()) {
            writer = null;
            if (finalStatus == null) {
                requestNext.run();
            }
            return;
        }
        var out = ctx.alloc().buffer();
        int chunkLimit = route.isServerStreaming() ? STREAM_CHUNK_BYTES : CHUNK_BYTES;
        if (!message.isStarted() && route.isServerStreaming()) {
            ByteBufUtil.writeAscii(out, "{\"result\":");
        }
        try {
            while (!message.isFinished() && !message.needsInput() && out.readableBytes() < chunkLimit) {
                message.writeNext(out);
            }
        } catch (RuntimeException | Error e) {
            out.release();
            var _ = ctx.close(); // a field is half written, so the response cannot continue
            throw e;
        }
        if (!message.isFinished()) {
            send(out);
            if (message.needsInput() && finalStatus == null) {
                onConsumed.run();
                requestNext.run();
            }
            return;
        }
        if (route.isServerStreaming()) {
            ByteBufUtil.writeAscii(out, "}\n");
            send(out);
            onConsumed.run();
            return;
        }
        writer = null;
        if (!responseSink.isStarted() && out.readableBytes() <= MAX_UNCHUNKED_BYTES) {
            responseSink.sendFull(200, headers(), out);
            onFinished.run();
        } else {
            send(out);
        }
    }

    private void send(ByteBuf chunk) {
        if (!responseSink.isStarted()) {
            responseSink.begin(200, headers());
        }
        responseSink.writeChunk(chunk);
    }

    private Map<String, String> headers() {
        var headers = new HashMap<String, String>();
        headers.put("Content-Type", "application/json");
        if (headersReceived) {
            headers.put(HttpResponseSink.CONTENT_TYPE_METADATA, HttpResponseSink.GRPC_CONTENT_TYPE);
        }
        return headers;
    }

    private void finish(Status status) {
        if (status.isOk()) {
            if (!responseSink.isStarted()) {
                responseSink.begin(200, headers());
            }
            responseSink.end(Map.of());
        } else if (route.isServerStreaming() && writer == null) {
            failInStream(status);
        } else if (responseSink.isStarted()) {
            disconnect(); // in mid-object, only a disconnect shows that the response is incomplete
        } else if (statusOverride != null) {
            reject(status);
            return;
        } else if (!errorHasTrailer) {
            responseSink.sendFull(
                    route.dialect().httpStatus(status.getCode()),
                    headers(),
                    route.dialect().errorBody(status));
        } else {
            var headers = headers();
            headers.put("Trailer", HttpResponseSink.TRAILER);
            responseSink.begin(route.dialect().httpStatus(status.getCode()), headers);
            writeText(route.dialect().errorBody(status));
            responseSink.end(Map.of(HttpResponseSink.TRAILER, HttpResponseSink.GRPC_CONTENT_TYPE));
        }
        onFinished.run();
    }

    private void failInStream(Status status) {
        int httpStatus = route.dialect().httpStatus(status.getCode());
        if (!responseSink.isStarted()) {
            responseSink.begin(httpStatus, headers());
        }
        writeText(route.dialect().streamErrorBody(status));
        responseSink.end(Map.of());
    }

    private void writeText(String text) {
        var out = ctx.alloc().buffer();
        out.writeCharSequence(text, StandardCharsets.UTF_8);
        responseSink.writeChunk(out);
    }
}
