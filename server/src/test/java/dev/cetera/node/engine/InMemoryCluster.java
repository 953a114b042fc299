package dev.cetera.node.engine;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.cluster.Membership;
import dev.cetera.disk.FakeDisk;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.node.Progress;
import dev.cetera.node.SnapshotSource;
import dev.cetera.node.engine.SteppedEngine.Kept;
import dev.cetera.node.request.LocalNode;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.NodeLimits;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Role;
import dev.cetera.token.SimpleTokenProvider;
import dev.cetera.version.Releases;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Members connected by an in-memory network. All run on the test's thread and advance only through [#settle] and
/// [#pass]. Confined to the test thread.
public final class InMemoryCluster implements AutoCloseable {
    /// A member, running or not.
    public final class One {
        public final String name;
        public final String peerUrl;
        public FakeDisk disk = new FakeDisk(1);
        public MemberConfig config;
        public UnaryOperator<String> resolve = UnaryOperator.identity();

        public @Nullable Engine engine;

        int published;
        int removed;
        public boolean paused;
        final List<Changes> changed = new ArrayList<>();

        /// Runs while each change is being applied.
        Runnable meanwhile = () -> {};

        final List<Long> restartedAt = new ArrayList<>();
        LogLimits logLimits = LogLimits.DEFAULTS.withCatchUpEntries(10);
        NodeLimits sizes = NodeLimits.DEFAULTS;
        WalOptions walOptions = new WalOptions(20_000);

        /// The loops that are not run.
        public final Set<Engine.Stage> stuck = new HashSet<>();

        public final List<Throwable> fatal = new ArrayList<>();
        final List<Membership> told = new ArrayList<>();
        public final List<dev.cetera.cluster.Member> remotes = new ArrayList<>();
        private boolean compactionDue;

        /// While true, its compactions make no progress.
        boolean compactionsHeld;

        One(String name, String initialCluster) {
            this.name = name;
            this.peerUrl = "http://" + name + ":2380";
            this.config = SteppedEngine.Settings.DEFAULTS
                    .withInitialCluster(initialCluster)
                    .config(name, peerUrl);
        }

        public Engine engine() {
            return Objects.requireNonNull(engine, "not running");
        }

        public MemberState state() {
            return engine().state();
        }

        /// The member's operations, with blocking work on the test's thread.
        public Node node() {
            return new LocalNode(engine(), new BlockingExecutor(Runnable::run, fatal::add));
        }

        /// Sets flags for the next start, given as names and values in turn.
        public void configure(String... flags) {
            for (int i = 0; i < flags.length; i += 2) {
                config = config.withSettings(config.settings().with(flags[i], flags[i + 1]));
            }
        }

        public void start() throws IOException {
            engine = Engine.open(
                    disk,
                    config,
                    new ChangeListener() {
                        @Override
                        public void accept(Changes changes) {
                            changed.add(changes);
                            meanwhile.run();
                        }

                        @Override
                        public void restart(long revision) {
                            restartedAt.add(revision);
                        }
                    },
                    NodeEnvironment.of(
                                    time, new Wire(this), peerClient, new Metrics(Metrics.Detail.BASIC), 1, fatal::add)
                            .withResolve(resolve)
                            .withWalOptions(walOptions)
                            .withLogLimits(logLimits)
                            .withSizes(sizes)
                            .withTokens(new SimpleTokenProvider(Long.MAX_VALUE / 4, time::nanos, new Random(1)))
                            .withContinueSoon(_ -> compactionDue = true)
                            .withPublished(() -> published++)
                            .withRemoved(() -> removed++));
            published = 0;
        }

        public void kill() {
            engine = null;
            disk = disk.crash();
        }

        /// Stops cleanly.
        public void stop() throws IOException {
            engine().shutdown().rejectRequests();
            engine().close();
            engine = null;
        }

        public long id() {
            return engine().state().memberId();
        }

        public boolean leads() {
            return engine != null && engine.state().status().role() == Role.LEADER;
        }

        public Kept<Outcome<?>> put(String key, String value) {
            return propose(SteppedEngine.put(key, value, 0));
        }

        public Kept<Outcome<?>> propose(InternalRaftRequest.Builder request) {
            var kept = new Kept<Outcome<?>>();
            engine().proposer().propose(request, kept);
            return kept;
        }

        public Kept<Long> linearize() {
            var kept = new Kept<Long>();
            engine().consensus().linearize(kept);
            return kept;
        }

        public @Nullable String get(String key) throws IOException {
            var query = RangeQuery.between(key.getBytes(StandardCharsets.UTF_8), new byte[0]);
            if (!(engine().machine().store().range(query) instanceof Outcome.Done<RangeResult>(var found))) {
                throw new AssertionError("the newest revision can't be read");
            }
            return found.kvs().isEmpty()
                    ? null
                    : new String(found.kvs().getFirst().value(), StandardCharsets.UTF_8);
        }

