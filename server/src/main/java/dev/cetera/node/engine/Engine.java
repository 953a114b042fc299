package dev.cetera.node.engine;

import dev.cetera.api.Refusal;
import dev.cetera.apply.StateMachine;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.cluster.Membership;
import dev.cetera.config.ReleaseDefaults;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFullException;
import dev.cetera.logs.Log;
import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.node.Callback;
import dev.cetera.node.Progress;
import dev.cetera.node.apply.Applier;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.apply.HandoverReadiness;
import dev.cetera.node.apply.MembershipLogger;
import dev.cetera.node.apply.RemovalHandler;
import dev.cetera.node.apply.SnapshotInstaller;
import dev.cetera.node.bootstrap.Bootstrap;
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
import dev.cetera.node.raft.WalWriter;
import dev.cetera.node.release.PeerReleases;
import dev.cetera.node.snapshot.LogRetention;
import dev.cetera.node.snapshot.PendingSnapshots;
import dev.cetera.node.snapshot.ReceivedDatabases;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.NodeMetrics;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.node.task.BackgroundTasks;
import dev.cetera.node.task.DivergenceCheck;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.Raft;
import dev.cetera.raft.RaftConfig;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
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

/// A member's four loops, wired together but without threads. The owner either starts the loops and a clock
/// ([dev.cetera.node.runtime.MemberRuntime]) or steps them in an order of its choice (the simulator). Time-driven work
/// runs only through [#tick] and the other periodic methods.
///
/// Thread-safe: proposals, reads and messages may come from any thread; each loop runs on one.
public final class Engine implements RaftReceiver {
    /// Of what a leader has appended and a quorum has not: a leader cut off from the others fills its memory
    /// no further until it steps down.
    private static final long MAX_UNCOMMITTED_BYTES =
            Math.min(512L << 20, Runtime.getRuntime().maxMemory() / 4);

    /// Of committed entries that are not applied here, beyond which no more are taken from the leader: it goes on
    /// while this member puts a database of gigabytes in the place of its own. As much as the memory allows, since
    /// who stays too far behind needs another database.
    private static final long MAX_UNAPPLIED_BYTES = Runtime.getRuntime().maxMemory() / 4;

    /// Entries that are committed and not applied here: what is applied in a third of a second, as etcd's 5,000 are
    /// there. A member that was short of processor time for a moment has that many, and turns nobody away.
    private static final long MAX_BEHIND = 50_000;

    /// Of the backend file, at most.
    private static final long RECOMMENDED_QUOTA_BYTES = 8L << 30;

    private static final Log LOG = Log.of("etcdserver");

    private final MemberConfig config;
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
    private final long mostPendingBytes;

    private final InboundMessageFilter inboundFilter;
    private final LinearizableReads reads;
    private final Proposer proposer;
    private final TimeoutClassifier timeoutClassifier;
    private final LeaderTransfers transfers;
    private final BackgroundTasks backgroundTasks;
    private final RemovalHandler removalHandler;
    private final PendingSnapshots pendingSnapshots = new PendingSnapshots();
    private final HandoverReadiness readiness = new HandoverReadiness();
    private final WalEffects walEffects;
    private final ReceivedDatabases received;
    private final InitialTickAdvance initialTickAdvance;
    private final DiskStallStepDown diskStallStepDown;

    private final RaftLoop raft;
    private final Applier applier;
    private final Loops loops;

    /// A tick that the raft loop has not come to: a second one would only make it hurry.
    private final AtomicBoolean tickWaits = new AtomicBoolean();

    private final AtomicBoolean tickMissed = new AtomicBoolean();

    /// Whether anything has gone wrong that the member can't go on after.
    private final AtomicBoolean failed = new AtomicBoolean();

    private final Consumer<Throwable> fatal;
    private final NodeMetrics nodeMetrics;
    private volatile boolean stopping;
    private volatile long slowCallNanos;

    /// The loops, in the order in which a request passes through them.
    public enum Stage {
        RAFT,
        WAL,
        APPLY,
        BOLT
    }

    /// Opens the data directory. Nothing moves yet.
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

