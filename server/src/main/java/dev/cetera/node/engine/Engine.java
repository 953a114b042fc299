package dev.cetera.node.engine;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.apply.StateMachine;
import dev.cetera.auth.Hashing;
import dev.cetera.auth.Identity;
import dev.cetera.cluster.Membership;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFullException;
import dev.cetera.logs.Log;
import dev.cetera.loop.Loop;
import dev.cetera.loop.Time;
import dev.cetera.mvcc.Feed;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Answer;
import dev.cetera.node.apply.Applier;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.apply.Installation;
import dev.cetera.node.apply.MembershipLog;
import dev.cetera.node.apply.Removal;
import dev.cetera.node.bootstrap.Boot;
import dev.cetera.node.raft.Arrivals;
import dev.cetera.node.raft.HeadStart;
import dev.cetera.node.raft.LeaderLoss;
import dev.cetera.node.raft.LeaderTransfers;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.raft.RaftLog;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.raft.Reads;
import dev.cetera.node.raft.Reconfigured;
import dev.cetera.node.raft.Relief;
import dev.cetera.node.raft.RequestIds;
import dev.cetera.node.raft.Timeouts;
import dev.cetera.node.raft.WalWriter;
import dev.cetera.node.snapshot.Departures;
import dev.cetera.node.snapshot.LogRetention;
import dev.cetera.node.snapshot.ReceivedDatabases;
import dev.cetera.node.spi.Inbound;
import dev.cetera.node.spi.Link;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.Meters;
import dev.cetera.node.spi.Peers;
import dev.cetera.node.spi.Surroundings;
import dev.cetera.node.task.Duties;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.Raft;
import dev.cetera.raft.RaftConfig;
import dev.cetera.raft.Recovered;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import dev.cetera.token.Tokens;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// A member without threads: the four loops, wired. Whoever owns it starts the loops and the clock
/// ([dev.cetera.node.runtime.Member]), or turns them one by one in an order of its own (the simulator). Time passes by
/// [#tick] and its sisters.
///
/// Shared: proposals, reads and messages may come from any thread; each loop keeps to one.
public final class Engine implements Inbound {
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
    private final Time time;
    private final Link link;
    private final long memberId;
    private final long clusterId;
    private final StateMachine machine;
    private final Peers peers;
    private final Tokens tokens;
    private final Hashing hashing;
    private final Wal wal;
    private final RequestIds ids;
    private final long mostPendingBytes;

    private final Arrivals arrivals;
    private final Reads reads;
    private final Proposer proposer;
    private final Timeouts timeouts;
    private final LeaderTransfers transfers;
    private final Duties duties;
    private final Removal removal;
    private final Departures departures = new Departures();
    private final ReceivedDatabases received;
    private final HeadStart headStart;
    private final Relief relief;

    private final RaftLoop raft;
    private final Applier applier;
    private final Loops loops;

    /// A tick that the raft loop has not come to: a second one would only make it hurry.
    private final AtomicBoolean tickWaits = new AtomicBoolean();

    private final AtomicBoolean tickMissed = new AtomicBoolean();

    /// Whether anything has gone wrong that the member can't go on after.
    private final AtomicBoolean failed = new AtomicBoolean();

    private final Consumer<Throwable> fatal;
    private final Meters meters;
    private volatile boolean stopping;

    /// The loops, in the order of a request's way through them.
    public enum Stage {
        RAFT,
        WAL,
        APPLY,
        BOLT
    }

    /// Opens the data directory. Nothing moves yet.
    public static Engine open(Disk disk, MemberConfig config, Feed watchers, Surroundings surroundings)
            throws IOException {
        var booted = Boot.open(disk, config, watchers, surroundings);
        Engine engine = null;
        try {
            engine = new Engine(config, booted, surroundings);
            return engine;
        } finally {
            if (engine == null) {
                booted.close();
            }
        }
    }

