package dev.cetera.http2;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.cetera.rpc.DirectConnection.Frames;
import io.grpc.Attributes;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The fast path for one connection's unary calls. It bypasses grpc-java, whose overhead per call exceeds the cost of a
/// put, for frequently called methods whose whole request arrives in one frame. Until that frame arrives only the
/// headers are held, so the call can still fall back to grpc-java.
///
/// Confined to the connection's event loop, except for the methods that a [DirectCall] uses.
final class DirectCalls {
    /// The minimum interval between deadline checks, each of which scans all calls.
    private static final long MIN_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Status DEADLINE_EXCEEDED =
            Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

    private final ChannelHandlerContext ctx;
    private final DirectServices directServices;
    private final Attributes attributes;
    private final Http2StreamWriter http2StreamWriter;
    private final DirectResponseWriter responseWriter;
    private final IntObjectMap<DirectCall<?, ?>> calls = new IntObjectHashMap<>();

    /// The deadline timer that all calls share. It fires at the earliest deadline, usually of a call that has long
    /// since finished.
    private @Nullable Future<?> deadlineTimer;

    private long nextCheckNanos;

    /// Creates the fast path of one connection.
    ///
    /// @param ctx the context of `connection`, which is grpc-java's handler
    /// @param attributes the connection attributes that calls expose
    DirectCalls(
            ChannelHandlerContext ctx,
            Http2ConnectionHandler connection,
            DirectServices directServices,
            Attributes attributes,
            Http2StreamWriter http2StreamWriter) {
        this.ctx = ctx;
        this.directServices = directServices;
        this.attributes = attributes;
        this.http2StreamWriter = http2StreamWriter;
        this.responseWriter = new DirectResponseWriter(ctx, connection, directServices.responseBytesCounter());
        ctx.pipeline().addBefore(ctx.name(), null, responseWriter);
        ctx.channel().closeFuture().addListener(_ -> cancelDeadlineTimer());
    }

    /// Claims a new stream if it is eligible for the fast path, and returns whether it did.
    boolean claim(int streamId, Http2Headers request) {
        var headers = GrpcRequestHeaders.of(request);
        var method = headers == null ? null : directServices.services().lookupMethod(headers.method());
        if (headers == null || method == null) {
            return false;
        }
        var call = new DirectCall<>(this, streamId, method, headers);
        calls.put(streamId, call);
        if (call.hasDeadline) {
            scheduleCheckBy(call.deadlineNanos);
        }
        return true;
    }

    /// Serves a claimed call if its final frame holds exactly one uncompressed message, and returns whether it did.
    boolean serve(int streamId, ByteBuf finalFrame) {
        var call = calls.get(streamId);
        int offset = finalFrame.readerIndex();
        int length = finalFrame.readableBytes() - Frames.PREFIX_BYTES;
        if (call == null || length < 0 || finalFrame.getByte(offset) != 0 || finalFrame.getInt(offset + 1) != length) {
            return false;
        }
        if (call.hasDeadline && System.nanoTime() - call.deadlineNanos >= 0) {
            calls.remove(streamId);
            expire(streamId);
            return true;
        }
        var request = new byte[length];
        finalFrame.getBytes(offset + Frames.PREFIX_BYTES, request);
        directServices.requestBytesCounter().accept(length);
        http2StreamWriter.begin(ctx, streamId);
        call.start(request);
        http2StreamWriter.callStarted();
        return true;
    }

    /// Releases a stream that was claimed but not served. Returns its headers, or null if the stream was not claimed.
    @Nullable
    Http2Headers unclaim(int streamId) {
        var call = calls.get(streamId);
        return call == null
                ? null
                : Objects.requireNonNull(calls.remove(streamId).headers())
                        .toHttp2Headers(call.deadlineNanos - System.nanoTime());
    }

    /// Sends the response headers of a direct call whose message is about to be sent in chunks.
    void beginResponse(int streamId) {
        if (calls.containsKey(streamId)) {
            responseWriter.begin(streamId);
        }
    }

    /// Ends a call whose deadline passed before its request was complete. Its service never sees the request.
    void expire(int streamId) {
        responseWriter.reject(streamId, DEADLINE_EXCEEDED);
    }

    /// Ends the call of a stream that either side has closed or is closing.
    ///
    /// @return whether it was a direct call
    @CanIgnoreReturnValue
    boolean endCall(int streamId) {
        var call = calls.remove(streamId);
        if (call != null) {
            call.onStreamClosed();
        }
        return call != null;
    }

    /// Fails a stream whose service threw an exception.
    void onServiceFailure(int streamId, RuntimeException failure) {
        responseWriter.fail(streamId, failure);
    }

    private void scheduleCheckBy(long nanos) {
        if (deadlineTimer == null || nextCheckNanos - nanos > MIN_CHECK_INTERVAL_NANOS) {
            cancelDeadlineTimer();
            long now = System.nanoTime();
            long delayNanos = Math.max(nanos - now, MIN_CHECK_INTERVAL_NANOS);
            nextCheckNanos = now + delayNanos;
            deadlineTimer = loop().schedule(this::cancelExpiredCalls, delayNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void cancelDeadlineTimer() {
        if (deadlineTimer != null) {
            deadlineTimer.cancel(false);
            deadlineTimer = null;
        }
    }

    private void cancelExpiredCalls() {
        deadlineTimer = null;
        long now = System.nanoTime();
        for (var call : List.copyOf(calls.values())) {
            if (!call.hasDeadline || call.hasResponded() || !calls.containsKey(call.streamId)) {
                continue;
            }
            if (now - call.deadlineNanos >= 0) {
                endCall(call.streamId); // end it now; the reset is delayed if the client is not reading
                responseWriter.reset(call.streamId, Http2Error.CANCEL);
            } else {
                scheduleCheckBy(call.deadlineNanos);
            }
        }
    }

    // Methods for DirectCall, on any thread

    Attributes attributes() {
        return attributes;
    }

    EventExecutor loop() {
        return ctx.executor();
    }

    ByteBuf buffer(int bytes) {
        return ctx.alloc().ioBuffer(bytes);
    }

    void runOnLoop(Runnable task) {
        http2StreamWriter.runBatched(task);
    }

    /// Schedules the response of a call that its service has closed.
    void onCallClosed(DirectCall<?, ?> call) {
        runOnLoop(() -> responseWriter.add(call));
    }
}
