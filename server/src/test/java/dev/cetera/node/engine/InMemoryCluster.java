package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.cluster.UrlResolver;
import dev.cetera.config.Clustering;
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
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.Node;
import dev.cetera.node.Progress;
import dev.cetera.node.SnapshotSource;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.node.integrity.HashCheck;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Members connected by an in-memory network. All run on the test's thread and advance only through [#runUntilIdle] and
/// [#advanceTime]. Confined to the test thread.
public final class InMemoryCluster implements AutoCloseable {
    /// A member, running or not.
    public final class TestMember {
        public final String name;
        public final String peerUrl;
        public FakeDisk disk = new FakeDisk(1);
        public MemberConfig config;
        public UrlResolver resolve = UrlResolver.NONE;

        public @Nullable Engine engine;

        public int publishCount;
        int removalCount;
        public boolean paused;
        final List<Changes> appliedChanges = new ArrayList<>();

        /// Runs while each change is being applied.
        Runnable onChange = () -> {};

        final List<Long> restartRevisions = new ArrayList<>();
        LogLimits logLimits = LogLimits.DEFAULTS.withCatchUpEntries(10);
        NodeLimits limits = NodeLimits.DEFAULTS;
        WalOptions walOptions = new WalOptions(20_000);

        /// The loops that are not run.
        public final Set<Engine.Stage> stalledStages = new HashSet<>();

        public final List<Throwable> fatalErrors = new ArrayList<>();
        final List<Membership> membershipUpdates = new ArrayList<>();
        public final List<Member> remotes = new ArrayList<>();

        /// The members whose messages have arrived since its start, as their requests name their URLs.
        private final Set<Member> callers = new LinkedHashSet<>();

        private boolean compactionDue;

        /// While true, its compactions make no progress.
        boolean compactionsPaused;

        /// If not null, replaces the policy that follows from the flags at the next start.
        HashCheck.@Nullable Policy hashPolicy;

        private Runnable hashCheck = () -> {};

        TestMember(String name, String initialCluster) {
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
            return new LocalNode(engine(), new BlockingExecutor(Runnable::run, fatalErrors::add));
        }

        /// Sets flags for the next start, given as names and values in turn.
        public void configure(String... flags) {
            for (int i = 0; i < flags.length; i += 2) {
                config = config.withSettings(config.settings().with(flags[i], flags[i + 1]));
            }
        }

