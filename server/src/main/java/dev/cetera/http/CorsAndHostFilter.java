package dev.cetera.http;

import com.google.protobuf.ByteString;
import dev.cetera.config.Config;
import dev.cetera.config.Config.Web;
import dev.cetera.config.MemberSetting;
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
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Enforces the CORS and Host header policies, which protect a member from requests that a malicious web page makes a
/// browser send. Cross-origin requests need an origin that the operator has allowed, and a host that is not on the
/// whitelist is accepted only over TLS. Handles one request at a time. Confined to the event loop of one connection.
public final class CorsAndHostFilter extends ChannelDuplexHandler {
    private static final String WILDCARD = "*";
    private static final String ALLOWED_METHODS = "POST, GET, OPTIONS, PUT, DELETE";
    private static final String ALLOWED_HEADERS = "accept, content-type, authorization";
    private static final List<String> GATEWAY_PREFIXES = List.of("/v3beta/", "/v3alpha/", "/v3/");
    private static final Pattern LOOPBACK_ORIGIN =
            Pattern.compile("https?://(localhost|127(\\.\\d{1,3}){3}|\\[::1])(:\\d+)?/?");

    private static final Response EMPTY = new Response(200, "", ByteString.EMPTY, Map.of());

    private final Web web;
    private final boolean allowsLoopback;
    /// The `Access-Control-Allow-Origin` of the pending response, or null to send no CORS headers.
    private @Nullable String allowedOrigin;

    private boolean discarding;

    private CorsAndHostFilter(Config config) {
        this.web = config.web();
        this.allowsLoopback = !config.settings().isSet(MemberSetting.CORS);
    }

    /// Returns the handlers to install between the HTTP codec and the request handlers. They admit one request at a
    /// time.
    public static List<ChannelHandler> handlers(Config config) {
        return List.of(new HttpPipeliningHandler(), new CorsAndHostFilter(config));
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

    /// Applies the policies to a request. Returns true to pass it on, or false if a response has already been sent.
    private boolean admit(ChannelHandlerContext ctx, HttpRequest request) {
        allowedOrigin = null;
        if (request.decoderResult().isFailure()) {
            return true;
        }
        var host = host(request.headers());
        if (!TlsState.isEnabled(ctx.channel()) && !isHostAllowed(host)) {
            respond(ctx, request, Response.error(421, unrecognizedHostMessage(host)));
            return false;
        }
        var path = path(request);
        var origin = request.headers().get("Origin", "");
        // A browser sends a form by POST without a preflight request.
        boolean isV2Post = path.startsWith("/v2/") && request.method().name().equals("POST");
        if ((isV2Post || startsWithOneOf(path, GATEWAY_PREFIXES)) && !isOriginAllowed(origin, request.headers())) {
            respond(ctx, request, Response.error(403, "403 Forbidden: origin " + origin + " is not allowed by --cors"));
            return false;
        }
        allowedOrigin = web.origins().contains(WILDCARD) ? WILDCARD : isListed(origin) ? origin : null;
        if (request.method().name().equals("OPTIONS")) {
            respond(ctx, request, EMPTY);
            return false;
        }
        return true;
    }

    private static String path(HttpRequest request) {
        int queryStart = request.uri().indexOf('?');
        return queryStart < 0 ? request.uri() : request.uri().substring(0, queryStart);
    }

    private static boolean startsWithOneOf(String path, List<String> prefixes) {
        return prefixes.stream().anyMatch(path::startsWith);
    }

    private boolean isHostAllowed(String host) {
        return web.hosts().isEmpty()
                || web.hosts().contains(WILDCARD)
                || web.hosts().contains(host);
    }

    /// Returns whether the `Origin` header is absent, is allowed by `--cors`, or denotes a same-origin request.
    private boolean isOriginAllowed(String origin, HttpHeaders headers) {
        return origin.isEmpty()
                || web.origins().contains(WILDCARD)
                || isListed(origin)
                // A reverse proxy may have replaced the Host header. No page can set this one.
                || headers.contains("Sec-Fetch-Site", "same-origin", true)
                || origin.toLowerCase(Locale.ROOT)
                        .replaceFirst("^https?://", "")
                        .equalsIgnoreCase(headers.get("Host", ""));
    }

    /// Unless `--cors` is set, the origins are those on loopback, which WebSocket libraries also send.
    private boolean isListed(String origin) {
        return allowsLoopback
                ? LOOPBACK_ORIGIN.matcher(origin).matches()
                : web.origins().contains(origin);
    }

    /// Returns the host name from the `Host` header, without the port.
    private static String host(HttpHeaders headers) {
        var host = headers.get("Host", "");
        int colon = host.lastIndexOf(':');
        var name = colon > host.lastIndexOf(']') ? host.substring(0, colon) : host;
        return name.startsWith("[") && name.endsWith("]") ? name.substring(1, name.length() - 1) : name;
    }

    private static String unrecognizedHostMessage(String host) {
        return """

                etcd received your request, but the Host header was unrecognized.

                To fix this, choose one of the following options:
                - Enable TLS, then any HTTPS request will be allowed.
                - Add the hostname you want to use to the whitelist in settings.
                  - e.g. etcd --host-whitelist "%s"

                This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
                """.formatted(host.replace("\\", "\\\\").replace("\"", "\\\""));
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
            response.headers().add(otherHeaders);
        }
        var _ = ctx.write(message, promise);
    }
}
