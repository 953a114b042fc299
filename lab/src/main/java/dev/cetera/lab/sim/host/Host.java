package dev.cetera.lab.sim.host;

import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.config.MemberSetting;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.MemberClock;
import dev.cetera.lab.sim.event.SimThread;
import dev.cetera.lab.sim.event.StepDisk;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.reference.CheckedTokenProvider;
import dev.cetera.lab.sim.reference.LogView;
import dev.cetera.lab.sim.reference.PlainPasswordHasher;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.lab.sim.reference.VisibilityCheck;
import dev.cetera.lab.sim.rpc.SimChannel;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.engine.Timers;
import dev.cetera.node.integrity.HashCheck;
import dev.cetera.node.join.Joiner;
import dev.cetera.node.request.LocalNode;
import dev.cetera.node.runtime.LocalHasher;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Role;
import dev.cetera.rpc.watch.WatchFeed;
import dev.cetera.token.SimpleTokenProvider;
import dev.cetera.token.TokenProvider;
import dev.cetera.wal.WalOptions;
import io.grpc.HandlerRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A simulated machine that starts and stops one member on its own disk and clock. [HostScheduler] runs the member's
/// loops, and [HostFaults] injects its disk faults. Confined to the simulation thread.
public final class Host implements SimChannel.Target {
    /// A member's loops: the stages of its [Engine] and the watch dispatcher.
    enum Stage {
        RAFT,
        WAL,
        APPLY,
        BOLT,
        WAL_READ,
        WATCH
    }

    public static final Path DATA = Path.of("/data");
    public static final Path WAL_DIR = DATA.resolve("member/wal");
    public static final Path SNAPSHOTS = DATA.resolve("member/snap");
    public static final Path BACKEND = SNAPSHOTS.resolve("db");
    static final Path INDEX = DATA.resolve("member/index");
    public static final int TICK_MILLIS = 100;
    public static final int ELECTION_TICKS = 10;

    private static final long TICK_INTERVAL = TICK_MILLIS * EventQueue.MILLISECOND;
    private static final long COMMIT_INTERVAL = 100 * EventQueue.MILLISECOND;

    /// A short token TTL, because auth is rarely enabled for longer.
    private static final long TOKEN_TTL = 8 * EventQueue.SECOND;

    private static final long SWEEP_INTERVAL = 500 * EventQueue.MILLISECOND;
    private static final long PURGE_INTERVAL = 3 * EventQueue.SECOND;

    /// Members compare their hashes so often that comparisons meet the faults.
    private static final HashCheck.Policy HASH_POLICY =
            new HashCheck.Policy(SWEEP_INTERVAL, 6 * SWEEP_INTERVAL, true, Long.MAX_VALUE);

    public static final int WAL_SEGMENT_BYTES = 6_000;

    /// What a host needs from the surrounding simulation.
    public interface Environment {
        RaftTransport transport(Host host);

        PeerClient peerClient(Host host);

        /// Called after the member starts and after each step of one of its engine stages.
        default void onStep(Host host) throws IOException {}

        /// Returns whether the host is an initial member, and all peers that it can reach (at least one) know
        /// that it has published its client URLs.
        default boolean isKnownToPeers(Host host) {
            return false;
        }

        /// Called when the member starts serving clients.
        default void onServing(Host host) {}

        /// Called when the member has stopped.
        default void onStopped(Host host) {}

        /// Called when the process has ended on a machine that still runs, and so refuses connections.
        default void onKilled(Host host) {}

        /// Called when the member has detected disk corruption and will never start again.
        default void onLost(Host host) {}

        /// Returns whether the failure is damage that the member's next start repairs.
        default boolean isRepairable(Host host, Throwable failure) {
            return false;
        }

        default int walSegmentBytes() {
            return WAL_SEGMENT_BYTES;
        }

        /// Counts an event of the key index.
        default void countIndexEvent(String event) {}

        /// Returns the error for a violated guarantee.
        AssertionError violation(String message);
    }

    public final String name;
    public final MemberClock clock;
    public final HostScheduler scheduler;
    public final HostFaults faults;
    public final DiskConditions diskConditions = new DiskConditions(this);
    private final Environment environment;
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;

    /// Maps the client URL to the member's configuration.
    private Function<String, MemberConfig> config;

    private FakeDisk disk;
    private @Nullable Engine engine;
    private @Nullable LogView log;
    private final LogView.Listener logListener;
    private final UnaryOperator<FakeDisk> diskDecorator;
    private final SimLimits simLimits;
    private final BitFlips bitFlips;
    private IndexChecks indexChecks;

