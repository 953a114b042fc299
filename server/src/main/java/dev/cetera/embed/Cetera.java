package dev.cetera.embed;

import dev.cetera.cluster.Member;
import dev.cetera.config.Clustering.Beginning;
import dev.cetera.config.Config;
import dev.cetera.config.Config.MetricsDetail;
import dev.cetera.config.Config.Profiling;
import dev.cetera.config.FeatureGate;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.ReleaseDefaults;
import dev.cetera.config.Settings;
import dev.cetera.config.Url;
import dev.cetera.http.BodyAdmissionHandler;
import dev.cetera.http.CorsAndHostFilter;
import dev.cetera.http.json.Gateway;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.http.v2.V2Api;
import dev.cetera.http.v2.V2Handler;
import dev.cetera.listener.HttpListener;
import dev.cetera.listener.MuxListener;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.loop.TimeSource;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.metrics.ClusterMetrics;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.BindFailure;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.node.JoinCredentials;
import dev.cetera.node.Node;
import dev.cetera.node.StartException;
import dev.cetera.node.bootstrap.FirstStart;
import dev.cetera.node.spi.AutopilotAction;
import dev.cetera.peer.api.AutopilotEndpoints;
import dev.cetera.peer.api.PeerEndpoints;
import dev.cetera.peer.client.HttpPeerClient;
import dev.cetera.peer.rafthttp.PeerOptions;
import dev.cetera.peer.rafthttp.PeerTransport;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.concurrency.ConcurrencyServices;
import dev.cetera.rpc.interceptor.CertificateAuth;
import dev.cetera.rpc.service.Services;
import dev.cetera.version.Feature;
import dev.cetera.version.PresentedRelease;
import io.grpc.HandlerRegistry;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.channel.ChannelHandler;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A running member with its client and peer listeners. Start one with [#start(Config, Consumer)].
///
/// Thread-safe; [#close] is idempotent.
public final class Cetera implements AutoCloseable {
    private static final Log LOG = Log.of("embed");
    private static final Log MEMBER_LOG = Log.of("etcdserver");
    /// The shutdown grace period for requests. Two election timeouts are added to it, so that it equals the
    /// proposal timeout.
    private static final long GRACE_MILLIS = 5000;

    private static final String STOPPING = "the member is stopping";

    private final Config config;
    private final PresentedRelease release;
    private final Metrics metrics;
    private final EventLoops eventLoops;
    private final List<HttpListener> metricsListeners = new ArrayList<>();
    private final CompletableFuture<Void> serving = new CompletableFuture<>();
    private @Nullable MuxListener clientPort;
    private @Nullable MuxListener peerPort;
    private @Nullable PeerTransport transport;
    private @Nullable HttpPeerClient peerClient;
    private volatile NodeFactory.@Nullable Running member;
    private volatile @Nullable Services services;
    private volatile @Nullable V2Api v2;

    /// Null if the member has a WAL from an earlier start.
    private volatile @Nullable FirstStart firstStart;

    /// Null until the member is ready, and if it does not warm up.
    private volatile @Nullable WarmUp warmUp;

    /// Whether the member may still decide to warm up before it serves, or is doing so.
    private volatile boolean delaysClients;

    private volatile boolean closed;

    private Cetera(Config config, Supplier<EventLoops> eventLoops) {
        this.config = config;
        this.release = new PresentedRelease(DiskMember.estimateRelease(config));
        this.metrics = new Metrics(
                config.metrics() == MetricsDetail.EXTENSIVE ? Metrics.Detail.WITH_DURATIONS : Metrics.Detail.BASIC);
        this.eventLoops = eventLoops.get();
    }

    /// Returns a builder that configures a member with Java types and starts it.
    public static MemberBuilder builder() {
        return new MemberBuilder();
    }

    /// Starts a member inside an application. Returns once the member is running, which may be before it can serve
    /// clients; see [#serving] and [#clientAddresses]. Signal handling and the log level are left to the
    /// application. With a discovery service, a new member first waits until all initial members have registered;
    /// an interrupt ends that wait. With `--autopilot`, a member without usable data likewise waits until a cluster
    /// has admitted it, and one that has ended because of damage is repaired by its next start.
    ///
    /// @param config the member's configuration, for example from [Config#ofFlags]
    /// @param end called once, on a dedicated thread, if the member cannot continue, or with a
    ///     [dev.cetera.node.RemovedException] if it was removed from its cluster; the application should then close
    ///     the member or exit
    /// @throws IOException if the member cannot start; the message is meant for the operator
    public static Cetera start(Config config, Consumer<Throwable> end) throws IOException {
        if (!config.settings().get(MemberSetting.PROXY).equals("off")) {
            throw new IOException("--proxy starts a v2 proxy, which cannot be embedded");
        }
        var cetera = start(DiscoveryStep.run(config), DiskMember::start, _ -> {}, end, () -> false);
        if (isSingleMember(cetera.config)) {
            // Clients of a single member cannot fail over, and may connect as soon as this method returns.
            try {
                Objects.requireNonNull(cetera.clientPort).listen();
            } catch (IOException failed) {
                cetera.close();
                throw failed;
            }
        }
        return cetera;
    }

    private static boolean isSingleMember(Config config) {
        return !config.settings().get(MemberSetting.AUTOPILOT)
                && Arrays.stream(config.bootstrap().initialCluster().split(",", -1))
                        .allMatch(entry -> entry.startsWith(config.name() + "="));
    }

    /// Starts a member, after it has joined a cluster if it runs autopilot.
    ///
    /// @param cancelled see [JoinStep#start]
    static Cetera start(
            Config config,
            NodeFactory factory,
            Consumer<LogLevel> logLevel,
            Consumer<Throwable> fatal,
            BooleanSupplier cancelled)
            throws IOException {
        Interceptors.check(config.settings());
        return config.settings().get(MemberSetting.AUTOPILOT)
                ? JoinStep.start(config, cancelled, () -> start(config, factory, logLevel, fatal))
                : start(config, factory, logLevel, fatal);
    }

    /// As [#start(Config, Consumer)], with the member created by `factory`.
    ///
    /// @param logLevel called when an operator changes the log level over HTTP
    static Cetera start(Config config, NodeFactory factory, Consumer<LogLevel> logLevel, Consumer<Throwable> fatal)
            throws IOException {
        return start(config, factory, logLevel, fatal, WarmUp.Limits.defaults());
    }

    /// As [#start(Config, NodeFactory, Consumer, Consumer)], with other bounds for the warm-up.
    static Cetera start(
            Config config,
            NodeFactory factory,
            Consumer<LogLevel> logLevel,
            Consumer<Throwable> fatal,
            WarmUp.Limits warmUpLimits)
            throws IOException {
        return start(new Cetera(config, EventLoops::best), factory, logLevel, fatal, warmUpLimits);
    }

    /// Starts a member of a [ScratchCluster]. If it fails, so do its requests.
    static Cetera startScratch(Config config, Path directory, NodeFactory factory) throws IOException {
        var cetera = new Cetera(config, () -> EventLoops.within(directory));
        return start(cetera, factory, _ -> {}, _ -> {}, WarmUp.Limits.defaults());
    }

    private static Cetera start(
            Cetera cetera,
            NodeFactory factory,
            Consumer<LogLevel> logLevel,
            Consumer<Throwable> fatal,
            WarmUp.Limits warmUpLimits)
            throws IOException {
        try {
            cetera.open(factory, logLevel, why -> cetera.reportFatal(why, fatal), warmUpLimits);
            return cetera;
        } catch (Throwable failed) { // includes Errors, such as from an incompatible gRPC on the class path
            cetera.close();
            cetera.undoFirstStart();
            throw failed;
        }
    }

    /// Removes what a first start created after [#open] has failed. No peer or client has seen this member at that
    /// point.
    private void undoFirstStart() {
        var first = firstStart;
        if (first != null && member != null) {
            first.removeFiles();
        } else if (first != null) {
            first.removeEmptyDirectories();
        }
    }

    private void open(
            NodeFactory factory, Consumer<LogLevel> logLevel, Consumer<Throwable> fatal, WarmUp.Limits warmUpLimits)
            throws IOException {
        firstStart = DiskMember.firstStart(config);
        boolean founds = isNew(config) && config.clustering().beginning() == Beginning.FOUND;
        delaysClients = warmsUp() && !founds;
        var limits = new RpcLimits(config.limits().maxTxnOps(), config.limits().maxRequestBytes());
        var listeners = new Listeners(config, eventLoops, this::trustedCaRequiresCerts);
        var source = listeners.source();
        if (source != null) {
            eventLoops.dialFrom(source);
        }
        var dialing = listeners.dialing();
        var peerTransport = new PeerTransport(eventLoops, dialing, peerOptions(), metrics, TimeSource.system());
        transport = peerTransport;
        var httpPeerClient =
                new HttpPeerClient(eventLoops, dialing, config.raft().electionMillis(), this::clusterId);
        peerClient = httpPeerClient;
        httpPeerClient.dialClientUrlsWith(listeners::dialingClientUrls);
        httpPeerClient.reportClusterCaWith(listeners::clusterCa);
        var peer = bindPeers(listeners, limits.maxMessageBytes(), peerTransport);
        var local = new InProcessChannel();
        var client = bindClients(listeners, limits.maxMessageBytes(), local);
        if (isNew(config) && isSingleMember(config)) {
            // Clients of a single member cannot fail over, and a refused connection would cost them a reconnect
            // backoff.
            listen(client);
        }
        logConfig();
        boolean initialized = !isNew(config);
        var access =
                new NodeFactory.PeerAccess(peerTransport, httpPeerClient, release, () -> listenUnlessDelayed(client));
        var running = factory.start(config, metrics, access, fatal);
        member = running;
        SettingsLogger.log(config, release.get(), initialized); // only now is the release certain
        running.join(eventLoops.heapPool());
        var node = running.node();
        httpPeerClient.identifyAs(node.memberId());
        follow(node);
        metrics.cluster.follow(
                node.memberId(),
                () -> node.members().stream().map(Member::id).toList(),
                peerId -> peerTransport.activeSince(peerId).isPresent(),
                () -> node.alarms().stream()
                        .map(alarm -> new ClusterMetrics.Alarm(
                                alarm.getMemberID(), alarm.getAlarm().name()))
                        .toList());
        listeners.certificateExpiries().forEach(metrics.files::followCertificate);
        listeners.logClientTls();
        serveMetrics(listeners, node);
        var all = new Services(node, limits, metrics, running.services(), certificates(), running.interceptor());
        services = all;
        if (FeatureGate.STOP_GRPC_SERVICE_ON_DEFRAG.isOn(config.settings())) {
            all.reportDefragmentation();
        }
        var forClients = all.and(servicesForClients(local), node, metrics);
        local.serve(forClients);
        var clientTls = listeners.remoteClientTls();
        peer.serve(
                all,
                PeerEndpoints.router(node, dialing::certificateRejection)
                        .with(AutopilotEndpoints.routes(
                                node,
                                request -> new JoinCredentials(
                                        listeners.verifiesPeers(),
                                        () -> JoinSignatures.rejection(clientTls, request)))));
        peerTransport.start(running.inbound());
        // Disconnect clients, because open watches would keep reporting the diverged revisions.
        var _ = running.diverged().thenRun(client::disconnect);
        var _ = running.ready()
                .thenCompose(_ -> warmUp(node, peerTransport, listeners, warmUpLimits))
                .thenRun(() -> serve(running, client, forClients, logLevel))
                .whenComplete((_, failed) -> {
                    if (failed != null) {
                        var cause = failed instanceof CompletionException ? failed.getCause() : failed;
                        fatal.accept(cause);
                    }
                });
    }

    /// The default of the flag applies only to the server program, which sets it.
    private boolean warmsUp() {
        return config.settings().isSet(MemberSetting.WARM_UP)
                && config.settings().get(MemberSetting.WARM_UP);
    }

    /// Starts the warm-up, if there is one, and returns a future that completes when the member should serve.
    private CompletableFuture<Void> warmUp(Node node, PeerTransport peers, Listeners listeners, WarmUp.Limits limits) {
        if (!warmsUp()) {
            return CompletableFuture.completedFuture(null);
        }
        var shape = new ScratchCluster.Shape(
                release.get(),
                node.members().size() > 1,
                !config.addresses().listenClient().stream().allMatch(Url::isSecure),
                listeners.tlsInUse());
        var started = new WarmUp(
                limits,
                shape,
                () -> delaysClients && othersServe(node, peers),
                () -> metrics.grpc.unaryRequests() + node.revision());
        warmUp = started;
        if (closed) {
            started.stop(STOPPING);
        }
        return started.start();
    }

    /// Returns whether another member leads, and a quorum without this member is connected.
    private static boolean othersServe(Node node, PeerTransport peers) {
        var voters = node.members().stream().filter(each -> !each.learner()).toList();
        long connected = voters.stream()
                .filter(voter -> voter.id() != node.memberId()
                        && peers.activeSince(voter.id()).isPresent())
                .count();
        return node.hasLeader() && !node.isLeader() && connected > voters.size() / 2;
    }

    /// Connections that are accepted during a warm-up would wait for it, instead of moving to another member.
    private void listenUnlessDelayed(MuxListener port) {
        var running = member;
        var peers = transport;
        if (!delaysClients || (running != null && peers != null && !othersServe(running.node(), peers))) {
            listen(port);
        }
    }

    private static void listen(MuxListener port) {
        try {
            port.listen();
        } catch (BindFailure _) {
            // Serving retries the bind and reports the failure.
        }
    }

    /// Reports a fatal error on a new thread. The callback may wait for [#close], which joins the member's threads,
    /// possibly including this one.
    private void reportFatal(Throwable why, Consumer<Throwable> fatal) {
        try {
            Thread.ofPlatform().daemon(true).name("end").start(() -> {
                try {
                    var running = member;
                    JoinStep.recordFailure(
                            config,
                            why,
                            running == null ? List.of() : running.node().members());
                    undoRejectedStart(why);
                } finally {
                    fatal.accept(why);
                }
            });
        } catch (OutOfMemoryError _) { // thrown when a thread cannot be created
            fatal.accept(why);
        }
        failServing(why);
    }

    /// Cleans up if a new member turns out not to belong to its cluster. The disk is healthy in that case, so
    /// closing is safe.
    private void undoRejectedStart(Throwable why) {
        var first = firstStart;
        if (first != null && why instanceof StartException) {
            // Wait for the future to fail, so that `close` does not fail it with a different cause.
            var _ = serving.exceptionally(_ -> null).join();
            close();
            first.removeFilesIfUnused();
        }
    }

    /// Fails the serving future unless it has completed. Uses a new thread because dependent actions may block, as
    /// in [#serve].
    private void failServing(Throwable why) {
        Thread.ofVirtual().name("serving").start(() -> serving.completeExceptionally(why));
    }

    /// Returns the services that only the client port offers.
    @SuppressWarnings("deprecation") // some clients support only the v1alpha reflection service
    private static List<ServerServiceDefinition> servicesForClients(InProcessChannel calls) {
        var services = new ArrayList<>(ConcurrencyServices.definitions(calls));
        services.add(ProtoReflectionServiceV1.newInstance().bindService());
        services.add(ProtoReflectionService.newInstance().bindService());
        return services;
    }

    private void serve(
            NodeFactory.Running running, MuxListener client, HandlerRegistry all, Consumer<LogLevel> logLevel) {
        if (closed) {
            return;
        }
        var node = running.node();
        v2 = new V2Api(
                node,
                config.settings(),
                TlsSettings.identifiesClients(config),
                metrics.v2,
                TimeSource.system(),
                running.interceptor());
        var router = OpsRoutes.client(node, metrics, logLevel);
        try {
            client.serve(all, config.profiling() == Profiling.SERVED ? OpsRoutes.withPprof(router) : router);
        } catch (BindFailure failed) {
            throw new CompletionException(failed);
        }
        delaysClients = false;
        if (!web().origins().isEmpty()) {
            LOG.info("cors = " + String.join(",", web().origins()));
        }
        LOG.info("ready to serve client requests");
        logClientAddresses(client.addresses().iterator());
        // Dependent actions may block, and this is the apply thread.
        Thread.ofVirtual().name("serving").start(() -> serving.complete(null));
    }

    /// Logs the bound client addresses, with host names resolved and port 0 replaced by the actual port.
    ///
    /// @param bound the distinct bound TCP addresses
    private void logClientAddresses(Iterator<InetSocketAddress> bound) {
        var known = new HashMap<String, String>();
        for (var url : config.addresses().listenClient()) {
            var address = known.computeIfAbsent(
                    url.address(), given -> url.isSocketFile() ? given : formatAddress(bound.next()));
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

    private PeerOptions peerOptions() {
        var advertised =
                config.addresses().advertisePeer().stream().map(Url::toString).toList();
        return PeerOptions.of(advertised, config.raft().electionMillis() * 1_000_000)
                .withRelease(release)
                .withTimeouts(
                        config.settings().get(MemberSetting.RAFT_READ_TIMEOUT),
                        config.settings().get(MemberSetting.RAFT_WRITE_TIMEOUT));
    }

    /// Returns whether a trusted CA makes client certificates mandatory. Always true until the data directory is
    /// open, because the release is only an estimate before that.
    private boolean trustedCaRequiresCerts() {
        return member == null || Feature.TRUSTED_CA_REQUIRES_CERTS.in(release.get());
    }

    /// Returns the cluster ID, or 0 until the member has started.
    private long clusterId() {
        var known = member;
        return known == null ? 0 : known.node().clusterId();
    }

    private MuxListener bindPeers(Listeners listeners, int maxMessageBytes, PeerTransport peerTransport)
            throws IOException {
        var addresses = listeners.peers();
        var startupPolicy = isNew(config) ? MuxListener.StartupPolicy.REFUSE : MuxListener.StartupPolicy.WAIT;
        var port = MuxListener.forMembers(
                eventLoops,
                addresses,
                maxMessageBytes,
                startupPolicy,
                release,
                () -> List.of(peerTransport.newHandler()),
                ConnectionTimeouts.DEFAULT);
        peerPort = port;
        for (var url : config.addresses().listenPeer()) {
            LOG.info("listening for peers on " + url);
        }
        return port;
    }

    private MuxListener bindClients(Listeners listeners, int maxMessageBytes, InProcessChannel local)
            throws IOException {
        var addresses = listeners.clients();
        var gateway = new Gateway(
                        local, maxMessageBytes, ConnectionTimeouts.DEFAULT.requestMillis(), eventLoops.clientMemory())
                .presenting(release);
        gateway.join(eventLoops.heapPool());
        var port = MuxListener.forClients(
                eventLoops,
                addresses,
                maxMessageBytes,
                config.keepAlive(),
                metrics,
                () -> clientHandlers(gateway),
                ConnectionTimeouts.DEFAULT);
        clientPort = port;
        if (config.profiling() == Profiling.SERVED) {
            LOG.info("pprof is enabled under /debug/pprof");
        }
        for (var address : addresses) {
            LOG.info("listening for client requests on " + address.shown());
        }
        return port;
    }

    /// Returns the handlers that precede the HTTP router on the client port.
    private List<ChannelHandler> clientHandlers(Gateway gateway) {
        var handlers = new ArrayList<>(CorsAndHostFilter.guards(web()));
        if (config.settings().get(MemberSetting.ENABLE_GRPC_GATEWAY)) {
            handlers.add(gateway.newHandler());
        }
        handlers.add(new V2Handler(() -> v2, eventLoops.clientMemory(), ConnectionTimeouts.DEFAULT.requestMillis()));
        handlers.add(new BodyAdmissionHandler(eventLoops.clientMemory()));
        return handlers;
    }

    /// Serves the metrics URLs immediately, before clients are served, so that monitoring can observe a member
    /// without a leader.
    private void serveMetrics(Listeners listeners, Node node) throws IOException {
        for (var url : config.addresses().listenMetrics()) {
            var port = HttpListener.bind(eventLoops, listeners.measuring(url), ConnectionTimeouts.DEFAULT);
            metricsListeners.add(port);
            port.serve(OpsRoutes.metrics(node, metrics, () -> delaysClients));
            LOG.info("listening for metrics on " + url);
        }
    }

    private ReleaseDefaults defaults() {
        return new ReleaseDefaults(config.settings(), release.get());
    }

    private Config.Web web() {
        return defaults().web(config.web());
    }

    private void logConfig() {
        var raft = config.raft();
        MEMBER_LOG.info("name = " + config.name());
        MEMBER_LOG.info("data dir = " + config.dataDir());
        MEMBER_LOG.info("member dir = " + memberDir());
        if (config.walDir() != null) {
            MEMBER_LOG.info("dedicated WAL dir = " + config.walDir());
        }
        MEMBER_LOG.info("heartbeat = " + raft.heartbeatMillis() + "ms");
        MEMBER_LOG.info("election = " + raft.electionMillis() + "ms");
        MEMBER_LOG.info("snapshot count = " + Long.toUnsignedString(defaults().snapshotCount(raft.snapshotCount())));
        MEMBER_LOG.info("advertise client URLs = " + join(config.addresses().advertiseClient()));
        if (isNew(config) && config.clustering().beginning() == Beginning.FOUND) {
            MEMBER_LOG.info(
                    "initial advertise peer URLs = " + join(config.addresses().advertisePeer()));
            MEMBER_LOG.info("initial cluster = " + config.bootstrap().initialCluster());
        }
    }

    private static String join(List<Url> urls) {
        return String.join(",", urls.stream().map(Url::toString).toList());
    }

    private Path memberDir() {
        return Path.of(config.dataDir(), "member");
    }

    /// Returns whether the member has no WAL yet, and therefore bootstraps or joins a cluster.
    static boolean isNew(Config config) {
        var walDir = config.walDir();
        var dir = walDir != null ? Path.of(walDir) : Path.of(config.dataDir(), "member", "wal");
        try (var files = Files.newDirectoryStream(dir, "*.wal")) {
            return !files.iterator().hasNext();
        } catch (IOException absent) {
            return true;
        }
    }

    private void follow(String name, MemoryBudget budget) {
        metrics.memory.follow(name, budget.limitBytes(), budget::usedBytes, budget::refusals);
    }

    private void follow(Node node) {
        metrics.server.release(release::reported);
        metrics.server.identify(node.memberId());
        follow("requests", eventLoops.clientMemory().requests());
        follow("streams", eventLoops.clientMemory().streams());
        follow("chunks", eventLoops.clientMemory().chunks());
        follow("waiting", eventLoops.clientMemory().waiting());
        var unsentRefusals = eventLoops.clientMemory().unsentRefusals();
        metrics.memory.follow("unsent", ClientMemory.UNSENT_BYTES, eventLoops.unsent()::get, unsentRefusals::count);
        var connections = eventLoops.limit();
        metrics.memory.follow("connections", connections.limitBytes(), connections::usedBytes, connections::pauses);
        metrics.memory.followPool(eventLoops.heapPool().limitBytes(), eventLoops.heapPool()::usedBytes);
        metrics.server.hasLeader.follow(() -> node.hasLeader() ? 1 : 0);
        metrics.learners.isLearner.follow(() -> node.isLearner() ? 1 : 0);
        metrics.server.isLeader.follow(() -> node.isLeader() ? 1 : 0);
        metrics.server.clusterVersion(() -> majorMinor(node.clusterVersion()));
        metrics.mvcc.currentRevision.follow(node::revision);
        metrics.v2.follow(() -> node.v2().store().stats());
        metrics.server.authRevision.follow(node::authRevision);
        if (config.settings().get(MemberSetting.AUTOPILOT)) {
            for (var action : AutopilotAction.values()) {
                var _ = metrics.cluster.autopilotActions(action.label());
            }
        }
        Settings.gateStages()
                .forEach((name, stage) -> metrics.cluster.featureGate(
                        name, stage, config.settings().gate(name)));
    }

    long memberId() {
        return Objects.requireNonNull(member).node().memberId();
    }

    Metrics metrics() {
        return metrics;
    }

    /// Clients are identified by their certificate's common name only if client certificates are required.
    private CertificateAuth certificates() {
        return TlsSettings.identifiesClients(config) ? CertificateAuth.NAME : CertificateAuth.IGNORE;
    }

    /// Returns the major and minor version, such as `3.3` for `3.3.0`, or an empty string if the version is undecided.
    private static String majorMinor(String version) {
        int last = version.lastIndexOf('.');
        return last < 0 ? "" : version.substring(0, last);
    }

    /// Returns a future that completes when the member serves clients, or fails if it never will. Dependent actions
    /// may block.
    public CompletableFuture<Void> serving() {
        return serving;
    }

    /// Returns the addresses on which clients are served, in the order of the listen URLs. Those of
    /// `--listen-client-http-urls` come last.
    public List<InetSocketAddress> clientAddresses() {
        var port = clientPort;
        return port == null ? List.of() : port.addresses();
    }

    /// Stops the member gracefully: transfers leadership, rejects new calls, waits for calls in progress, stops the
    /// member and releases its ports. Peer connections stay open until the member has stopped, because other
    /// members may be waiting for it.
    ///
    /// An interrupt cuts the waiting short, but the member is still closed. If another thread is already closing
    /// the member, this method returns when that has finished, so the member can then be started again.
    @Override
    public void close() {
        close(true);
    }

    /// Closes a member whose clients and peers are being closed too, without waiting for them.
    void discard() {
        close(false);
    }

    private synchronized void close(boolean gracefully) {
        if (closed) {
            return;
        }
        closed = true;
        var warming = warmUp;
        if (warming != null) {
            warming.stop(STOPPING);
        }
        // Defer any interrupt until the end. Otherwise the steps below would abort and leak ports and threads.
        boolean interrupted = false;
        try {
            if (gracefully) {
                stopServing();
            } else if (clientPort != null) {
                clientPort.close();
            }
        } catch (InterruptedException _) {
            interrupted = true;
            if (clientPort != null) {
                clientPort.close();
            }
        }
        interrupted |= Thread.interrupted();
        try {
            if (member != null) {
                member.close();
            }
        } catch (IOException failed) {
            MEMBER_LOG.error("failed to stop gracefully (" + failed.getMessage() + ")");
        } catch (InterruptedException _) {
            interrupted = true;
        } finally {
            interrupted |= Thread.interrupted();
            closeNetwork();
            if (warming != null) {
                warming.awaitEnd();
            }
            failServing(new IOException("the member was closed"));
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void stopServing() throws InterruptedException {
        // Transfer leadership first: disconnected clients fail over immediately, and many of them require a leader.
        handOver();
        if (clientPort != null) {
            clientPort.drain(GRACE_MILLIS + 2 * config.raft().electionMillis(), this::callsInFlight);
        }
        // The first transfer may have failed, or this member may have been reelected since.
        handOver();
    }

    private long callsInFlight() {
        var grpc = services;
        var http = v2;
        return (grpc == null ? 0 : grpc.unaryInFlight()) + (http == null ? 0 : http.inFlight());
    }

    private void handOver() throws InterruptedException {
        if (member != null) {
            member.handOver();
        }
    }

    private void closeNetwork() {
        if (transport != null) {
            transport.close();
        }
        if (peerClient != null) {
            peerClient.close();
        }
        if (peerPort != null) {
            peerPort.close();
        }
        metricsListeners.forEach(HttpListener::close);
        eventLoops.close();
    }

    /// Waits up to `millis` milliseconds until the member serves clients.
    ///
    /// @throws IOException if the member will never serve, or does not serve in time
    /// @throws InterruptedException if the calling thread is interrupted
    public void awaitServing(long millis) throws IOException, InterruptedException {
        try {
            serving.get(millis, TimeUnit.MILLISECONDS);
        } catch (java.util.concurrent.ExecutionException failed) {
            throw new IOException(failed.getCause());
        } catch (java.util.concurrent.TimeoutException late) {
            throw new IOException("the member is not ready to serve after " + millis + " ms", late);
        }
    }
}
