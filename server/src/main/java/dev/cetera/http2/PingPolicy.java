package dev.cetera.http2;

import static io.netty.handler.codec.http2.Http2CodecUtil.FRAME_HEADER_LENGTH;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.concurrent.TimeUnit;

/// Limits a client's keepalive pings, never more strictly than etcd. A ping that follows the last accepted one too soon
/// is a strike, and the third strike closes the connection. Any DATA or HEADERS frame sent clears the strikes.
/// grpc-java's enforcer counts the ping that follows a response and does not see the fast path, so this handler watches
/// the outgoing frames, from the first ping on. Confined to the connection's event loop.
final class PingPolicy extends ChannelOutboundHandlerAdapter {
    private static final int MAX_STRIKES = 2;
    private static final int TYPE_OFFSET = 3;

    /// The pings allowed after a response: one for the client's bandwidth estimate and, while calls are open, one
    /// that starts a new interval.
    private static final int FREE_PINGS = 2;

    /// The minimum interval on a connection without calls.
    private static final long IDLE_INTERVAL_NANOS = TimeUnit.HOURS.toNanos(2);

    private final long minIntervalNanos;
    private boolean installed;
    /// The number of pings since the last response, capped at [#FREE_PINGS].
    private int pings;

    private long lastAcceptedNanos;
    private int strikes;
    private int bytesToNextHeader;

    PingPolicy(long minIntervalNanos) {
        this.minIntervalNanos = minIntervalNanos;
    }

    /// Counts a ping.
    ///
    /// @param ctx the context of the HTTP/2 handler
    /// @throws Http2Exception if the client has sent too many pings
    void onPing(ChannelHandlerContext ctx, boolean hasCalls) throws Http2Exception {
        if (!installed) {
            installed = true;
            ctx.pipeline().addBefore(ctx.name(), null, this);
        }
        long now = System.nanoTime();
        if (pings < (hasCalls ? FREE_PINGS : 1)
                || now - lastAcceptedNanos >= (hasCalls ? minIntervalNanos : IDLE_INTERVAL_NANOS)) {
            pings = Math.min(FREE_PINGS, pings + 1);
            lastAcceptedNanos = now;
        } else if (++strikes > MAX_STRIKES) {
            throw Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "too_many_pings");
        }
    }

    /// Scans outgoing frames for DATA and HEADERS. No writer splits a frame header across buffers.
    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf out) {
            int offset = out.readerIndex() + bytesToNextHeader;
            while (offset + FRAME_HEADER_LENGTH <= out.writerIndex()) {
                byte type = out.getByte(offset + TYPE_OFFSET);
                if (type == Http2FrameTypes.DATA || type == Http2FrameTypes.HEADERS) {
                    pings = 0;
                    strikes = 0;
                }
                offset += FRAME_HEADER_LENGTH + out.getUnsignedMedium(offset);
            }
            bytesToNextHeader = Math.max(0, offset - out.writerIndex());
        }
        var _ = ctx.write(message, promise);
    }
}
