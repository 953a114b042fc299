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
/// the connection is writable, and the next message is requested once the previous one is fully written. A range that
/// arrives in chunks still forms one object. Each line is a single chunk unless it is very large.
///
/// A client that reads nothing for too long is disconnected, because it may pin a read view of the store or a large
/// part of the heap. Confined to the event loop.
final class JsonResponse {
    /// Up to here Go's server knows the length of an answer before it has to begin.
    private static final int MAX_WITH_LENGTH = 2048;

    private static final int PIECE = 32 << 10;

    /// Of a stream. Each piece is a chunk, and some clients take a chunk for a message, as it is from Go's server.
    private static final int PIECE_OF_STREAM = 8 << 20;

    /// That a client takes in a millisecond at least: how much of a piece has left can't be seen.
    private static final int SLOWEST_BYTES = 16;

    private final ChannelHandlerContext ctx;
    private final Route<?> route;
    private final ResponseSink responseSink;
    private final Runnable askForMore;
    private final Runnable over;
    private final long patienceMillis;

    /// [#pump] is at work, and what it writes may call it again.
    private boolean pumping;

    /// The message that is being written.
    private @Nullable JsonMessageWriter writing;

    /// Of a call that answers once, until it is sure that it counts: by the end, or by another part behind it.
    private byte @Nullable [] last;

    private @Nullable Future<?> patience;

    /// For the piece that was sent last, beside the patience with a client that reads nothing.
    private long pieceMillis;

    private @Nullable Status end;
    /// Ours, and not the service's.
    private @Nullable Status ownEnd;
    /// The service has begun to answer.
    private boolean answered;

    /// @param askForMore for the next message
    /// @param over       told once, when nothing more will be written
    /// @param patienceMillis for a client that reads nothing
    JsonResponse(
            ChannelHandlerContext ctx,
            Route<?> route,
            ResponseSink responseSink,
            Runnable askForMore,
            Runnable over,
            long patienceMillis) {
        this.ctx = ctx;
        this.route = route;
        this.responseSink = responseSink;
        this.askForMore = askForMore;
        this.over = over;
        this.patienceMillis = patienceMillis;
    }

    /// Answers before there is a call.
    void refuse(Status why) {
        if (!responseSink.isOver()) {
            responseSink.all(
                    route.dialect().httpStatus(why.getCode()),
                    Map.of("Content-Type", "application/json"),
                    route.dialect().error(why));
            over.run();
        }
    }

    /// However the call ends from now on, this is the reason.
    void endWith(Status why) {
        ownEnd = why;
    }

    void answered() {
        answered = true;
    }

    void message(byte[] message) {
        if (route.answersMany()) {
            write(message);
            complete();
        } else if (last == null) {
            last = message;
            askForMore.run();
        } else {
            write(last);
            last = message;
        }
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
        end = ownEnd == null ? status : ownEnd;
        pump();
    }

    /// Writes as much as the connection takes. Netty says from within a write that the connection is full or has
    /// room again; what was written then would get into the middle of that write. Nothing is missed by passing
    /// over it: whoever is writing looks again after each piece.
    void pump() {
        if (pumping) {
            return;
        }
        pumping = true;
        try {
            while (takeUp() && !responseSink.isOver() && (ctx.channel().isWritable() || !responseSink.isBegun())) {
                write(Objects.requireNonNull(writing));
            }
            if (!takeUp() && end != null && !responseSink.isOver()) {
                finish(end);
            }
        } finally {
            pumping = false;
        }
        stop(patience);
        if (takeUp() && !responseSink.isOver()) {
            patience = ctx.executor().schedule(this::cutOff, patienceMillis + pieceMillis, TimeUnit.MILLISECONDS);
        }
    }

    /// Takes up what may be written next, if there is anything. What came last may be once the call has ended well.
    private boolean takeUp() {
        if (writing != null && !writing.isWaiting()) {
            return true;
        }
        var rest = last;
        if (rest == null || end == null || !end.isOk()) {
            return false;
        }
        last = null;
        write(rest);
        complete();
        return true;
    }

    /// The client is gone: nothing is kept for it.
    void drop() {
        writing = null;
        last = null;
        stop(patience);
    }

    private void cutOff() {
        if (!responseSink.isOver()) {
            var _ = ctx.close();
        }
    }

    private static void stop(@Nullable Future<?> timer) {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    /// What a stream tells keeps its place when it is written, until the connection has taken it: it is in memory
    /// for as long, and only then the next message is asked for.
    private void write(JsonMessageWriter message) {
        if (message.isOver()) {
            writing = null;
            if (end == null) {
                askForMore.run();
            }
            return;
        }
        var out = ctx.alloc().buffer();
        int enough = route.answersMany() ? PIECE_OF_STREAM : PIECE;
        if (!message.isBegun() && route.answersMany()) {
            ByteBufUtil.writeAscii(out, "{\"result\":");
        }
        try {
            while (!message.isOver() && !message.isWaiting() && out.readableBytes() < enough) {
                message.writeNext(out);
            }
        } catch (RuntimeException | Error broken) {
            out.release();
            var _ = ctx.close(); // amid a field: nothing can follow
            throw broken;
        }
        if (!message.isOver()) {
            send(out);
            if (message.isWaiting() && end == null) {
                askForMore.run();
            }
            return;
        }
        if (route.answersMany()) {
            ByteBufUtil.writeAscii(out, "}\n");
            send(out);
            return;
        }
        writing = null;
        if (!responseSink.isBegun() && out.readableBytes() <= MAX_WITH_LENGTH) {
            responseSink.all(200, headers(), out);
            over.run();
        } else {
            send(out);
        }
    }

    private void send(ByteBuf piece) {
        if (!responseSink.isBegun()) {
            responseSink.begin(200, headers());
        }
        pieceMillis = piece.readableBytes() / SLOWEST_BYTES;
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
        } else if (route.answersMany()) {
            failInStream(status);
        } else if (responseSink.isBegun()) {
            cutOff(); // amid the object: only so the client sees that it is not whole
        } else if (ownEnd != null) {
            refuse(status);
            return;
        } else {
            var headers = headers();
            headers.put("Trailer", HttpResponseSink.TRAILER);
            responseSink.begin(route.dialect().httpStatus(status.getCode()), headers);
            text(route.dialect().error(status));
            responseSink.end(Map.of(HttpResponseSink.TRAILER, HttpResponseSink.GRPC));
        }
        over.run();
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
