package dev.cetera.http.v2;

import dev.cetera.http.json.HttpResponseSink;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import dev.cetera.memory.SendPermit;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.net.SendBufferMeter;
import dev.cetera.v2.V2Event;
import dev.cetera.v2.V2Watcher;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Writes one [Reply]. A long body or a watch is sent in chunks, one per event loop iteration and only while the
/// channel is writable, so it neither delays other connections nor accumulates in memory. An idle watch has no timeout.
/// Confined to the event loop.
final class ReplyWriter {
    private static final int CHUNK_CHARS = 16 << 10;

    private final ChannelHandlerContext ctx;
    private final HttpResponseSink sink;
    private final boolean isHead;
    private final MemoryBudget streamBudget;
    private final long headBytes;
    private final SendPermit startPermit;
    private final SendPermit chunkPermit;
    private @Nullable Body body;
    private @Nullable V2Watcher watcher;
    private Consumer<V2Event> onEventSent = _ -> {};
    private @Nullable Reservation reservation;
    private boolean scheduled;
    private boolean closed;

    /// Creates the writer for one request.
    ///
    /// @param streamBudget the budget for watches
    /// @param headBytes the memory used by the request line and headers
    ReplyWriter(ChannelHandlerContext ctx, HttpRequest request, MemoryBudget streamBudget, long headBytes) {
        this.ctx = ctx;
        this.sink = new HttpResponseSink(ctx, request);
        this.isHead = request.method().equals(HttpMethod.HEAD);
        this.streamBudget = streamBudget;
        this.headBytes = headBytes;
        var account = SendBufferMeter.accountOf(ctx.channel());
        account.markUncountedViews(); // a body keeps nodes and events that the v2 store has replaced
        this.startPermit = new SendPermit(account, SendPermit.Kind.STREAM);
        this.chunkPermit = new SendPermit(account, SendPermit.Kind.CHUNK);
    }

    void sendContinue() {
        sink.sendContinue();
    }

    void requestEnded() {
        sink.requestEnded();
    }

    /// Starts writing a reply.
    ///
    /// @param overloadReply supplies the reply to send instead of a watch that does not fit into the budget
    void write(Reply reply, Supplier<Reply> overloadReply) {
        var watch = reply.watch();
        if (watch != null) {
            watcher = watch.watcher();
            onEventSent = watch.onEventSent();
        }
        if (closed) {
            close();
        } else if (watcher == null) {
            writeBody(reply);
        } else if (reserve()) {
            watcher.onChange(this::wake);
            body = reply.body();
            sink.begin(reply.status(), reply.headers());
            ctx.flush();
            resume();
        } else {
            closeWatcher();
            writeBody(overloadReply.get());
        }
    }

    private void writeBody(Reply reply) {
        var text = new StringBuilder();
        reply.body().drainTo(text, CHUNK_CHARS);
        if (reply.body().isEmpty()) {
            sink.sendFull(reply.status(), reply.headers(), encode(text));
            return;
        }
        sink.begin(reply.status(), reply.headers());
        if (isHead) {
            sink.end(Map.of());
            return;
        }
        Reservation.WaitListener onTurn = admitted -> {
            if (admitted && !closed) {
                body = reply.body();
                sink.writeChunk(encode(text));
                startPermit.release();
                resume();
            } else {
                var _ = ctx.close();
            }
        };
        long heapBytes = ClientMemory.STREAM_BYTES + headBytes + text.capacity();
        if (startPermit.acquire(UnsentAccount.STREAMING_BYTES, heapBytes, onTurn)) {
            onTurn.onWaitEnded(true);
        }
    }

    private boolean reserve() {
        try (var account = streamBudget.open()) {
            reservation = account.reserve(() -> {});
            return reservation.pin() && reservation.growTo(ClientMemory.STREAM_BYTES + headBytes);
        }
    }

    /// Schedules [#resume] on the event loop. May be called from any thread.
    private void wake() {
        try {
            ctx.executor().execute(this::resume);
        } catch (RejectedExecutionException _) {
            // The member has stopped, and its connections are closed.
        }
    }

    /// Continues the response, if it is waiting for events or for the client.
    void resume() {
        if (body != null && !scheduled) {
            scheduled = true;
            // Unlike an executed task, a scheduled one waits until the event loop has polled its other channels.
            var _ = ctx.executor().schedule(this::writeChunk, 0, TimeUnit.NANOSECONDS);
        }
    }

    private void writeChunk() {
        scheduled = false;
        var pendingBody = body;
        if (pendingBody == null
                || !ctx.channel().isWritable()
                || (!pendingBody.isEmpty() && !chunkPermit.acquire(CHUNK_CHARS, this::resume))) {
            return;
        }
        // Streaming clients parse each chunk separately, so a chunk never spans two events.
        var event = pendingBody.isEmpty() && watcher != null ? watcher.poll() : null;
        if (event != null) {
            onEventSent.accept(event);
            pendingBody.append(KeysJson.event(event));
        }
        if (!pendingBody.isEmpty()) {
            var text = new StringBuilder();
            pendingBody.drainTo(text, CHUNK_CHARS);
            sink.writeChunk(encode(text));
            chunkPermit.release();
            resume();
        } else if (watcher == null || watcher.isFinished()) {
            close();
            sink.end(Map.of());
        }
    }

    private ByteBuf encode(CharSequence text) {
        return ByteBufUtil.writeUtf8(ctx.alloc(), text);
    }

    /// Releases the response's resources. Idempotent.
    void close() {
        closed = true;
        startPermit.close();
        chunkPermit.close();
        body = null;
        closeWatcher();
    }

    private void closeWatcher() {
        if (watcher != null) {
            watcher.close();
            watcher = null;
        }
        if (reservation != null) {
            reservation.release();
        }
    }
}
