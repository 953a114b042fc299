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
    private final Queue<Object> held = new ArrayDeque<>();
    private boolean answering;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!held.isEmpty() || (answering && message instanceof HttpRequest)) {
            held.add(message);
            ctx.channel().config().setAutoRead(false);
        } else {
            pass(ctx, message);
        }
    }

    private void pass(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest) {
            answering = true;
        }
        ctx.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        var written = ctx.write(message, promise);
        if (ResponseParts.isEnd(message)) {
            written.addListener(_ -> {
                if (written.isSuccess()) {
                    answering = false;
                    if (!held.isEmpty()) {
                        ctx.executor().execute(() -> release(ctx));
                    }
                }
            });
        }
    }

    private void release(ChannelHandlerContext ctx) {
        if (held.isEmpty() || !ctx.channel().isActive()) {
            return;
        }
        while (!held.isEmpty() && !(answering && held.peek() instanceof HttpRequest)) {
            pass(ctx, held.remove());
        }
        ctx.fireChannelReadComplete();
        if (held.isEmpty()) {
            ctx.channel().config().setAutoRead(true);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        held.forEach(ReferenceCountUtil::release);
        held.clear();
    }
}
