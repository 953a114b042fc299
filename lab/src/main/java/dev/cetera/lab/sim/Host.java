package dev.cetera.lab.sim;

import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.config.Clustering;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.Callback;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.Engine;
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
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A machine with one member on it: its disk, its clocks, the turns of its loops, and all that befalls it.
/// Confined.
final class Host implements SimChannel.Target {
    /// What is turned of a member: the stages of its [Engine], and watching.
    private enum Stage {
        RAFT,
        WAL,
        APPLY,
        BOLT,
        WATCH
    }

    static final Path DATA = Path.of("/data");
    static final Path LOG = DATA.resolve("member/wal");
    static final Path SNAPSHOTS = DATA.resolve("member/snap");
    static final int TICK_MILLIS = 100;
    static final int ELECTION_TICKS = 10;

    private static final long TICK = TICK_MILLIS * EventQueue.MILLISECOND;
    private static final long COMMIT = 100 * EventQueue.MILLISECOND;

    /// Access control is seldom on for longer than that.
    private static final long TOKEN_TTL = 8 * EventQueue.SECOND;

    private static final long SWEEP = 500 * EventQueue.MILLISECOND;
    private static final long PURGE = 3 * EventQueue.SECOND;

    /// By then a member that was killed works again.
    private static final long WORKS_AGAIN = 5 * EventQueue.SECOND;

    private static final List<String> UNREADABLE = List.of(".wal", ".snap", "db");
    private static final Stage[] STAGES = Stage.values();
    private static final int WAL_SEGMENT_BYTES = 6_000;

    /// What a host needs from the surrounding simulation.
    interface Environment {
        RaftTransport link(Host host);

        PeerClient peers(Host host);

        /// A stage of its member was turned, or the member has begun.
        void turned(Host host) throws IOException;

        /// Whether it has founded the cluster, and everybody whom it would ask at a first start now, one at least,
        /// knows that it has served clients.
        boolean remembers(Host host);

        /// Its member serves clients from now on.
        void serves(Host host);

        /// Its member does not run any more.
        void stopped(Host host);

        /// Its disk is damaged, and the member knows: it will never start again.
        void lost(Host host);

        /// A promise is broken.
        AssertionError broken(String complaint);
    }

    final String name;
    final MemberClock clock;
    private final Environment environment;
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;

    /// By where clients reach the member.
    private Function<String, MemberConfig> config;

    private FakeDisk disk;
    private @Nullable Engine engine;
    private @Nullable LogView log;
    private final LogView.Listener logListener;
    private final UnaryOperator<FakeDisk> spoiling;
    private final SimLimits simLimits;
    private final BitFlips bitFlips;
    private @Nullable SimServices simServices;
    private TokenProvider tokenProvider = TokenProvider.none();

    /// Stages that will be turned anyhow.
    private final Set<Stage> due = EnumSet.noneOf(Stage.class);

    /// Counts starts; what was meant for an earlier life does not happen.
    private int life;

    private boolean gone;
    private boolean published;
    private long pausedUntil;
    /// What was put off waits until then, whether the pause became shorter or not.
    private long heldUntil;
    private long stuckUntil;
    private long slowUntil;
    private long busyUntil;

    /// Rests long between two pieces of a compaction.
    private boolean dawdles;

    private long faultAt = Long.MAX_VALUE;

    /// When it stops next, only the process ends, and the power goes later.
    private boolean losesPowerLater;

    private long losesPowerAt;
    private int crashInDefragmentation;
    private @Nullable String asked;
    private @Nullable SimThread simThread;
    private int waits;
    private long capacity = Long.MAX_VALUE;

    /// The next start meets a disk that can't be read.
    private @Nullable String unreadable;

    /// A file that has a bit turned over.
    private @Nullable Path rotten;

    private long memberId;

    /// In this life.
    private boolean led;

    /// In this life there was a time when its disk had hardly any room.
    private boolean wasFull;

    /// The member has said itself that it can't go on.
    private boolean failing;

    /// Others are told of keys that it does not have.
    private boolean seemsDamaged;

