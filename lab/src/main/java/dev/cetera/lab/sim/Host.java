package dev.cetera.lab.sim;

import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.config.Clustering;
import dev.cetera.config.MemberSetting;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.Callback;
import dev.cetera.node.StartException;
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
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A simulated machine that runs one member. It owns the disk and the clocks, steps the member's loops, and applies
/// faults. Confined to the simulation thread.
final class Host implements SimChannel.Target {
    /// A member's loops: the stages of its [Engine] and the watch dispatcher.
    private enum Stage {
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

    /// The time by which a killed member is running again.
    private static final long RESTART_WITHIN = 5 * EventQueue.SECOND;

    private static final List<String> UNREADABLE = List.of(".wal", ".snap", "db");
    private static final Stage[] STAGES = Stage.values();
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
    private IndexFaults indexFaults = new IndexFaults();

    /// Set while the process waits to join a cluster.
    private @Nullable Joiner joiner;

    private @Nullable SimServices simServices;
    private TokenProvider tokenProvider = TokenProvider.none();

    /// The stages that are already scheduled.
    private final Set<Stage> scheduledStages = EnumSet.noneOf(Stage.class);

    /// The incarnation number, incremented at each start and stop. Events scheduled for an earlier incarnation are
    /// dropped.
    private int life;

    private boolean gone;
    private boolean published;
    private long pausedUntil;
    /// The time until which deferred events wait, even if the pause was cut short.
    private long heldUntil;
    private long stuckUntil;
    private long slowUntil;
    private long busyUntil;

    /// Whether the member pauses for a long time between compaction batches.
    private boolean slowCompactions;

    private long faultAt = Long.MAX_VALUE;

    /// Whether the next stop only kills the process, with the power loss following later.
    private boolean losesPowerLater;

    private long losesPowerAt;
    private int crashInDefragmentation;
    private @Nullable String currentMethod;
    private @Nullable SimThread simThread;
    private int waits;
    private long capacity = Long.MAX_VALUE;

    /// The suffix of the files that the next start cannot read.
    private @Nullable String unreadable;

    /// The file with a flipped bit, if any.
    private @Nullable Path corruptFile;

    /// The index file in which a bit was flipped while the member was running, if any.
    private @Nullable Path corruptIndexFile;

    private long memberId;
    private long clusterId;

    /// Whether the member has been leader since it started.
    private boolean led;

    /// Whether the disk has been nearly full since the member started.
    private boolean wasFull;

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

    boolean isPaused() {
        return eventQueue.now() < pausedUntil;
    }

    /// Returns the time until which a pause held back events, or 0 if there was no pause.
    long awakeSince() {
        return heldUntil;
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

    /// Returns whether an injected disk fault may have hit this incarnation.
    boolean hasDiskFault() {
        return wasFull() || disk.operations() >= faultAt || !disk.failedSyncs().isEmpty();
    }

    boolean wasFull() {
        return wasFull;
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
        pausedUntil = 0;
        joiner = waiting;
        // From now on it may replace the directory.
        corruptFile = null;
        indexChecks = new IndexChecks(name, environment::indexEvent);
        indexFaults = new IndexFaults();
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
        pausedUntil = 0;
        heldUntil = 0;
        busyUntil = 0;
        led = false;
        wasFull = capacity != Long.MAX_VALUE;
        scheduledStages.clear();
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
                        (slowCompactions ? 300 + random.nextInt(2_000) : 5 + random.nextInt(20))
                                * EventQueue.MILLISECOND,
                        () -> engine().timers().continueCompaction()))
                .withPublished(() -> {
                    published = true;
                    environment.serves(this);
                })
                .withRemoved(() -> soon(incarnation, 0, this::leave));
        failing = false;
        var observedDisk = indexChecks.beforeStart(disk);
        var bad = unreadable;
        if (bad != null) {
            disk.failReads(path -> path.toString().endsWith(bad));
            unreadable = null;
        }
        var feed = new WatchFeed();
        var visibility = new VisibilityCheck(new StepDisk(observedDisk), feed, () -> {});
        var files = snapshotFiles();
        Engine opened;
        try {
            opened = Engine.open(visibility, config(), visibility, nodeEnvironment);
        } catch (SimulatedCrash | IOException refused) {
            if (!isInjected(refused) && environment.repairs(this, refused)) {
                kill();
            } else if (corruptFile != null && !isInjected(refused)) {
                handleCorruptStart(refused, corruptFile);
            } else {
                stopped(refused);
            }
            return false;
        }
        if (corruptFile != null) {
            bitFlips.count(BitFlips.Outcome.HARMLESS);
            corruptFile = null;
        }
        checkReceived(files, opened.machine().backend().committedIndex());
        indexChecks.started(opened.machine());
        visibility.observe(opened.machine().store());
        indexFaults.remember(disk);
        engine = opened;
        memberId = opened.state().memberId();
        clusterId = opened.state().clusterId();
        simServices = SimServices.of(opened, feed, simLimits, clock, new Executors(incarnation));
        log = new LogView(disk, LOG, logListener);
        every(TICK, Timers::tick);
        every(COMMIT, Timers::commit);
        every(SWEEP, Timers::sweep);
        every(PURGE, Timers::purge);
        var autopilot = desk().autopilot();
        if (autopilot != null) {
            every(TICK, _ -> autopilot.tick());
        }
        long checkNanos = config().clustering().checkIntervalNanos();
        if (checkNanos > 0) {
            var check = CorruptionCheck.of(opened, serving().longWork());
            every(checkNanos, _ -> check.round());
            every(checkNanos, _ -> check.compactionRound());
        }
        if (life > 1) {
            proposeDisputedEntry(opened);
        }
        wake();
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

