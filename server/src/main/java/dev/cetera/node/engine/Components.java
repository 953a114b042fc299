package dev.cetera.node.engine;

import dev.cetera.node.MemberHealth;
import dev.cetera.node.SortMemory;
import dev.cetera.node.apply.AppliedState;
import dev.cetera.node.apply.Applier;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.apply.HandoverReadiness;
import dev.cetera.node.apply.MembershipLogger;
import dev.cetera.node.apply.RemovalHandler;
import dev.cetera.node.apply.SnapshotInstaller;
import dev.cetera.node.bootstrap.Bootstrap;
import dev.cetera.node.bootstrap.FormerMembers;
import dev.cetera.node.failover.Failover;
import dev.cetera.node.integrity.DivergenceCheck;
import dev.cetera.node.integrity.DivergenceVerdict;
import dev.cetera.node.join.SuccessorCheck;
import dev.cetera.node.raft.InboundMessageFilter;
import dev.cetera.node.raft.LeaderTransfers;
import dev.cetera.node.raft.LinearizableReads;
import dev.cetera.node.raft.MemberLists;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.raft.RaftState;
import dev.cetera.node.raft.RequestIdGenerator;
import dev.cetera.node.raft.TimeoutClassifier;
import dev.cetera.node.raft.UnappliedBytes;
import dev.cetera.node.raft.VoteGuard;
import dev.cetera.node.raft.WalReader;
import dev.cetera.node.raft.WalWriter;
import dev.cetera.node.release.PeerReleases;
import dev.cetera.node.release.ReleaseUpgrader;
import dev.cetera.node.snapshot.LogRetention;
import dev.cetera.node.snapshot.PendingSnapshots;
import dev.cetera.node.snapshot.ReceivedDatabases;
import dev.cetera.node.snapshot.ReplayProgress;
import dev.cetera.node.snapshot.WalHistoryFile;
import dev.cetera.node.snapshot.WalRetention;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.task.BackgroundTasks;
import dev.cetera.raft.Raft;
import dev.cetera.raft.RaftConfig;
import dev.cetera.wal.Wal;
import java.io.IOException;

/// Creates a member's components and connects them. Each is given only finished objects: where two depend on each
/// other, one enqueues work in [Loops] or reads a state that the other publishes. Immutable.
final class Components {
    final NodeEnvironment environment;
    final Shutdown shutdown;
    final Loops loops;
    final RaftState raftState;
    final AppliedState applied;
    final UnappliedBytes unapplied;
    final PendingSnapshots pendingSnapshots;
    final HandoverReadiness readiness;
    final WalEffects walEffects;
    final LogRetention logRetention;
    final ReceivedDatabases receivedDatabases;
    final ReplayProgress replayProgress;
    final Committer committer;
    final Backpressure backpressure;
    final InboundMessageFilter inboundFilter;
    final LinearizableReads reads;
    final LeaderTransfers transfers;
    final Consensus consensus;
    final Runnable resumeApplying;
    final DivergenceVerdict verdict;
    final DivergenceCheck divergenceCheck;
    final MemberState state;
    final RequestIdGenerator requestIds;
    final Proposer proposer;
    final TimeoutClassifier timeoutClassifier;
    final SortMemory sortMemory;
    final BackgroundTasks tasks;
    final RemovalHandler removalHandler;
    final FormerMembers formerMembers;
    final UnlistedCallers unlistedCallers;
    final boolean isForced;
    final RaftLoop raftLoop;
    final Failover failover;
    final WalWriter walWriter;