    Host(
            String name,
            Function<String, MemberConfig> config,
            MemberClock clock,
            Environment environment,
            LogView.Listener logListener,
            UnaryOperator<FakeDisk> spoiling,
            SimLimits simLimits,
            BitFlips bitFlips,
            EventQueue eventQueue,
            Trace trace,
            Random random) {
        this.name = name;
        this.config = config;
        this.spoiling = spoiling;
        this.simLimits = simLimits;
        this.bitFlips = bitFlips;
        this.clock = clock;
        this.environment = environment;
        this.logListener = logListener;
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.disk = spoiling.apply(new FakeDisk(random.nextLong()));
        if (simLimits.smallPages()) {
            SimLimits.putSmallPages(disk);
        }
    }

    /// Where a member may be reached as well.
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

    // ---- what others see of it ----

    /// Another one in each life.
    String clientUrl() {
        return "http://" + name + ":" + (10_000 + life);
    }

    boolean isUp() {
        return engine != null;
    }

    /// Removed from the cluster, and stopped.
    boolean isGone() {
        return gone;
    }

    boolean isPaused() {
        return eventQueue.now() < pausedUntil;
    }

    /// Until then something of it was held up by a pause; 0 if nothing ever was.
    long awakeSince() {
        return heldUntil;
    }

    /// Of its last life in which it came up; 0 before that.
    long memberId() {
        return memberId;
    }

    boolean isPublished() {
        return published;
    }

    boolean leads() {
        return engine != null && engine.status().role() == Role.LEADER;
    }

    boolean hasLed() {
        return led;
    }

    boolean wasFull() {
        return wasFull;
    }

    Engine engine() {
        return Objects.requireNonNull(engine);
    }

    /// Null where no member serves clients.
    @Override
    public @Nullable HandlerRegistry services() {
        return published && simServices != null ? simServices.services() : null;
    }

    /// As its clients' requests are answered.
    LocalNode desk() {
        return Objects.requireNonNull(simServices).desk();
    }

    SimServices serving() {
        return Objects.requireNonNull(simServices);
    }

    /// Whether the member takes a token for good.
    boolean takes(String token) {
        return tokenProvider.read(token) != null;
    }

    /// What others are told of a hash of its keys.
    int told(int hash) {
        return seemsDamaged ? ~hash : hash;
    }

    LogView log() {
        return Objects.requireNonNull(log);
    }

    FakeDisk disk() {
        return disk;
    }

    @Override
    public int life() {
        return life;
    }

    /// Has it looked at now.
    void look() {
        try {
            environment.turned(this);
        } catch (IOException damaged) {
            throw environment.broken(name + " has files that can't be read: " + damaged);
        }
    }

    // ---- life ----

    /// @param other by where clients reach the member
    void configure(Function<String, MemberConfig> other) {
        config = other;
    }

    private MemberConfig config() {
        return config.apply(clientUrl());
    }

    /// Starts the member; does nothing where one runs.
    ///
    /// @return false when it did not come up: the disk failed once more, or nobody told it who it is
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
        due.clear();
        int born = life;
        trace.add(name, "starts");
        // Ends raise that number, too: at every second start.
        if (life % 4 == 3 && environment.remembers(this)) {
            tryEmptyDisk();
        }
        tokenProvider = noTokensYet();
        var around = around(environment.link(this), environment.peers(this), tokenProvider)
                .withReading(task -> soon(born, random.nextInt(300) * EventQueue.MICROSECOND, task::run))
                .withContinueSoon(() -> soon(
                        born,
                        (dawdles ? 300 + random.nextInt(2_000) : 5 + random.nextInt(20)) * EventQueue.MILLISECOND,
                        () -> engine().compactMore()))
                .withPublished(() -> {
                    published = true;
                    environment.serves(this);
                })
                .withRemoved(() -> soon(born, 0, this::leave));
        failing = false;
        var bad = unreadable;
        if (bad != null) {
            disk.failReads(path -> path.toString().endsWith(bad));
            unreadable = null;
        }
        var feed = new WatchFeed();
        var files = snapshotFiles();
        Engine opened;
        try {
            opened = Engine.open(new StepDisk(disk), config(), feed, around);
        } catch (SimulatedCrash | IOException refused) {
            if (rotten != null && !isInjected(refused)) {
                condemn(refused, rotten);
            } else {
                stopped(refused);
            }
            return false;
        }
        if (rotten != null) {
            bitFlips.cameTo(BitFlips.Outcome.HARMLESS);
            rotten = null;
        }
        checkReceived(files, opened.machine().backend().committedIndex());
        engine = opened;
        memberId = opened.memberId();
        simServices = SimServices.of(opened, feed, simLimits, clock, new Executors(born));
        log = new LogView(disk, LOG, logListener);
        every(TICK, Engine::tick);
        every(COMMIT, Engine::commit);
        every(SWEEP, Engine::sweep);
        every(PURGE, Engine::purge);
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
        environment.turned(this);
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

