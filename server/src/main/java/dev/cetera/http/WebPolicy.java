package dev.cetera.http;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Url;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.util.NetUtil;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides which requests a port refuses because a web page of another site has made a browser send them.
///
/// Such a request has a foreign `Origin`, or, after DNS rebinding, the page's own name as its `Host`. Programs
/// reach a member under any name, so only a browser's `Host` is checked, unless `--host-whitelist` is set. TLS
/// defeats rebinding, because the certificate lacks the page's name.
///
/// A request is a browser's if it has an `Origin`. A WebSocket handshake, and a read of `/v2/`, `/debug/` or the peer
/// port, is one if its `User-Agent` begins with `Mozilla/` and is not PowerShell's. Any other WebSocket handshake is a
/// library's. Its `Origin` may have any scheme and port, and any name if a reverse proxy has added a header such as
/// `X-Forwarded-For`. Immutable.
public final class WebPolicy {
    private static final String WILDCARD = "*";
    private static final Pattern LOOPBACK_ORIGIN =
            Pattern.compile("https?://(localhost|127(\\.\\d{1,3}){3}|\\[::1])(:\\d+)?/?");

    private enum Port {
        CLIENT,
        PEER,
        METRICS,
        GRPC_PROXY
    }

    private final Port port;

    /// The value of `--cors`, or null if it is not set.
    private final @Nullable List<String> origins;

    /// The value of `--host-whitelist`, or null if it is not set.
    private final @Nullable List<String> whitelist;

    private final List<String> ownHosts;

    private WebPolicy(
            Port port, @Nullable List<String> origins, @Nullable List<String> whitelist, List<String> ownHosts) {
        this.port = port;
        this.origins = origins;
        this.whitelist = whitelist;
        this.ownHosts = List.copyOf(ownHosts);
    }

    /// Returns the policy for the client URLs of a member or a v2 proxy.
    public static WebPolicy forClientPort(Config config) {
        return fromFlags(Port.CLIENT, config);
    }

    /// Returns the policy for the metrics URLs, where `--host-whitelist` applies only to browsers.
    public static WebPolicy forMetricsPort(Config config) {
        return fromFlags(Port.METRICS, config);
    }

    /// Returns the policy for the peer URLs, which no flag opens to a page.
    public static WebPolicy forPeerPort(Config config) {
        return new WebPolicy(Port.PEER, null, null, ownHosts(config));
    }

    /// Returns the policy for the ports of a gRPC proxy, which has neither flag.
    ///
    /// @param addresses its listen and advertised addresses, as URLs or as `host:port`
    public static WebPolicy forGrpcProxy(List<String> addresses) {
        var hosts = addresses.stream().map(address -> withoutPort(address.replaceFirst("^\\w+://", "")));
        return new WebPolicy(Port.GRPC_PROXY, null, null, hosts.toList());
    }

    private static WebPolicy fromFlags(Port port, Config config) {
        var web = config.web();
        return new WebPolicy(
                port,
                config.settings().isSet(MemberSetting.CORS) ? web.origins() : null,
                config.settings().isSet(MemberSetting.HOST_WHITELIST) ? web.hosts() : null,
                ownHosts(config));
    }

    private static List<String> ownHosts(Config config) {
        var urls = config.addresses();
        return Stream.of(
                        urls.advertiseClient(),
                        urls.advertisePeer(),
                        urls.listenClient(),
                        urls.listenPeer(),
                        urls.listenMetrics(),
                        config.settings().get(MemberSetting.LISTEN_CLIENT_HTTP_URLS))
                .flatMap(List::stream)
                .map(Url::host)
                .toList();
    }

    /// Returns the response that refuses a request, or null if it is admitted.
    ///
    /// @param isSecure whether the connection uses TLS
    @Nullable
    Response refusal(HttpRequest request, boolean isSecure) {
        var origin = request.headers().get("Origin");
        if (port == Port.PEER && origin != null) {
            return Response.error(403, "403 Forbidden: the peer port serves no request with an Origin header");
        }
        var hostRefusal = isSecure ? null : hostRefusal(request);
        if (hostRefusal != null) {
            return hostRefusal;
        }
        if (origin != null && !isOriginAllowed(origin, request.headers()) && !isWebSocketLibrary(request, origin)) {
            var rule = port == Port.GRPC_PROXY ? "at a gRPC proxy" : "by --cors";
            return Response.error(403, "403 Forbidden: origin " + origin + " is not allowed " + rule);
        }
        // An image, a script or a frame is requested without an Origin header. Browsers send Sec-Fetch-Site only to
        // loopback and over TLS. Elsewhere such a request is served, and its page cannot read the response.
        if (origin == null
                && isGuardedRead(request)
                && request.headers().contains("Sec-Fetch-Site", "cross-site", true)
                && !isInCors(WILDCARD)) {
            return Response.error(
                    403, "403 Forbidden: a page of another site has requested this URL; open it directly");
        }
        return null;
    }

    /// Returns whether the port responds to preflight requests, and can let other origins read its responses.
    boolean hasCors() {
        return port == Port.CLIENT;
    }