    private Engine(MemberConfig config, Boot.Booted booted, Surroundings around) {
        this.config = config;
        this.time = around.time();
        this.link = around.link();
        this.meters = around.meters();
        this.fatal = around.fatal();
        this.memberId = booted.memberId();
        this.clusterId = booted.clusterId();
        this.machine = booted.machine();
        this.peers = around.peers();
        this.tokens = around.tokens();
        this.hashing = around.hashing();
        this.wal = booted.wal();
        this.ids = new RequestIds(memberId, time.unixNanos() / 1_000_000);
        this.loops = new Loops(this::fail);
        var members = machine.members();
        this.mostPendingBytes = around.logLimits().pendingBytes();
        this.arrivals = new Arrivals(
                memberId,
                members::now,
                around.sizes().arrivingBytes(),
                around.logLimits().unwrittenBytes(),
                MAX_UNAPPLIED_BYTES,
                this::backendIsBehind);
        this.reads = new Reads(around.reading(), meters);
        this.proposer = new Proposer(config, memberId, time, ids, machine, loops::raft, this::isBehind);
        this.timeouts = new Timeouts(memberId, link, members::now, this::status, config.electionNanos());
        this.transfers = new LeaderTransfers(time, config.requestTimeoutNanos());
        this.duties = new Duties(config, memberId, clusterId, machine, this::status, proposer, this::linearize, around);
        this.removal = new Removal(around.removed());
        this.received = new ReceivedDatabases(booted.disk(), booted.snapshots(), this::restore, time, meters);
        this.headStart = new HeadStart(memberId, config, time.nanos());
        this.raft = raft(booted.recovered(), around);
        this.applier = applier(booted, around.logLimits());
        var snapshot = booted.recovered().snapshot();
        var afterWal = new AfterWal(loops, new Wal.SnapshotMark(snapshot.index(), snapshot.term()));
        var walWriter = new WalWriter(wal, booted.snapshots(), afterWal.newestSnapshot(), afterWal, link, time, meters);
        var committer = committer(booted, around, afterWal);
        this.relief = new Relief(
                this::status,
                this::backendIsBehind,
                committer::waitsForRoom,
                machine.backend()::committedIndex,
                () -> loops.raft(new RaftLoop.Input.StepAside()),
                time.nanos());
        loops.connect(raft, walWriter, applier, committer);
        begin(booted);
    }

    private RaftLoop raft(Recovered recovered, Surroundings around) {
        var raftConfig = RaftConfig.defaults(memberId, around.seed())
                .withTicks(config.electionTicks(), 1)
                .withPreVote(config.clustering().preVote())
                .withLimits(around.logLimits().appendBytes(), around.sizes().inflightAppends(), MAX_UNCOMMITTED_BYTES);
        return new RaftLoop(
                new Raft(raftConfig, recovered),
                new AfterRaft(loops, link, time, proposer, timeouts, transfers, departures, meters),
                arrivals,
                reads,
                new LogRetention(around.logLimits(), departures, time),
                ids,
                time,
                config,
                meters);
    }

    private Applier applier(Boot.Booted booted, LogLimits logLimits) {
        var membershipLog = new MembershipLog(clusterId);
        return new Applier(
                machine,
                proposer,
                new AfterApply(
                        loops, link, time, memberId, machine, this::status, reads, proposer, duties, removal, meters),
                time,
                config,
                membershipLog,
                new Installation(booted.disk(), booted.snapshots(), machine, membershipLog),
                departures,
                logLimits,
                booted.recovered().snapshot());
    }

    private Committer committer(Boot.Booted booted, Surroundings around, AfterWal afterWal) {
        return new Committer(
                machine.backend(),
                booted.snapshots(),
                received,
                wal,
                config,
                around.sizes().compactingNanos(),
                time,
                meters,
                new AfterCommit(loops, link, departures, afterWal::newestSnapshot, this::fail),
                around.continueSoon());
    }