        /// Returns the version of a key, or 0 if it does not exist.
        long versionOf(String key) throws IOException {
            var query = RangeQuery.between(key.getBytes(StandardCharsets.UTF_8), new byte[0]);
            if (!(engine().machine().store().range(query) instanceof Outcome.Done<RangeResult>(var found))) {
                throw new AssertionError("the newest revision can't be read");
            }
            return found.kvs().isEmpty()
                    ? 0
                    : KeyValue.parseFrom(found.kvs().getFirst().encoded()).getVersion();
        }

        public boolean turn() throws Exception {
            if (engine == null || paused) {
                return false;
            }
            boolean moved = false;
            for (var stage : Engine.Stage.values()) {
                moved |= !stuck.contains(stage) && engine.turn(stage);
            }
            if (compactionDue && !compactionsHeld) {
                compactionDue = false;
                engine.timers().continueCompaction();
                moved = true;
            }
            return moved;
        }
    }

    /// Queues one member's messages until they are delivered.
    private final class Wire implements RaftTransport {
        private final One from;

        Wire(One from) {
            this.from = from;
        }

        @Override
        public void send(List<dev.cetera.raft.Message> messages) {
            messages.forEach(message -> underway.add(new Sent(from, message)));
        }

        @Override
        public void sendSnapshot(OutgoingSnapshot snapshot) {
            databases.add(new SentDatabase(from, snapshot));
        }

        @Override
        public void members(Membership now) {
            from.told.add(now);
        }

        @Override
        public void remotes(List<dev.cetera.cluster.Member> others) {
            from.remotes.addAll(others);
        }

        @Override
        public boolean receivesFrom(long member) {
            var other = byId(member);
            return other != null && passes.test(new Way(other, from));
        }

        @Override
        public OptionalLong activeSince(long member) {
            var other = byId(member);
            return other != null && other.engine != null && passes.test(new Way(from, other))
                    ? OptionalLong.of(connectedNanos)
                    : OptionalLong.empty();
        }
    }

    private record SentDatabase(One from, OutgoingSnapshot snapshot) {}

    private record Sent(One from, dev.cetera.raft.Message message) {}

    /// From one member to another.
    record Way(One from, One to) {}

    public static final class OwnTime implements TimeSource {
        private long nanos = 1_000_000_000_000L;

        @Override
        public long nanos() {
            return nanos;
        }

        void advance(long millis) {
            nanos += millis * 1_000_000;
        }

        @Override
        public long unixNanos() {
            return 1_700_000_000_000_000_000L + nanos;
        }

        /// Time that no member notices until its next tick.
        public void skip(long millis) {
            nanos += millis * 1_000_000;
        }
    }

    public final OwnTime time = new OwnTime();
    public final Map<String, One> all = new LinkedHashMap<>();
    private final List<Sent> underway = new ArrayList<>();
    private final ArrayDeque<SentDatabase> databases = new ArrayDeque<>();

    /// Databases that were delivered.
    int databasesDelivered;

    /// The number of next snapshots to drop.
    int databasesLost;

    /// While true, snapshots stay in flight.
    boolean databasesHeld;
    private long connectedNanos = time.nanos();

    /// Selects the links that deliver messages.
    private Predicate<Way> passes = _ -> true;

    /// Maps each message to those that are delivered in its place, possibly none.
    public UnaryOperator<List<dev.cetera.raft.Message>> weather = messages -> messages;

    /// The cluster version that members report.
    public String clusterVersion = "3.3.0";

    /// The release that every member reports.
    public String release = "3.3.27";

    /// The program that every member reports; empty for etcd.
    public String program = "";

    /// Whether members report their own versions instead of the ones above.
    boolean reportsTruly;

    /// The members that respond to a request for their version.
    public Predicate<One> reportsVersion = _ -> true;

    /// By member ID, the etcd releases that are reported instead of a member's own.
    final Map<Long, String> fixedReleases = new LinkedHashMap<>();

    public final PeerClient peerClient = new Questions();

    /// The members that respond to peer requests.
    public Predicate<One> asking = _ -> true;

    /// Whether version requests to stopped members hang instead of failing.
    boolean silence;

    /// The number of peer requests about leases.
    public int questions;

    int progressRequests;

    /// Creates the initial members of a new cluster, without starting them.
    public InMemoryCluster(String... names) {
        var cluster = java.util.Arrays.stream(names)
                .map(name -> name + "=http://" + name + ":2380")
                .collect(java.util.stream.Collectors.joining(","));
        for (var name : names) {
            all.put(name, new One(name, cluster));
        }
    }