        public void start() throws IOException {
            callers.clear();
            engine = Engine.open(
                    disk,
                    config,
                    new ChangeListener() {
                        @Override
                        public void accept(Changes changes) {
                            appliedChanges.add(changes);
                            onChange.run();
                        }

                        @Override
                        public void onResync(long revision) {
                            restartRevisions.add(revision);
                        }
                    },
                    NodeEnvironment.of(
                                    time,
                                    new InMemoryTransport(this),
                                    peerClient,
                                    new Metrics(Metrics.Detail.BASIC),
                                    1,
                                    fatalErrors::add)
                            .withUrlResolver(resolve)
                            .withWalOptions(walOptions)
                            .withLogLimits(logLimits)
                            .withLimits(limits)
                            .withTokens(new SimpleTokenProvider(Long.MAX_VALUE / 4, time::nanos, new Random(1)))
                            .withCompactionScheduler(_ -> compactionDue = true)
                            .withOnPublished(() -> publishCount++)
                            .withOnRemoved(() -> removalCount++));
            engine.failover()
                    .barrier()
                    .waitByRunning(() -> engine().runBatch(Engine.Stage.WAL) || engine().runBatch(Engine.Stage.RAFT));
            hashCheck = engine.newHashCheck(
                    new BlockingExecutor(Runnable::run, fatalErrors::add),
                    hashPolicy == null ? HashCheck.Policy.of(config) : hashPolicy)::tick;
            publishCount = 0;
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

        private Member asCaller() {
            return Member.of(id(), List.of(peerUrl), "");
        }

        public boolean isLeader() {
            return engine != null && engine.state().status().role() == Role.LEADER;
        }

        public RecordingCallback<Outcome<?>> put(String key, String value) {
            return propose(SteppedEngine.put(key, value, 0));
        }

        public RecordingCallback<Outcome<?>> propose(InternalRaftRequest.Builder request) {
            var callback = new RecordingCallback<Outcome<?>>();
            engine().proposer().propose(request, callback);
            return callback;
        }

        public RecordingCallback<Long> linearize() {
            var callback = new RecordingCallback<Long>();
            engine().consensus().linearize(callback);
            return callback;
        }

        public @Nullable String get(String key) throws IOException {
            var query = RangeQuery.between(key.getBytes(StandardCharsets.UTF_8), new byte[0]);
            if (!(engine().machine().store().range(query) instanceof Outcome.Success<RangeResult>(var result))) {
                throw new AssertionError("the newest revision can't be read");
            }
            return result.kvs().isEmpty()
                    ? null
                    : new String(result.kvs().getFirst().value(), StandardCharsets.UTF_8);
        }

        /// Returns the version of a key, or 0 if it does not exist.
        long versionOf(String key) throws IOException {
            var query = RangeQuery.between(key.getBytes(StandardCharsets.UTF_8), new byte[0]);
            if (!(engine().machine().store().range(query) instanceof Outcome.Success<RangeResult>(var result))) {
                throw new AssertionError("the newest revision can't be read");
            }
            return result.kvs().isEmpty()
                    ? 0
                    : KeyValue.parseFrom(result.kvs().getFirst().encoded()).getVersion();
        }

        public boolean runBatches() throws Exception {
            if (engine == null || paused) {
                return false;
            }
            boolean progressed = false;
            for (var stage : Engine.Stage.values()) {
                progressed |= !stalledStages.contains(stage) && engine.runBatch(stage);
            }
            if (compactionDue && !compactionsPaused) {
                compactionDue = false;
                engine.timers().continueCompaction();
                progressed = true;
            }
            return progressed;
        }
    }

    /// Queues one member's messages until they are delivered.
    private final class InMemoryTransport implements RaftTransport {
        private final TestMember from;

        InMemoryTransport(TestMember from) {
            this.from = from;
        }

        @Override
        public void send(List<dev.cetera.raft.Message> messages) {
            messages.forEach(message -> inFlight.add(new SentMessage(from, message)));
        }

        @Override
        public void sendSnapshot(OutgoingSnapshot snapshot) {
            snapshotsInFlight.add(new SentSnapshot(from, snapshot));
        }

        @Override
        public void updateMembers(Membership membership) {
            from.membershipUpdates.add(membership);
        }

        @Override
        public void addRemotes(List<Member> others) {
            from.remotes.addAll(others);
        }

        @Override
        public List<Member> knownRemotes() {
            var unlisted = from.callers.stream()
                    .filter(caller -> from.state().membership().member(caller.id()) == null);
            return Stream.concat(from.remotes.stream(), unlisted).toList();
        }

        @Override
        public List<Member> earlyCallers(long clusterId, long memberId) {
            return members.values().stream()
                    .filter(other -> callsEarly && other.engine != null)
                    .map(TestMember::asCaller)
                    .toList();
        }

        @Override
        public boolean supportsFailover(long member) {
            return announcesFailover;
        }

        @Override
        public boolean receivesFrom(long member) {
            var other = byId(member);
            return other != null && isLinkOpen.test(new Link(other, from)) && canConnect.test(new Link(from, other));
        }

        @Override
        public OptionalLong activeSince(long member) {
            var other = byId(member);
            return other != null && other.engine != null && isLinkOpen.test(new Link(from, other))
                    ? OptionalLong.of(connectedNanos)
                    : OptionalLong.empty();
        }
    }

    private record SentSnapshot(TestMember from, OutgoingSnapshot snapshot) {}

    private record SentMessage(TestMember from, dev.cetera.raft.Message message) {}

    /// From one member to another.
    record Link(TestMember from, TestMember to) {}

