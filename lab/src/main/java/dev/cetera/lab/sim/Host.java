package dev.cetera.lab.sim;

import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.config.MemberSetting;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.engine.Timers;
import dev.cetera.node.join.Joiner;
import dev.cetera.node.request.LocalNode;
import dev.cetera.node.runtime.CorruptionCheck;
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
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A simulated machine that starts and stops one member on its own disk and clock. [HostScheduler] runs the member's
/// loops, and [HostFaults] injects its disk faults. Confined to the simulation thread.
final class Host implements SimChannel.Target {
    /// A member's loops: the stages of its [Engine] and the watch dispatcher.
    enum Stage {
        RAFT,
        WAL,
        APPLY,
        BOLT,
        WAL_READ,
        WATCH
    }

    static final Path DATA = Path.of("/data");
    static final Path LOG = DATA.resolve("member/wal");
    static final Path SNAPSHOTS = DATA.resolve("member/snap");
    static final Path BACKEND = SNAPSHOTS.resolve("db");
    static final Path INDEX = DATA.resolve("member/index");
    static final int TICK_MILLIS = 100;
    static final int ELECTION_TICKS = 10;

    private static final long TICK = TICK_MILLIS * EventQueue.MILLISECOND;
    private static final long COMMIT = 100 * EventQueue.MILLISECOND;

    /// A short token TTL, because auth is rarely enabled for longer.
    private static final long TOKEN_TTL = 8 * EventQueue.SECOND;

    private static final long SWEEP = 500 * EventQueue.MILLISECOND;
    private static final long PURGE = 3 * EventQueue.SECOND;

    static final int WAL_SEGMENT_BYTES = 6_000;

    /// What a host needs from the surrounding simulation.
    interface Environment {
        RaftTransport link(Host host);

        PeerClient peers(Host host);

        /// Called after the member starts and after each step of one of its engine stages.
        void stepped(Host host) throws IOException;

        /// Returns whether the host is an initial member, and all peers that it can reach (at least one) know
        /// that it has published its client URLs.
        boolean isKnownToPeers(Host host);

        /// Called when the member starts serving clients.
        void serves(Host host);

        /// Called when the member has stopped.
        void stopped(Host host);

        /// Called when the member has detected disk corruption and will never start again.
        void lost(Host host);

        /// Returns whether the failure is damage that the member's next start repairs.
        default boolean repairs(Host host, Throwable failure) {
            return false;
        }

        /// Counts an event of the key index.
        void indexEvent(String event);

        /// Returns the error for a violated guarantee.
        AssertionError broken(String complaint);
    }

    final String name;
    final MemberClock clock;
    final HostScheduler scheduler;
    final HostFaults faults;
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
    private TokenProvider tokenProvider = TokenProvider.none();

    /// The incarnation number, incremented at each start and stop. Events scheduled for an earlier incarnation are
    /// dropped.
    private int life;

    private boolean gone;
    private boolean published;

    private long memberId;
    private long clusterId;

    /// Whether the member has been leader since it started.
    private boolean led;

    /// Whether the member has reported a fatal error.
    private boolean failing;

    /// Whether the member reports a wrong hash to its peers.
    private boolean reportsWrongHash;

