package dev.cetera.http.json;

import dev.cetera.version.Version;
import io.grpc.Status;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Serves the gateway's paths on one connection and passes all other requests down the pipeline. Confined to the event
/// loop.
final class GatewayHandler extends ChannelInboundHandlerAdapter {
    /// The maximum number of unwanted body bytes to discard, so that a client that sends its whole request before
    /// reading still gets the response.
    private static final int MAX_PASSED_OVER = 8 << 20;

    private static final long HANG_UP_MILLIS = 500;

    private final Gateway.CallContext callContext;
    private final Supplier<Version> release;
    private @Nullable GatewayCall<?> gatewayCall;
    private @Nullable HttpResponseSink answer;
    private boolean passing;

    /// The number of body bytes of the current request that have been discarded.
    private long passedOver;

    GatewayHandler(Gateway.CallContext callContext, Supplier<Version> release) {
        this.release = release;
        this.callContext = callContext;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest request) {
            passing = !begin(ctx, request);
        }
        if (passing || !(message instanceof HttpObject)) {
            ctx.fireChannelRead(message);
            return;
        }
        try {
            if (message instanceof HttpContent content) {
                content(ctx, content);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private boolean begin(ChannelHandlerContext ctx, HttpRequest request) {
        var path = path(request);
        var moved = Routes.moved(path);
        if (request.decoderResult().isFailure() || (moved == null && !Routes.covers(path))) {
            return false;
        }
        gatewayCall = null;
        passedOver = 0;
        var its = new HttpResponseSink(ctx, request);
        answer = its;
        var dialect = Dialect.of(release.get());
        var route = dialect == null ? Routes.at(path) : Routes.at(path, dialect);
        if (moved != null) {
            moved(its, moved, request.method().name().equals("GET"));
        } else if (route == null) {
            noRoute(its, dialect, 404, Status.NOT_FOUND, "Not Found");
        } else if (WebSocketHandler.isAskedFor(request)) {
            socket(ctx, request, route, its);
        } else if (!request.method().name().equals("POST")) {
            noRoute(its, dialect, 405, Status.UNIMPLEMENTED, "Method Not Allowed");
        } else {
            var begun = new GatewayCall<>(ctx, callContext, route, its);
            gatewayCall = begun;
            begun.begin(request.headers(), HttpUtil.getContentLength(request, 0L));
            if (begun.wantsMore() && HttpUtil.is100ContinueExpected(request)) {
                its.goOn();
            }
        }
        return true;
    }

    /// Before 3.6 a routing error is plain text with an HTTP status; from then on it is a gRPC status in JSON.
    private static void noRoute(
            HttpResponseSink sink, @Nullable Dialect dialect, int http, Status status, String text) {
        if (dialect == Dialect.V3_6) {
            sink.all(
                    dialect.httpStatus(status.getCode()),
                    Map.of("Content-Type", "application/json"),
                    dialect.error(status.withDescription(text)));
        } else {
            sink.text(http, text);
        }
    }

    private void socket(ChannelHandlerContext ctx, HttpRequest request, Route<?> route, HttpResponseSink answer) {
        if (WebSocketHandler.canBe(ctx, request)) {
            ctx.pipeline().replace(this, null, new WebSocketHandler(callContext, route, request));
        } else {
            answer.text(400, "Bad Request");
        }
    }

    private static String path(HttpRequest request) {
        int query = request.uri().indexOf('?');
        return query < 0 ? request.uri() : request.uri().substring(0, query);
    }

    private static void moved(HttpResponseSink answer, String to, boolean shown) {
        if (shown) {
            answer.all(
                    301,
                    Map.of("Content-Type", "text/html; charset=utf-8", "Location", to),
                    "<a href=\"" + to + "\">Moved Permanently</a>.\n\n");
        } else {
            answer.all(301, Map.of("Location", to), "");
        }
    }

    /// Passes body content to the call, or discards it if the call no longer needs it. Discarding is limited in
    /// size here, and in time by the idle timeout.
    private void content(ChannelHandlerContext ctx, HttpContent content) {
        boolean last = content instanceof LastHttpContent;
        if (content.decoderResult().isFailure()) {
            var _ = ctx.close(); // malformed HTTP; the rest of the stream cannot be parsed
            return;
        }
        if (gatewayCall != null && gatewayCall.wantsMore()) {
            gatewayCall.content(content.content(), last);
        } else {
            passOver(ctx, content.content().readableBytes());
        }
        if (last && answer != null) {
            answer.requestEnded();
        }
    }

    /// Counts discarded bytes and disconnects a client that exceeds the limit. The close is delayed, because
    /// closing with unread input resets the connection and the client could lose the response.
    private void passOver(ChannelHandlerContext ctx, int bytes) {
        boolean isEnough = passedOver > MAX_PASSED_OVER;
        passedOver += bytes;
        if (!isEnough && passedOver > MAX_PASSED_OVER) {
            ctx.channel().config().setAutoRead(false);
            var _ = ctx.executor()
                    .schedule(
                            () -> {
                                var _ = ctx.close();
                            },
                            HANG_UP_MILLIS,
                            TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (gatewayCall != null) {
            gatewayCall.pump();
        }
        ctx.fireChannelWritabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        cut();
        ctx.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        cut();
    }

    private void cut() {
        var under = gatewayCall;
        gatewayCall = null;
        if (under != null) {
            under.cut();
        }
    }
}