    public static final class ManualClock implements TimeSource {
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
        public void advanceWithoutTick(long millis) {
            nanos += millis * 1_000_000;
        }
    }

    public final ManualClock time = new ManualClock();
    public final Map<String, TestMember> members = new LinkedHashMap<>();
    private final List<SentMessage> inFlight = new ArrayList<>();
    private final ArrayDeque<SentSnapshot> snapshotsInFlight = new ArrayDeque<>();

    /// Whether members announce the failover extensions to each other.
    boolean announcesFailover;

    /// Whether the running members have dialled a member by the time that it opens its directory.
    boolean callsEarly;

    /// Databases that were delivered.
    int snapshotsDelivered;

    /// The number of next snapshots to drop.
    int snapshotsToDrop;

    /// While true, snapshots stay in flight.
    boolean snapshotsPaused;
    private long connectedNanos = time.nanos();

    /// Selects the links that deliver messages.
    private Predicate<Link> isLinkOpen = _ -> true;

    /// Whether a member can connect to another's peer URL. If not, messages still pass on the other's connections.
    Predicate<Link> canConnect = _ -> true;

    /// Maps each message to those that are delivered in its place, possibly none.
    public UnaryOperator<List<dev.cetera.raft.Message>> messageFilter = messages -> messages;

    /// The cluster version that members report.
    public String clusterVersion = "3.3.0";

    /// The release that every member reports.
    public String release = "3.3.27";

    /// The program that every member reports; empty for etcd.
    public String program = "";

    /// Whether members report their own versions instead of the ones above.
    boolean reportsOwnVersions;

    /// The members that respond to a request for their version.
    public Predicate<TestMember> reportsVersion = _ -> true;

    /// By member ID, the etcd releases that are reported instead of a member's own.
    final Map<Long, String> releaseOverrides = new LinkedHashMap<>();

    public final PeerClient peerClient = new InMemoryPeerClient();

    /// The members that respond to peer requests.
    public Predicate<TestMember> respondsToPeers = _ -> true;

    /// The members that respond to a request for their member list.
    public Predicate<TestMember> listsMembers = _ -> true;

    /// By peer URL, the responses to a request for a report.
    public final Map<String, MemberReport> reports = new LinkedHashMap<>();

    /// The URLs that accept connections although they serve no report.
    public final Set<String> listeningUrls = new HashSet<>();

    /// Whether version requests to stopped members hang instead of failing.
    boolean versionRequestsHang;

    /// The number of peer requests about leases.
    public int leaseRequests;

    /// Maps a member's report of a lease to its response.
    public UnaryOperator<LeaseTimeToLiveResponse> alterTimeToLive = response -> response;

    int progressRequests;

    /// The addressee of each request for a hash.
    final List<TestMember> hashRequests = new ArrayList<>();

    /// Maps a member's hash to the one in its response.
    IntUnaryOperator alterHash = hash -> hash;

    /// Creates the initial members of a new cluster, without starting them.
    public InMemoryCluster(String... names) {
        var cluster = java.util.Arrays.stream(names)
                .map(name -> name + "=http://" + name + ":2380")
                .collect(Collectors.joining(","));
        for (var name : names) {
            members.put(name, new TestMember(name, cluster));
        }
    }

    /// A cluster that has a leader.
    public static InMemoryCluster started(String... names) throws Exception {
        var inMemoryCluster = new InMemoryCluster(names);
        for (var testMember : inMemoryCluster.members.values()) {
            testMember.start();
        }
        inMemoryCluster.awaitReady();
        return inMemoryCluster;
    }

    /// A cluster of a release such as `3.6` that has a leader.
    ///
    /// @param flags names and values in turn
    public static InMemoryCluster startedAt(String release, List<String> names, String... flags) throws Exception {
        var cluster = new InMemoryCluster(names.toArray(String[]::new));
        cluster.release = Objects.requireNonNull(Releases.byName(release)).text();
        cluster.clusterVersion = release + ".0";
        for (var testMember : cluster.members.values()) {
            testMember.configure("initial-cluster-release", release);
            testMember.configure(flags);
            testMember.start();
        }
        cluster.awaitReady();
        return cluster;
    }

