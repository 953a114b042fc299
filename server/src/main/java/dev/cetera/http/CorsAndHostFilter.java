package dev.cetera.http;

import com.google.protobuf.ByteString;
import dev.cetera.net.TlsState;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Enforces a [WebPolicy]. On a port with CORS, it also responds to preflight requests and adds the CORS headers to
/// responses. Handles one request at a time. Confined to the event loop of one connection.
public final class CorsAndHostFilter extends ChannelDuplexHandler {
    private static final String ALLOWED_METHODS = "POST, GET, OPTIONS, PUT, DELETE";
    private static final String ALLOWED_HEADERS = "accept, content-type, authorization";

    private static final Response EMPTY = new Response(200, "", ByteString.EMPTY, Map.of());

    private final WebPolicy policy;
    /// The `Access-Control-Allow-Origin` of the pending response, or null to send no CORS headers.
    private @Nullable String allowedOrigin;

    private boolean discarding;

    private CorsAndHostFilter(WebPolicy policy) {
        this.policy = policy;
    }

    /// Returns the handlers to install between the HTTP codec and the router. They admit one request at a time, so
    /// that a refusal cannot overtake an earlier response.
    ///
    /// @param next the handlers for the admitted requests
    public static List<ChannelHandler> handlers(WebPolicy policy, ChannelHandler... next) {
        return Stream.concat(Stream.of(new HttpPipeliningHandler(), new CorsAndHostFilter(policy)), Stream.of(next))
                .toList();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest request) {
            discarding = !admit(ctx, request);
        }
        if (discarding) {
            ReferenceCountUtil.release(message);
        } else {
            ctx.fireChannelRead(message);
        }
    }

    /// Applies the policy to a request. Returns true to pass it on, or false if a response has already been sent.
    private boolean admit(ChannelHandlerContext ctx, HttpRequest request) {
        allowedOrigin = null;
        if (request.decoderResult().isFailure()) {
            return true;
        }
        var refusal = policy.refusal(request, TlsState.isEnabled(ctx.channel()));
        if (refusal != null) {
            respond(ctx, request, refusal);
            return false;
        }
        if (!policy.hasCors()) {
            return true;
        }
        allowedOrigin = policy.allowedOrigin(request);
        if (request.method().name().equals("OPTIONS")) {
            respond(ctx, request, EMPTY);
            return false;
        }
        return true;
    }

    private void respond(ChannelHandlerContext ctx, HttpRequest request, Response reply) {
        var response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(reply.status()),
                Unpooled.wrappedBuffer(reply.body().asReadOnlyByteBuffer()));
        var headers = response.headers();
        addCorsHeaders(headers);
        if (!reply.contentType().isEmpty()) {
            headers.set("Content-Type", reply.contentType());
        }
        reply.headers().forEach(headers::set);
        headers.set("Date", HttpPipeline.currentHttpDate());
        headers.set("Content-Length", reply.body().size());
        boolean keepAlive = HttpUtil.isKeepAlive(request);
        if (!keepAlive) {
            headers.set("Connection", "close");
        }
        var writeFuture = ctx.writeAndFlush(response);
        if (!keepAlive) {
            writeFuture.addListener(ChannelFutureListener.CLOSE);
        }
    }

    private void addCorsHeaders(HttpHeaders headers) {
        var origin = allowedOrigin;
        if (origin != null) {
            headers.set("Access-Control-Allow-Headers", ALLOWED_HEADERS);
            headers.set("Access-Control-Allow-Methods", ALLOWED_METHODS);
            headers.set("Access-Control-Allow-Origin", origin);
        }
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (allowedOrigin != null && message instanceof HttpResponse response && !ResponseParts.isInterim(response)) {
            var otherHeaders = response.headers().copy();
            response.headers().clear();
            addCorsHeaders(response.headers());
            response.headers().names().forEach(otherHeaders::remove); // a proxied response may have its own
            response.headers().add(otherHeaders);
        }
        var _ = ctx.write(message, promise);
    }
}
