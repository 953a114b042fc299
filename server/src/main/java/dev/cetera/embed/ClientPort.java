package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.Config.Profiling;
import dev.cetera.config.MemberSetting;
import dev.cetera.http.BodyAdmissionHandler;
import dev.cetera.http.CorsAndHostFilter;
import dev.cetera.http.WebPolicy;
import dev.cetera.http.json.Gateway;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.http.v2.V2Api;
import dev.cetera.http.v2.V2Handler;
import dev.cetera.listener.MuxListener;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.node.Node;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.rpc.concurrency.ConcurrencyServices;
import dev.cetera.rpc.service.Services;
import dev.cetera.version.PresentedRelease;
import io.grpc.HandlerRegistry;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.channel.ChannelHandler;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A member's client listeners, with gRPC, the JSON gateway, the v2 API and the HTTP endpoints. Thread-safe.
final class ClientPort implements AutoCloseable {
    private static final Log LOG = Log.of("embed");

    /// The shutdown grace period for requests. Two election timeouts are added to it, so that it equals the
    /// proposal timeout.
    private static final long GRACE_MILLIS = 5000;

    /// The time for the last requests of a member that has served throughout its grace period.
    private static final long MIN_GRACE_MILLIS = 1000;

    private final Config config;
    private final Metrics metrics;
    private final InProcessChannel inProcess = new InProcessChannel();
    private final MuxListener port;

    /// Holds null until the member serves.
    private final AtomicReference<@Nullable V2Api> v2;

    /// Null until the member has started.
    private volatile @Nullable Services services;

    private volatile boolean stopping;

    /// Binds the client URLs. Connections wait until [#serve].
    ClientPort(
            Config config,
            PresentedRelease release,
            Metrics metrics,
            EventLoops eventLoops,
            Listeners listeners,
            ClientSockets sockets,
            int maxMessageBytes)
            throws IOException {
        var v2Api = new AtomicReference<@Nullable V2Api>();
        this.config = config;
        this.metrics = metrics;
        this.v2 = v2Api;
        var addresses = listeners.clientAddresses();
        sockets.listen();
        var memory = eventLoops.clientMemory();
        long requestMillis = ConnectionTimeouts.DEFAULT.requestMillis();
        var gateway = new Gateway(inProcess, maxMessageBytes, requestMillis, memory).withRelease(release);
        gateway.attach(eventLoops.heapPool());
        var webPolicy = WebPolicy.forClientPort(config);
        Supplier<List<ChannelHandler>> beforeRouter = () -> {
            var handlers = new ArrayList<>(CorsAndHostFilter.handlers(webPolicy));
            if (config.settings().get(MemberSetting.ENABLE_GRPC_GATEWAY)) {
                handlers.add(gateway.newHandler());
            }
            handlers.add(new V2Handler(v2Api::get, memory, requestMillis));
            handlers.add(new BodyAdmissionHandler(memory));
            return handlers;
        };
        this.port = MuxListener.forClients(
                eventLoops,
                addresses.stream().map(sockets::withChannel).toList(),
                maxMessageBytes,
                config.keepAlive(),
                metrics,
                beforeRouter,
                ConnectionTimeouts.DEFAULT);
        if (config.profiling() == Profiling.SERVED) {
            LOG.info("pprof is enabled under /debug/pprof");
        }
        for (var address : addresses) {
            LOG.info("listening for client requests on " + address.displayAddress());
        }
    }

    /// Adds the services that only clients are offered to the member's, and returns them all.
    @SuppressWarnings("deprecation") // some clients support only the v1alpha reflection service
    HandlerRegistry register(Services common, Node node) {
        services = common;
        var more = new ArrayList<>(ConcurrencyServices.definitions(inProcess));
        more.add(ProtoReflectionServiceV1.newInstance().bindService());
        more.add(ProtoReflectionService.newInstance().bindService());
        var registry = common.withServices(more, node, metrics);
        inProcess.serve(registry);
        return registry;
    }

    /// Refuses requests with the reason, once the member waits for others because it has lost its data. They would
    /// otherwise hang for as long as that lasts.
    void explainAbstention(Node node) {
        node.health().addListener(() -> {
            if (node.health().abstentionWait() != null) {
                port.refuse(OpsRoutes.notServing(node, metrics));
            }
        });
    }

    /// Starts to serve requests.
    ///
    /// @param registry the result of [#register]
    void serve(NodeFactory.RunningMember member, HandlerRegistry registry, Consumer<LogLevel> onLogLevelChange) {
        var node = member.node();
        var v2Api = new V2Api(
                node,
                config.settings(),
                TlsSettings.identifiesClients(config),
                metrics.v2,
                TimeSource.system(),
                member.interceptor());
        v2.set(v2Api);
        node.health()
                .addListener(() -> port.requestReconnects(node.availability().shouldClientsReconnect()));
        // The member has applied its own publication by now, so both auth stores are as recent as its start.
        Supplier<CompletableFuture<Boolean>> isOpen =
                () -> CompletableFuture.completedFuture(!node.isAuthEnabled() && !v2Api.isAuthEnabled());
        var router = OpsRoutes.forClientPort(node, metrics, onLogLevelChange, () -> stopping, isOpen);
        port.serve(registry, config.profiling() == Profiling.SERVED ? OpsRoutes.withPprof(router, isOpen) : router);
    }

    /// Logs that clients are served, and the bound addresses: with host names resolved and port 0 replaced.
    void logServing() {
        var origins = config.web().origins();
        if (!origins.isEmpty()) {
            LOG.info("cors = " + String.join(",", origins));
        }
        LOG.info("ready to serve client requests");
        var bound = port.addresses().iterator();
        var known = new HashMap<String, String>();
        for (var url : config.addresses().listenClient()) {
            var address = known.computeIfAbsent(
                    url.address(), urlAddress -> url.isSocketFile() ? urlAddress : formatAddress(bound.next()));
            if (url.isSecure()) {
                LOG.info(
                        "serving client requests on " + address,
                        LogEvent.of("serving client traffic securely").with("address", address));
            } else {
                LOG.log(
                        LogLevel.NOTICE,
                        "serving insecure client requests on " + address + ", this is strongly discouraged!",
                        LogEvent.of("serving client traffic insecurely; this is strongly discouraged!")
                                .with("address", address));
            }
        }
    }

    private static String formatAddress(InetSocketAddress bound) {
        return bound.getAddress().isAnyLocalAddress()
                ? "[::]:" + bound.getPort()
                : NetUtil.toSocketAddressString(bound);
    }

    List<InetSocketAddress> addresses() {
        return port.addresses();
    }

    /// Closes the open connections.
    void disconnect() {
        port.disconnect();
    }

    /// Fails this port's readiness probes. etcd has closed the port by now, which warns a balancer that checks it.
    void reportStopping() {
        stopping = true;
    }

    /// Rejects new calls, waits for those in progress for at most the grace period, and closes the port.
    ///
    /// @param elapsedMillis the part of the grace period that has passed
    void drain(long elapsedMillis) throws InterruptedException {
        long remainingMillis = GRACE_MILLIS + 2 * config.raft().electionMillis() - elapsedMillis;
        port.drain(Math.max(MIN_GRACE_MILLIS, remainingMillis), this::callsInFlight);
    }

    /// Returns the number of unary calls and v2 requests that wait for their response.
    private long callsInFlight() {
        var grpc = services;
        var http = v2.get();
        return (grpc == null ? 0 : grpc.unaryInFlight()) + (http == null ? 0 : http.inFlight());
    }

    @Override
    public void close() {
        port.close();
    }
}