    private void begin(Boot.Booted booted) {
        raft.describe(booted.recovered());
        var now = machine.members().now();
        new MembershipLog(clusterId).loaded(now);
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
        LOG.info("starting server... [version: " + Boot.RELEASE.text() + ", cluster version: "
                + (version == null ? "to_be_decided" : version.shortText()) + "]");
        var unfinished = booted.unfinished();
        if (unfinished != null) {
            loops.bolt(new Committer.Task.Compact(unfinished, () -> {}));
        }
        reads.applied(applier.appliedIndex());
        duties.applied(applier.appliedIndex());
        link.members(now);
        link.remotes(booted.remotes().stream()
                .filter(other -> other.id() != memberId)
                .toList());
        if (now.isRemoved(memberId)) {
            removal.applied(time.nanos());
        }
    }

    public MemberConfig config() {
        return config;
    }

    public Link link() {
        return link;
    }

    public Meters meters() {
        return meters;
    }

    public Time time() {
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

    public StateMachine machine() {
        return machine;
    }

    public Peers peers() {
        return peers;
    }

    public Tokens tokens() {
        return tokens;
    }

    public Hashing hashing() {
        return hashing;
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

    public LeaderLoss leaderLoss() {
        return duties.leaderLoss();
    }

    public int proposalsWaiting() {
        return proposer.requests().size();
    }

    /// Whoever asks for it while there is something to do gets numbers of different moments.
    public Outstanding outstanding() {
        var requests = proposer.requests();
        var changes = proposer.changes();
        var backend = machine.backend();
        return new Outstanding(
                requests.size(),
                changes.size(),
                requests.bytes() + changes.bytes(),
                reads.waiting(),
                arrivals.messages(),
                arrivals.messageBytes(),
                arrivals.unwrittenBytes(),
                arrivals.unappliedBytes(),
                raft.uncommittedBytes(),
                departures.unsettled(),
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

    /// Proposes a request; it is answered when it is applied here, refused, or given up. Without a leader it
    /// waits for one.
    public void propose(InternalRaftRequest.Builder request, Answer<Outcome<? extends Message>> answer) {
        proposer.propose(request, answer);
    }

    /// As above, on somebody's account instead of this member's own.
    public void propose(
            InternalRaftRequest.Builder request, Identity identity, Answer<Outcome<? extends Message>> answer) {
        proposer.propose(request, identity, answer);
    }

    /// Proposes a change of the membership; it is answered when it is applied here, refused, or given up.
    /// Whether it is a wise one is the caller's to know.
    ///
    /// @param change by its request id
    public void reconfigure(LongFunction<ConfChange> change, Answer<Reconfigured> answer) {
        proposer.reconfigure(change, answer);
    }

    /// Hands leadership over to another voter.
    ///
    /// @param answer `target` once that is known to lead; refused where this member doesn't lead, or when it
    ///               takes longer than a request may
    public void transferLeader(long target, Answer<Long> answer) {
        var now = status();
        if (now.role() != Role.LEADER) {
            answer.refused(stopping ? Refusal.STOPPED : Refusal.NOT_LEADER);
        } else if (target == memberId) {
            answer.done(target);
        } else if (transfers.begin(memberId, target, answer)) {
            loops.raft(new RaftLoop.Input.Transfer(target));
        }
    }

    /// Starts an election, if this member may.
    public void campaign() {
        loops.raft(new RaftLoop.Input.Campaign());
    }

    /// Answers with an applied index once everything acknowledged before this call can be read here; on the
    /// caller's thread where that is known at once, else where [Surroundings#reading] runs it.
    public void linearize(Answer<Long> answer) {
        if (stopping) {
            answer.refused(Refusal.STOPPED);
        } else if (raft.leadsAlone()) {
            // Nobody else can commit anything, and whatever was acknowledged was applied first.
            answer.done(applier.appliedIndex());
        } else if (reads.await(answer, time.nanos() + config.requestTimeoutNanos())) {
            loops.raft(new RaftLoop.Input.ReadRound());
        }
    }

    /// A number for a lease whose client left the choice to us.
    public long newLeaseId() {
        return ids.nextLease();
    }

    /// Starts the countdown of a lease again, here or with the leader.
    ///
    /// @param answer the seconds until it ends; 0 for a lease that there is not
    public void renew(long lease, Answer<Long> answer) {
        duties.leaseKeeper().renew(lease, answer);
    }

    /// What is left of a lease, by the leader's clock; TTL -1 for a lease that there is not.
    public void timeToLive(LeaseTimeToLiveRequest request, Answer<LeaseTimeToLiveResponse> answer) {
        duties.leaseKeeper().timeToLive(request, answer);
    }

    // ---- what other members ask, from any thread ----

    /// See [dev.cetera.node.Inquiries#caughtUp].
    public void caughtUp(Answer<Long> answer) {
        duties.catchingUp().await(status().commit(), time.nanos(), answer);
    }

    /// Answers once an entry is applied here that a client's token names.
    ///
    /// @param answer refused with `TIMED_OUT` when that takes longer than a second
    public void whenApplied(long index, Answer<Long> answer) {
        duties.tokens().await(index, time.nanos(), answer);
    }

    /// See [dev.cetera.node.Inquiries#renewAsPrimary].
    public void renewAsPrimary(long lease, Answer<Long> answer) {
        duties.keepAlives().renew(lease, new Answer<>() {
            @Override
            public void done(Long ttlSeconds) {
                answer.done(ttlSeconds);
            }

            @Override
            public void refused(Refusal why) {
                if (why == Refusal.NOT_LEADER) {
                    // Who has just come to lead counts leases down when it has applied all that was committed.
                    caughtUp(Answer.onTheWayTo(answer, _ -> duties.keepAlives().renew(lease, answer)));
                } else {
                    answer.refused(why);
                }
            }
        });
    }

    /// See [dev.cetera.node.Inquiries#timeToLiveHere].
    public LeaseTimeToLiveResponse timeToLiveHere(LeaseTimeToLiveRequest request) {
        return duties.leaseKeeper().timeToLiveHere(request);
    }

    // ---- what the link delivers, from any thread ----

    @Override
    public boolean receive(dev.cetera.raft.Message message) {
        // A snapshot comes with its database or not at all.
        if (stopping || message instanceof InstallSnapshot || !arrivals.admit(message)) {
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
        departures.ended(arrived, time.nanos());
        loops.raft(new RaftLoop.Input.SnapshotDelivered(member, arrived));
    }

    @Override
    public SnapshotInlet receiveSnapshot(InstallSnapshot message) throws IOException {
        if (stopping || !arrivals.admit(message)) {
            throw new IOException("the snapshot is not for this member, or it has no time for it");
        }
        // From here on there may be only a few of them.
        arrivals.release(message);
        return received.open(message);
    }

    private boolean restore(InstallSnapshot message) {
        loops.raft(new RaftLoop.Input.Restored(message));
        return !stopping;
    }

    @Override
    public void removed() {
        removal.learned();
    }

    // ---- the clock ----

    /// Every `tickMillis`. A tick that comes while the last one still waits is dropped: time that has passed
    /// unnoticed must not pass all at once.
    public void tick() {
        long now = time.nanos();
        loops().forEach(Loop::endLateRound);
        if (tickWaits.compareAndSet(false, true)) {
            loops.raft(new RaftLoop.Input.Tick(headStart.isOpen() ? firstTicks(now) : 1, this::ticked));
        } else if (tickMissed.compareAndSet(false, true)) {
            RaftLog.tickMissed();
        }
        removal.check(now, status().role() == Role.LEADER);
        duties.tick(now);
    }

    private int firstTicks(long now) {
        var others = membership().members().stream()
                .filter(member -> member.id() != memberId)
                .toList();
        long active = others.stream()
                .filter(member -> link.activeSince(member.id()).isPresent())
                .count();
        return headStart.ticks(now, others.size(), active);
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
        proposer.expire(now, timeouts::why, meters::proposalFailed);
        reads.expire(now);
        transfers.expire(now);
        tokens.sweep();
        // Before anything is proposed: leadership is only handed on when the others have all of the log.
        relief.check(now);
        duties.sweep(now);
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
        duties.close();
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
