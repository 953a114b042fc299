package dev.cetera.node.engine;

import dev.cetera.api.Refusal;
import dev.cetera.apply.StateMachine;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.cluster.Membership;
import dev.cetera.config.FeatureGate;
import dev.cetera.config.ReleaseDefaults;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFullException;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import dev.cetera.logs.Log;
import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.node.Callback;
import dev.cetera.node.Progress;
import dev.cetera.node.SortMemory;
import dev.cetera.node.apply.Applier;
import dev.cetera.node.apply.ApplyBackpressure;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.apply.HandoverReadiness;
import dev.cetera.node.apply.MembershipLogger;
import dev.cetera.node.apply.RemovalHandler;
import dev.cetera.node.apply.SnapshotInstaller;
import dev.cetera.node.bootstrap.Bootstrap;
import dev.cetera.node.join.SuccessorCheck;
import dev.cetera.node.lease.LeaderForwarder;
import dev.cetera.node.lease.LeaseRouter;
import dev.cetera.node.raft.DiskStallStepDown;
import dev.cetera.node.raft.InboundMessageFilter;
import dev.cetera.node.raft.InitialTickAdvance;
import dev.cetera.node.raft.LeaderTransfers;
import dev.cetera.node.raft.LinearizableReads;
import dev.cetera.node.raft.NoLeaderNotifier;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.raft.RaftLogger;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.raft.RequestIdGenerator;
import dev.cetera.node.raft.TimeoutClassifier;
import dev.cetera.node.raft.WalReader;
import dev.cetera.node.raft.WalWriter;
import dev.cetera.node.release.PeerReleases;
import dev.cetera.node.snapshot.LogRetention;
import dev.cetera.node.snapshot.PendingSnapshots;
import dev.cetera.node.snapshot.ReceivedDatabases;
import dev.cetera.node.snapshot.ReplayProgress;
import dev.cetera.node.snapshot.WalHistoryFile;
import dev.cetera.node.snapshot.WalRetention;
import dev.cetera.node.spi.CatchUpProgress;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.node.task.BackgroundTasks;
import dev.cetera.node.task.DivergenceCheck;
import dev.cetera.node.task.ReleaseUpgrader;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.Raft;
import dev.cetera.raft.RaftConfig;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import dev.cetera.raftpb.TransferManifest;
import dev.cetera.token.TokenProvider;
import dev.cetera.version.Feature;
import dev.cetera.version.PresentedRelease;
import dev.cetera.version.Version;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A member's five loops, wired together but without threads. The owner either starts the loops and a clock
/// ([dev.cetera.node.runtime.MemberRuntime]) or steps them in an order of its choice (the simulator). Time-driven work
/// runs only through [#tick] and the other periodic methods.
///
/// Thread-safe: proposals, reads and messages may come from any thread; each loop runs on one at a time.
public final class Engine implements RaftReceiver {
    /// The limit on a leader's uncommitted entries. Bounds the memory of a partitioned leader until it steps down.
    private static final long MAX_UNCOMMITTED_BYTES = HeapPlan.CURRENT.bytes(Budget.UNCOMMITTED_ENTRIES);

    /// The maximum gap between the commit index and the applied index before requests are rejected. Like etcd's
    /// 5,000, it corresponds to about a third of a second of applying, so a brief CPU shortage rejects nothing.
    private static final long MAX_APPLY_GAP = 50_000;

    /// The largest recommended backend quota: about the largest store that was measured. etcd's is 8 GiB.
    private static final long RECOMMENDED_QUOTA_BYTES = 32L << 30;

    private static final Log LOG = Log.of("etcdserver");

    private final MemberConfig config;
    private final Disk disk;
    private final PresentedRelease release;
    private final TimeSource time;
    private final RaftTransport transport;
    private final long memberId;
    private final long clusterId;
    private final StateMachine machine;
    private final PeerClient peerClient;
    private final PeerReleases peerReleases;
    private final DivergenceCheck divergenceCheck;
    private final boolean checksDivergence;
    private final WalWriter walWriter;
    private final TokenProvider tokenProvider;
    private final PasswordHasher passwordHasher;
    private final Wal wal;
    private final RequestIdGenerator ids;
    private final HeapShare backendShare;
    private final ApplyBackpressure applyBackpressure;