    /// Set while the process waits to join a cluster.
    private @Nullable Joiner joiner;

    private @Nullable SimServices simServices;

    /// A crash in [#finishWalWrite]. Another commit can get the backend's lock before the crash has ended the process.
    private @Nullable SimulatedCrash walCrash;
    private TokenProvider tokenProvider = TokenProvider.none();

    /// The incarnation number, incremented at each start and stop. Events scheduled for an earlier incarnation are
    /// dropped.
    private int incarnationCount;

    private boolean permanentlyStopped;
    private boolean published;
    private boolean supportsFailover;
    private long startedAt;
    private final Map<String, Integer> events = new TreeMap<>();

    private long memberId;
    private long clusterId;

    /// Whether the member has been leader since it started.
    private boolean hasLed;

    /// Whether the member has reported a fatal error.
    private boolean failing;

    /// Whether the member reports a wrong hash to its peers.
    private boolean reportsWrongHash;

    public Host(
            String name,
            Function<String, MemberConfig> config,
            MemberClock clock,
            Environment environment,
            LogView.Listener logListener,
            UnaryOperator<FakeDisk> diskDecorator,
            SimLimits simLimits,
            BitFlips bitFlips,
            EventQueue eventQueue,
            Trace trace,
            Random random) {
        this.name = name;
        this.config = config;
        this.diskDecorator = diskDecorator;
        this.simLimits = simLimits;
        this.bitFlips = bitFlips;
        this.indexChecks = new IndexChecks(name, environment::countIndexEvent);
        this.clock = clock;
        this.environment = environment;
        this.logListener = logListener;
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.scheduler = new HostScheduler(this, eventQueue, trace, random);
        this.faults = new HostFaults(this, environment, bitFlips, eventQueue, trace, random);
        this.disk = diskDecorator.apply(new FakeDisk(random.nextLong()));
        if (simLimits.smallPages() && !config().settings().get(MemberSetting.AUTOPILOT)) {
            SimLimits.putSmallPages(disk);
        }
    }

    /// Returns a member's alternate peer URL.
    public static String alternatePeerUrl(String name) {
        return "http://" + name + ":2480";
    }

    public static String peerUrl(String name) {
        return "http://" + name + ":2380";
    }

    @Override
    public String toString() {
        return name;
    }

    // Observable state

    /// Returns the client URL, which changes at every restart.
    public String clientUrl() {
        return "http://" + name + ":" + (10_000 + incarnationCount);
    }

    public boolean isUp() {
        return engine != null;
    }

    /// Returns whether the member has stopped for good, after its removal or disk corruption.
    public boolean isPermanentlyStopped() {
        return permanentlyStopped;
    }

    /// Returns the member ID as of the last successful start, or 0 before that.
    public long memberId() {
        return memberId;
    }

    /// Returns the cluster ID as of the last successful start, or 0 before that.
    public long clusterId() {
        return clusterId;
    }

    /// Returns whether the process runs, either as a member or while it waits to join.
    public boolean isRunning() {
        return engine != null || joiner != null;
    }

    public @Nullable Joiner joiner() {
        return joiner;
    }

    @Override
    public void countEvent(String event) {
        events.merge(event, 1, Integer::sum);
    }

    public Map<String, Integer> events() {
        return events;
    }

    public long startedAt() {
        return startedAt;
    }

    public boolean supportsFailover() {
        return supportsFailover;
    }

    public boolean isPublished() {
        return published;
    }

    public boolean isLeader() {
        return engine != null && engine.state().status().role() == Role.LEADER;
    }

    public boolean hasLed() {
        return hasLed;
    }

    public MemberState state() {
        return engine().state();
    }

    public Engine engine() {
        return Objects.requireNonNull(engine);
    }

    /// Returns the gRPC services, or null if the member is not serving clients.
    @Override
    public @Nullable HandlerRegistry services() {
        return published && simServices != null ? simServices.services() : null;
    }

    /// Returns the node that handles client requests.
    public LocalNode node() {
        return Objects.requireNonNull(simServices).localNode();
    }

    public SimServices simServices() {
        return Objects.requireNonNull(simServices);
    }

    /// Returns whether the member accepts a token.
    boolean acceptsToken(String token) {
        return tokenProvider.verify(token) != null;
    }

    /// Returns the hash that the member reports to its peers in place of the real one.
    public int reportedHash(int hash) {
        return reportsWrongHash ? ~hash : hash;
    }