    private void handleCorruptStart(Throwable refused, Path file) {
        trace.add(name, "does not start:", String.valueOf(refused.getMessage()));
        if (!BitFlips.names(refused, file)) {
            throw environment.broken(name + " does not name " + file + ", which is damaged: " + refused);
        }
        bitFlips.count(BitFlips.Outcome.REFUSED);
        gone = true;
        environment.lost(this);
    }

    /// Stops the member and discards unsynced data.
    void losePower() {
        trace.add(name, "loses power");
        disk = diskDecorator.apply(disk.crash());
        disk.limitCapacity(capacity);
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
        if (capacity == Long.MAX_VALUE) {
            liftCapacityLimit(); // a returning volume may have been full when it left
        }
        gone = false;
        corruptFile = null;
        indexChecks = new IndexChecks(name, environment::indexEvent);
        indexFaults = new IndexFaults();
        end();
    }

    private void end() {
        engine = null;
        joiner = null;
        simServices = null;
        log = null;
        life++;
        faultAt = Long.MAX_VALUE;
        corruptIndexFile = null;
        environment.stopped(this);
        finishLongWork();
    }

    /// Ends the member's background thread, if it has one.
    void finishLongWork() {
        if (simThread != null) {
            waits += simThread.waits();
            simThread.finish();
            simThread = null;
        }
    }

    /// Returns how often one of the member's loops waited for a lock held by long-running work.
    int waits() {
        return waits;
    }