    /// As if its disk had been lost, and with it all that it has promised; nothing of that remains.
    private void tryEmptyDisk() throws IOException {
        var around = NodeEnvironment.of(clock, RaftTransport.NONE, environment.peers(this), 0, this::failed);
        Engine begun;
        try {
            begun = Engine.open(new FakeDisk(0), config(), _ -> {}, around);
        } catch (IOException _) {
            return; // as it must
        }
        begun.close();
        throw environment.broken(name + " has lost its disk, and begins again as if it had never run");
    }

    private List<String> snapshotFiles() throws IOException {
        return disk.exists(SNAPSHOTS) ? disk.list(SNAPSHOTS) : List.of();
    }

    /// The log may come to count a received snapshot only after more starts. Each of them keeps the database that
    /// came with it, and has its index for a name, unless the member's own holds as much.
    ///
    /// @param before    the files that there were before the start
    /// @param contained index up to which the member's own database goes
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

    private TokenProvider noTokensYet() {
        var simple = new SimpleTokenProvider(TOKEN_TTL, clock::nanos, new Random(31L * life + name.hashCode()));
        return new CheckedTokenProvider(name, simple, TOKEN_TTL, clock::nanos);
    }

    private NodeEnvironment around(RaftTransport transport, PeerClient peerClient, TokenProvider noTokens) {
        return NodeEnvironment.of(clock, transport, peerClient, random.nextLong(), this::failed)
                .withWalOptions(new WalOptions(WAL_SEGMENT_BYTES))
                .withLogLimits(simLimits.logLimits())
                .withSizes(simLimits.sizes())
                .withHashing(PlainPasswordHasher.INSTANCE)
                .withTokens(noTokens);
    }

    private void condemn(Throwable refused, Path file) {
        trace.add(name, "does not start:", String.valueOf(refused.getMessage()));
        if (!BitFlips.names(refused, file)) {
            throw environment.broken(name + " does not name " + file + ", which is damaged: " + refused);
        }
        bitFlips.cameTo(BitFlips.Outcome.REFUSED);
        gone = true;
        environment.lost(this);
    }

    /// The member is gone, and what was not synced with it.
    void losePower() {
        trace.add(name, "loses power");
        disk = spoiling.apply(disk.crash());
        disk.limitCapacity(capacity);
        end();
    }

    void kill() {
        trace.add(name, "is killed");
        disk = spoiling.apply(disk.kill());
        end();
    }

    private void end() {
        engine = null;
        simServices = null;
        log = null;
        life++;
        faultAt = Long.MAX_VALUE;
        environment.stopped(this);
        finishLongWork();
    }

    /// What has a thread of its own ends with its member.
    void finishLongWork() {
        if (simThread != null) {
            waits += simThread.waits();
            simThread.finish();
            simThread = null;
        }
    }

    /// How often a loop of the member waited for a lock that was held by work which takes long.
    int waits() {
        return waits;
    }