    public LogView log() {
        return Objects.requireNonNull(log);
    }

    public IndexChecks indexChecks() {
        return indexChecks;
    }

    public FakeDisk disk() {
        return disk;
    }

    @Override
    public int incarnation() {
        return incarnationCount;
    }

    // Lifecycle

    /// Replaces the configuration.
    ///
    /// @param newConfig maps the client URL to the member's configuration
    public void configure(Function<String, MemberConfig> newConfig) {
        config = newConfig;
    }

    public MemberConfig config() {
        return config.apply(clientUrl());
    }

    /// Starts a process that waits to join a cluster. It can be paused and stopped like a member.
    public void startJoining(Joiner newJoiner) {
        incarnationCount++;
        scheduler.endPause();
        joiner = newJoiner;
        // From now on it may replace the directory.
        faults.forgetFiles();
        indexChecks = new IndexChecks(name, environment::countIndexEvent);
    }

    /// Ends the wait; the member can then start.
    public void finishJoining() {
        joiner = null;
    }

    /// Starts the member, unless it is running or has stopped for good.
    ///
    /// @return false if the start failed, because of another disk fault or because the member could not join
    public boolean start() throws Exception {
        if (engine != null || permanentlyStopped) {
            return true;
        }
        incarnationCount++;
        published = false;
        scheduler.reset();
        hasLed = false;
        int incarnation = incarnationCount;
        trace.add(name, "starts");
        // Stops also increment the number, so this holds at every second start.
        if (incarnationCount % 4 == 3 && environment.isKnownToPeers(this)) {
            checkEmptyDiskIsRefused();
        }
        tokenProvider = newTokenProvider();
        var nodeEnvironment = nodeEnvironment(
                        environment.transport(this), environment.peerClient(this), tokenProvider, this::onFatalError)
                .withReadExecutor(
                        task -> schedule(incarnation, random.nextInt(300) * EventQueue.MICROSECOND, task::run))
                .withCompactionScheduler(_ -> schedule(
                        incarnation,
                        scheduler.compactionPause(),
                        () -> engine().timers().continueCompaction()))
                .withOnPublished(() -> {
                    published = true;
                    environment.onServing(this);
                })
                .withOnRemoved(() -> schedule(incarnation, 0, this::leave));
        failing = false;
        var observedDisk = indexChecks.beforeStart(disk);
        faults.beforeStart();
        var feed = new WatchFeed();
        var visibility = new VisibilityCheck(new StepDisk(diskConditions.applyTo(observedDisk)), feed, () -> {});
        var files = snapshotFiles();
        Engine opened;
        try {
            opened = Engine.open(visibility, config(), visibility, nodeEnvironment);
        } catch (SimulatedCrash | IOException error) {
            if (!HostFaults.isInjected(error) && environment.isRepairable(this, error)) {
                kill();
            } else if (faults.isCorruptionReport(error)) {
                permanentlyStopped = true;
                environment.onLost(this);
            } else {
                faults.handleStop(error);
            }
            return false;
        }
        checkReceived(files, opened.machine().backend().committedIndex());
        indexChecks.afterStart(opened.machine());
        visibility.observe(opened.machine().store());
        faults.afterStart();
        engine = opened;
        supportsFailover = opened.failover().isEnabled();
        startedAt = eventQueue.now();
        opened.failover()
                .barrier()
                .waitByRunning(() -> (scheduler.isWalStalled() && SimThread.tryWait())
                        || SimThread.atomically(() -> finishWalWrite(opened)));
        memberId = opened.state().memberId();
        clusterId = opened.state().clusterId();
        simServices = SimServices.of(opened, feed, simLimits, clock, scheduler.executors());
        log = new LogView(disk, WAL_DIR, logListener);
        scheduler.schedulePeriodic(TICK_INTERVAL, Timers::tick);
        scheduler.schedulePeriodic(COMMIT_INTERVAL, Timers::commit);
        scheduler.schedulePeriodic(SWEEP_INTERVAL, Timers::sweep);
        scheduler.schedulePeriodic(PURGE_INTERVAL, Timers::purge);
        var autopilot = node().autopilot();
        if (autopilot != null) {
            scheduler.schedulePeriodic(TICK_INTERVAL, _ -> autopilot.tick());
        }
        var hashCheck = opened.newHashCheck(simServices().blockingExecutor(), HASH_POLICY);
        scheduler.schedulePeriodic(SWEEP_INTERVAL, _ -> hashCheck.tick());
        long checkNanos = config().clustering().checkIntervalNanos();
        if (checkNanos > 0) {
            var check = LocalHasher.corruptionCheck(opened, simServices().blockingExecutor());
            scheduler.schedulePeriodic(checkNanos, _ -> check.periodicCheck());
            scheduler.schedulePeriodic(checkNanos, _ -> check.compactHashCheck());
        }
        if (incarnationCount > 1) {
            proposeDisputedEntry(opened);
        }
        scheduler.wake();
        environment.onStep(this);
        return true;
    }