    Host(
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
        this.indexChecks = new IndexChecks(name, environment::indexEvent);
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
    static String otherPeerUrl(String name) {
        return "http://" + name + ":2480";
    }

    static String peerUrl(String name) {
        return "http://" + name + ":2380";
    }

    @Override
    public String toString() {
        return name;
    }

    // Observable state

    /// Returns the client URL, which changes at every restart.
    String clientUrl() {
        return "http://" + name + ":" + (10_000 + life);
    }

    boolean isUp() {
        return engine != null;
    }

    /// Returns whether the member has stopped for good, after its removal or disk corruption.
    boolean isGone() {
        return gone;
    }

    /// Returns the member ID as of the last successful start, or 0 before that.
    long memberId() {
        return memberId;
    }

    /// Returns the cluster ID as of the last successful start, or 0 before that.
    long clusterId() {
        return clusterId;
    }

    /// Returns whether the process runs, either as a member or while it waits to join.
    boolean isRunning() {
        return engine != null || joiner != null;
    }

    @Nullable
    Joiner joiner() {
        return joiner;
    }

    boolean isPublished() {
        return published;
    }

    boolean leads() {
        return engine != null && engine.state().status().role() == Role.LEADER;
    }

    boolean hasLed() {
        return led;
    }

    MemberState state() {
        return engine().state();
    }

    Engine engine() {
        return Objects.requireNonNull(engine);
    }

    /// Returns the gRPC services, or null if the member is not serving clients.
    @Override
    public @Nullable HandlerRegistry services() {
        return published && simServices != null ? simServices.services() : null;
    }

    /// Returns the node that handles client requests.
    LocalNode desk() {
        return Objects.requireNonNull(simServices).desk();
    }

    SimServices serving() {
        return Objects.requireNonNull(simServices);
    }

    /// Returns whether the member accepts a token.
    boolean acceptsToken(String token) {
        return tokenProvider.read(token) != null;
    }

    /// Returns the hash that the member reports to its peers in place of the real one.
    int reportedHash(int hash) {
        return reportsWrongHash ? ~hash : hash;
    }

    LogView log() {
        return Objects.requireNonNull(log);
    }

    IndexChecks indexChecks() {
        return indexChecks;
    }

    FakeDisk disk() {
        return disk;
    }

    @Override
    public int life() {
        return life;
    }

    /// Runs the invariant checks on this member now.
    void inspect() {
        try {
            environment.stepped(this);
        } catch (IOException damaged) {
            throw environment.broken(name + " has files that can't be read: " + damaged);
        }
    }

    // Lifecycle

    /// Replaces the configuration.
    ///
    /// @param other maps the client URL to the member's configuration
    void configure(Function<String, MemberConfig> other) {
        config = other;
    }

    MemberConfig config() {
        return config.apply(clientUrl());
    }

    /// Starts a process that waits to join a cluster. It can be paused and stopped like a member.
    void startJoining(Joiner waiting) {
        life++;
        scheduler.endPause();
        joiner = waiting;
        // From now on it may replace the directory.
        faults.forgetFiles();
        indexChecks = new IndexChecks(name, environment::indexEvent);
    }

    /// Ends the wait; the member can then start.
    void joined() {
        joiner = null;
    }

    /// Starts the member, unless it is running or has stopped for good.
    ///
    /// @return false if the start failed, because of another disk fault or because the member could not join
    boolean start() throws Exception {
        if (engine != null || gone) {
            return true;
        }
        life++;
        published = false;
        scheduler.reset();
        led = false;
        int incarnation = life;
        trace.add(name, "starts");
        // Stops also increment the number, so this holds at every second start.
        if (life % 4 == 3 && environment.isKnownToPeers(this)) {
            tryEmptyDisk();
        }
        tokenProvider = newTokenProvider();
        var nodeEnvironment = nodeEnvironment(
                        environment.link(this), environment.peers(this), tokenProvider, this::failed)
                .withReading(task -> soon(incarnation, random.nextInt(300) * EventQueue.MICROSECOND, task::run))
                .withContinueSoon(_ -> soon(
                        incarnation,
                        scheduler.compactionPause(),
                        () -> engine().timers().continueCompaction()))
                .withPublished(() -> {
                    published = true;
                    environment.serves(this);
                })
                .withRemoved(() -> soon(incarnation, 0, this::leave));
        failing = false;
        var observedDisk = indexChecks.beforeStart(disk);
        faults.beforeStart();
        var feed = new WatchFeed();
        var visibility = new VisibilityCheck(new StepDisk(observedDisk), feed, () -> {});
        var files = snapshotFiles();
        Engine opened;
        try {
            opened = Engine.open(visibility, config(), visibility, nodeEnvironment);
        } catch (SimulatedCrash | IOException refused) {
            if (!HostFaults.isInjected(refused) && environment.repairs(this, refused)) {
                kill();
            } else if (faults.isCorruptionReport(refused)) {
                gone = true;
                environment.lost(this);
            } else {
                faults.stopped(refused);
            }
            return false;
        }
        checkReceived(files, opened.machine().backend().committedIndex());
        indexChecks.started(opened.machine());
        visibility.observe(opened.machine().store());
        faults.started();
        engine = opened;
        memberId = opened.state().memberId();
        clusterId = opened.state().clusterId();
        simServices = SimServices.of(opened, feed, simLimits, clock, scheduler.executors());
        log = new LogView(disk, LOG, logListener);
        scheduler.every(TICK, Timers::tick);
        scheduler.every(COMMIT, Timers::commit);
        scheduler.every(SWEEP, Timers::sweep);
        scheduler.every(PURGE, Timers::purge);
        var autopilot = desk().autopilot();
        if (autopilot != null) {
            scheduler.every(TICK, _ -> autopilot.tick());
        }
        long checkNanos = config().clustering().checkIntervalNanos();
        if (checkNanos > 0) {
            var check = CorruptionCheck.of(opened, serving().longWork());
            scheduler.every(checkNanos, _ -> check.round());
            scheduler.every(checkNanos, _ -> check.compactionRound());
        }
        if (life > 1) {
            proposeDisputedEntry(opened);
        }
        scheduler.wake();
        environment.stepped(this);
        return true;
    }

    /// Proposes, as an etcd member might, a permission without keys for a role that does not exist. It changes nothing,
    /// but releases reject it for different reasons, so members wait for the release of the one that has just
    /// restarted.
    private static void proposeDisputedEntry(Engine through) {
        var grant =
                AuthRoleGrantPermissionRequest.newBuilder().setName("missing").setPerm(Permission.getDefaultInstance());
        through.proposer()
                .propose(InternalRaftRequest.newBuilder().setAuthRoleGrantPermission(grant), Callback.ignoring());
    }

    /// Checks that the member refuses to bootstrap again after losing its disk. The attempt uses a scratch disk and
    /// has no lasting effect.
    private void tryEmptyDisk() throws IOException {
        var nodeEnvironment = NodeEnvironment.of(
                clock, RaftTransport.NONE, environment.peers(this), SimServices.METRICS, 0, this::failed);
        Engine begun;
        try {
            begun = Engine.open(new FakeDisk(0), config(), _ -> {}, nodeEnvironment);
        } catch (IOException _) {
            return; // expected
        }
        begun.close();
        throw environment.broken(name + " has lost its disk, and begins again as if it had never run");
    }

    private List<String> snapshotFiles() throws IOException {
        return disk.exists(SNAPSHOTS) ? disk.list(SNAPSHOTS) : List.of();
    }

    /// Checks that a start keeps each received database (named after its snapshot's index) unless the member's own
    /// backend has reached that index. The WAL may adopt that snapshot only after further restarts.
    ///
    /// @param before the files that existed before the start
    /// @param contained the consistent index of the member's own backend
    private void checkReceived(List<String> before, long contained) throws IOException {
        var now = snapshotFiles();
        for (var file : before) {
            if (!file.endsWith(".snap.db") || now.contains(file)) {
                continue;
            }
            var index = file.substring(0, 16);
            if (Long.parseLong(index, 16) > contained
                    && now.stream().anyMatch(other -> other.endsWith("-" + index + ".snap"))) {
                throw environment.broken(name + " has deleted " + file + " and kept its snapshot: " + now);
            }
        }
    }

    private TokenProvider newTokenProvider() {
        var simple = new SimpleTokenProvider(TOKEN_TTL, clock::nanos, new Random(31L * life + name.hashCode()));
        return new CheckedTokenProvider(name, simple, TOKEN_TTL, clock::nanos);
    }

    private NodeEnvironment nodeEnvironment(
            RaftTransport transport, PeerClient peerClient, TokenProvider tokens, Consumer<Throwable> fatal) {
        return NodeEnvironment.of(clock, transport, peerClient, SimServices.METRICS, random.nextLong(), fatal)
                .withWalOptions(new WalOptions(WAL_SEGMENT_BYTES))
                .withLogLimits(simLimits.logLimits())
                .withSizes(simLimits.sizes())
                .withHashing(PlainPasswordHasher.INSTANCE)
                .withTokens(tokens);
    }

    /// Stops the member and discards unsynced data.
    void losePower() {
        trace.add(name, "loses power");
        disk = diskDecorator.apply(disk.crash());
        faults.applyCapacityLimit();
        end();
    }

    void kill() {
        trace.add(name, "is killed");
        disk = diskDecorator.apply(disk.kill());
        end();
    }

    /// Stops the process and replaces its disk with an empty one.
    void loseDisk() {
        trace.add(name, "loses its disk");
        replaceDisk(new FakeDisk(random.nextLong()));
    }

    /// Stops the process and replaces its disk. The host can start again even if its member was removed.
    void replaceDisk(FakeDisk other) {
        disk = diskDecorator.apply(other);
        faults.diskReplaced();
        gone = false;
        faults.forgetFiles();
        indexChecks = new IndexChecks(name, environment::indexEvent);
        end();
    }

    private void end() {
        engine = null;
        joiner = null;
        simServices = null;
        log = null;
        life++;
        faults.disarm();
        environment.stopped(this);
        scheduler.finishLongWork();
    }

    /// Shuts a removed member down gracefully.
    private void leave() {
        trace.add(name, "leaves");
        var leaving = engine();
        leaving.shutdown().rejectRequests();
        serving().watching().end();
        gone = true;
        var working = scheduler.detachLongWork();
        end();
        try {
            leaving.close();
        } catch (IOException | SimulatedCrash failed) {
            trace.add(name, "fails as it leaves:", String.valueOf(failed.getMessage()));
        }
        scheduler.finish(working);
    }

    private void failed(Throwable why) {
        SimThread.yieldPoint();
        switch (why) {
            case SimulatedCrash crash -> throw crash;
            case UncheckedIOException unchecked -> failed(Objects.requireNonNull(unchecked.getCause()));
            case IOException broken -> {
                failing = true;
                int incarnation = life;
                eventQueue.in(0, () -> {
                    if (incarnation == life && engine != null) {
                        faults.stopped(broken);
                    }
                });
            }
            default -> {
                var broken = environment.broken(name + " can't go on: " + why);
                broken.initCause(why);
                throw broken;
            }
        }
    }

    /// Checks that the member does not continue after a failed sync, since the durability of that data is unknown.
    /// Skipped during long-running work, which has yet to report the failure.
    void checkSyncs() {
        if (!failing && engine != null && !scheduler.hasLongWork()) {
            for (var path : disk.failedSyncs()) {
                if (path.startsWith(LOG) || path.endsWith("db")) {
                    throw environment.broken(name + " goes on after a failed sync of " + path);
                }
            }
        }
    }

    // Faults

    /// Tests flipped backend bits on copies of the disk.
    void tryCorruptBackend() throws IOException {
        bitFlips.tryDatabase(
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
    void heal() {
        faults.heal();
        scheduler.heal();
    }

    /// Makes the member report wrong hashes from now on.
    void reportWrongHashes() {
        trace.add(name, "seems to have other keys");
        reportsWrongHash = true;
    }

    // Loops

    @Override
    public void setCurrentMethod(@Nullable String method) {
        scheduler.setCurrentMethod(method);
    }

    @Override
    public void soon(int incarnation, long delayNanos, EventQueue.Action what) {
        scheduler.soon(incarnation, delayNanos, what);
    }

    /// Runs the checks after a step of one of the engine's stages.
    void stepped() throws IOException {
        led |= leads();
        if (!failing) {
            indexChecks.stepped(engine().machine());
        }
        environment.stepped(this);
    }

    boolean work(Stage stage) throws Exception {
        return switch (stage) {
            case RAFT -> engine().turn(Engine.Stage.RAFT);
            case WAL -> engine().turn(Engine.Stage.WAL);
            case APPLY -> engine().turn(Engine.Stage.APPLY);
            case BOLT -> engine().turn(Engine.Stage.BOLT);
            case WAL_READ -> engine().turn(Engine.Stage.WAL_READ);
            case WATCH -> serving().watching().turn();
        };
    }
}