    /// It was removed, and stops in good order.
    private void leave() {
        trace.add(name, "leaves");
        var leaving = engine();
        leaving.refuseAll();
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
        SimThread.here();
        switch (why) {
            case SimulatedCrash crash -> throw crash;
            case IOException broken -> {
                failing = true;
                int born = life;
                eventQueue.in(0, () -> {
                    if (born == life && engine != null) {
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

    /// A member stops when its disk fails or its power does, and when it is refused at its start.
    private void stopped(Throwable why) {
        trace.add(name, "stops:", String.valueOf(why.getMessage()));
        boolean joins = config().clustering().beginning() == Clustering.Beginning.JOIN;
        boolean mayBe = isInjected(why) || (why instanceof StartException && joins) || disk.operations() >= faultAt;
        if (!mayBe) {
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
                losesPowerAt = eventQueue.now() + WORKS_AGAIN;
                eventQueue.at(losesPowerAt, this::losePowerAsPlanned);
            }
        }
    }

    private void losePowerAsPlanned() {
        if (engine != null && eventQueue.now() == losesPowerAt) {
            losePower();
        }
    }

    /// No disk says so by itself here.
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

    /// What a failed sync should have made durable nobody knows: the member must not go on as if it did. Where
    /// the sync failed in long work, that is about to say so.
    private void checkSyncs() {
        if (!failing && engine != null && simThread == null) {
            for (var path : disk.failedSyncs()) {
                if (path.startsWith(LOG) || path.endsWith("db")) {
                    throw environment.broken(name + " goes on after a failed sync of " + path);
                }
            }
        }
    }

    // ---- what befalls it ----

    /// Nothing of it moves for a while; then everything does that should have moved.
    void pause(long nanos) {
        trace.add(name, "is paused");
        pausedUntil = eventQueue.now() + nanos;
        heldUntil = Math.max(heldUntil, pausedUntil);
    }

    /// Its log's disk takes nothing for a while.
    void stick(long nanos) {
        trace.add(name, "has a stuck disk");
        stuckUntil = eventQueue.now() + nanos;
    }

    void slowDown(long nanos) {
        trace.add(name, "has a slow disk");
        slowUntil = eventQueue.now() + nanos;
    }

    /// It applies nothing for a while, as when one entry takes long.
    void keepBusy(long nanos) {
        trace.add(name, "is busy");
        busyUntil = eventQueue.now() + nanos;
    }

    /// Its compactions take long until all troubles are over.
    void dawdle() {
        dawdles = true;
    }

    void failSoon(Fault fault, int operations) {
        trace.add(name, "has a disk that will fail:", fault.name());
        long at = disk.operations() + operations;
        faultAt = Math.min(faultAt, at);
        disk.failAt(at, fault);
    }

    /// The next sync of its log or of its database fails. The system takes what it has not written for written: a
    /// restart reads it, and perhaps only a later power loss takes it away.
    void failNextSync() {
        trace.add(name, "has a disk whose next sync will fail");
        losesPowerLater = random.nextBoolean();
        boolean ofLog = random.nextInt(3) != 0;
        disk.failNextSync(path -> ofLog ? path.toString().endsWith(".wal") : path.endsWith("db"));
    }

    /// There is hardly any room left, for a while.
    void fill(long nanos) {
        trace.add(name, "has a disk that is nearly full");
        capacity = disk.usedBytes() + (random.nextInt(3) << 12);
        disk.limitCapacity(capacity);
        wasFull = true;
        eventQueue.in(nanos, this::free);
    }

    /// Long answers take all the room that the member has for them, for a while.
    void crowd(long nanos) {
        trace.add(name, "has no room for long answers");
        var budget = engine().machine().room();
        long all = 0;
        for (long some = 1L << 40; some > 0; some >>= 1) {
            all += budget.tryTake(some) ? some : 0;
        }
        long taken = all;
        eventQueue.in(nanos, () -> budget.giveBack(taken));
    }

    private void free() {
        capacity = Long.MAX_VALUE;
        disk.limitCapacity(capacity);
    }

    /// Loses its power, and then some of its files can't be read.
    void becomeUnreadable() {
        unreadable = UNREADABLE.get(random.nextInt(UNREADABLE.size()));
        trace.add(name, "will not be able to read", unreadable);
        losePower();
    }

    /// Loses its power, and a bit of its log or a snapshot turns over.
    void rot() throws IOException {
        losePower();
        rotten = BitFlips.inLogOrSnapshot(disk, random);
        if (rotten != null) {
            trace.add(name, "has a bit turned over in", rotten.toString());
        }
    }

    /// As if a bit of its database had turned over; nothing of that remains.
    void tryRottenDatabase() throws IOException {
        bitFlips.tryDatabase(
                name,
                disk,
                random,
                copy -> Engine.open(
                        copy, config(), _ -> {}, around(RaftTransport.NONE, PeerClient.NONE, noTokensYet())));
    }

    /// From now on others take its keys for different ones.
    void seemDamaged() {
        trace.add(name, "seems to have other keys");
        seemsDamaged = true;
    }

    /// The power goes at some operation of the next defragmentation, if that has as many.
    void failInDefragmentation(int operations) {
        crashInDefragmentation = operations;
    }

    void heal() {
        losesPowerAt = 0;
        losesPowerLater = false;
        crashInDefragmentation = 0;
        unreadable = null;
        free();
        if (engine != null && faultAt != Long.MAX_VALUE) {
            kill(); // goes on with a disk that has no fault waiting
        }
        pausedUntil = Math.min(pausedUntil, eventQueue.now());
        stuckUntil = Math.min(stuckUntil, eventQueue.now());
        slowUntil = Math.min(slowUntil, eventQueue.now());
        busyUntil = Math.min(busyUntil, eventQueue.now());
        dawdles = false;
    }

    // ---- its loops ----

    @Override
    public void asked(@Nullable String method) {
        asked = method;
    }

    /// Lets something happen in this life of the member, or never; later, where the member is paused then.
    @Override
    public void soon(int born, long delayNanos, EventQueue.Action what) {
        eventQueue.in(
                delayNanos,
                () -> happen(born, () -> {
                    what.happen();
                    if (born == life) {
                        wake();
                    }
                }));
    }

    /// Lets something happen to the member at once, as [#soon] does.
    ///
    /// @return false when that life is over, or ends by it; then it may not have happened at all
    boolean now(int born, EventQueue.Action what) throws Exception {
        happen(born, () -> {
            what.happen();
            wake();
        });
        return born == life && engine != null;
    }

    private void happen(int born, EventQueue.Action what) throws Exception {
        if (born != life || engine == null) {
            return;
        }
        if (isPaused()) {
            eventQueue.at(pausedUntil, () -> happen(born, what));
            return;
        }
        try {
            what.happen();
        } catch (SimulatedCrash | IOException failed) {
            stopped(failed);
            return;
        }
        checkSyncs();
    }

    @FunctionalInterface
    private interface PeriodicTask {
        void call(Engine engine);
    }

    /// A duty that a pause only puts off: those that were missed all come at once. Members whose clocks are true do
    /// theirs in the same moments.
    private void every(long ownNanos, PeriodicTask periodicTask) {
        long period = clock.trueNanos(ownNanos);
        long first = clock.isTrue() ? period - eventQueue.now() % period : random.nextLong(period);
        next(life, eventQueue.now() + first, period, periodicTask);
    }

    private void next(int born, long moment, long period, PeriodicTask periodicTask) {
        eventQueue.at(
                moment,
                () -> happen(born, () -> {
                    next(born, moment + period, period, periodicTask);
                    periodicTask.call(engine());
                    wake();
                }));
    }

    /// There may be something to do.
    void wake() {
        for (var stage : STAGES) {
            wake(stage);
        }
    }

    private void wake(Stage stage) {
        if (due.add(stage)) {
            int born = life;
            long standsStill = Math.max(0, standsUntil(stage) - eventQueue.now());
            eventQueue.in(standsStill + delay(stage), () -> happen(born, () -> turn(stage)));
        }
    }

    private long standsUntil(Stage stage) {
        return switch (stage) {
            case WAL, BOLT -> stuckUntil;
            case APPLY -> busyUntil;
            case RAFT, WATCH -> 0;
        };
    }

    private long delay(Stage stage) {
        return switch (stage) {
            case RAFT -> random.nextInt(300) * EventQueue.MICROSECOND;
            case APPLY, WATCH -> random.nextInt(random.nextInt(20) == 0 ? 50_000 : 500) * EventQueue.MICROSECOND;
            case WAL, BOLT -> {
                long usual = (100 + random.nextInt(stage == Stage.WAL ? 4_000 : 20_000)) * EventQueue.MICROSECOND;
                yield eventQueue.now() < slowUntil ? usual * 50 : usual;
            }
        };
    }

    private void turn(Stage stage) throws Exception {
        due.remove(stage);
        if (eventQueue.now() < standsUntil(stage)) {
            wake();
        } else if (work(stage)) {
            if (stage == Stage.WATCH) {
                wake(stage);
            } else {
                led |= leads();
                environment.turned(this);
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
            case WATCH -> serving().watching().turn();
        };
    }

    /// A member's executors for long-running work.
    private final class Executors implements SimServices.Executors {
        private final int born;

        /// It has a thread of its own: others meet its locks.
        private void defragment(Runnable task) {
            if (simThread != null) {
                task.run(); // waits for the one that is under way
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
            soon(born, (20 + random.nextInt(random.nextInt(10) == 0 ? 50_000 : 1_000)) * EventQueue.MICROSECOND, () -> {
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

        Executors(int born) {
            this.born = born;
        }

        @Override
        public void run(Runnable task) {
            SimThread.here();
            boolean defragments = "Defragment".equals(asked);
            soon(
                    born,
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
            if (born == life) {
                wake(Stage.WATCH);
            }
        }
    }
}
