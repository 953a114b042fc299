package dev.cetera.embed;

import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.config.Config;
import dev.cetera.config.Config.TickAdvance;
import dev.cetera.config.Url;
import dev.cetera.disk.Disk;
import dev.cetera.disk.MemberOwner;
import dev.cetera.disk.Reclaimer;
import dev.cetera.heap.HeapPool;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.KeySizes;
import dev.cetera.node.Node;
import dev.cetera.node.RemovedException;
import dev.cetera.node.bootstrap.FirstStart;
import dev.cetera.node.bootstrap.RestoredBackend;
import dev.cetera.node.bootstrap.StartRelease;
import dev.cetera.node.runtime.MemberRuntime;
import dev.cetera.node.spi.CatchUpProgress;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.watch.WatchContext;
import dev.cetera.rpc.watch.WatchFeed;
import dev.cetera.rpc.watch.WatchLoop;
import dev.cetera.rpc.watch.WatchService;
import dev.cetera.token.SimpleTokenProvider;
import dev.cetera.token.TokenOptions;
import dev.cetera.version.Version;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.WatchLimits;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A member on the real file system, together with its watch service. Thread-safe.
final class DiskMember implements NodeFactory.RunningMember {
    private static final Log LOG = Log.of("auth");
    private static final Log FILE_LOG = Log.of("pkg/fileutil");

    private final MemberRuntime member;
    private final WatchLoop watches;
    private final RpcLimits limits;
    private final Reclaimer reclaimer;
    private final Interceptors interceptors;

    private DiskMember(
            MemberRuntime member, WatchLoop watches, RpcLimits limits, Reclaimer reclaimer, Interceptors interceptors) {
        this.interceptors = interceptors;
        this.reclaimer = reclaimer;
        this.member = member;
        this.watches = watches;
        this.limits = limits;
    }

    static DiskMember start(
            Config config, Metrics metrics, NodeFactory.PeerAccess peerAccess, Consumer<Throwable> onFatal)
            throws IOException {
        return start(config, metrics, peerAccess, onFatal, new CatchUpProgress(TimeSource.system()));
    }

    /// Starts a member whose progress the caller can observe before this method returns.
    static DiskMember start(
            Config config,
            Metrics metrics,
            NodeFactory.PeerAccess peerAccess,
            Consumer<Throwable> onFatal,
            CatchUpProgress catchUp)
            throws IOException {
        var binder = new MetricsBinder(metrics);
        binder.bind(catchUp);
        var feed = new WatchFeed();
        var listeners = new CopyOnWriteArrayList<ChangeListener>(List.of(feed));
        var changeListener = new ChangeListener() {
            @Override
            public void accept(Changes changes) {
                binder.countChanges(changes);
                listeners.forEach(listener -> listener.accept(changes));
            }

            @Override
            public void onResync(long revision) {
                listeners.forEach(listener -> listener.onResync(revision));
            }
        };
        var security = config.security();
        var tokenProvider =
                TokenOptions.createProvider(security.token(), security.tokenSeconds(), TimeSource.system()::nanos);
        if (tokenProvider instanceof SimpleTokenProvider) {
            LOG.warning("simple token is not cryptographically signed");
        }
        long seed = ThreadLocalRandom.current().nextLong();
        var environment = NodeEnvironment.of(
                        TimeSource.system(), peerAccess.transport(), peerAccess.peerClient(), metrics, seed, onFatal)
                .withRebuildThreads(Runtime.getRuntime().availableProcessors())
                .withRelease(peerAccess.release())
                .withTokens(tokenProvider)
                .withCatchUp(catchUp)
                .withOnRemoved(() -> onFatal.accept(new RemovedException()));
        var memberConfig = memberConfig(config);
        var reclaimer = new Reclaimer(error ->
                FILE_LOG.warning("failed to reclaim the space of a deleted file (" + error.getMessage() + ")"));
        MemberRuntime member = null;
        boolean started = false;
        try {
            var tuning = new Tuning(config.settings());
            member = MemberRuntime.start(
                    tuning.disk(MemberOwner.of(memberConfig.memberDir()).decorate(reclaimer.disk())),
                    memberConfig,
                    changeListener,
                    tuning.environment(environment));
            var limits =
                    new RpcLimits(config.limits().maxTxnOps(), config.limits().maxRequestBytes());
            var interceptors = new Interceptors(
                    config.settings(), metrics, member.node(), new KeySizes(member.store()), listeners::add);
            var watches = startWatchLoop(member, feed, config, limits);
            binder.bind(member.engine(), watches);
            started = true;
            return new DiskMember(member, watches, limits, reclaimer, interceptors);
        } finally {
            if (!started) {
                reclaimer.close();
                if (member != null) {
                    member.close();
                }
            }
        }
    }

