package dev.cetera.peer.rafthttp;

import dev.cetera.http.HttpPipeline;
import dev.cetera.version.Version;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Writes the response to one request and tracks when both are complete. Confined to the connection's event loop.
final class Responder {
    /// The maximum number of body bytes to discard before the connection is closed.
    private static final int MAX_DISCARDED_BYTES = 1 << 20;

    private static final Exchange NO_OP_EXCHANGE = (_, _) -> {};

    private final ChannelHandlerContext ctx;
    private final HttpMethod method;
    private final boolean continueExpected;
    private final Runnable onComplete;
    private boolean keepAlive;
    private boolean requestEnded;
    private boolean responded;
    private int discardedBytes;
    private @Nullable String clusterId;
    private @Nullable Version release;

    /// Creates a responder for one request.
    ///
    /// @param onComplete called once both the request and the response are complete
    Responder(ChannelHandlerContext ctx, HttpRequest request, Runnable onComplete) {
        this.ctx = ctx;
        this.method = request.method();
        this.continueExpected = HttpUtil.is100ContinueExpected(request);
        this.keepAlive = HttpUtil.isKeepAlive(request);
        this.onComplete = onComplete;
    }

    ChannelHandlerContext ctx() {
        return ctx;
    }

    /// Adds the cluster ID header to subsequent responses.
    void setClusterId(long id) {
        clusterId = Long.toHexString(id);
    }

    /// Adds the server version header to subsequent responses.
    void setServerVersion(Version presented) {
        release = presented;
    }

    void requestEnded() {
        requestEnded = true;
        completeIfDone();
    }

    boolean isRequestEnded() {
        return requestEnded;
    }

    boolean hasResponded() {
        return responded;
    }

    /// Discards body bytes that arrive after the response. They must be read, because closing a socket with unread
    /// bytes resets the connection and can lose the response.
    void discard(ByteBuf bytes) {
        discardedBytes += bytes.readableBytes();
        if (discardedBytes > MAX_DISCARDED_BYTES) {
            var _ = ctx.close();
        }
    }

    private void completeIfDone() {
        if (requestEnded && responded) {
            onComplete.run();
            if (!keepAlive) {
                ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
            }
        }
    }

    /// Sends `100 Continue` if the client expects it.
    void sendContinue() {
        if (continueExpected) {
            var response = new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER);
            var _ = ctx.writeAndFlush(response);
        }
    }

    /// Sends an error response with one line of text.
    Exchange reject(int status, String message) {
        return reject(status, message, null);
    }

    /// Sends an error response with an optional `Allow` header.
    ///
    /// @param allow the allowed method for a 405, or null
    Exchange reject(int status, String message, @Nullable String allow) {
        var response = textResponse(status, "text/plain; charset=utf-8", message + "\n");
        response.headers().set("X-Content-Type-Options", "nosniff");
        if (allow != null) {
            response.headers().set(HttpHeaderNames.ALLOW, allow);
        }
        return send(response);
    }

    /// Sends an error response and closes the connection.
    void rejectAndClose(int status, String message) {
        keepAlive = false;
        reject(status, message);
    }

    Exchange sendJson(String body) {
        return send(textResponse(200, "application/json", body));
    }

    void sendNoContent() {
        send(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.NO_CONTENT, Unpooled.EMPTY_BUFFER));
    }

    /// Writes the head of a response that lasts as long as the connection. Does not flush.
    void writeStreamHead() {
        var response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
        addCommonHeaders(response.headers()).set(HttpHeaderNames.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
        var _ = ctx.write(response);
    }

    private DefaultFullHttpResponse textResponse(int status, String type, String body) {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        var response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(status),
                method.equals(HttpMethod.HEAD) ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(bytes));
        response.headers().set(HttpHeaderNames.CONTENT_TYPE, type).set(HttpHeaderNames.CONTENT_LENGTH, bytes.length);
        return response;
    }

    private HttpHeaders addCommonHeaders(HttpHeaders headers) {
        if (clusterId != null) {
            headers.set(RequestFactory.CLUSTER_ID, clusterId);
        }
        if (release != null) {
            headers.set(RequestFactory.SERVER_VERSION, release.text());
        }
        return headers.set(HttpHeaderNames.DATE, HttpPipeline.currentHttpDate());
    }

    private Exchange send(DefaultFullHttpResponse response) {
        if (responded) {
            response.release();
            return NO_OP_EXCHANGE;
        }
        responded = true;
        addCommonHeaders(response.headers());
        if (!keepAlive) {
            response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        }
        var _ = ctx.writeAndFlush(response);
        completeIfDone();
        return NO_OP_EXCHANGE;
    }
}
