package dev.cetera.http2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2LifecycleManager;
import io.netty.handler.codec.http2.Http2Stream;

/// Resets the streams of one HTTP/2 connection so that a header that Netty rejects fails only its own request. Netty
/// decodes headers before it creates the stream. Frames that follow rejected headers would refer to a stream that never
/// existed, and Netty would close the connection, which behind a proxy also carries other clients' calls. This encoder
/// therefore creates the stream before resetting it. Confined to the connection's event loop.
public final class StreamResetEncoder implements Http2LifecycleManager {
    private final Http2ConnectionHandler handler;
    private final ResetLimit resetLimit;

    private StreamResetEncoder(Http2ConnectionHandler handler, ResetLimit resetLimit) {
        this.handler = handler;
        this.resetLimit = resetLimit;
    }

    /// Installs the encoder and a [ResetLimit]. Must be called after the handler is added to its pipeline, because
    /// the handler then installs itself as the lifecycle manager.
    public static void install(Http2ConnectionHandler handler, long resetWindowMillis) {
        var resetLimit = new ResetLimit(handler, resetWindowMillis);
        handler.decoder().frameListener(resetLimit);
        handler.encoder().lifecycleManager(new StreamResetEncoder(handler, resetLimit));
    }

    @Override
    public ChannelFuture resetStream(ChannelHandlerContext ctx, int streamId, long errorCode, ChannelPromise promise) {
        var connection = handler.connection();
        if (connection.remote().isValidStreamId(streamId) && !connection.streamMayHaveExisted(streamId)) {
            int limit = connection.remote().maxActiveStreams();
            try {
                // The limit of concurrent streams may be the very reason for the reset.
                connection.remote().maxActiveStreams(Integer.MAX_VALUE);
                var _ = connection.remote().createStream(streamId, false);
            } catch (Http2Exception e) {
                // The connection accepts no more streams, and ignores frames on them.
            } finally {
                connection.remote().maxActiveStreams(limit);
            }
        }
        var future = handler.resetStream(ctx, streamId, errorCode, promise);
        resetLimit.onResetSent(ctx, errorCode);
        return future;
    }

    @Override
    public void closeStreamLocal(Http2Stream stream, ChannelFuture future) {
        handler.closeStreamLocal(stream, future);
    }

    @Override
    public void closeStreamRemote(Http2Stream stream, ChannelFuture future) {
        handler.closeStreamRemote(stream, future);
    }

    @Override
    public void closeStream(Http2Stream stream, ChannelFuture future) {
        handler.closeStream(stream, future);
    }

    @Override
    public ChannelFuture goAway(
            ChannelHandlerContext ctx, int lastStreamId, long errorCode, ByteBuf debugData, ChannelPromise promise) {
        return handler.goAway(ctx, lastStreamId, errorCode, debugData, promise);
    }

    /// Ignores the error that Netty reports for each write still queued on a closed stream; the writers are
    /// notified through their promises. [ResetLimit] would count each as a stream reset, and close the connection
    /// after a few thousand.
    @Override
    public void onError(ChannelHandlerContext ctx, boolean outbound, Throwable cause) {
        boolean isStaleWrite = outbound
                && cause instanceof Http2Exception.StreamException streamError
                && streamError.error() == Http2Error.STREAM_CLOSED;
        if (!isStaleWrite) {
            handler.onError(ctx, outbound, cause);
        }
    }
}
