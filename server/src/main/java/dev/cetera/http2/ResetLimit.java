package dev.cetera.http2;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import java.util.concurrent.TimeUnit;

/// Closes a connection on which too many streams are reset, because starting and resetting a call costs a client
/// nothing (a rapid reset attack). It replaces the limit of grpc-java, which also counts calls that are cancelled after
/// their response has begun. That is the normal end of a watch or of `KeepAliveOnce`, and the server sets its pace.
///
/// Confined to the connection's event loop.
final class ResetLimit extends Http2FrameListenerDecorator {
    /// The maximum number of resets per window: 1,000 a second, which may arrive in one burst.
    static final int MAX_RESETS = 10_000;

    private final long windowNanos;
    private final Http2ConnectionHandler handler;
    private long windowStartNanos = System.nanoTime();
    private int resets;

    ResetLimit(Http2ConnectionHandler handler, long windowMillis) {
        super(handler.decoder().frameListener());
        this.handler = handler;
        this.windowNanos = TimeUnit.MILLISECONDS.toNanos(windowMillis);
    }

    @Override
    public void onRstStreamRead(ChannelHandlerContext ctx, int streamId, long errorCode) throws Http2Exception {
        var stream = handler.connection().stream(streamId);
        if (stream == null || !stream.isHeadersSent()) {
            count();
        }
        super.onRstStreamRead(ctx, streamId, errorCode);
    }

    /// Counts a reset for an error, which a client can provoke with a malformed frame instead of sending its own.
    void onResetSent(ChannelHandlerContext ctx, long errorCode) {
        if (errorCode == Http2Error.NO_ERROR.code() || errorCode == Http2Error.CANCEL.code()) {
            return;
        }
        try {
            count();
        } catch (Http2Exception e) {
            handler.onError(ctx, true, e);
            var _ = ctx.close();
        }
    }

    private void count() throws Http2Exception {
        long now = System.nanoTime();
        if (now - windowStartNanos > windowNanos) {
            windowStartNanos = now;
            resets = 0;
        }
        if (++resets > MAX_RESETS) {
            throw Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "too_many_rststreams");
        }
    }
}