    private final InboundMessageFilter inboundFilter;
    private final LinearizableReads reads;
    private final Proposer proposer;
    private final TimeoutClassifier timeoutClassifier;
    private final LeaderTransfers transfers;
    private final SortMemory sortMemory;
    private final BackgroundTasks backgroundTasks;
    private final RemovalHandler removalHandler;
    private final PendingSnapshots pendingSnapshots = new PendingSnapshots();
    private final HandoverReadiness readiness = new HandoverReadiness();
    private final WalEffects walEffects;
    private final WalRetention walRetention;
    private final LogRetention logRetention;
    private final ReceivedDatabases received;
    private final CatchUpProgress catchUp;
    private final ReplayProgress replayProgress;
    private final InitialTickAdvance initialTickAdvance;
    private final DiskStallStepDown diskStallStepDown;

    private final RaftLoop raft;
    private final Applier applier;
    private final Committer committer;
    private final Loops loops;

    /// Whether a tick is queued for the raft loop. Queuing a second one would make raft's timers run fast.
    private final AtomicBoolean tickQueued = new AtomicBoolean();

    private final AtomicBoolean tickMissed = new AtomicBoolean();

    /// Whether a fatal error has occurred.
    private final AtomicBoolean failed = new AtomicBoolean();

    private final Consumer<Throwable> fatal;
    private final Metrics metrics;
    private volatile boolean stopping;
    private volatile long slowCallNanos;

    /// The loops, in the order in which a request passes through them.
    public enum Stage {
        RAFT,
        WAL,
        APPLY,
        BOLT,
        WAL_READ
    }

    /// Opens the data directory and creates the engine. The loops are not started.
    public static Engine open(Disk disk, MemberConfig config, ChangeListener watchers, NodeEnvironment environment)
            throws IOException {
        var result = Bootstrap.open(disk, config, watchers, environment);
        Engine engine = null;
        try {
            engine = new Engine(config.withDefaultsOf(environment.release().get()), result, environment);
            return engine;
        } finally {
            if (engine == null) {
                result.close();
            }
        }
    }