    /// A cluster that has a leader.
    public static InMemoryCluster started(String... names) throws Exception {
        var inMemoryCluster = new InMemoryCluster(names);
        for (var one : inMemoryCluster.all.values()) {
            one.start();
        }
        inMemoryCluster.untilLed();
        return inMemoryCluster;
    }

    /// A cluster of a release such as `3.6` that has a leader.
    ///
    /// @param flags names and values in turn
    public static InMemoryCluster startedAt(String release, List<String> names, String... flags) throws Exception {
        var cluster = new InMemoryCluster(names.toArray(String[]::new));
        cluster.release = Objects.requireNonNull(Releases.named(release)).text();
        cluster.clusterVersion = release + ".0";
        for (var one : cluster.all.values()) {
            one.configure("initial-cluster-release", release);
            one.configure(flags);
            one.start();
        }
        cluster.untilLed();
        return cluster;
    }

    public One one(String name) {
        return Objects.requireNonNull(all.get(name), name);
    }

    public One add(String name, String initialCluster) {
        var one = new One(name, initialCluster);
        all.put(name, one);
        return one;
    }

    private @Nullable One byId(long id) {
        for (var one : all.values()) {
            if (one.engine != null && one.engine.state().memberId() == id) {
                return one;
            }
        }
        return null;
    }

    private List<One> leaders() {
        return all.values().stream().filter(One::leads).toList();
    }

    /// Returns the leader with the highest term.
    public One leader() {
        return leaders().stream()
                .max(java.util.Comparator.comparingLong(
                        one -> one.state().status().term()))
                .orElseThrow(() -> new AssertionError("nobody leads"));
    }

    public One follower() {
        var leader = leader();
        return all.values().stream()
                .filter(one -> one.engine != null && one != leader)
                .findFirst()
                .orElseThrow(() -> new AssertionError("nobody follows"));
    }

    /// Advances time until every running member has published itself.
    public void untilLed() throws Exception {
        for (int i = 0; i < 100; i++) {
            if (all.values().stream().allMatch(one -> one.engine == null || one.published > 0)) {
                return;
            }
            pass(100);
        }
        throw new AssertionError("no leader after 10 s");
    }

    void passOnly(Predicate<Way> ways) {
        passes = ways;
        connectedNanos = time.nanos();
    }

    public void cutOff(One... some) {
        var apart = Set.of(some);
        passOnly(way -> apart.contains(way.from()) == apart.contains(way.to()));
    }

    public void heal() {
        passOnly(_ -> true);
    }

    /// Lets time pass in ticks.
    public void pass(long millis) throws Exception {
        for (long passed = 0; passed < millis; passed += 100) {
            time.nanos += 100_000_000;
            for (var one : all.values()) {
                if (one.engine != null && !one.paused) {
                    one.engine.timers().tick();
                    if ((time.nanos / 100_000_000) % 5 == 0) {
                        one.engine.timers().sweep();
                    }
                }
            }
            settle();
        }
    }

    /// Runs the loops and delivers messages until all are idle.
    public void settle() throws Exception {
        while (turnOnce()) {
            // until nothing has moved
        }
    }

    /// If not null, receives the snapshots instead of their addressees.
    @Nullable
    Interceptor intercept;

    interface Interceptor {
        void sees(OutgoingSnapshot snapshot) throws IOException;
    }

    private void deliver(SentDatabase sent) throws IOException {
        if (intercept != null) {
            try (var _ = sent.snapshot().database()) {
                intercept.sees(sent.snapshot());
            }
            return;
        }
        var message = sent.snapshot().message();
        var to = byId(message.to());
        boolean arrived = false;
        try (var database = sent.snapshot().database()) {
            if (databasesLost > 0) {
                databasesLost--;
            } else if (to != null && passes.test(new Way(sent.from(), to))) {
                receive(to.engine(), message, database);
                arrived = true;
                databasesDelivered++;
            }
        }
        if (sent.from().engine != null) {
            sent.from().engine().receiver().snapshotDelivered(message.to(), arrived);
        }
    }

    static void receive(Engine engine, dev.cetera.raft.Message.InstallSnapshot message, SnapshotSource database)
            throws IOException {
        try (var inlet = engine.receiver().receiveSnapshot(message)) {
            var piece = java.nio.ByteBuffer.allocate(10_000);
            while (database.read(piece) > 0) {
                inlet.write(piece.flip());
                piece.clear();
            }
            inlet.finish();
        }
    }

