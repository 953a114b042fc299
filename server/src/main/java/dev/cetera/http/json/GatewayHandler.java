package dev.cetera.http.json;

import dev.cetera.http.Response;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import io.grpc.Status;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Serves the gateway's paths on one connection and passes all other requests down the pipeline. Confined to the event
/// loop.
final class GatewayHandler extends ChannelInboundHandlerAdapter {
    /// The maximum number of unwanted body bytes to discard, so that a client that sends its whole request before
    /// reading still gets the response.
    private static final int MAX_DISCARDED_BYTES = 8 << 20;

    private static final long CLOSE_DELAY_MILLIS = 500;

    private final Gateway.CallContext callContext;
    private final Supplier<Version> release;
    private @Nullable GatewayCall<?> gatewayCall;
    private @Nullable HttpResponseSink responseSink;
    private boolean forwarding;

    /// What had already been read when the current call began to wait for memory; null unless it waits.
    private @Nullable List<Object> deferredMessages;

    /// The number of body bytes of the current request that have been discarded.
    private long discardedBytes;

    GatewayHandler(Gateway.CallContext callContext, Supplier<Version> release) {
        this.release = release;
        this.callContext = callContext;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (deferredMessages != null) {
            deferredMessages.add(message);
            ctx.channel().config().setAutoRead(false);
            return;
        }
        if (message instanceof HttpRequest request) {
            forwarding = !begin(ctx, request);
        }
        if (forwarding || !(message instanceof HttpObject)) {
            ctx.fireChannelRead(message);
            return;
        }
        try {
            if (message instanceof HttpContent content) {
                onContent(ctx, content);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private boolean begin(ChannelHandlerContext ctx, HttpRequest request) {
        var path = path(request);
        var redirectTarget = Routes.redirectTarget(path);
        if (request.decoderResult().isFailure() || (redirectTarget == null && !Routes.isGatewayPath(path))) {
            return false;
        }
        gatewayCall = null;
        discardedBytes = 0;
        var newSink = new HttpResponseSink(ctx, request);
        responseSink = newSink;
        var dialect = Dialect.of(release.get());
        var route = dialect == null ? Routes.lookup(path) : Routes.lookup(path, dialect);
        if (redirectTarget != null) {
            redirect(newSink, request, path.startsWith("//") ? request.uri().substring(1) : redirectTarget);
        } else if (route == null) {
            sendRoutingError(newSink, dialect, 404, Status.NOT_FOUND, "Not Found");
        } else if (WebSocketHandler.isUpgradeRequest(request)) {
            upgradeToWebSocket(ctx, request, route, newSink);
        } else if (!request.method().name().equals("POST")) {
            sendRoutingError(newSink, dialect, 405, Status.UNIMPLEMENTED, "Method Not Allowed");
        } else {
            var newCall = new GatewayCall<>(ctx, callContext, route, newSink, errorHasTrailer(request));
            gatewayCall = newCall;
            newCall.begin(request.headers(), HttpUtil.getContentLength(request, 0L), () -> resume(ctx));
            if (newCall.isWaiting()) {
                deferredMessages = new ArrayList<>();
                ctx.channel().config().setAutoRead(false);
            }
            if (newCall.acceptsContent() && HttpUtil.is100ContinueExpected(request)) {
                newSink.sendContinue();
            }
        }
        return true;
    }

    /// Some clients cannot read a trailer, among them the JDK's.
    private boolean errorHasTrailer(HttpRequest request) {
        return !Feature.GATEWAY_TRAILER_ON_REQUEST.in(release.get())
                || AsciiString.containsIgnoreCase(
                        request.headers().get(HttpHeaderNames.TE, ""), HttpHeaderValues.TRAILERS);
    }

    private void resume(ChannelHandlerContext ctx) {
        var messages = deferredMessages;
        if (messages != null) {
            deferredMessages = null;
            messages.forEach(message -> channelRead(ctx, message));
            ctx.channel().config().setAutoRead(true);
        }
    }

    /// Before 3.6 a routing error is plain text with an HTTP status; from then on it is a gRPC status in JSON.
    private static void sendRoutingError(
            HttpResponseSink sink, @Nullable Dialect dialect, int httpStatus, Status status, String text) {
        if (dialect == Dialect.V3_6) {
            sink.sendFull(
                    dialect.httpStatus(status.getCode()),
                    Map.of("Content-Type", "application/json"),
                    dialect.errorBody(status.withDescription(text)));
        } else {
            sink.sendText(httpStatus, text);
        }
    }

    private void upgradeToWebSocket(
            ChannelHandlerContext ctx, HttpRequest request, Route<?> route, HttpResponseSink responseSink) {
        if (WebSocketHandler.canUpgrade(ctx, request)) {
            ctx.pipeline().replace(this, null, new WebSocketHandler(callContext, route, request));
        } else {
            responseSink.sendText(400, "Bad Request");
        }
    }

    private static String path(HttpRequest request) {
        int queryStart = request.uri().indexOf('?');
        return queryStart < 0 ? request.uri() : request.uri().substring(0, queryStart);
    }

    private void redirect(HttpResponseSink sink, HttpRequest request, String location) {
        var response = Response.redirect(release.get(), request.method().name(), location);
        var headers = new TreeMap<>(response.headers());
        if (!response.contentType().isEmpty()) {
            headers.put("Content-Type", response.contentType());
        }
        sink.sendFull(response.status(), headers, response.body().toStringUtf8());
    }

    /// Passes body content to the call, or discards it if the call no longer needs it. Discarding is limited in
    /// size here, and in time by the idle timeout.
    private void onContent(ChannelHandlerContext ctx, HttpContent content) {
        boolean isLast = content instanceof LastHttpContent;
        if (content.decoderResult().isFailure()) {
            var _ = ctx.close(); // malformed HTTP; the rest of the stream cannot be parsed
            return;
        }
        if (gatewayCall != null && gatewayCall.acceptsContent()) {
            gatewayCall.onContent(content.content(), isLast);
        } else {
            discard(ctx, content.content().readableBytes());
        }
        if (isLast && responseSink != null) {
            responseSink.requestEnded();
        }
    }

    /// Counts discarded bytes and disconnects a client that exceeds the limit. The close is delayed, because
    /// closing with unread input resets the connection and the client could lose the response.
    private void discard(ChannelHandlerContext ctx, int bytes) {
        boolean alreadyExceeded = discardedBytes > MAX_DISCARDED_BYTES;
        discardedBytes += bytes;
        if (!alreadyExceeded && discardedBytes > MAX_DISCARDED_BYTES) {
            ctx.channel().config().setAutoRead(false);
            var _ = ctx.executor()
                    .schedule(
                            () -> {
                                var _ = ctx.close();
                            },
                            CLOSE_DELAY_MILLIS,
                            TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (gatewayCall != null) {
            gatewayCall.resumeWriting();
        }
        ctx.fireChannelWritabilityChanged();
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
        if (deferredMessages != null) {
            deferredMessages.forEach(ReferenceCountUtil::release);
            deferredMessages = null;
        }
        var current = gatewayCall;
        gatewayCall = null;
        if (current != null) {
            current.abort();
        }
    }
}