    private Engine(MemberConfig config, Bootstrap.Result result, NodeEnvironment environment) {
        this.config = config;
        this.disk = result.disk();
        this.release = environment.release();
        this.time = environment.time();
        this.transport = environment.link();
        this.metrics = environment.metrics();
        this.fatal = environment.fatal();
        this.memberId = result.memberId();
        this.clusterId = result.clusterId();
        this.machine = result.machine();
        this.peerClient = environment.peers();
        this.tokenProvider = environment.tokens();
        this.passwordHasher = environment.hashing();
        this.wal = result.wal();
        this.ids = new RequestIdGenerator(memberId, time.unixNanos() / 1_000_000);
        this.loops = new Loops(this::fail);
        var members = machine.members();
        long maxPendingBytes = environment.logLimits().pendingBytes();
        this.backendShare = new HeapShare(
                Math.min(maxPendingBytes, HeapPlan.CURRENT.guaranteedBytes(Budget.BACKEND_CHANGES)), maxPendingBytes);
        this.applyBackpressure = new ApplyBackpressure(this::isApplyMemoryFull, time);
        var snapshot = result.recovered().snapshot();
        var history = new WalHistoryFile(result.disk(), config.memberDir(), snapshot.index(), readiness::requiredIndex);
        this.walRetention = new WalRetention(
                wal,
                result.disk(),
                config,
                environment.logLimits(),
                history,
                machine.backend()::size,
                this::unappliedBytes,
                time);
        this.logRetention = new LogRetention(environment.logLimits(), pendingSnapshots, walRetention, time);
        this.inboundFilter = new InboundMessageFilter(
                memberId,
                members::now,
                environment.sizes().arrivingBytes(),
                environment.logLimits().unwrittenBytes(),
                walRetention::maxUnappliedBytes,
                this::appendMustWait);
        this.reads = new LinearizableReads(environment.reading(), metrics);
        this.peerReleases = new PeerReleases(
                memberId,
                members::now,
                () -> status().leader(),
                transport,
                peerClient,
                time,
                result.forced(),
                this::resumeApplying);
        this.divergenceCheck = new DivergenceCheck(
                memberId, members::now, this::progress, this::linearize, transport, peerClient, time);
        this.checksDivergence = FeatureGate.DIVERGENCE_CHECK.isOn(config.settings());
        this.proposer =
                new Proposer(config, memberId, time, ids, machine, loops::raft, this::isBehind, this::usableVersion);
        this.timeoutClassifier =
                new TimeoutClassifier(memberId, transport, members::now, this::status, config.electionNanos());
        this.transfers = new LeaderTransfers(time, config.requestTimeoutNanos());
        this.sortMemory = new SortMemory(
                machine.room(), environment.sizes().state().sortBytes(), time, config.requestTimeoutNanos());
        this.backgroundTasks = new BackgroundTasks(
                config,
                memberId,
                clusterId,
                machine,
                this::status,
                proposer,
                this::linearize,
                peerReleases,
                new ReleaseUpgrader.Reports(() -> peerReleases.fetchAll(versions()), this::confState),
                environment);
        var successorCheck = new SuccessorCheck(config, memberId, clusterId, environment, this::fail);
        this.removalHandler = new RemovalHandler(() -> successorCheck.removed(members.now()));
        this.received = new ReceivedDatabases(
                result.disk(), result.snapshots(), machine.store().incomingRuns(), this::restore, environment);
        this.catchUp = environment.catchUp();
        this.replayProgress =
                new ReplayProgress(catchUp, result.recovered().snapshot().index());
        this.initialTickAdvance = new InitialTickAdvance(memberId, config, time.nanos());
        this.raft = raft(result.recovered(), history, environment);
        this.applier = applier(result, environment.logLimits());
        this.walEffects = new WalEffects(loops, new Wal.SnapshotMark(snapshot.index(), snapshot.term()));
        this.walWriter = new WalWriter(
                wal,
                result.snapshots(),
                walEffects.newestSnapshot(),
                walEffects,
                transport,
                time,
                metrics,
                proposer.syncs());
        this.committer = committer(result, environment);
        this.diskStallStepDown = new DiskStallStepDown(
                this::status,
                () -> backendIsBehind() || machine.store().isSpilling(),
                this::isDiskFull,
                this::backendProgress,
                () -> loops.raft(new RaftLoop.Input.StepDown()),
                time.nanos());
        var walReader = new WalReader(
                wal.reader(), walEffects.newestSnapshot(), history.floorAtStart(), loops::raft, loops::walRead, time);
        loops.connect(raft, walWriter, applier, committer, walReader);
        followRelease(release.get());
        release.onChange(this::followRelease);
        begin(result);
    }

    private void followRelease(Version presented) {
        slowCallNanos = new ReleaseDefaults(config.settings(), presented).slowCallNanos();
    }

    /// See [dev.cetera.node.Node#slowCallNanos].
    public long slowCallNanos() {
        return slowCallNanos;
    }

    private RaftLoop raft(RecoveredState recovered, WalHistoryFile history, NodeEnvironment environment) {
        var raftConfig = RaftConfig.defaults(memberId, environment.seed())
                .withTicks(config.electionTicks(), 1)
                .withPreVote(config.clustering().preVote())
                .withLimits(
                        environment.logLimits().appendBytes(),
                        environment.sizes().inflightAppends(),
                        MAX_UNCOMMITTED_BYTES);
        var started = new Raft(raftConfig, recovered);
        if (walRetention.servesPeers()
                && history.floorAtStart() < recovered.snapshot().index()) {
            started.expectOlderEntries();
        }
        return new RaftLoop(
                started,
                new RaftEffects(
                        loops, transport, time, proposer, timeoutClassifier, transfers, pendingSnapshots, metrics),
                inboundFilter,
                this::writesMustWait,
                reads,
                logRetention,
                ids,
                time,
                config,
                metrics);
    }