    public TestMember member(String name) {
        return Objects.requireNonNull(members.get(name), name);
    }

    public TestMember add(String name, String initialCluster) {
        var testMember = new TestMember(name, initialCluster);
        members.put(name, testMember);
        return testMember;
    }

    /// Adds a voter to the cluster of the leader, and waits until it serves.
    public TestMember join(String name) throws Exception {
        advanceTime(6_000); // a change of members needs connections of five seconds
        var leader = leader();
        var url = "http://" + name + ":2380";
        var initialCluster = leader.state().membership().members().stream()
                .map(member -> member.name() + "=" + member.peerUrls().getFirst() + ",")
                .collect(Collectors.joining("", "", name + "=" + url));
        leader.node().memberAdd(MemberAddRequest.newBuilder().addPeerURLs(url).build(), Callback.noop());
        advanceTime(200);
        var added = add(name, initialCluster);
        added.config = added.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
        added.start();
        awaitReady();
        return added;
    }

    /// Puts a key with the value `value` at the leader, and checks that the write is acknowledged.
    public void write(String key) throws Exception {
        var put = leader().put(key, "value");
        advanceTime(200);
        assertThat(put.values).hasSize(1);
    }

    /// Checks that no member leads for ten election timeouts.
    public void assertNoLeader() throws Exception {
        for (int i = 0; i < 100; i++) {
            advanceTime(100);
            assertThat(leaders()).isEmpty();
        }
    }

    private @Nullable TestMember byId(long id) {
        for (var testMember : members.values()) {
            if (testMember.engine != null && testMember.engine.state().memberId() == id) {
                return testMember;
            }
        }
        return null;
    }

    private List<TestMember> leaders() {
        return members.values().stream().filter(TestMember::isLeader).toList();
    }

    /// Returns the leader with the highest term.
    public TestMember leader() {
        return leaders().stream()
                .max(java.util.Comparator.comparingLong(
                        testMember -> testMember.state().status().term()))
                .orElseThrow(() -> new AssertionError("nobody leads"));
    }

    public TestMember follower() {
        var leader = leader();
        return members.values().stream()
                .filter(testMember -> testMember.engine != null && testMember != leader)
                .findFirst()
                .orElseThrow(() -> new AssertionError("nobody follows"));
    }

    /// Advances time until every running member has published itself.
    public void awaitReady() throws Exception {
        for (int i = 0; i < 100; i++) {
            if (members.values().stream()
                    .allMatch(testMember -> testMember.engine == null || testMember.publishCount > 0)) {
                return;
            }
            advanceTime(100);
        }
        throw new AssertionError("no leader after 10 s");
    }

    void allowLinks(Predicate<Link> isOpen) {
        isLinkOpen = isOpen;
        connectedNanos = time.nanos();
    }

    public void partition(TestMember... isolatedMembers) {
        var isolated = Set.of(isolatedMembers);
        allowLinks(link -> isolated.contains(link.from()) == isolated.contains(link.to()));
    }

    public void heal() {
        allowLinks(_ -> true);
    }

    /// Lets time pass in ticks.
    public void advanceTime(long millis) throws Exception {
        for (long elapsedMillis = 0; elapsedMillis < millis; elapsedMillis += 100) {
            time.nanos += 100_000_000;
            for (var testMember : members.values()) {
                if (testMember.engine != null && !testMember.paused) {
                    testMember.engine.timers().tick();
                    if ((time.nanos / 100_000_000) % 5 == 0) {
                        testMember.engine.timers().sweep();
                        testMember.hashCheck.run();
                    }
                }
            }
            runUntilIdle();
        }
    }

    /// Runs the loops and delivers messages until all are idle.
    public void runUntilIdle() throws Exception {
        while (runOnce()) {
            // until nothing has moved
        }
    }

