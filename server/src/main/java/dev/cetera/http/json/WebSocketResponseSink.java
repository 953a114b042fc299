package dev.cetera.http.json;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import java.util.Map;

/// Writes a response to a WebSocket, one message per line, without status or headers. Closes the socket when the
/// response ends. Confined to the event loop.
final class WebSocketResponseSink implements ResponseSink {
    private final ChannelHandlerContext ctx;
    private boolean started;
    private boolean ended;

    /// Whether part of a line has been sent, so that the next frame is a continuation.
    private boolean inLine;

    WebSocketResponseSink(ChannelHandlerContext ctx) {
        this.ctx = ctx;
    }

    @Override
    public boolean isStarted() {
        return started;
    }

    @Override
    public boolean isEnded() {
        return ended;
    }

    @Override
    public void sendFull(int status, Map<String, String> headers, ByteBuf body) {
        begin(status, headers);
        writeChunk(body);
        end(Map.of());
    }

    @Override
    public void begin(int status, Map<String, String> headers) {
        started = true;
    }

    @Override
    public void writeChunk(ByteBuf bytes) {
        int end = bytes.writerIndex();
        boolean isLast = end > bytes.readerIndex() && bytes.getByte(end - 1) == '\n';
        if (isLast) {
            bytes.writerIndex(end - 1);
        }
        sendFragment(bytes, isLast);
    }

    private void sendFragment(ByteBuf bytes, boolean isLast) {
        var frame =
                inLine ? new ContinuationWebSocketFrame(isLast, 0, bytes) : new TextWebSocketFrame(isLast, 0, bytes);
        inLine = !isLast;
        var _ = ctx.writeAndFlush(frame);
    }

    @Override
    public void end(Map<String, String> trailers) {
        ended = true;
        if (inLine) {
            sendFragment(ctx.alloc().buffer(0), true);
        }
        ctx.writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE))
                .addListener(ChannelFutureListener.CLOSE);
    }
}