    Components(MemberConfig config, Bootstrap.Result result, NodeEnvironment environment, Shutdown shutdown)
            throws IOException {
        this.environment = environment;
        this.shutdown = shutdown;
        var time = environment.time();
        var transport = environment.transport();
        var metrics = environment.metrics();
        var release = environment.release();
        var logLimits = environment.logLimits();
        var limits = environment.limits();
        long memberId = result.memberId();
        var machine = result.machine();
        var members = machine.members();
        var snapshot = result.recovered().snapshot();
        long timeoutNanos = config.requestTimeoutNanos();

        // The queues of the loops, the log, and the state that the loops publish
        loops = new Loops(shutdown::fail);
        applied = new AppliedState(machine, snapshot.index());
        unapplied = new UnappliedBytes();
        pendingSnapshots = new PendingSnapshots();
        readiness = new HandoverReadiness();
        walEffects = new WalEffects(loops, new Wal.SnapshotMark(snapshot.index(), snapshot.term()));
        var history = new WalHistoryFile(result.disk(), config.memberDir(), snapshot.index(), readiness::requiredIndex);
        var walRetention = new WalRetention(result, environment, config, history, unapplied::total);
        logRetention = new LogRetention(logLimits, pendingSnapshots, walRetention, time);
        var raft = new Raft(raftConfig(memberId, config, environment), result.recovered());
        if (walRetention.servesPeers() && history.floorAtStart() < snapshot.index()) {
            raft.expectOlderEntries();
        }
        raftState = new RaftState(raft);

        // The backend, and the backpressure from it
        receivedDatabases = new ReceivedDatabases(
                result.disk(),
                result.snapshots(),
                machine.store().incomingRuns(),
                message -> {
                    loops.raft(new RaftLoop.Input.SnapshotReceived(message));
                    return !shutdown.isStopping();
                },
                environment);
        replayProgress = new ReplayProgress(environment.catchUp(), snapshot.index());
        var commitEffects = new CommitEffects(
                loops,
                transport,
                pendingSnapshots,
                walEffects::newestSnapshot,
                () -> readiness.snapshotFailed(time.nanos()),
                shutdown::fail);
        committer = new Committer(
                result,
                environment,
                receivedDatabases,
                walRetention,
                config,
                commitEffects,
                () -> environment.compactionScheduler().execute(loops::continueCompaction));
        backpressure = new Backpressure(machine, committer, raftState, applied, unapplied, environment);
        inboundFilter = new InboundMessageFilter(
                memberId,
                members::current,
                limits.inboundMessageBytes(),
                logLimits.unwrittenBytes(),
                unapplied,
                walRetention::maxUnappliedBytes,
                backpressure::appendMustWait);

        // Reads, and the member's state
        reads = new LinearizableReads(environment.readExecutor(), metrics);
        transfers = new LeaderTransfers(time, timeoutNanos);
        consensus = new Consensus(raftState, applied, reads, transfers, loops, shutdown, time, timeoutNanos);
        resumeApplying = () -> {
            if (applied.waitsForRelease() || backpressure.applier.isWaiting()) {
                loops.apply(new Applier.Task.Resume());
            }
        };
        var peerReleases = new PeerReleases(
                memberId,
                members::current,
                () -> raftState.status().leader(),
                transport,
                environment.peers(),
                time,
                result.forced(),
                resumeApplying);
        verdict = new DivergenceVerdict(result, config, environment.readExecutor(), shutdown::fail);
        divergenceCheck = new DivergenceCheck(
                memberId,
                members::current,
                applied::progress,
                consensus::linearize,
                transport,
                environment.peers(),
                time,
                verdict);
        state = new MemberState(
                config,
                result,
                release,
                peerReleases,
                raftState,
                applied,
                () -> readiness.readyVersion(walEffects.newestSnapshot().index(), raftState.firstIndex()),
                backpressure::isOutOfDiskSpace,
                divergenceCheck,
                verdict,
                new MemberHealth(time, timeoutNanos));

        // Proposals and background tasks
        requestIds = new RequestIdGenerator(memberId, time.unixNanos() / 1_000_000);
        proposer = new Proposer(
                config,
                memberId,
                time,
                requestIds,
                machine,
                loops::raft,
                backpressure::isBehind,
                backpressure::isOutOfDiskSpace,
                state::usableVersion);
        timeoutClassifier =
                new TimeoutClassifier(memberId, transport, members::current, state::status, config.electionNanos());
        sortMemory = new SortMemory(machine.responseBudget(), limits.state().sortBytes(), time, timeoutNanos);
        var reports = new ReleaseUpgrader.Reports(
                () -> peerReleases.fetchAll(state.versions()),
                state::confState,
                () -> state.health().current().stalledMembers());
        tasks = new BackgroundTasks(
                config,
                memberId,
                result.clusterId(),
                machine,
                state::status,
                proposer,
                consensus,
                peerReleases,
                reports,
                environment);
        var successorCheck = new SuccessorCheck(config, memberId, result.clusterId(), environment, shutdown::fail);
        boolean wasRemoved = result.disk().exists(config.memberDir().resolve(RemovalHandler.MARKER_FILE));
        removalHandler = new RemovalHandler(
                () -> successorCheck.onRemoved(members.current()), wasRemoved ? 5 * config.electionTicks() : 0);
        formerMembers = new FormerMembers(result.disk(), config.memberDir());
        unlistedCallers = new UnlistedCallers(state, environment, result.disk(), formerMembers, shutdown::fail);
        isForced = result.forced();

        failover = new Failover(
                memberId,
                config,
                environment,
                state.health(),
                backpressure,
                state::membership,
                () -> tasks.isPublished() && state.divergence() == null && !backpressure.isBehind());
        machine.backend().setCommitBarrier(failover.barrier());

        // The handlers of the loops
        var raftEffects = new RaftEffects(
                loops, transport, time, proposer, timeoutClassifier, transfers, pendingSnapshots, metrics);
        var voteGuard = new VoteGuard(
                result,
                marked -> loops.wal(new WalWriter.Task.Mark(marked)),
                new MemberLists(result.clusterId(), members::current, transport, environment.peers(), loops::raft),
                state.health(),
                config.electionTicks(),
                time.unixNanos());
        raftLoop = new RaftLoop(
                raft,
                raftState,
                raftEffects,
                failover,
                voteGuard,
                proposer.requests(),
                inboundFilter,
                backpressure::writesMustWait,
                reads,
                logRetention,
                requestIds,
                time,
                config,
                metrics);
        var applyEffects = new ApplyEffects(
                loops,
                transport,
                time,
                memberId,
                machine,
                raftState,
                unapplied::hasBacklog,
                result.remotes(),
                reads,
                proposer,
                tasks,
                removalHandler,
                verdict,
                metrics);
        var membershipLogger = new MembershipLogger(result.clusterId(), memberId, release);
        var applier = new Applier(
                environment,
                machine,
                applied,
                proposer,
                applyEffects,
                config,
                membershipLogger,
                new SnapshotInstaller(result.disk(), result.snapshots(), machine, membershipLogger),
                pendingSnapshots,
                readiness,
                peerReleases,
                () -> verdict.difference() != null,
                backpressure.applier,
                snapshot);
        walWriter = new WalWriter(result, environment, walEffects.newestSnapshot(), walEffects, proposer.syncs());
        var walReader = new WalReader(
                result.wal().reader(),
                walEffects.newestSnapshot(),
                history.floorAtStart(),
                loops::raft,
                loops::walRead,
                time);
        loops.setHandlers(raftLoop, walWriter, applier, committer, walReader);
        shutdown.onStop(proposer::close, reads::close, tasks::close, transfers::close, sortMemory::close);
        shutdown.onStop(failover.availability()::close, state.health()::close);
        shutdown.onFailure(failover.barrier()::abort);
        loops.all().forEach(loop -> shutdown.onFailure(loop::requestStop));
    }

    private static RaftConfig raftConfig(long memberId, MemberConfig config, NodeEnvironment environment) {
        return RaftConfig.defaults(memberId, environment.seed())
                .withTicks(config.electionTicks(), 1)
                .withPreVote(config.clustering().preVote())
                .withLimits(
                        environment.logLimits().appendBytes(),
                        environment.limits().inflightAppends(),
                        Backpressure.MAX_UNCOMMITTED_BYTES);
    }
}