    private Applier applier(Bootstrap.Result result, LogLimits logLimits) {
        var membershipLogger = new MembershipLogger(clusterId, memberId, release);
        return new Applier(
                machine,
                proposer,
                new ApplyEffects(
                        loops,
                        transport,
                        time,
                        memberId,
                        machine,
                        this::status,
                        inboundFilter::hasBacklog,
                        result.remotes(),
                        reads,
                        proposer,
                        backgroundTasks,
                        removalHandler,
                        metrics),
                time,
                metrics,
                config,
                membershipLogger,
                new SnapshotInstaller(result.disk(), result.snapshots(), machine, membershipLogger),
                pendingSnapshots,
                readiness,
                peerReleases,
                () -> divergence() != null,
                applyBackpressure,
                logLimits,
                result.recovered().snapshot());
    }

    private Committer committer(Bootstrap.Result result, NodeEnvironment environment) {
        return new Committer(
                machine.backend(),
                machine.store(),
                result.snapshots(),
                received,
                wal,
                walRetention,
                config,
                environment.sizes().compactingNanos(),
                time,
                metrics,
                new CommitEffects(
                        loops,
                        transport,
                        pendingSnapshots,
                        walEffects::newestSnapshot,
                        () -> readiness.snapshotFailed(time.nanos()),
                        this::fail),
                environment.continueSoon(),
                release);
    }

    private void begin(Bootstrap.Result result) {
        raft.describe(result.recovered());
        var now = machine.members().now();
        new MembershipLogger(clusterId, memberId, release).loaded(now);
        var version = now.version();
        if (config.maxRequestBytes() > Wal.MAX_ENTRY_BYTES) {
            LOG.warning("MaxRequestBytes " + config.maxRequestBytes() + " exceeds maximum recommended size "
                    + Wal.MAX_ENTRY_BYTES + "; requests beyond that are refused");
        }
        if (config.quotaBytes() < 0) {
            LOG.warning("disabling backend quota");
        } else if (config.quotaBytes() > RECOMMENDED_QUOTA_BYTES) {
            LOG.warning("backend quota " + config.quotaBytes() + " exceeds maximum recommended quota "
                    + RECOMMENDED_QUOTA_BYTES);
        }
        LOG.info("starting server... [version: " + release.get().text() + ", cluster version: "
                + (version == null ? "to_be_decided" : version.shortText()) + "]");
        var unfinished = result.unfinished();
        if (unfinished != null) {
            loops.bolt(new Committer.Task.Compact(unfinished, () -> {}));
        }
        reads.applied(applier.appliedIndex());
        backgroundTasks.applied(applier.appliedIndex());
        transport.members(now);
        transport.remotes(result.remotes().stream()
                .filter(other -> other.id() != memberId)
                .toList());
        if (now.isRemoved(memberId)) {
            removalHandler.applied(time.nanos());
        }
    }

    public MemberConfig config() {
        return config;
    }

    public Disk disk() {
        return disk;
    }

    public RaftTransport link() {
        return transport;
    }

    public CatchUpProgress catchUp() {
        return catchUp;
    }

    public Metrics metrics() {
        return metrics;
    }

    public TimeSource time() {
        return time;
    }

    public List<Loop<?>> loops() {
        return loops.all();
    }

    /// Processes one batch of a stage on the calling thread. Allowed only if the loops were not started.
    ///
    /// @return false if the stage's queue was empty
    /// @throws Exception an error that is fatal to the member
    public boolean turn(Stage stage) throws Exception {
        return loops.turn(stage);
    }

    // State, readable from any thread

    @Override
    public long memberId() {
        return memberId;
    }

    @Override
    public long clusterId() {
        return clusterId;
    }

    @Override
    public Membership membership() {
        return machine.members().now();
    }

    /// Returns the etcd release that this member presents.
    public Version release() {
        return release.get();
    }