    /// Lets the WAL catch up with a commit for which the simulation thread waits, which has to happen at once.
    private boolean finishWalWrite(Engine waiting) throws Exception {
        if (waiting != engine || failing) {
            throw new IOException(name + " has stopped: Input/output error");
        }
        if (!waiting.failover().barrier().isAhead(Long.MAX_VALUE)) {
            return true; // the WAL has caught up while the commit's thread was paused
        }
        if (walCrash != null) {
            throw walCrash;
        }
        try {
            boolean ranWal = waiting.runBatch(Engine.Stage.WAL);
            ReferenceLog.check(waiting.runBatch(Engine.Stage.RAFT) || ranWal, () -> name + " waits for an idle WAL");
        } catch (SimulatedCrash crash) {
            walCrash = crash;
            throw crash;
        }
        return true;
    }

    /// Proposes, as an etcd member might, a permission without keys for a role that does not exist. It changes
    /// nothing, but releases reject it for different reasons, so members wait for the release of the one that has
    /// just restarted.
    private static void proposeDisputedEntry(Engine proposingEngine) {
        var grant =
                AuthRoleGrantPermissionRequest.newBuilder().setName("missing").setPerm(Permission.getDefaultInstance());
        proposingEngine
                .proposer()
                .propose(InternalRaftRequest.newBuilder().setAuthRoleGrantPermission(grant), Callback.noop());
    }

    /// Checks that the member refuses to bootstrap again after losing its disk. The attempt uses a scratch disk and
    /// has no lasting effect.
    private void checkEmptyDiskIsRefused() throws IOException {
        var nodeEnvironment = NodeEnvironment.of(
                clock, RaftTransport.NONE, environment.peerClient(this), SimServices.METRICS, 0, this::onFatalError);
        Engine bootstrapped;
        try {
            bootstrapped = Engine.open(new FakeDisk(0), config(), _ -> {}, nodeEnvironment);
        } catch (IOException _) {
            return; // expected
        }
        bootstrapped.close();
        throw environment.violation(name + " has lost its disk and bootstraps as a new member");
    }

    private List<String> snapshotFiles() throws IOException {
        return disk.exists(SNAPSHOTS) ? disk.list(SNAPSHOTS) : List.of();
    }

    /// Checks that a start keeps each received database (named after its snapshot's index) unless the member's own
    /// backend has reached that index. The WAL may adopt that snapshot only after further restarts.
    ///
    /// @param filesBefore the files that existed before the start
    /// @param consistentIndex the consistent index of the member's own backend
    private void checkReceived(List<String> filesBefore, long consistentIndex) throws IOException {
        var filesAfter = snapshotFiles();
        for (var file : filesBefore) {
            if (!file.endsWith(".snap.db") || filesAfter.contains(file)) {
                continue;
            }
            var index = file.substring(0, 16);
            if (Long.parseLong(index, 16) > consistentIndex
                    && filesAfter.stream().anyMatch(other -> other.endsWith("-" + index + ".snap"))) {
                throw environment.violation(name + " has deleted " + file + " and kept its snapshot: " + filesAfter);
            }
        }
    }

    private TokenProvider newTokenProvider() {
        var simple =
                new SimpleTokenProvider(TOKEN_TTL, clock::nanos, new Random(31L * incarnationCount + name.hashCode()));
        return new CheckedTokenProvider(name, simple, TOKEN_TTL, clock::nanos);
    }

    private NodeEnvironment nodeEnvironment(
            RaftTransport transport, PeerClient peerClient, TokenProvider tokens, Consumer<Throwable> fatal) {
        return NodeEnvironment.of(clock, transport, peerClient, SimServices.METRICS, random.nextLong(), fatal)
                .withWalOptions(new WalOptions(environment.walSegmentBytes()))
                .withLogLimits(simLimits.logLimits())
                .withLimits(simLimits.nodeLimits())
                .withPasswordHasher(PlainPasswordHasher.INSTANCE)
                .withTokens(tokens);
    }