    private Engine(MemberConfig config, Bootstrap.Result result, NodeEnvironment around) {
        this.config = config;
        this.release = around.release();
        this.time = around.time();
        this.transport = around.link();
        this.nodeMetrics = around.meters();
        this.fatal = around.fatal();
        this.memberId = result.memberId();
        this.clusterId = result.clusterId();
        this.machine = result.machine();
        this.peerClient = around.peers();
        this.tokenProvider = around.tokens();
        this.passwordHasher = around.hashing();
        this.wal = result.wal();
        this.ids = new RequestIdGenerator(memberId, time.unixNanos() / 1_000_000);
        this.loops = new Loops(this::fail);
        var members = machine.members();
        this.mostPendingBytes = around.logLimits().pendingBytes();
        this.inboundFilter = new InboundMessageFilter(
                memberId,
                members::now,
                around.sizes().arrivingBytes(),
                around.logLimits().unwrittenBytes(),
                MAX_UNAPPLIED_BYTES,
                this::backendIsBehind);
        this.reads = new LinearizableReads(around.reading(), nodeMetrics);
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
        this.checksDivergence = config.settings().gate("DivergenceCheck");
        this.proposer =
                new Proposer(config, memberId, time, ids, machine, loops::raft, this::isBehind, this::usableVersion);
        this.timeoutClassifier =
                new TimeoutClassifier(memberId, transport, members::now, this::status, config.electionNanos());
        this.transfers = new LeaderTransfers(time, config.requestTimeoutNanos());
        this.backgroundTasks = new BackgroundTasks(
                config, memberId, clusterId, machine, this::status, proposer, this::linearize, peerReleases, around);
        this.removalHandler = new RemovalHandler(around.removed());
        this.received = new ReceivedDatabases(result.disk(), result.snapshots(), this::restore, time, nodeMetrics);
        this.initialTickAdvance = new InitialTickAdvance(memberId, config, time.nanos());
        this.raft = raft(result.recovered(), around);
        this.applier = applier(result, around.logLimits());
        var snapshot = result.recovered().snapshot();
        this.walEffects = new WalEffects(loops, new Wal.SnapshotMark(snapshot.index(), snapshot.term()));
        this.walWriter = new WalWriter(
                wal, result.snapshots(), walEffects.newestSnapshot(), walEffects, transport, time, nodeMetrics);
        var committer = committer(result, around);
        this.diskStallStepDown = new DiskStallStepDown(
                this::status,
                this::backendIsBehind,
                committer::waitsForRoom,
                machine.backend()::committedIndex,
                () -> loops.raft(new RaftLoop.Input.StepDown()),
                time.nanos());
        loops.connect(raft, walWriter, applier, committer);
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

    private RaftLoop raft(RecoveredState recovered, NodeEnvironment around) {
        var raftConfig = RaftConfig.defaults(memberId, around.seed())
                .withTicks(config.electionTicks(), 1)
                .withPreVote(config.clustering().preVote())
                .withLimits(around.logLimits().appendBytes(), around.sizes().inflightAppends(), MAX_UNCOMMITTED_BYTES);
        return new RaftLoop(
                new Raft(raftConfig, recovered),
                new RaftEffects(
                        loops, transport, time, proposer, timeoutClassifier, transfers, pendingSnapshots, nodeMetrics),
                inboundFilter,
                reads,
                new LogRetention(around.logLimits(), pendingSnapshots, time),
                ids,
                time,
                config,
                nodeMetrics);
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
                        reads,
                        proposer,
                        backgroundTasks,
                        removalHandler,
                        nodeMetrics),
                time,
                config,
                membershipLogger,
                new SnapshotInstaller(result.disk(), result.snapshots(), machine, membershipLogger),
                pendingSnapshots,
                readiness,
                peerReleases,
                () -> divergence() != null,
                logLimits,
                result.recovered().snapshot());
    }

    private Committer committer(Bootstrap.Result result, NodeEnvironment around) {
        return new Committer(
                machine.backend(),
                result.snapshots(),
                received,
                wal,
                config,
                around.sizes().compactingNanos(),
                time,
                nodeMetrics,
                new CommitEffects(
                        loops,
                        transport,
                        pendingSnapshots,
                        walEffects::newestSnapshot,
                        () -> readiness.snapshotFailed(time.nanos()),
                        this::fail),
                around.continueSoon(),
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

    public RaftTransport link() {
        return transport;
    }

    public NodeMetrics meters() {
        return nodeMetrics;
    }

    public TimeSource time() {
        return time;
    }

    public List<Loop<?>> loops() {
        return loops.all();
    }

    /// Works off what has gathered for one stage, on the caller's thread; only where the loops were not
    /// started.
    ///
    /// @return false when there was nothing
    /// @throws Exception what would be fatal to the member
    public boolean turn(Stage stage) throws Exception {
        return loops.turn(stage);
    }

    // ---- facts, for any thread ----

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

    /// The etcd release that this member presents.
    public Version release() {
        return release.get();
    }

    /// Returns what this member reports to its peers about releases.
    public PeerClient.Versions versions() {
        return PeerClient.Versions.ofCetera(
                release(), membership().version(), readyVersion(), peerReleases.lowestEtcd());
    }

    public PeerReleases peerReleases() {
        return peerReleases;
    }

    /// See [PeerReleases#usableVersion].
    public Version usableVersion() {
        return peerReleases.usableVersion(release());
    }

    /// Whether the cluster version, or the release of an etcd member that is ahead of it, has a feature.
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

    public Status status() {
        return raft.status();
    }

    /// Raft's configuration, as of the last applied change.
    public ConfState confState() {
        return raft.confState();
    }

    public long appliedIndex() {
        return applier.appliedIndex();
    }

    /// The first index that raft's log still has in memory, as of the end of the raft loop's last batch.
    public long firstIndex() {
        return raft.firstIndex();
    }

    private boolean isBehind() {
        return backendIsBehind() || status().commit() - appliedIndex() > MAX_BEHIND;
    }

    /// Commits go on by themselves meanwhile.
    private boolean backendIsBehind() {
        return machine.backend().pendingBytes() > mostPendingBytes;
    }

    public NoLeaderNotifier leaderLoss() {
        return backgroundTasks.leaderLoss();
    }

    public long growthRefusals() {
        return proposer.growth().refusals();
    }

    public int proposalsWaiting() {
        return proposer.requests().size() + proposer.v2Requests().size();
    }

    /// Whoever asks for it while there is something to do gets numbers of different moments.
    public InFlightCounts outstanding() {
        var requests = proposer.requests();
        var changes = proposer.changes();
        var backend = machine.backend();
        return new InFlightCounts(
                proposalsWaiting(),
                changes.size(),
                requests.bytes() + proposer.v2Requests().bytes() + changes.bytes(),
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

    // ---- requests, from any thread ----

    public Proposer proposer() {
        return proposer;
    }

    public LeaseRouter leaseRouter() {
        return backgroundTasks.leaseKeeper();
    }

    public LeaderForwarder leaderForwarder() {
        return backgroundTasks.leaderForwarder();
    }

    /// Hands leadership over to another voter.
    ///
    /// @param callback `target` once that is known to lead; refused where this member doesn't lead, or when it
    ///               takes longer than a request may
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

    /// Starts an election, if this member may.
    public void campaign() {
        loops.raft(new RaftLoop.Input.Campaign());
    }

    /// Answers with an applied index once everything acknowledged before this call can be read here; on the
    /// caller's thread where that is known at once, else where [NodeEnvironment#reading] runs it.
    public void linearize(Callback<Long> callback) {
        if (stopping) {
            callback.refused(Refusal.STOPPED);
        } else if (raft.leadsAlone()) {
            // Nobody else can commit anything, and whatever was acknowledged was applied first.
            callback.done(applier.appliedIndex());
        } else if (reads.await(callback, time.nanos() + config.requestTimeoutNanos())) {
            loops.raft(new RaftLoop.Input.ReadRound());
        }
    }

    /// A number for a lease whose client left the choice to us.
    public long newLeaseId() {
        return ids.nextLease();
    }

    // ---- what other members ask, from any thread ----

    /// See [dev.cetera.node.PeerRequestHandler#caughtUp].
    public void caughtUp(Callback<Long> callback) {
        backgroundTasks.catchingUp().await(status().commit(), time.nanos(), callback);
    }

    /// Answers once an entry is applied here that a client's token names.
    ///
    /// @param callback refused with `TIMED_OUT` when that takes longer than a second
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
                    // Who has just come to lead counts leases down when it has applied all that was committed.
                    caughtUp(Callback.onTheWayTo(
                            callback, _ -> backgroundTasks.keepAlives().renew(lease, callback)));
                } else {
                    callback.refused(why);
                }
            }
        });
    }

    // ---- what the link delivers, from any thread ----

    @Override
    public boolean receive(dev.cetera.raft.Message message) {
        // A snapshot comes with its database or not at all.
        if (stopping || message instanceof InstallSnapshot || !inboundFilter.admit(message)) {
            return false;
        }
        loops.raft(new RaftLoop.Input.Received(message));
        return true;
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
        if (stopping || !inboundFilter.admit(message)) {
            throw new IOException("the snapshot is not for this member, or the member is busy or stopping");
        }
        // From here on there may be only a few of them.
        inboundFilter.release(message);
        return received.open(message);
    }

    private boolean restore(InstallSnapshot message) {
        loops.raft(new RaftLoop.Input.Restored(message));
        return !stopping;
    }

    @Override
    public void removed() {
        removalHandler.learned();
    }

    // ---- the clock ----

    /// Every `tickMillis`. A tick that comes while the last one still waits is dropped: time that has passed
    /// unnoticed must not pass all at once.
    public void tick() {
        long now = time.nanos();
        loops().forEach(Loop::endLateRound);
        if (tickWaits.compareAndSet(false, true)) {
            loops.raft(new RaftLoop.Input.Tick(initialTickAdvance.isOpen() ? firstTicks(now) : 1, this::ticked));
        } else if (tickMissed.compareAndSet(false, true)) {
            RaftLogger.tickMissed();
        }
        removalHandler.check(now, status().role() == Role.LEADER);
        backgroundTasks.tick(now);
    }

    private int firstTicks(long now) {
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
        tickWaits.set(false);
    }

    /// Every 100 ms: what has gathered goes to the backend file.
    public void commit() {
        loops.bolt(new Committer.Task.Commit());
    }

    /// The pause of a compaction is over.
    public void compactMore() {
        loops.bolt(new Committer.Task.Continue());
    }

    /// Every 30 s: files beyond those that are to be kept go.
    public void purge() {
        loops.bolt(new Committer.Task.Purge());
    }

    /// Every 500 ms: gives up on requests whose time is over, has ended leases revoked, and says what the
    /// cluster does not know yet about this member.
    public void sweep() {
        long now = time.nanos();
        proposer.expire(now, timeoutClassifier::why, nodeMetrics::proposalFailed);
        reads.expire(now);
        transfers.expire(now);
        tokenProvider.sweep();
        if (readiness.takeRetry(walEffects.newestSnapshot().index(), now)) {
            loops.apply(new Applier.Task.RetrySnapshot());
        }
        // Before anything is proposed: leadership is only handed on when the others have all of the log.
        diskStallStepDown.check(now);
        backgroundTasks.sweep(now);
        var _ = peerReleases.refresh();
        resumeApplying();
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

    // ---- the end ----

    /// The member can't go on: from here on nothing is acknowledged, and nothing more is done with the files
    /// beyond the batches at hand. Whoever started the member is told, once.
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

    /// Refuses all that wait, and all that come later.
    public void refuseAll() {
        stopping = true;
        proposer.close();
        reads.close();
        backgroundTasks.close();
        transfers.close();
    }

    /// Writes what has gathered and closes the files. The loops must have stopped. After a failure nothing is
    /// written any more.
    public void close() throws IOException {
        stopping = true;
        try (var _ = wal) {
            if (!failed.get()) {
                commitAtTheEnd();
            }
        } finally {
            machine.backend().close();
        }
    }

    private void commitAtTheEnd() throws IOException {
        try {
            machine.backend().commit();
        } catch (DiskFullException full) {
            Committer.tellWhatIsLacking(machine.backend());
            throw full;
        }
    }
}
