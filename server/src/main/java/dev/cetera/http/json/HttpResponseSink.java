package dev.cetera.http.json;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// Writes one HTTP response with the headers that Go's server sends, in the same order: sorted by name, followed by the
/// framing headers. Confined to the event loop.
public final class HttpResponseSink implements ResponseSink {
    /// The header that shows that the service sent response headers for the call.
    static final String CONTENT_TYPE_METADATA = "Grpc-Metadata-Content-Type";

    static final String TRAILER = "Grpc-Trailer-Content-Type";
    static final String GRPC_CONTENT_TYPE = "application/grpc";

    private static final DateTimeFormatter DATE_FORMAT = DateTimeFormatter.ofPattern(
                    "EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
            .withZone(ZoneOffset.UTC);

    private final ChannelHandlerContext ctx;
    private final boolean chunked;
    private final boolean isHead;
    private boolean keepAlive;
    private boolean started;
    private boolean ended;
    private boolean requestReceived;

    public HttpResponseSink(ChannelHandlerContext ctx, HttpRequest request) {
        this.ctx = ctx;
        this.isHead = request.method().equals(HttpMethod.HEAD);
        this.chunked = request.protocolVersion().equals(HttpVersion.HTTP_1_1);
        this.keepAlive = HttpUtil.isKeepAlive(request);
    }

    /// Sends `100 Continue` to a client that waits for it before sending the body.
    public void sendContinue() {
        var _ = ctx.writeAndFlush(new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, ctx.alloc().buffer(0)));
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
        var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), body);
        setHeaders(response, headers);
        if (status != 204) {
            response.headers().set("Content-Length", body.readableBytes());
        }
        if (isHead) {
            body.clear();
        }
        setConnectionHeader(response);
        started = true;
        end(response);
    }

    /// Sends a one-line plain text response, with MIME sniffing disabled.
    void sendText(int status, String line) {
        sendFull(
                status,
                Map.of("Content-Type", "text/plain; charset=utf-8", "X-Content-Type-Options", "nosniff"),
                line + "\n");
    }

    @Override
    public void begin(int status, Map<String, String> headers) {
        var response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
        setHeaders(response, headers);
        keepAlive &= chunked; // otherwise only the close ends the body
        setConnectionHeader(response);
        if (chunked) {
            response.headers().set("Transfer-Encoding", "chunked");
        }
        started = true;
        var _ = ctx.write(response);
    }

    @Override
    public void writeChunk(ByteBuf bytes) {
        var _ = ctx.writeAndFlush(new DefaultHttpContent(bytes));
    }

    @Override
    public void end(Map<String, String> trailers) {
        var lastContent = new DefaultLastHttpContent(Unpooled.EMPTY_BUFFER);
        trailers.forEach(lastContent.trailingHeaders()::set);
        end(lastContent);
    }

    private void end(LastHttpContent lastContent) {
        ended = true;
        var writeFuture = ctx.writeAndFlush(lastContent);
        if (!keepAlive && requestReceived) {
            writeFuture.addListener(ChannelFutureListener.CLOSE);
        }
    }

    /// Records that the whole request has been received. The connection must not close earlier, or the client could
    /// lose the response.
    public void requestEnded() {
        requestReceived = true;
        if (!keepAlive && ended) {
            ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    private static void setHeaders(HttpResponse response, Map<String, String> headers) {
        new TreeMap<>(headers).forEach(response.headers()::set);
        response.headers().set("Date", DATE_FORMAT.format(Instant.now()));
    }

    private void setConnectionHeader(HttpResponse response) {
        if (!keepAlive) {
            response.headers().set("Connection", "close");
        }
    }
}
