package dev.cetera.proxy.grpc;

import com.google.protobuf.ByteString;
import dev.cetera.config.Config;
import dev.cetera.config.ProxySetting;
import dev.cetera.config.Settings;
import dev.cetera.config.Url;
import dev.cetera.endpoint.Hosts;
import dev.cetera.http.BodyAdmissionHandler;
import dev.cetera.http.CorsAndHostFilter;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.WebPolicy;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.listener.HttpListener;
import dev.cetera.listener.MuxListener;
import dev.cetera.logs.Log;
import dev.cetera.metrics.GrpcProxyMetrics;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.net.ListenOptions;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.paths.NewPaths;
import dev.cetera.proxy.grpc.call.Namespace;
import dev.cetera.proxy.grpc.watch.WatchLimits;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.tls.SelfSigned;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.TlsPolicy;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// A running gRPC proxy: its listeners, its services and its connections to the members. It starts and keeps running
/// even if no member is reachable. Thread-safe.
public final class GrpcProxy implements AutoCloseable {
    private static final Log LOG = Log.of("etcdmain");

    /// The largest `--max-request-bytes` of a member.
    private static final int MAX_SEND_BYTES = 1_000_000_000;

    /// The default send limit of etcd's client.
    private static final int CLIENT_SEND_BYTES = 2 << 20;

    /// The shutdown steps, run in reverse order of startup.
    private final Deque<Runnable> shutdownSteps = new ArrayDeque<>();

    private final InetSocketAddress address;

    /// Starts the proxy.
    ///
    /// @param flags the flags of `cetera grpc-proxy start`
    /// @param onFatalError called if the proxy cannot continue
    public GrpcProxy(
            EventLoops eventLoops,
            InetSocketAddress listenAddress,
            List<String> endpoints,
            Settings flags,
            Consumer<Throwable> onFatalError)
            throws IOException {
        this(eventLoops, listenAddress, endpoints, flags, WatchLimits.ofHeap(maxRequestBytes(flags)), onFatalError);
    }