    private static WatchLoop startWatchLoop(MemberRuntime member, WatchFeed feed, Config config, RpcLimits limits) {
        var watchContext = WatchContext.of(member.node());
        var watches = new WatchLoop(
                environment -> feed.attach(
                        member.store(),
                        EventRing::new,
                        watchContext,
                        WatchLimits.DEFAULTS
                                .withResponseBytes(limits.maxMessageBytes())
                                .withProgressIntervalNanos(config.progressIntervalNanos()),
                        config.raft().electionMillis() * 1_000_000,
                        environment),
                member::fail);
        watches.start();
        return watches;
    }

    /// Returns whether the member has no WAL yet, and therefore bootstraps or joins a cluster.
    static boolean isNew(Config config) {
        return !RestoredBackend.hasWal(Disk.real(), memberConfig(config));
    }

    /// Returns the release that a member with this configuration will most likely present.
    static Version estimateRelease(Config config) {
        return new StartRelease(Disk.real(), memberConfig(config)).estimate();
    }

    /// Returns null if the member has a WAL, or if its directory cannot be read, which the start then reports.
    static @Nullable FirstStart firstStart(Config config) {
        try {
            return isNew(config) ? new FirstStart(disk(memberConfig(config)), memberConfig(config)) : null;
        } catch (IOException _) {
            return null;
        }
    }

    /// Returns the disk for writing to the directory of a member outside its engine.
    static Disk disk(MemberConfig config) {
        return MemberOwner.of(config.memberDir()).decorate(Disk.real());
    }

    static MemberConfig memberConfig(Config config) {
        var raft = config.raft();
        var walDir = config.walDir();
        return new MemberConfig(
                config.name(),
                Path.of(config.dataDir()),
                walDir == null ? null : Path.of(walDir),
                config.addresses().advertiseClient().stream().map(Url::toString).toList(),
                config.addresses().advertisePeer().stream().map(Url::toString).toList(),
                config.bootstrap().initialCluster(),
                config.bootstrap().token(),
                Math.toIntExact(raft.heartbeatMillis()),
                Math.toIntExact(raft.electionMillis() / raft.heartbeatMillis()),
                raft.tickAdvance() == TickAdvance.FAST_FORWARD,
                raft.snapshotCount(),
                Math.clamp(raft.maxSnapshotFiles(), 0, Integer.MAX_VALUE),
                Math.clamp(raft.maxWalFiles(), 0, Integer.MAX_VALUE),
                config.limits().quotaBytes(),
                config.limits().maxRequestBytes(),
                config.clustering(),
                config.retention(),
                switch (config.freeSpace()) {
                    case GIVEN_BACK -> ShrinkPolicy.DEFAULTS;
                    case KEPT -> ShrinkPolicy.NEVER;
                },
                config.settings());
    }

    @Override
    public Node node() {
        return member.node();
    }

    @Override
    public RaftReceiver raftReceiver() {
        return member.raftReceiver();
    }

    @Override
    public List<ServerServiceDefinition> services() {
        return List.of(
                new WatchService(watches.dispatcher(), limits, interceptor()).definition(),
                interceptors.usage().definition(node(), limits, interceptor()));
    }

    @Override
    public RequestInterceptor interceptor() {
        return interceptors.chain();
    }

    @Override
    public boolean areViewsNeeded() {
        var engine = member.engine();
        // The dispatcher cannot see that the HTTP/2 window of a gateway watch has stalled.
        return watches.dispatcher().waiterCount() > 0
                || engine.sortMemory().hasWaiters()
                || engine.machine().store().pins().holdMuchDiskSpace();
    }

    @Override
    public void attach(HeapPool pool) {
        member.attach(pool);
        watches.dispatcher().memory().attach(pool);
    }

    @Override
    public CompletableFuture<Void> ready() {
        return member.published();
    }

    @Override
    public void onDiverged(Runnable action) {
        member.engine().state().onDiverged(action);
    }

    @Override
    public void transferLeadership() throws InterruptedException {
        member.transferLeadership();
    }

    @Override
    public void lingerForQuorum(BooleanSupplier hasStreams) throws InterruptedException {
        member.lingerForQuorum(hasStreams);
    }

    @Override
    public void close() throws IOException, InterruptedException {
        // Close the reclaimer first: a failed member may close a file without knowing whether it has been unlinked.
        reclaimer.close();
        try {
            watches.stop();
        } finally {
            interceptors.close();
            member.close();
        }
    }
}
