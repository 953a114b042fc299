package dev.cetera.http.json;

import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.concurrent.Future;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Writes a call's responses as JSON: one object, or one object per line for a stream. Chunks are written only while
/// the connection is writable, and the next message is requested once the previous one is fully written. A message that
/// arrives in chunks still forms one object. Each line is a single chunk unless it is very large.
///
/// A client that reads nothing for too long is disconnected, because it may pin a read view of the store or a large
/// part of the heap. Confined to the event loop.
final class JsonResponse {
    /// The largest response that Go's server buffers in full and sends with a `Content-Length`.
    private static final int MAX_WITH_LENGTH = 2048;

    private static final int CHUNK_BYTES = 32 << 10;

    /// The maximum chunk size of a stream. It is large because some clients treat each HTTP chunk as one message,
    /// as Go's server sends them.
    private static final int STREAM_CHUNK_BYTES = 8 << 20;

    /// The lowest read rate assumed for a client, in bytes per millisecond. Progress within a chunk cannot be observed.
    private static final int MIN_BYTES_PER_MILLI = 16;

    private final ChannelHandlerContext ctx;
    private final Route<?> route;
    private final ResponseSink responseSink;
    private final Runnable requestNext;
    private final Runnable onFinished;
    private final long writeTimeoutMillis;

    /// Whether [#pump] is running. Its writes may call it reentrantly.
    private boolean pumping;

    /// The message that is being written.
    private @Nullable JsonMessageWriter writing;

    /// The latest chunk of a unary response. It is held back until another chunk follows or the call succeeds.
    private byte @Nullable [] heldChunk;

    private @Nullable Future<?> writeTimeout;

    /// The time allowed for reading the latest chunk, in addition to the write timeout.
    private long chunkMillis;

    private @Nullable Status end;
    /// A status set by the gateway, which overrides the service's.
    private @Nullable Status statusOverride;
    /// Whether the service has sent its response headers.
    private boolean answered;

    /// Creates the response of one call.
    ///
    /// @param requestNext requests the next message
    /// @param onFinished run once, when nothing more will be written
    /// @param writeTimeoutMillis the timeout for a client that reads nothing
    JsonResponse(
            ChannelHandlerContext ctx,
            Route<?> route,
            ResponseSink responseSink,
            Runnable requestNext,
            Runnable onFinished,
            long writeTimeoutMillis) {
        this.ctx = ctx;
        this.route = route;
        this.responseSink = responseSink;
        this.requestNext = requestNext;
        this.onFinished = onFinished;
        this.writeTimeoutMillis = writeTimeoutMillis;
    }

    /// Sends an error response that does not come from the service.
    void refuse(Status error) {
        if (!responseSink.isOver()) {
            responseSink.all(
                    route.dialect().httpStatus(error.getCode()),
                    Map.of("Content-Type", "application/json"),
                    route.dialect().error(error));
            onFinished.run();
        }
    }

    /// Overrides the status with which the call will end.
    void endWith(Status error) {
        statusOverride = error;
    }

    void answered() {
        answered = true;
    }

    void message(byte[] message) {
        if (route.isServerStreaming()) {
            write(message);
            complete();
        } else if (heldChunk == null) {
            heldChunk = message;
            requestNext.run();
        } else {
            write(heldChunk);
            heldChunk = message;
        }
        pump();
    }

    /// Writes a part of a stream's message. The last part is passed to [#message].
    void part(byte[] part) {
        write(part);
        pump();
    }

    private void write(byte[] part) {
        if (writing == null) {
            writing = new JsonMessageWriter(route.answer(), part);
        } else {
            writing.add(part);
        }
    }

    private void complete() {
        if (writing != null) {
            writing.complete();
        }
    }

    void close(Status status) {
        end = statusOverride == null ? status : statusOverride;
        pump();
    }

    /// Writes for as long as the connection is writable. Reentrant calls are ignored: Netty reports writability
    /// changes from within a write, and a nested write would interleave with it. No event is lost, because the loop
    /// checks again after each chunk.
    void pump() {
        if (pumping) {
            return;
        }
        pumping = true;
        try {
            while (prepareWrite()
                    && !responseSink.isOver()
                    && (ctx.channel().isWritable() || !responseSink.isBegun())) {
                write(Objects.requireNonNull(writing));
            }
            if (!prepareWrite() && end != null && !responseSink.isOver()) {
                finish(end);
            }
        } finally {
            pumping = false;
        }
        cancelTimer(writeTimeout);
        if (prepareWrite() && !responseSink.isOver()) {
            writeTimeout =
                    ctx.executor().schedule(this::disconnect, writeTimeoutMillis + chunkMillis, TimeUnit.MILLISECONDS);
        }
    }