    /// If not null, receives the snapshots instead of their addressees.
    @Nullable
    SnapshotInterceptor snapshotInterceptor;

    interface SnapshotInterceptor {
        void onSnapshot(OutgoingSnapshot snapshot) throws IOException;
    }

    private void deliver(SentSnapshot sent) throws IOException {
        if (snapshotInterceptor != null) {
            try (var _ = sent.snapshot().database()) {
                snapshotInterceptor.onSnapshot(sent.snapshot());
            }
            return;
        }
        var message = sent.snapshot().message();
        var to = byId(message.to());
        boolean delivered = false;
        try (var database = sent.snapshot().database()) {
            if (snapshotsToDrop > 0) {
                snapshotsToDrop--;
            } else if (to != null && isLinkOpen.test(new Link(sent.from(), to))) {
                receive(to.engine(), message, database);
                delivered = true;
                snapshotsDelivered++;
            }
        }
        if (sent.from().engine != null) {
            sent.from().engine().receiver().snapshotDelivered(message.to(), delivered);
        }
    }

    static void receive(Engine engine, dev.cetera.raft.Message.InstallSnapshot message, SnapshotSource database)
            throws IOException {
        try (var sink = engine.receiver().receiveSnapshot(message)) {
            var chunk = java.nio.ByteBuffer.allocate(10_000);
            while (database.read(chunk) > 0) {
                sink.write(chunk.flip());
                chunk.clear();
            }
            sink.finish();
        }
    }

    /// Delivers the messages in flight, and runs one batch of every loop.
    boolean runOnce() throws Exception {
        boolean progressed = deliver();
        for (var testMember : members.values()) {
            progressed |= testMember.runBatches();
        }
        return progressed;
    }

    private boolean deliver() throws IOException {
        boolean progressed = !(snapshotsInFlight.isEmpty() || snapshotsPaused);
        while (!snapshotsInFlight.isEmpty() && !snapshotsPaused) {
            deliver(snapshotsInFlight.remove());
        }
        var batch = List.copyOf(inFlight);
        inFlight.clear();
        for (var sent : batch) {
            for (var message : messageFilter.apply(List.of(sent.message()))) {
                var to = byId(message.to());
                if (to != null && isLinkOpen.test(new Link(sent.from(), to))) {
                    if (sent.from().engine != null) {
                        to.callers.add(sent.from().asCaller());
                    }
                    boolean _ = to.engine().receiver().receive(message);
                } else if (sent.from().engine != null) {
                    sent.from().engine().receiver().unreachable(message.to());
                }
            }
        }
        return progressed || !batch.isEmpty();
    }

    /// Serves peer requests from the target member's state.
    private final class InMemoryPeerClient implements PeerClient {
        private <T> CompletableFuture<T> noResponse() {
            return CompletableFuture.failedFuture(new PeerException("nobody answers"));
        }

        @Override
        public CompletableFuture<Versions> versions(Member member) {
            var testMember = byId(member.id());
            if (testMember == null || !reportsVersion.test(testMember)) {
                return versionRequestsHang ? new CompletableFuture<>() : noResponse();
            }
            if (reportsOwnVersions) {
                var ownVersions = testMember.state().versions();
                var override = releaseOverrides.get(member.id());
                return CompletableFuture.completedFuture(
                        override != null
                                ? new Versions(override, ownVersions.cluster())
                                : ownVersions.withProgram(program));
            }
            return CompletableFuture.completedFuture(new Versions(release, clusterVersion, program));
        }

        @Override
        public CompletableFuture<Progress> progress(Member member) {
            progressRequests++;
            var testMember = reachable(member);
            return testMember == null
                    ? noResponse()
                    : CompletableFuture.completedFuture(testMember.state().progress());
        }

        @Override
        public CompletableFuture<MemberReport> report(String peerUrl) {
            var report = reports.get(peerUrl);
            return report == null ? noResponse() : CompletableFuture.completedFuture(report);
        }

        @Override
        public CompletableFuture<Boolean> isListening(String url) {
            return CompletableFuture.completedFuture(listeningUrls.contains(url));
        }