    GrpcProxy(
            EventLoops eventLoops,
            InetSocketAddress listenAddress,
            List<String> endpoints,
            Settings flags,
            WatchLimits watchLimits,
            Consumer<Throwable> onFatalError)
            throws IOException {
        try {
            var metrics = new GrpcProxyMetrics();
            var security = security(flags, listenAddress);
            var members = new MemberConnections(flags, endpoints, maxSendBytes(flags), eventLoops.heapPool());
            eventLoops.unsentBudget().addViewDemand(members.spool::isShortOfSpace);
            shutdownSteps.push(members::close);
            var namespace = new Namespace(ByteString.copyFromUtf8(flags.get(ProxySetting.NAMESPACE)));
            var advertisedUrl = flags.get(ProxySetting.ADVERTISE_CLIENT_URL);
            var registration = advertisedUrl.isEmpty()
                    ? null
                    : new Registration(
                            new ResolverLogin(
                                    members.upstream,
                                    flags.get(ProxySetting.RESOLVER_USER),
                                    flags.get(ProxySetting.RESOLVER_PASSWORD_FILE)),
                            namespace,
                            advertisedUrl,
                            flags.get(ProxySetting.RESOLVER_PREFIX),
                            flags.get(ProxySetting.RESOLVER_TTL));
            var options = new ProxyServices.Options(
                    namespace,
                    maxRequestBytes(flags),
                    watchLimits,
                    flags.get(ProxySetting.EXPERIMENTAL_SERIALIZABLE_ORDERING),
                    flags.get(ProxySetting.EXPERIMENTAL_ENABLE_GRPC_LOGGING));
            var services = new ProxyServices(members.upstream, options, registration, metrics, onFatalError);
            shutdownSteps.push(services::close);
            eventLoops.unsentBudget().addViewDemand(services::hasWaitingTransfers);

            var memberMetrics = new MemberMetricsEndpoint(eventLoops, flags, members::firstUrl);
            shutdownSteps.push(memberMetrics::close);
            var routes = routes(members, memberMetrics, metrics);
            var webPolicy = webPolicy(flags);
            var listener = bind(eventLoops, listenAddress, security, webPolicy, flags, metrics);
            shutdownSteps.push(listener::close);
            for (var url : flags.get(ProxySetting.METRICS_ADDR)) {
                serveMetrics(eventLoops, url, security, webPolicy, routes);
            }
            listener.serve(
                    services,
                    flags.get(ProxySetting.ENABLE_PPROF)
                            ? OpsRoutes.withPprof(routes, members::servesWithoutLogin)
                            : routes);
            address = listener.addresses().getFirst();
            if (registration != null) {
                registration.start();
                shutdownSteps.push(registration::close);
            }
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
        LOG.info("listening for grpc-proxy client requests on " + NetUtil.toSocketAddressString(address));
        LOG.info("started gRPC proxy");
    }

    private static int maxSendBytes(Settings flags) {
        long bytes = flags.get(ProxySetting.MAX_SEND_BYTES);
        return bytes == 0 ? CLIENT_SEND_BYTES : (int) Math.min(bytes, MAX_SEND_BYTES);
    }

    private static int maxRequestBytes(Settings flags) {
        return new RpcLimits(0, maxSendBytes(flags)).maxMessageBytes();
    }

    private static ListenerSecurity security(Settings flags, InetSocketAddress listenAddress) throws IOException {
        var trustedCaFile = flags.get(ProxySetting.TRUSTED_CA_FILE);
        var policy = TlsPolicy.of(
                flags.get(ProxySetting.LISTEN_CIPHER_SUITES),
                flags.get(ProxySetting.TLS_MIN_VERSION),
                flags.get(ProxySetting.TLS_MAX_VERSION));
        var tlsConfig = new Config.Tls(
                flags.get(ProxySetting.CERT_FILE),
                flags.get(ProxySetting.KEY_FILE),
                "",
                trustedCaFile,
                flags.get(ProxySetting.CLIENT_CRL_FILE),
                !trustedCaFile.isEmpty(),
                false);
        if (tlsConfig.isEmpty() && flags.get(ProxySetting.AUTO_TLS)) {
            NewPaths.check("--data-dir", Path.of(flags.get(ProxySetting.DATA_DIR)));
            tlsConfig = SelfSigned.loadOrGenerate(
                    Path.of(flags.get(ProxySetting.DATA_DIR), "fixtures", "proxy"),
                    List.of(listenAddress.getHostString()),
                    flags.get(ProxySetting.SELF_SIGNED_CERT_VALIDITY));
        }
        return tlsConfig.isEmpty()
                ? ListenerSecurity.NONE
                : new ListenerSecurity(
                        ServerTls.open(tlsConfig, policy, ServerTls.Rules.NONE), ListenerSecurity.Cleartext.REFUSED);
    }

    private static WebPolicy webPolicy(Settings flags) {
        var addresses = new ArrayList<>(
                List.of(flags.get(ProxySetting.LISTEN_ADDR), flags.get(ProxySetting.ADVERTISE_CLIENT_URL)));
        flags.get(ProxySetting.METRICS_ADDR).forEach(url -> addresses.add(url.address()));
        return WebPolicy.forGrpcProxy(addresses);
    }

    private static HttpRouter routes(
            MemberConnections members, MemberMetricsEndpoint memberMetrics, GrpcProxyMetrics metrics) {
        HttpRouter.Handler health = (_, responder) -> {
            var _ = members.health().thenAccept(responder);
        };
        var prometheus = OpsRoutes.prometheus(metrics.registry);
        return new HttpRouter(Map.of(
                "/health", health, "/proxy/health", health, "/metrics", memberMetrics, "/proxy/metrics", prometheus));
    }

    private static MuxListener bind(
            EventLoops eventLoops,
            InetSocketAddress listenAddress,
            ListenerSecurity security,
            WebPolicy webPolicy,
            Settings flags,
            GrpcProxyMetrics metrics)
            throws IOException {
        long maxStreams = flags.get(ProxySetting.MAX_CONCURRENT_STREAMS);
        var options = new ListenOptions(
                ListenOptions.ServedProtocols.BOTH,
                false,
                maxStreams <= 0 ? Integer.MAX_VALUE : Math.clamp(maxStreams, 1, Integer.MAX_VALUE));
        return MuxListener.forClients(
                eventLoops,
                List.of(new MuxListener.Address(listenAddress, flags.get(ProxySetting.LISTEN_ADDR), security, options)),
                maxRequestBytes(flags),
                new Config.KeepAlive(
                        flags.get(ProxySetting.GRPC_KEEPALIVE_MIN_TIME).toNanos(),
                        flags.get(ProxySetting.GRPC_KEEPALIVE_INTERVAL).toNanos(),
                        flags.get(ProxySetting.GRPC_KEEPALIVE_TIMEOUT).toNanos()),
                new MuxListener.Traffic(metrics.receivedBytes, metrics.sentBytes),
                () -> CorsAndHostFilter.handlers(webPolicy, new BodyAdmissionHandler(eventLoops.clientMemory())),
                ConnectionTimeouts.DEFAULT);
    }

    private void serveMetrics(
            EventLoops eventLoops, Url url, ListenerSecurity security, WebPolicy webPolicy, HttpRouter routes)
            throws IOException {
        if (url.isSecure() && security.tls() == null) {
            throw new IOException("--metrics-addr=" + url + " requires --cert-file and --key-file, or --auto-tls");
        }
        var socket = url.isSocketFile()
                ? eventLoops.unixAddress(url.address())
                : Hosts.listenAddress(url.host(), url.port());
        var listener = HttpListener.bind(
                eventLoops,
                new MuxListener.Address(socket, url.address(), url.isSecure() ? security : ListenerSecurity.NONE),
                webPolicy,
                ConnectionTimeouts.DEFAULT);
        shutdownSteps.push(listener::close);
        listener.serve(routes);
        LOG.info("grpc-proxy: listening for metrics on " + url);
    }

    public InetSocketAddress address() {
        return address;
    }

    /// Removes the registration and disconnects all clients.
    @Override
    public synchronized void close() {
        while (!shutdownSteps.isEmpty()) {
            shutdownSteps.pop().run();
        }
    }
}