    /// Shuts a removed member down gracefully.
    private void leave() {
        trace.add(name, "leaves");
        var leaving = engine();
        leaving.shutdown().rejectRequests();
        serving().watching().end();
        gone = true;
        var working = simThread;
        simThread = null;
        end();
        try {
            leaving.close();
        } catch (IOException | SimulatedCrash failed) {
            trace.add(name, "fails as it leaves:", String.valueOf(failed.getMessage()));
        }
        simThread = working;
        finishLongWork();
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
                        stopped(broken);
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

    /// Handles a stop, which is legitimate only after a disk fault, a power loss or a rejected join.
    void stopped(Throwable why) {
        trace.add(name, "stops:", String.valueOf(why.getMessage()));
        boolean joins = config().clustering().beginning() == Clustering.Beginning.JOIN;
        boolean expected = isInjected(why) || (why instanceof StartException && joins) || disk.operations() >= faultAt;
        if (corruptIndexFile != null && IndexFaults.reports(why, corruptIndexFile)) {
            environment.indexEvent("stop at a flipped bit");
        } else if (!environment.repairs(this, why) && !expected) {
            var broken = environment.broken(name + " stops, and its disk is well: " + why);
            broken.initCause(why);
            throw broken;
        }
        boolean later = losesPowerLater;
        losesPowerLater = false;
        if (why instanceof SimulatedCrash || (!later && random.nextBoolean())) {
            losePower();
        } else {
            kill();
            if (later) {
                losesPowerAt = eventQueue.now() + RESTART_WITHIN;
                eventQueue.at(losesPowerAt, this::losePowerAsPlanned);
            }
        }
    }

    private void losePowerAsPlanned() {
        if (engine != null && eventQueue.now() == losesPowerAt) {
            losePower();
        }
    }

    /// Returns whether the error is an injected fault. The fake disk produces these errors in no other way.
    private static boolean isInjected(Throwable why) {
        for (var cause = why; cause != null; cause = cause.getCause()) {
            var text = String.valueOf(cause.getMessage());
            if (cause instanceof SimulatedCrash
                    || text.contains("Input/output error")
                    || text.contains("No space left on device")) {
                return true;
            }
        }
        return false;
    }

    /// Checks that the member does not continue after a failed sync, since the durability of that data is unknown.
    /// Skipped during long-running work, which has yet to report the failure.
    private void checkSyncs() {
        if (!failing && engine != null && simThread == null) {
            for (var path : disk.failedSyncs()) {
                if (path.startsWith(LOG) || path.endsWith("db")) {
                    throw environment.broken(name + " goes on after a failed sync of " + path);
                }
            }
        }
    }

    // Faults

    /// Suspends the member for a while. The deferred events run when it resumes.
    void pause(long nanos) {
        trace.add(name, "is paused");
        pausedUntil = eventQueue.now() + nanos;
        heldUntil = Math.max(heldUntil, pausedUntil);
    }

    /// Stalls WAL and backend writes for a while.
    void stallDisk(long nanos) {
        trace.add(name, "has a stuck disk");
        stuckUntil = eventQueue.now() + nanos;
    }

    void slowDown(long nanos) {
        trace.add(name, "has a slow disk");
        slowUntil = eventQueue.now() + nanos;
    }

    /// Stalls the apply loop for a while, as a slow entry would.
    void keepBusy(long nanos) {
        trace.add(name, "is busy");
        busyUntil = eventQueue.now() + nanos;
    }

    /// Slows compactions until the faults end.
    void slowDownCompactions() {
        slowCompactions = true;
    }

    void failSoon(Fault fault, int operations) {
        trace.add(name, "has a disk that will fail:", fault.name());
        long at = disk.operations() + operations;
        faultAt = Math.min(faultAt, at);
        disk.failAt(at, fault);
    }

    /// Fails the next sync of the WAL or the backend. The kernel marks the unwritten pages as clean, so a restart
    /// reads them, and they may disappear only at a later power loss.
    void failNextSync() {
        trace.add(name, "has a disk whose next sync will fail");
        losesPowerLater = random.nextBoolean();
        boolean ofLog = random.nextInt(3) != 0;
        disk.failNextSync(path -> ofLog ? path.toString().endsWith(".wal") : path.endsWith("db"));
    }

    /// Leaves almost no free disk space for a while.
    void fill(long nanos) {
        trace.add(name, "has a disk that is nearly full");
        capacity = disk.usedBytes() + (random.nextInt(3) << 12);
        disk.limitCapacity(capacity);
        wasFull = true;
        eventQueue.in(nanos, this::liftCapacityLimit);
    }

    /// Exhausts the memory budget for large responses for a while.
    void exhaustResponseMemory(long nanos) {
        trace.add(name, "has no room for long answers");
        var budget = engine().machine().room();
        long all = 0;
        for (long some = 1L << 40; some > 0; some >>= 1) {
            all += budget.tryTake(some) ? some : 0;
        }
        long taken = all;
        eventQueue.in(nanos, () -> budget.giveBack(taken));
    }

    private void liftCapacityLimit() {
        capacity = Long.MAX_VALUE;
        disk.limitCapacity(capacity);
    }

    /// Cuts the power and makes some files unreadable at the next start.
    void becomeUnreadable() {
        unreadable = UNREADABLE.get(random.nextInt(UNREADABLE.size()));
        trace.add(name, "will not be able to read", unreadable);
        losePower();
    }

    /// Cuts the power and flips a bit in the WAL or a snapshot.
    void flipBit() throws IOException {
        losePower();
        corruptFile = BitFlips.inLogOrSnapshot(disk, random);
        if (corruptFile != null) {
            trace.add(name, "has a bit turned over in", corruptFile.toString());
        }
    }

    /// Cuts the power, and damages the key index or makes it stale.
    void damageIndex() throws IOException {
        losePower();
        disk.limitCapacity(Long.MAX_VALUE);
        var kind = indexFaults.inject(disk, random);
        disk.limitCapacity(capacity);
        if (kind != null) {
            trace.add(name, "has a fault in its index:", kind.name());
            environment.indexEvent(kind.name());
            indexChecks.expectDamage();
        }
    }

    /// Flips a bit in an index file of the running member, which must stop if it reads that block.
    void flipIndexBit() throws IOException {
        if (corruptIndexFile == null) {
            try {
                corruptIndexFile = IndexFaults.flipBit(disk, random);
            } catch (SimulatedCrash _) {
                return; // the power failed during long work, whose thread has not reported it yet
            }
            trace.add(name, "has a flipped bit in", String.valueOf(corruptIndexFile));
            if (corruptIndexFile != null) {
                indexChecks.expectDamage();
            }
        }
    }

    /// Fails one of the disk operations with which the next flush or merge of the index writes its file.
    void failInIndex(Fault fault) {
        trace.add(name, "has a disk that will fail in the index:", fault.name());
        int skipped = random.nextInt(2);
        // Only a write may find the disk full; a sync that does is fatal.
        int operations = fault == Fault.NO_SPACE ? 1 : 1 + random.nextInt(5);
        indexChecks.disk().onNewFile(skipped, () -> failSoon(fault, operations));
    }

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

    /// Makes the member report wrong hashes from now on.
    void reportWrongHashes() {
        trace.add(name, "seems to have other keys");
        reportsWrongHash = true;
    }

    /// Cuts the power at the given disk operation of the next defragmentation, if it gets that far.
    void failInDefragmentation(int operations) {
        crashInDefragmentation = operations;
    }

    void heal() {
        losesPowerAt = 0;
        losesPowerLater = false;
        crashInDefragmentation = 0;
        unreadable = null;
        liftCapacityLimit();
        indexChecks.disk().onNewFile(0, () -> {});
        if (isRunning() && (faultAt != Long.MAX_VALUE || corruptIndexFile != null)) {
            kill(); // restart with a disk that has no pending fault
        }
        pausedUntil = Math.min(pausedUntil, eventQueue.now());
        stuckUntil = Math.min(stuckUntil, eventQueue.now());
        slowUntil = Math.min(slowUntil, eventQueue.now());
        busyUntil = Math.min(busyUntil, eventQueue.now());
        slowCompactions = false;
    }

    // Loops

    @Override
    public void setCurrentMethod(@Nullable String method) {
        currentMethod = method;
    }

    /// Schedules an action for the given incarnation. It is dropped if that incarnation has ended, and deferred
    /// while the member is paused.
    @Override
    public void soon(int incarnation, long delayNanos, EventQueue.Action what) {
        eventQueue.in(
                delayNanos,
                () -> happen(incarnation, () -> {
                    what.happen();
                    if (incarnation == life && engine != null) {
                        wake();
                    }
                }));
    }

    /// Like [#soon], but runs the action immediately.
    ///
    /// @return false if the incarnation had ended or ends during the action, which then may not have run
    boolean now(int incarnation, EventQueue.Action what) throws Exception {
        happen(incarnation, () -> {
            what.happen();
            wake();
        });
        return incarnation == life && engine != null;
    }

    private void happen(int incarnation, EventQueue.Action what) throws Exception {
        if (incarnation != life || !isRunning()) {
            return;
        }
        if (isPaused()) {
            eventQueue.at(pausedUntil, () -> happen(incarnation, what));
            return;
        }
        try {
            what.happen();
        } catch (SimulatedCrash | IOException | UncheckedIOException failed) {
            stopped(failed);
            return;
        }
        checkSyncs();
    }

    @FunctionalInterface
    private interface PeriodicTask {
        void call(Timers timers);
    }

    /// Schedules a periodic task. Runs missed during a pause all happen when it ends. Members without clock drift
    /// run their tasks at the same instants.
    private void every(long ownNanos, PeriodicTask periodicTask) {
        long period = clock.trueNanos(ownNanos);
        long first = clock.isTrue() ? period - eventQueue.now() % period : random.nextLong(period);
        next(life, eventQueue.now() + first, period, periodicTask);
    }

    private void next(int incarnation, long moment, long period, PeriodicTask periodicTask) {
        eventQueue.at(
                moment,
                () -> happen(incarnation, () -> {
                    next(incarnation, moment + period, period, periodicTask);
                    periodicTask.call(engine().timers());
                    wake();
                }));
    }

    /// Schedules all stages, because there may be new work.
    void wake() {
        for (var stage : STAGES) {
            wake(stage);
        }
    }

    private void wake(Stage stage) {
        if (scheduledStages.add(stage)) {
            int incarnation = life;
            long stall = Math.max(0, stalledUntil(stage) - eventQueue.now());
            eventQueue.in(stall + delay(stage), () -> happen(incarnation, () -> turn(stage)));
        }
    }

    private long stalledUntil(Stage stage) {
        return switch (stage) {
            case WAL, BOLT, WAL_READ -> stuckUntil;
            case APPLY -> busyUntil;
            case RAFT, WATCH -> 0;
        };
    }

    private long delay(Stage stage) {
        return switch (stage) {
            case RAFT -> random.nextInt(300) * EventQueue.MICROSECOND;
            case APPLY, WATCH -> random.nextInt(random.nextInt(20) == 0 ? 50_000 : 500) * EventQueue.MICROSECOND;
            case WAL, BOLT, WAL_READ -> {
                long usual = (100 + random.nextInt(stage == Stage.BOLT ? 20_000 : 4_000)) * EventQueue.MICROSECOND;
                yield eventQueue.now() < slowUntil ? usual * 50 : usual;
            }
        };
    }

    private void turn(Stage stage) throws Exception {
        scheduledStages.remove(stage);
        if (eventQueue.now() < stalledUntil(stage)) {
            wake();
        } else if (work(stage)) {
            if (stage == Stage.WATCH) {
                wake(stage);
            } else {
                led |= leads();
                if (!failing) {
                    indexChecks.stepped(engine().machine());
                }
                environment.stepped(this);
                wake();
            }
        }
    }

    private boolean work(Stage stage) throws Exception {
        return switch (stage) {
            case RAFT -> engine().turn(Engine.Stage.RAFT);
            case WAL -> engine().turn(Engine.Stage.WAL);
            case APPLY -> engine().turn(Engine.Stage.APPLY);
            case BOLT -> engine().turn(Engine.Stage.BOLT);
            case WAL_READ -> engine().turn(Engine.Stage.WAL_READ);
            case WATCH -> serving().watching().turn();
        };
    }

    /// A member's executors for long-running work.
    private final class Executors implements SimServices.Executors {
        private final int incarnation;

        /// Runs a defragmentation on its own thread, so that other work contends for its locks.
        private void defragment(Runnable task) {
            if (simThread != null) {
                task.run(); // waits for the defragmentation in progress
                return;
            }
            if (crashInDefragmentation > 0) {
                failSoon(Fault.CRASH, crashInDefragmentation);
                crashInDefragmentation = 0;
            }
            var begun = new SimThread(task);
            simThread = begun;
            stepLater(begun);
        }

        private void stepLater(SimThread begun) {
            soon(
                    incarnation,
                    (20 + random.nextInt(random.nextInt(10) == 0 ? 50_000 : 1_000)) * EventQueue.MICROSECOND,
                    () -> {
                        if (step(begun)) {
                            stepLater(begun);
                        } else {
                            waits += begun.waits();
                            simThread = null;
                        }
                    });
        }

        private static boolean step(SimThread begun) throws Exception {
            try {
                return begun.step();
            } catch (Exception | Error thrown) {
                throw thrown;
            } catch (Throwable other) {
                throw new IllegalStateException(other);
            }
        }

        Executors(int incarnation) {
            this.incarnation = incarnation;
        }

        @Override
        public void run(Runnable task) {
            SimThread.yieldPoint();
            boolean defragments = "Defragment".equals(currentMethod);
            soon(
                    incarnation,
                    (50 + random.nextInt(random.nextInt(10) == 0 ? 200_000 : 2_000)) * EventQueue.MICROSECOND,
                    () -> {
                        if (defragments) {
                            defragment(task);
                        } else {
                            task.run();
                        }
                    });
        }

        @Override
        public boolean isCrowded() {
            return random.nextInt(300) == 0;
        }

        @Override
        public boolean isHeldUp() {
            return random.nextInt(4) == 0;
        }

        @Override
        public void watchesWait() {
            if (incarnation == life) {
                wake(Stage.WATCH);
            }
        }
    }
}
