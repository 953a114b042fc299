package dev.cetera.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;

/// Closes an HTTP/1.1 connection gracefully after its last response, so that a pending response is not lost and the
/// client sends no further requests. Sits directly after the codec. Confined to the event loop.
public final class GracefulCloseHandler extends ChannelDuplexHandler {
    private static final Object LEAVE = new Object();

    private int unanswered;
    private boolean leaving;

    /// Closes a connection as soon as it has no request in flight. May be called from any thread.
    public static void leave(Channel connection) {
        connection.pipeline().fireUserEventTriggered(LEAVE);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (!event.equals(LEAVE)) {
            ctx.fireUserEventTriggered(event);
            return;
        }
        leaving = true;
        if (unanswered == 0) {
            // Close after the pending writes are flushed, unless another request has arrived in the meantime.
            ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> {
                if (unanswered == 0) {
                    var _ = ctx.close();
                }
            });
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest) {
            unanswered++;
        }
        ctx.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        boolean last = leaving && unanswered == 1 && !ResponseParts.isInterim(message);
        if (last && message instanceof HttpResponse head) {
            head.headers().set("Connection", "close");
        }
        boolean ends = ResponseParts.isEnd(message);
        if (ends && unanswered > 0) {
            unanswered--;
        }
        var written = ctx.write(message, promise);
        if (last && ends) {
            written.addListener(ChannelFutureListener.CLOSE);
        }
    }
}