    /// Returns what this member reports to its peers about releases.
    public PeerClient.Versions versions() {
        return PeerClient.Versions.ofCetera(
                        release(), membership().version(), readyVersion(), peerReleases.lowestEtcd())
                .withUpgrade(reportedRelease(), config.autoUpgradeRelease());
    }

    /// See [PresentedRelease#reported].
    public Version reportedRelease() {
        return release.reported();
    }

    /// See [ReleaseUpgrader#abandonKeptRelease].
    public void abandonKeptRelease() {
        backgroundTasks.releaseUpgrader().abandonKeptRelease();
    }

    public PeerReleases peerReleases() {
        return peerReleases;
    }

    /// See [PeerReleases#usableVersion].
    public Version usableVersion() {
        return peerReleases.usableVersion(release());
    }

    /// Returns whether the cluster version, or the release of an etcd member that is ahead of it, has a feature.
    public boolean anyMemberMayHave(Feature feature) {
        return feature.in(usableVersion()) || peerReleases.anyEtcdHas(feature);
    }

    public Progress progress() {
        return applier.progress();
    }

    /// See [DivergenceCheck#diverged].
    public CompletableFuture<String> diverged() {
        return divergenceCheck.diverged().copy();
    }

    /// Takes this member out of service, because another check has found that it differs from the majority.
    public void declareDiverged(String difference) {
        divergenceCheck.diverged().complete(difference);
    }

    /// See [Committer#isCompacting].
    public boolean isCompacting() {
        return committer.isCompacting();
    }

    /// See [DivergenceCheck#sawDifference].
    public boolean sawDifference() {
        return divergenceCheck.sawDifference();
    }

    /// See [dev.cetera.node.Node#divergence].
    public @Nullable String divergence() {
        var diverged = divergenceCheck.diverged();
        return diverged.isDone() ? diverged.join() : null;
    }

    /// See [HandoverReadiness].
    public @Nullable Version readyVersion() {
        return readiness.readyVersion(walEffects.newestSnapshot().index(), firstIndex());
    }

    public StateMachine machine() {
        return machine;
    }

    public PeerClient peers() {
        return peerClient;
    }

    public TokenProvider tokens() {
        return tokenProvider;
    }

    public PasswordHasher hashing() {
        return passwordHasher;
    }

    @Override
    public Status status() {
        return raft.status();
    }

    /// Returns raft's configuration as of the last applied conf change.
    public ConfState confState() {
        return raft.confState();
    }

    public long appliedIndex() {
        return applier.appliedIndex();
    }

    /// Returns the first index of the raft log, in memory or in the WAL, as of the end of the raft loop's last batch.
    public long firstIndex() {
        return raft.firstIndex();
    }

    /// Returns whether this process has published its attributes, and may therefore serve clients.
    public boolean isPublished() {
        return backgroundTasks.isPublished();
    }

    /// Returns the first index of the raft log in memory, as of the end of the raft loop's last batch.
    public long firstIndexInMemory() {
        return raft.firstIndexInMemory();
    }

    private long unappliedBytes() {
        return inboundFilter.unappliedBytes();
    }

    /// Returns whether an append is dropped, which slows the cluster down to the pace of the backend. A member that
    /// catches up keeps its backend busy, and must still store what an etcd leader soon discards.
    private boolean appendMustWait(dev.cetera.raft.Message.Append append) {
        boolean catchingUp = inboundFilter.hasBacklog() || append.commit() > append.lastIndex();
        return backendIsBehind() && (isDiskFull() || !catchingUp);
    }

    /// Returns whether writes are rejected at once. While the backend is behind but has disk space, they are delayed.
    public boolean isBehind() {
        return (isDiskFull() && backendIsBehind()) || status().commit() - appliedIndex() > MAX_APPLY_GAP;
    }

    /// Returns whether too many changes await a backend commit or an index flush. Both continue regardless, so the
    /// backlog drains.
    private boolean backendIsBehind() {
        return !backendShare.allows(machine.backend().pendingBytes())
                || machine.store().isIndexBehind()
                || applyBackpressure.isDiskFull();
    }

