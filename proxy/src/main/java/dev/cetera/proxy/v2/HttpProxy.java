package dev.cetera.proxy.v2;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Setting;
import dev.cetera.golang.GoJson;
import dev.cetera.http.BodyAdmissionHandler;
import dev.cetera.http.CorsAndHostFilter;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Response;
import dev.cetera.http.WebPolicy;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.http2.DirectServices;
import dev.cetera.listener.MuxListener;
import dev.cetera.metrics.Counter;
import dev.cetera.metrics.HttpProxyMetrics;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.net.ListenOptions;
import dev.cetera.peer.client.Dialer;
import dev.cetera.peer.client.HttpPeerClient;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.tls.ClientTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// A running v2 proxy. It forwards every HTTP request, except those for its own two paths, to a member's client URL.
/// It does not serve gRPC. Thread-safe.
public final class HttpProxy implements AutoCloseable {
    /// The cap on all timeouts, including unsigned values of 2^63 milliseconds or more. Netty stores the dial
    /// timeout in an `int`.
    private static final long MAX_MILLIS = Integer.MAX_VALUE;

    private static final Duration MIN_REFRESH_INTERVAL = Duration.ofMillis(100);

    private final HttpPeerClient peers;
    private final MuxListener listener;
    private final Thread refresher;

    /// The TLS configuration of the proxy's outgoing connections.
    ///
    /// @param peers for the members' peer URLs
    /// @param clients for the members' client URLs
    public record OutgoingTls(ClientTls peers, ClientTls clients) {}

    /// Starts the proxy. It returns status 503 until a member has responded.
    ///
    /// @param peerUrls the URLs from which to fetch the member list
    public HttpProxy(
            EventLoops eventLoops,
            Config config,
            List<MuxListener.Address> addresses,
            OutgoingTls tls,
            List<String> peerUrls)
            throws IOException {
        var file = new ClusterFile(Path.of(config.dataDir()));
        var fetcher = new HttpPeerClient(eventLoops, tls.peers(), config.raft().electionMillis(), () -> 0);
        var refreshInterval = durationFlag(config, MemberSetting.PROXY_REFRESH_INTERVAL);
        var director = new Director(
                url -> fetcher.members(url).thenApply(cluster -> cluster.members()),
                peerUrls,
                file,
                durationFlag(config, MemberSetting.PROXY_FAILURE_WAIT),
                refreshInterval.compareTo(MIN_REFRESH_INTERVAL) < 0 ? MIN_REFRESH_INTERVAL : refreshInterval);
        var context = new ProxyContext(
                director,
                Dialer.withSystemResolver(
                        eventLoops, tls.clients(), durationFlag(config, MemberSetting.PROXY_DIAL_TIMEOUT)),
                config.settings().get(MemberSetting.PROXY).equals("readonly"),
                "1.1 cetera-" + UUID.randomUUID(),
                durationFlag(config, MemberSetting.PROXY_READ_TIMEOUT),
                durationFlag(config, MemberSetting.PROXY_WRITE_TIMEOUT),
                eventLoops.clientMemory().requests(),
                new HttpProxyMetrics());
        var routes = routes(context);
        var webPolicy = WebPolicy.forClientPort(config);
        peers = fetcher;
        listener = MuxListener.forClients(
                eventLoops,
                addresses.stream().map(HttpProxy::httpOnly).toList(),
                config.limits().maxRequestBytes(),
                config.keepAlive(),
                new MuxListener.Traffic(new Counter(), new Counter()),
                () -> CorsAndHostFilter.handlers(
                        webPolicy,
                        new RequestHandler(context, routes.keySet()),
                        new BodyAdmissionHandler(eventLoops.clientMemory())),
                ConnectionTimeouts.DEFAULT);
        try {
            file.createDirectory(); // only after binding, because it makes every later start a proxy start
            listener.serve(DirectServices.NONE.services(), new HttpRouter(routes));
        } catch (IOException e) {
            listener.close();
            throw e;
        }
        refresher = Thread.ofPlatform().name("proxy-refresh").daemon().start(director);
    }

    private static Duration durationFlag(Config config, Setting<Long> flag) {
        long millis = config.settings().get(flag);
        return Duration.ofMillis(millis < 0 ? MAX_MILLIS : Math.min(millis, MAX_MILLIS));
    }

    private static MuxListener.Address httpOnly(MuxListener.Address address) {
        var options = new ListenOptions(
                ListenOptions.ServedProtocols.HTTP,
                address.options().reusePort(),
                address.options().maxStreams());
        return new MuxListener.Address(address.socket(), address.displayAddress(), address.security(), options);
    }

    private static Map<String, HttpRouter.Handler> routes(ProxyContext context) {
        HttpRouter.Handler endpoints = (request, responder) -> {
            var urls = context.director().endpoints().stream()
                    .map(PeerUrl::toString)
                    .toList();
            responder.accept(
                    request.method().equals("GET")
                            ? Response.json(GoJson.quoteAll(new StringBuilder("{\"endpoints\":"), urls) + "}\n")
                            : Response.methodNotAllowed("GET"));
        };
        return Map.of(
                "/v2/config/local/proxy", endpoints, "/metrics", OpsRoutes.prometheus(context.metrics().registry));
    }

    /// Returns the bound TCP addresses, in the order of the listen URLs.
    public List<InetSocketAddress> addresses() {
        return listener.addresses();
    }

    @Override
    public void close() {
        refresher.interrupt();
        listener.close();
        peers.close();
    }
}