    /// Stops the member and discards unsynced data.
    public void losePower() {
        trace.add(name, "loses power");
        disk = diskDecorator.apply(disk.crash());
        faults.applyCapacityLimit();
        clearProcessState();
    }

    public void kill() {
        trace.add(name, "is killed");
        disk = diskDecorator.apply(disk.kill());
        clearProcessState();
        environment.onKilled(this);
    }

    /// Stops the process and replaces its disk. The host can start again even if its member was removed.
    public void replaceDisk(FakeDisk newDisk) {
        disk = diskDecorator.apply(newDisk);
        faults.diskReplaced();
        permanentlyStopped = false;
        faults.forgetFiles();
        indexChecks = new IndexChecks(name, environment::countIndexEvent);
        clearProcessState();
    }

    private void clearProcessState() {
        engine = null;
        joiner = null;
        simServices = null;
        log = null;
        walCrash = null;
        incarnationCount++;
        faults.disarm();
        environment.onStopped(this);
        scheduler.finishBackgroundWork();
    }

    /// Shuts a removed member down gracefully.
    private void leave() {
        trace.add(name, "leaves");
        var leaving = engine();
        leaving.shutdown().rejectRequests();
        simServices().watchDispatcher().endAllCalls();
        permanentlyStopped = true;
        var backgroundThread = scheduler.detachLongWork();
        clearProcessState();
        try {
            leaving.close();
        } catch (IOException | SimulatedCrash e) {
            trace.add(name, "fails during shutdown:", String.valueOf(e.getMessage()));
        }
        scheduler.finish(backgroundThread);
    }

    private void onFatalError(Throwable error) {
        SimThread.yieldPoint();
        switch (error) {
            case SimulatedCrash crash -> throw crash;
            case UncheckedIOException unchecked -> onFatalError(Objects.requireNonNull(unchecked.getCause()));
            case IOException failure -> {
                failing = true;
                int incarnation = incarnationCount;
                eventQueue.schedule(0, () -> {
                    if (incarnation == incarnationCount && engine != null) {
                        faults.handleStop(failure);
                    }
                });
            }
            default -> {
                var failure = environment.violation(name + " cannot continue: " + error);
                failure.initCause(error);
                throw failure;
            }
        }
    }

    /// Checks that the member does not continue after a failed sync, since the durability of that data is unknown.
    /// Skipped during long-running work, which has yet to report the failure.
    void checkSyncs() {
        if (!failing && engine != null && !scheduler.hasLongWork()) {
            for (var path : disk.failedSyncs()) {
                if (path.startsWith(WAL_DIR) || path.endsWith("db")) {
                    throw environment.violation(name + " continues after a failed sync of " + path);
                }
            }
        }
    }

    // Faults

    /// Tests flipped backend bits on copies of the disk.
    public void tryCorruptBackend() throws IOException {
        bitFlips.checkBackendFlips(
                name,
                disk,
                random,
                copy -> Engine.open(
                        copy,
                        config(),
                        _ -> {},
                        nodeEnvironment(RaftTransport.NONE, PeerClient.NONE, newTokenProvider(), _ -> {})));
    }

    /// Ends all faults.
    public void heal() {
        faults.heal();
        scheduler.heal();
    }

    /// Makes the member report wrong hashes from now on.
    public void reportWrongHashes() {
        trace.add(name, "reports wrong hashes");
        reportsWrongHash = true;
    }

    // Loops

    @Override
    public void setCurrentMethod(@Nullable String method) {
        scheduler.setCurrentMethod(method);
    }

    @Override
    public void schedule(int incarnation, long delayNanos, EventQueue.Action action) {
        scheduler.schedule(incarnation, delayNanos, action);
    }

    /// Runs the checks after a step of one of the engine's stages.
    void onStep() throws IOException {
        hasLed |= isLeader();
        if (!failing) {
            indexChecks.afterStep(engine().machine());
        }
        environment.onStep(this);
    }

    boolean runBatch(Stage stage) throws Exception {
        return switch (stage) {
            case RAFT -> engine().runBatch(Engine.Stage.RAFT);
            case WAL -> engine().runBatch(Engine.Stage.WAL);
            case APPLY -> engine().runBatch(Engine.Stage.APPLY);
            case BOLT -> engine().runBatch(Engine.Stage.BOLT);
            case WAL_READ -> engine().runBatch(Engine.Stage.WAL_READ);
            case WATCH -> simServices().watchDispatcher().runBatch();
        };
    }
}