    /// Returns a number that changes whenever the backend makes progress. The steps of a transaction that is rolled
    /// back for lack of disk space are none.
    private long backendProgress() {
        return machine.backend().committedIndex()
                + (applyBackpressure.isDiskFull() ? 0 : machine.store().spillSteps());
    }

    private boolean isDiskFull() {
        return committer.waitsForRoom() || applyBackpressure.isDiskFull();
    }

    /// Returns whether new writes are delayed. Entries accumulate in memory while a large one is being applied.
    private boolean writesMustWait() {
        return backendIsBehind() || inboundFilter.unappliedBytes() > MAX_UNCOMMITTED_BYTES;
    }

    /// Returns whether even committed entries must wait. The bounds are above those of [#backendIsBehind], so that the
    /// writes in flight are usually applied when the disk fills up, and reads go on.
    private boolean isApplyMemoryFull() {
        return !backendShare.allows(machine.backend().pendingBytes() - backendShare.guaranteedBytes())
                || machine.store().isIndexFull();
    }

    /// Makes the budgets for the state, backend changes and sorts borrow from a pool.
    public void join(HeapPool pool) {
        pool.add(backendShare, machine.backend()::pendingBytes);
        machine.memory().join(pool);
        machine.room().join(pool);
    }

    public SortMemory sortMemory() {
        return sortMemory;
    }

    public NoLeaderNotifier leaderLoss() {
        return backgroundTasks.leaderLoss();
    }

    public long growthRefusals() {
        return proposer.growth().refusals();
    }

    public long proposalRefusals() {
        return proposer.backlogRefusals();
    }

    public long proposalBytes() {
        return proposer.requests().bytes();
    }

    public int proposalsWaiting() {
        return proposer.requests().size() + proposer.v2Requests().size();
    }

    /// Returns the counts of in-flight work. They are not read atomically, so they may be inconsistent on a busy
    /// member.
    public InFlightCounts outstanding() {
        var requests = proposer.requests(); // its bytes include those of v2 requests
        var changes = proposer.changes();
        var backend = machine.backend();
        return new InFlightCounts(
                proposalsWaiting(),
                changes.size(),
                requests.bytes() + changes.bytes(),
                reads.waiting(),
                inboundFilter.messages(),
                inboundFilter.messageBytes(),
                inboundFilter.unwrittenBytes(),
                inboundFilter.unappliedBytes(),
                raft.uncommittedBytes(),
                pendingSnapshots.unsettled(),
                backend.transactions(),
                backend.pendingBytes(),
                backend.shownChanges(),
                leaderLoss().waiting(),
                machine.room().taken());
    }

    public long walBytesWritten() {
        return wal.bytesWritten();
    }

    // Requests, from any thread

    public Proposer proposer() {
        return proposer;
    }

    public LeaseRouter leaseRouter() {
        return backgroundTasks.leaseKeeper();
    }

    public LeaderForwarder leaderForwarder() {
        return backgroundTasks.leaderForwarder();
    }