        @Override
        public CompletableFuture<ClusterView> members(String peerUrl) {
            for (var testMember : members.values()) {
                if (testMember.engine != null && testMember.peerUrl.equals(peerUrl) && listsMembers.test(testMember)) {
                    return CompletableFuture.completedFuture(new ClusterView(
                            testMember.state().clusterId(),
                            testMember.state().membership().members()));
                }
            }
            return noResponse();
        }

        @Override
        public CompletableFuture<Boolean> hasRemoved(String peerUrl, long memberId) {
            return members.values().stream()
                    .filter(member -> member.engine != null && member.peerUrl.equals(peerUrl))
                    .findFirst()
                    .map(member -> CompletableFuture.completedFuture(
                            member.state().membership().isRemoved(memberId)))
                    .orElseGet(this::noResponse);
        }

        @Override
        public CompletableFuture<Long> renew(Member leader, long leaseId, ForwarderTerm forwarder) {
            leaseRequests++;
            var testMember = reachable(leader);
            if (testMember == null) {
                return noResponse();
            }
            var future = new CompletableFuture<Long>();
            testMember.engine().tasks().renewAsPrimary(leaseId, forwarder, FutureCallback.of(future::complete, future));
            return future;
        }

        @Override
        public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request) {
            leaseRequests++;
            var testMember = reachable(leader);
            if (testMember == null) {
                return noResponse();
            }
            var router = testMember.engine().tasks().leaseRouter();
            CompletableFuture<LeaseTimeToLiveResponse> response =
                    afterCatchUp(testMember, callback -> router.localTimeToLive(request, callback));
            return response.thenApply(alterTimeToLive);
        }

        @Override
        public CompletableFuture<List<Member>> promote(Member leader, long learner, @Nullable String token) {
            var testMember = reachable(leader);
            if (testMember == null) {
                return noResponse();
            }
            var future = new CompletableFuture<List<Member>>();
            testMember.node().promoteAsLeader(learner, token, FutureCallback.of(future::complete, future));
            return future;
        }

        private @Nullable TestMember reachable(Member member) {
            var testMember = byId(member.id());
            return testMember == null || !respondsToPeers.test(testMember) ? null : testMember;
        }

        private <T> CompletableFuture<T> afterCatchUp(TestMember testMember, Consumer<Callback<T>> handler) {
            var future = new CompletableFuture<T>();
            var responseCallback = FutureCallback.of(future::complete, future);
            testMember.engine().tasks().awaitApplied(FutureCallback.of(_ -> handler.accept(responseCallback), future));
            return future;
        }

        @Override
        public CompletableFuture<HashKVResponse> hashKv(Member member, long revision) {
            Optional.ofNullable(byId(member.id())).ifPresent(hashRequests::add);
            var testMember = reachable(member);
            if (testMember == null) {
                return noResponse();
            }
            var node = testMember.node();
            var future = new CompletableFuture<HashKVResponse>();
            node.hashKv(revision, FutureCallback.of(future::complete, future));
            return future.thenApply(hash -> hash.toBuilder()
                    .setHeader(ResponseHeader.newBuilder().setRevision(node.revision()))
                    .setHash(alterHash.applyAsInt(hash.getHash()))
                    .build());
        }
    }

    /// Passes the result of a peer request to a future.
    private record FutureCallback<T>(Consumer<T> onValue, CompletableFuture<?> future) implements Callback<T> {
        static <T> FutureCallback<T> of(Consumer<T> onValue, CompletableFuture<?> future) {
            return new FutureCallback<>(onValue, future);
        }

        @Override
        public void onSuccess(T value) {
            onValue.accept(value);
        }

        @Override
        public void onError(Refusal refusal) {
            future.completeExceptionally(new PeerException(refusal.text(), refusal));
        }
    }

    @Override
    public void close() throws IOException {
        for (var testMember : members.values()) {
            if (testMember.engine != null) {
                testMember.stop();
            }
        }
    }
}