    /// Delivers the messages in flight, and runs one batch of every loop.
    boolean turnOnce() throws Exception {
        boolean moved = deliver();
        for (var one : all.values()) {
            moved |= one.turn();
        }
        return moved;
    }

    private boolean deliver() throws IOException {
        boolean moved = !(databases.isEmpty() || databasesHeld);
        while (!databases.isEmpty() && !databasesHeld) {
            deliver(databases.remove());
        }
        var sentBefore = List.copyOf(underway);
        underway.clear();
        for (var sent : sentBefore) {
            for (var message : weather.apply(List.of(sent.message()))) {
                var to = byId(message.to());
                if (to != null && passes.test(new Way(sent.from(), to))) {
                    boolean _ = to.engine().receiver().receive(message);
                } else if (sent.from().engine != null) {
                    sent.from().engine().receiver().unreachable(message.to());
                }
            }
        }
        return moved || !sentBefore.isEmpty();
    }

    /// Serves peer requests from the target member's state.
    private final class Questions implements PeerClient {
        private <T> CompletableFuture<T> nobody() {
            return CompletableFuture.failedFuture(new PeerException("nobody answers"));
        }

        @Override
        public CompletableFuture<Versions> versions(dev.cetera.cluster.Member member) {
            var one = byId(member.id());
            if (one == null || !reportsVersion.test(one)) {
                return silence ? new CompletableFuture<>() : nobody();
            }
            if (reportsTruly) {
                var own = one.state().versions();
                var fixed = fixedReleases.get(member.id());
                return CompletableFuture.completedFuture(
                        fixed != null ? new Versions(fixed, own.cluster()) : own.withProgram(program));
            }
            return CompletableFuture.completedFuture(new Versions(release, clusterVersion, program));
        }

        @Override
        public CompletableFuture<Progress> progress(dev.cetera.cluster.Member member) {
            progressRequests++;
            var one = reachable(member);
            return one == null
                    ? nobody()
                    : CompletableFuture.completedFuture(one.state().progress());
        }

        @Override
        public CompletableFuture<ClusterView> members(String peerUrl) {
            for (var one : all.values()) {
                if (one.engine != null && one.peerUrl.equals(peerUrl)) {
                    return CompletableFuture.completedFuture(new ClusterView(
                            one.state().clusterId(), one.state().membership().members()));
                }
            }
            return nobody();
        }

        @Override
        public CompletableFuture<Long> renew(dev.cetera.cluster.Member leader, long lease) {
            questions++;
            var one = reachable(leader);
            if (one == null) {
                return nobody();
            }
            var renewed = new CompletableFuture<Long>();
            one.engine().tasks().renewAsPrimary(lease, Told.by(renewed::complete, renewed));
            return renewed;
        }

        @Override
        public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(
                dev.cetera.cluster.Member leader, LeaseTimeToLiveRequest request) {
            questions++;
            var one = reachable(leader);
            return one == null
                    ? nobody()
                    : answered(
                            one,
                            callback -> callback.done(
                                    one.engine().tasks().leaseKeeper().timeToLiveHere(request)));
        }

        @Override
        public CompletableFuture<List<dev.cetera.cluster.Member>> promote(
                dev.cetera.cluster.Member leader, long learner, @Nullable String token) {
            var one = reachable(leader);
            if (one == null) {
                return nobody();
            }
            var promoted = new CompletableFuture<List<dev.cetera.cluster.Member>>();
            one.node().promoteAsLeader(learner, token, Told.by(promoted::complete, promoted));
            return promoted;
        }

        private @Nullable One reachable(dev.cetera.cluster.Member member) {
            var one = byId(member.id());
            return one == null || !asking.test(one) ? null : one;
        }

        private <T> CompletableFuture<T> answered(One one, Consumer<Callback<T>> asked) {
            var future = new CompletableFuture<T>();
            var answer = Told.by(future::complete, future);
            one.engine().tasks().caughtUp(Told.by(_ -> asked.accept(answer), future));
            return future;
        }

        @Override
        public CompletableFuture<HashKVResponse> hashKv(dev.cetera.cluster.Member member, long revision) {
            return nobody();
        }
    }

    /// Passes the result of a peer request to a future.
    private record Told<T>(Consumer<T> then, CompletableFuture<?> refused) implements Callback<T> {
        static <T> Told<T> by(Consumer<T> then, CompletableFuture<?> refused) {
            return new Told<>(then, refused);
        }

        @Override
        public void done(T value) {
            then.accept(value);
        }

        @Override
        public void refused(Refusal why) {
            refused.completeExceptionally(new PeerException(why.text(), why));
        }
    }

    @Override
    public void close() throws IOException {
        for (var one : all.values()) {
            if (one.engine != null) {
                one.stop();
            }
        }
    }
}