    /// Transfers leadership to another voter.
    ///
    /// @param callback receives `target` once it is known to be the leader; fails if this member is not the leader
    ///     or the request timeout expires
    public void transferLeader(long target, Callback<Long> callback) {
        var now = status();
        if (now.role() != Role.LEADER) {
            callback.refused(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
        } else if (target == memberId) {
            callback.done(target);
        } else if (transfers.begin(memberId, target, callback)) {
            loops.raft(new RaftLoop.Input.Transfer(target));
        }
    }

    /// Starts an election if this member is eligible.
    public void campaign() {
        loops.raft(new RaftLoop.Input.Campaign());
    }

    /// Completes with an applied index once every write acknowledged before this call is readable locally. The
    /// callback runs on the calling thread if that already holds, and otherwise on [NodeEnvironment#reading].
    public void linearize(Callback<Long> callback) {
        if (stopping) {
            callback.refused(Refusal.STOPPED);
        } else if (raft.leadsAlone()) {
            // No other member can commit, and every acknowledged write has already been applied.
            callback.done(applier.appliedIndex());
        } else if (reads.await(callback, time.nanos() + config.requestTimeoutNanos())) {
            loops.raft(new RaftLoop.Input.ReadRound());
        }
    }

    /// Returns an ID for a lease whose client did not choose one.
    public long newLeaseId() {
        return ids.nextLease();
    }

    // Peer requests, from any thread

    /// See [dev.cetera.node.PeerRequestHandler#caughtUp].
    public void caughtUp(Callback<Long> callback) {
        backgroundTasks.catchingUp().await(status().commit(), time.nanos(), callback);
    }

    /// Completes once this member has applied the index in a client's token.
    ///
    /// @param callback fails with `TIMED_OUT` after one second
    public void whenApplied(long index, Callback<Long> callback) {
        backgroundTasks.tokens().await(index, time.nanos(), callback);
    }

    /// See [dev.cetera.node.PeerRequestHandler#renewAsPrimary].
    public void renewAsPrimary(long lease, Callback<Long> callback) {
        backgroundTasks.keepAlives().renew(lease, new Callback<>() {
            @Override
            public void done(Long ttlSeconds) {
                callback.done(ttlSeconds);
            }

            @Override
            public void refused(Refusal why) {
                if (why == Refusal.NOT_LEADER) {
                    // A new leader becomes the lease primary only after it has applied all committed entries.
                    caughtUp(Callback.onTheWayTo(
                            callback, _ -> backgroundTasks.keepAlives().renew(lease, callback)));
                } else {
                    callback.refused(why);
                }
            }
        });
    }

    // Transport callbacks, from any thread

    @Override
    public boolean receive(dev.cetera.raft.Message message) {
        // A snapshot is accepted only together with its database.
        if (stopping || message instanceof InstallSnapshot || !inboundFilter.admit(message)) {
            return false;
        }
        if (message instanceof dev.cetera.raft.Message.Append append) {
            replayProgress.leaderCommitted(append.commit());
        }
        loops.raft(new RaftLoop.Input.Received(message));
        return true;
    }

    @Override
    public boolean isCongested() {
        return inboundFilter.isCongested();
    }

    @Override
    public void unreachable(long member) {
        loops.raft(new RaftLoop.Input.Unreachable(member));
    }

    @Override
    public void snapshotDelivered(long member, boolean arrived) {
        pendingSnapshots.ended(arrived, time.nanos());
        loops.raft(new RaftLoop.Input.SnapshotDelivered(member, arrived));
    }

    @Override
    public SnapshotSink receiveSnapshot(InstallSnapshot message) throws IOException {
        admitSnapshot(message);
        return received.open(message);
    }

    @Override
    public Resumption resumption(TransferManifest manifest) throws IOException {
        if (stopping) {
            throw new IOException("the member is stopping");
        }
        var now = status();
        if (manifest.term() < now.term()) {
            return new Resumption.Stale();
        }
        return manifest.index() <= now.commit()
                ? new Resumption.Delivered()
                : new Resumption.From(received.offset(manifest));
    }

    @Override
    public SnapshotSink resumeSnapshot(InstallSnapshot message, TransferManifest manifest, long offset)
            throws IOException {
        admitSnapshot(message);
        return received.resume(message, manifest, offset);
    }

    private void admitSnapshot(InstallSnapshot message) throws IOException {
        if (stopping || !inboundFilter.admit(message)) {
            throw new IOException("the snapshot is not for this member, or the member is busy or stopping");
        }
        // From here on, ReceivedDatabases limits the number of snapshots.
        inboundFilter.release(message);
    }

    private boolean restore(InstallSnapshot message) {
        loops.raft(new RaftLoop.Input.Restored(message));
        return !stopping;
    }

    @Override
    public void removed() {
        removalHandler.learned();
    }

    // Periodic tasks

    /// Advances raft's clock; called every `tickMillis`. A tick is dropped while the previous one is still queued,
    /// so that ticks do not arrive in a burst after a stall.
    public void tick() {
        long now = time.nanos();
        loops().forEach(Loop::endLateRound);
        if (tickQueued.compareAndSet(false, true)) {
            loops.raft(new RaftLoop.Input.Tick(initialTickAdvance.isOpen() ? initialTicks(now) : 1, this::ticked));
        } else if (tickMissed.compareAndSet(false, true)) {
            RaftLogger.tickMissed();
        }
        removalHandler.check(now, status().role() == Role.LEADER);
        backgroundTasks.tick(now);
    }

    private int initialTicks(long now) {
        var others = membership().members().stream()
                .filter(member -> member.id() != memberId)
                .toList();
        long active = others.stream()
                .filter(member -> transport.receivesFrom(member.id()))
                .count();
        return initialTickAdvance.ticks(now, others.size(), active);
    }

    private void ticked() {
        tickMissed.set(false);
        tickQueued.set(false);
    }

    /// Commits pending changes to the backend. Called every 100 ms.
    public void commit() {
        loops.bolt(new Committer.Task.Commit());
    }

    /// Like [#commit], but does not wake an idle committer, whose background work then waits for [#commit].
    public void commitIfBusy() {
        if (committer.isBusy() || applier.appliedIndex() != machine.backend().committedIndex()) {
            commit();
        }
    }

    /// Resumes a compaction after the pause between two steps.
    public void compactMore() {
        loops.bolt(new Committer.Task.Continue());
    }

    /// Deletes snapshot and WAL files beyond the retention limits. Called every 30 s.
    public void purge() {
        loops.bolt(new Committer.Task.Purge());
    }

    /// Expires timed-out requests, revokes expired leases, and publishes this member's attributes if necessary.
    /// Called every 500 ms.
    public void sweep() {
        long now = time.nanos();
        proposer.expire(now, timeoutClassifier::why, metrics.server.proposalsFailed::increment);
        reads.expire(now);
        transfers.expire(now);
        replayProgress.sample(status().commit(), applier.appliedIndex());
        sortMemory.serve();
        tokenProvider.sweep();
        if (readiness.takeRetry(walEffects.newestSnapshot().index(), now)) {
            loops.apply(new Applier.Task.RetrySnapshot());
        }
        // Runs before anything is proposed, because leadership is transferred only when the peers have the entire log.
        diskStallStepDown.check(now);
        backgroundTasks.sweep(now);
        var _ = peerReleases.refresh();
        resumeApplying();
        for (var member : membership().members()) {
            if (member.id() != memberId && !transport.receivesFrom(member.id())) {
                logRetention.peerAbsent();
            }
        }
        if (walWriter.hasBufferedState()) {
            loops.wal(new WalWriter.Task.Flush());
        }
        if (checksDivergence && status().leader() != 0) {
            divergenceCheck.check();
        }
        if (divergence() != null && status().role() == Role.LEADER) {
            loops.raft(new RaftLoop.Input.StepDown());
        }
    }

    private void resumeApplying() {
        if (applier.isWaiting()) {
            loops.apply(new Applier.Task.Resume());
        }
    }

    // Shutdown

    /// Stops the member after a fatal error. Nothing more is acknowledged, and file I/O ends with the current
    /// batches. The member's owner is notified once.
    public void fail(Throwable why) {
        if (!failed.compareAndSet(false, true)) {
            return;
        }
        try {
            refuseAll();
            loops().forEach(Loop::abandon);
        } finally {
            fatal.accept(why);
        }
    }

    /// Fails all pending and future requests.
    public void refuseAll() {
        stopping = true;
        proposer.close();
        reads.close();
        backgroundTasks.close();
        transfers.close();
        sortMemory.close();
    }

    /// Commits pending changes and closes the files. The loops must have stopped. Writes nothing after a fatal error.
    public void close() throws IOException {
        stopping = true;
        received.close();
        try (var _ = wal) {
            if (!failed.get()) {
                commitOnClose();
            }
        } finally {
            machine.close();
        }
    }

    private void commitOnClose() throws IOException {
        try {
            machine.store().commitForClose();
        } catch (DiskFullException full) {
            Committer.tellWhatIsLacking(machine.backend());
            throw full;
        }
    }
}