    /// Returns the `Access-Control-Allow-Origin` for a request, or null if its response has no CORS headers.
    @Nullable
    String allowedOrigin(HttpRequest request) {
        var origin = request.headers().get("Origin", "");
        return isInCors(WILDCARD) ? WILDCARD : isListed(origin) ? origin : null;
    }

    // Origins

    private boolean isOriginAllowed(String origin, HttpHeaders headers) {
        return origin.isEmpty()
                || isListed(origin)
                // A reverse proxy may have replaced the Host header. No page can set this one.
                || headers.contains("Sec-Fetch-Site", "same-origin", true)
                || origin.toLowerCase(Locale.ROOT)
                        .replaceFirst("^https?://", "")
                        .equalsIgnoreCase(headers.get("Host", ""));
    }

    /// A library derives its `Origin` from the URL that it opens. That lacks the scheme or the port in some
    /// libraries, and differs from `Host` behind a reverse proxy. No page can set the `User-Agent` of a WebSocket.
    private static boolean isWebSocketLibrary(HttpRequest request, String origin) {
        var headers = request.headers();
        var originHost = withoutPort(origin.replaceFirst("^\\w+://", "").replaceFirst("/$", ""));
        return isWebSocket(request)
                && !hasBrowserAgent(request)
                && (Request.isProxied(headers) || originHost.equalsIgnoreCase(withoutPort(headers.get("Host", ""))));
    }

    /// Unless `--cors` is set, the origins are those on loopback, which WebSocket libraries also send.
    private boolean isListed(String origin) {
        return origins == null ? LOOPBACK_ORIGIN.matcher(origin).matches() : isInCors(origin);
    }

    private boolean isInCors(String origin) {
        return origins != null && (origins.contains(WILDCARD) || origins.contains(origin));
    }

    // Hosts

    private @Nullable Response hostRefusal(HttpRequest request) {
        var host = withoutPort(request.headers().get("Host", ""));
        if (whitelist != null) {
            if (whitelist.isEmpty() || whitelist.contains(WILDCARD) || whitelist.contains(host)) {
                return null;
            }
            if (port == Port.CLIENT) {
                return Response.error(421, unlistedHostMessage(host));
            }
        }
        // A page that `--cors` allows gains nothing by rebinding.
        if (!isFromBrowser(request)
                || !canBeRebound(host)
                || isInCors(request.headers().get("Origin", ""))) {
            return null;
        }
        return Response.error(
                421,
                "421 Misdirected Request: a browser may not use the name " + host + ", which could be DNS rebinding;"
                        + " use an IP address, an advertised name or TLS"
                        + (port == Port.CLIENT ? ", or list all names of this server in --host-whitelist" : ""));
    }

    /// Returns whether the owner of a web site could control a host name.
    private boolean canBeRebound(String host) {
        return host.contains(".")
                && !NetUtil.isValidIpV4Address(host)
                && !NetUtil.isValidIpV6Address(host)
                && ownHosts.stream().noneMatch(host::equalsIgnoreCase);
    }

    /// A browser sends `Origin` with every request except a same-origin read. WebSocket libraries send it too.
    private boolean isFromBrowser(HttpRequest request) {
        var headers = request.headers();
        if (isGuardedRead(request)) {
            // Some browsers let a script replace User-Agent. Programs, but no peers, may send Accept-Language.
            return hasBrowserAgent(request) || (port == Port.PEER && headers.contains("Accept-Language"));
        }
        return headers.contains("Origin") && (hasBrowserAgent(request) || !isWebSocket(request));
    }

    private static boolean hasBrowserAgent(HttpRequest request) {
        var agent = request.headers().get("User-Agent", "");
        return agent.startsWith("Mozilla/") && !agent.contains("PowerShell/");
    }

    private static boolean isWebSocket(HttpRequest request) {
        return isRead(request) && request.headers().containsValue("Upgrade", "websocket", true);
    }

    /// Returns whether a request reads more than probes, metrics and the version, whose monitors may pose as
    /// browsers.
    private boolean isGuardedRead(HttpRequest request) {
        var target = request.uri();
        return isRead(request)
                && (port == Port.PEER
                        ? !target.equals("/version")
                        : target.startsWith("/v2/") || target.startsWith("/debug/"));
    }

    private static boolean isRead(HttpRequest request) {
        return request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
    }

    private static String withoutPort(String authority) {
        int colon = authority.lastIndexOf(':');
        var name = colon > authority.lastIndexOf(']') ? authority.substring(0, colon) : authority;
        return name.startsWith("[") && name.endsWith("]") ? name.substring(1, name.length() - 1) : name;
    }

    /// Returns etcd's text.
    private static String unlistedHostMessage(String host) {
        return """

                etcd received your request, but the Host header was unrecognized.

                To fix this, choose one of the following options:
                - Enable TLS, then any HTTPS request will be allowed.
                - Add the hostname you want to use to the whitelist in settings.
                  - e.g. etcd --host-whitelist "%s"

                This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
                """.formatted(host.replace("\\", "\\\\").replace("\"", "\\\""));
    }
}