    /// Returns whether there is data to write. The held-back chunk becomes writable once the call has succeeded.
    private boolean prepareWrite() {
        if (writing != null && !writing.isWaiting()) {
            return true;
        }
        var rest = heldChunk;
        if (rest == null || end == null || !end.isOk()) {
            return false;
        }
        heldChunk = null;
        write(rest);
        complete();
        return true;
    }

    /// Releases the buffered response after the client has disconnected.
    void drop() {
        writing = null;
        heldChunk = null;
        cancelTimer(writeTimeout);
    }

    /// Gives up the chunks of a unary response that have not been written, because their memory is no longer reserved.
    void discard() {
        heldChunk = null;
        if (responseSink.isBegun()) {
            disconnect();
        }
    }

    private void disconnect() {
        if (!responseSink.isOver()) {
            var _ = ctx.close();
        }
    }

    private static void cancelTimer(@Nullable Future<?> timer) {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    /// Writes the next chunk of a message. A streamed message stays current until the connection is writable again,
    /// because it occupies memory until then; only then is the next message requested.
    private void write(JsonMessageWriter message) {
        if (message.isOver()) {
            writing = null;
            if (end == null) {
                requestNext.run();
            }
            return;
        }
        var out = ctx.alloc().buffer();
        int chunkLimit = route.isServerStreaming() ? STREAM_CHUNK_BYTES : CHUNK_BYTES;
        if (!message.isBegun() && route.isServerStreaming()) {
            ByteBufUtil.writeAscii(out, "{\"result\":");
        }
        try {
            while (!message.isOver() && !message.isWaiting() && out.readableBytes() < chunkLimit) {
                message.writeNext(out);
            }
        } catch (RuntimeException | Error broken) {
            out.release();
            var _ = ctx.close(); // a field is half written, so the response cannot continue
            throw broken;
        }
        if (!message.isOver()) {
            send(out);
            if (message.isWaiting() && end == null) {
                requestNext.run();
            }
            return;
        }
        if (route.isServerStreaming()) {
            ByteBufUtil.writeAscii(out, "}\n");
            send(out);
            return;
        }
        writing = null;
        if (!responseSink.isBegun() && out.readableBytes() <= MAX_WITH_LENGTH) {
            responseSink.all(200, headers(), out);
            onFinished.run();
        } else {
            send(out);
        }
    }

    private void send(ByteBuf piece) {
        if (!responseSink.isBegun()) {
            responseSink.begin(200, headers());
        }
        chunkMillis = piece.readableBytes() / MIN_BYTES_PER_MILLI;
        responseSink.piece(piece);
    }

    private Map<String, String> headers() {
        var headers = new HashMap<String, String>();
        headers.put("Content-Type", "application/json");
        if (answered) {
            headers.put(HttpResponseSink.ANSWERED, HttpResponseSink.GRPC);
        }
        return headers;
    }

    private void finish(Status status) {
        if (status.isOk()) {
            if (!responseSink.isBegun()) {
                responseSink.begin(200, headers());
            }
            responseSink.end(Map.of());
        } else if (route.isServerStreaming() && writing == null) {
            failInStream(status);
        } else if (responseSink.isBegun()) {
            disconnect(); // in mid-object, only a disconnect shows that the response is incomplete
        } else if (statusOverride != null) {
            refuse(status);
            return;
        } else {
            var headers = headers();
            headers.put("Trailer", HttpResponseSink.TRAILER);
            responseSink.begin(route.dialect().httpStatus(status.getCode()), headers);
            text(route.dialect().error(status));
            responseSink.end(Map.of(HttpResponseSink.TRAILER, HttpResponseSink.GRPC));
        }
        onFinished.run();
    }

    private void failInStream(Status status) {
        int http = route.dialect().httpStatus(status.getCode());
        if (!responseSink.isBegun()) {
            responseSink.begin(http, headers());
        }
        text(route.dialect().streamError(status));
        responseSink.end(Map.of());
    }

    private void text(String text) {
        var out = ctx.alloc().buffer();
        out.writeCharSequence(text, StandardCharsets.UTF_8);
        responseSink.piece(out);
    }
}
