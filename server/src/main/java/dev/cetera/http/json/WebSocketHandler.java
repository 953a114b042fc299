package dev.cetera.http.json;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;

/// Serves one call over a WebSocket (RFC 6455), for use from browsers. Each incoming message is JSON of the request
/// body, and each line of the response is sent as one message. Permanently replaces the gateway's handler on its
/// connection. Confined to the event loop.
final class WebSocketHandler extends ChannelInboundHandlerAdapter {
    /// The maximum frame size, because a frame is buffered in full. A message may span any number of frames.
    private static final int MAX_FRAME_BYTES = 64 << 10;

    private static final String VERSION = "13";
    private static final String BEARER = "Bearer";
    private static final String TOKEN_COOKIE = "token";

    private final Gateway.CallContext callContext;
    private final Route<?> route;
    private final HttpRequest request;
    private @Nullable GatewayCall<?> gatewayCall;

    /// The latest ping, kept until the connection is writable for its pong.
    private @Nullable PingWebSocketFrame pendingPing;

    /// Creates the handler for an upgrade request.
    ///
    /// @param request a request that satisfies [#isUpgradeRequest] and [#canUpgrade]
    WebSocketHandler(Gateway.CallContext callContext, Route<?> route, HttpRequest request) {
        this.callContext = callContext;
        this.route = route;
        this.request = request;
    }

    /// Returns whether the client requests a WebSocket upgrade.
    static boolean isUpgradeRequest(HttpRequest request) {
        return request.headers().containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)
                && request.headers().containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true);
    }

    /// Returns whether the upgrade is possible: a GET over HTTP/1.x, with a key and WebSocket version 13.
    static boolean canUpgrade(ChannelHandlerContext ctx, HttpRequest request) {
        return ctx.pipeline().get(HttpServerCodec.class) != null
                && request.method().equals(HttpMethod.GET)
                && VERSION.equals(request.headers().get(HttpHeaderNames.SEC_WEBSOCKET_VERSION))
                && !request.headers().get(HttpHeaderNames.SEC_WEBSOCKET_KEY, "").isEmpty();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        var config = WebSocketDecoderConfig.newBuilder()
                .maxFramePayloadLength(MAX_FRAME_BYTES)
                .allowExtensions(false)
                .build();
        var head = new DefaultFullHttpRequest(
                request.protocolVersion(),
                request.method(),
                request.uri(),
                Unpooled.EMPTY_BUFFER,
                request.headers(),
                EmptyHttpHeaders.INSTANCE);
        var responseHeaders = DefaultHttpHeadersFactory.headersFactory().newHeaders();
        if (protocol().startsWith(BEARER)) {
            responseHeaders.set(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, BEARER);
        }
        var _ = new WebSocketServerHandshaker13(request.uri(), null, config)
                .handshake(ctx.channel(), head, responseHeaders, ctx.newPromise());
        var newCall = new GatewayCall<>(ctx, callContext, route, new WebSocketResponseSink(ctx), false);
        gatewayCall = newCall;
        newCall.begin(headers(), 0, null);
    }

    private String protocol() {
        return request.headers().get(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, "");
    }

    /// Returns the call's headers. The token comes from the subprotocol or a cookie, because browsers cannot set
    /// other headers on a WebSocket. `Accept` marks the call as a gateway call for the services.
    private HttpHeaders headers() {
        var headers = DefaultHttpHeadersFactory.headersFactory().newHeaders();
        headers.set(HttpHeaderNames.ACCEPT, "*/*");
        if (!protocol().isEmpty()) {
            headers.set(HttpHeaderNames.AUTHORIZATION, protocol().replaceFirst(BEARER + ", ", BEARER + " "));
        }
        var cookies = request.headers().get(HttpHeaderNames.COOKIE, "");
        for (var cookie : ServerCookieDecoder.LAX.decode(cookies)) {
            if (cookie.name().equals(TOKEN_COOKIE)) {
                headers.set(HttpHeaderNames.AUTHORIZATION, BEARER + " " + cookie.value());
            }
        }
        return headers;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        try {
            switch (message) {
                case CloseWebSocketFrame close ->
                    ctx.writeAndFlush(close.retain()).addListener(ChannelFutureListener.CLOSE);
                case PingWebSocketFrame latestPing -> {
                    ReferenceCountUtil.release(pendingPing);
                    pendingPing = latestPing.retain();
                    sendPong(ctx);
                }
                case PongWebSocketFrame _ -> {}
                case WebSocketFrame frame -> onDataFrame(frame);
                case HttpObject httpObject
                when httpObject.decoderResult().isFailure() -> {
                    var _ = ctx.close(); // the client sent frames before the handshake response
                }
                default -> {} // the end of the upgrade request
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    /// Replies to the latest ping if the connection is writable. Earlier pending pings need no pong (RFC 6455, 5.5.3).
    private void sendPong(ChannelHandlerContext ctx) {
        var latestPing = pendingPing;
        if (latestPing != null && ctx.channel().isWritable()) {
            pendingPing = null;
            var _ = ctx.writeAndFlush(new PongWebSocketFrame(latestPing.content()));
        }
    }

    /// Passes a data frame to the call. A single-request call ignores everything after its first message.
    private void onDataFrame(WebSocketFrame frame) {
        forward(frame.content());
        if (frame.isFinalFragment()) {
            forward(Unpooled.wrappedBuffer(new byte[] {'\n'}));
        }
    }

    private void forward(ByteBuf bytes) {
        var current = gatewayCall;
        if (current != null && current.acceptsContent()) {
            current.onContent(bytes, false);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        sendPong(ctx);
        if (gatewayCall != null) {
            gatewayCall.resumeWriting();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        abort();
        ctx.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        abort();
    }

    private void abort() {
        var current = gatewayCall;
        gatewayCall = null;
        if (current != null) {
            current.abort();
        }
        ReferenceCountUtil.release(pendingPing);
        pendingPing = null;
    }
}
