package dev.cetera.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import java.util.ArrayDeque;
import java.util.Queue;

/// Closes an HTTP/1.1 connection gracefully after its last response, so that a pending response is not lost and the
/// client sends no further requests. A response to HTTP/1.0 gets that version, and states whether the connection stays
/// open. Sits directly after the codec. Confined to the event loop.
public final class GracefulCloseHandler extends ChannelDuplexHandler {
    private static final Object CLOSE_WHEN_IDLE = new Object();
    private static final Object CLOSE_AFTER_RESPONSE = new Object();

    /// The version of the response to each request in flight, oldest first.
    private final Queue<HttpVersion> inFlight = new ArrayDeque<>(1);

    private boolean closing;
    private boolean closesAfterResponse;

    /// Closes a connection as soon as it has no request in flight. May be called from any thread.
    public static void closeWhenIdle(Channel connection) {
        connection.pipeline().fireUserEventTriggered(CLOSE_WHEN_IDLE);
    }

    /// Closes a connection after the next response that can announce it. An idle connection stays open, because
    /// a request may be on its way. May be called from any thread.
    public static void closeAfterNextResponse(Channel connection) {
        connection.pipeline().fireUserEventTriggered(CLOSE_AFTER_RESPONSE);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event.equals(CLOSE_AFTER_RESPONSE)) {
            closesAfterResponse = true;
            return;
        }
        if (!event.equals(CLOSE_WHEN_IDLE)) {
            ctx.fireUserEventTriggered(event);
            return;
        }
        closing = true;
        if (inFlight.isEmpty()) {
            // Close after the pending writes are flushed, unless another request has arrived in the meantime.
            ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> {
                if (inFlight.isEmpty()) {
                    var _ = ctx.close();
                }
            });
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest request) {
            // Go responds to a malformed request with HTTP/1.1.
            boolean isHttp10 = request.decoderResult().isSuccess()
                    && !request.protocolVersion().isKeepAliveDefault();
            inFlight.add(isHttp10 ? HttpVersion.HTTP_1_0 : HttpVersion.HTTP_1_1);
        }
        ctx.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        closing |= closesAfterResponse
                && message instanceof HttpResponse response
                && response.status().code() >= 200;
        boolean isLastResponse = closing && inFlight.size() == 1 && !ResponseParts.isInterim(message);
        if (isLastResponse && message instanceof HttpResponse head) {
            head.headers().set("Connection", "close");
        }
        if (message instanceof HttpResponse head && HttpVersion.HTTP_1_0.equals(inFlight.peek())) {
            head.setProtocolVersion(HttpVersion.HTTP_1_0);
            if (!head.headers().contains("Connection")) {
                head.headers().set("Connection", "keep-alive"); // otherwise the client waits for the close
            }
        }
        boolean endsResponse = ResponseParts.isEnd(message);
        if (endsResponse) {
            inFlight.poll();
        }
        var writeFuture = ctx.write(message, promise);
        if (isLastResponse && endsResponse) {
            writeFuture.addListener(ChannelFutureListener.CLOSE);
        }
    }
}
