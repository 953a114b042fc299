package dev.cetera.http;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Queue;

/// Serializes pipelined HTTP requests. Later requests wait, and reading pauses, until the current response has been
/// written. Responses therefore keep the order of the requests, whichever handler produces them, and a client that does
/// not read makes the member buffer only one. If the response is never written, the queued requests are dropped,
/// because they may be long out of date. Confined to the event loop.
final class HttpPipeliningHandler extends ChannelDuplexHandler {
    private final Queue<Object> queued = new ArrayDeque<>();
    private boolean responding;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!queued.isEmpty() || (responding && message instanceof HttpRequest)) {
            queued.add(message);
            ctx.channel().config().setAutoRead(false);
        } else {
            forward(ctx, message);
        }
    }

    private void forward(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest) {
            responding = true;
        }
        ctx.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        var writeFuture = ctx.write(message, promise);
        if (ResponseParts.isEnd(message)) {
            writeFuture.addListener(_ -> {
                if (writeFuture.isSuccess()) {
                    responding = false;
                    if (!queued.isEmpty()) {
                        ctx.executor().execute(() -> forwardQueued(ctx));
                    }
                }
            });
        }
    }

    private void forwardQueued(ChannelHandlerContext ctx) {
        if (queued.isEmpty() || !ctx.channel().isActive()) {
            return;
        }
        while (!queued.isEmpty() && !(responding && queued.peek() instanceof HttpRequest)) {
            forward(ctx, queued.remove());
        }
        ctx.fireChannelReadComplete();
        if (queued.isEmpty()) {
            ctx.channel().config().setAutoRead(true);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        queued.forEach(ReferenceCountUtil::release);
        queued.clear();
    }
}
