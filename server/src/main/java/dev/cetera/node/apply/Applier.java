package dev.cetera.node.apply;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.apply.ApplyResult;
import dev.cetera.apply.DeferredResponse;
import dev.cetera.apply.ReleaseSource;
import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.MembershipRefusal;
import dev.cetera.config.MemberSetting;
import dev.cetera.logs.Log;
import dev.cetera.logs.WarningLimit;
import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.raft.PendingProposals;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.snapshot.PendingSnapshots;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.v2.V2Outcome;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Applies committed entries to the state machine in order and completes the requests that wait for them.
///
/// Confined to the "apply" loop. Other threads read its [AppliedState].
public final class Applier implements Loop.BatchHandler<Applier.Task> {
    public sealed interface Task {
        record Committed(List<Entry> entries) implements Task {}

        /// Signals that this member lost leadership and must stop expiring leases.
        record Demoted() implements Task {}

        /// Replaces all state with a snapshot received from the leader.
        record Install(Snapshot snapshot) implements Task {}

        /// Signals that a snapshot for another member is queued in [PendingSnapshots], or that the previous one
        /// has been created.
        record CreateSnapshot() implements Task {}

        /// Signals that memory may be freed, because the committer has made progress.
        record ReleaseMemory() implements Task {}

        /// Retries a snapshot that [HandoverReadiness] requires and that could not be saved.
        record RetrySnapshot() implements Task {}

        /// Signals that a deferred entry may now have the peer releases or the disk space that it needs.
        record Resume() implements Task {}
    }

    /// The applier's outputs to the rest of the member. No method blocks.
    public interface Effects {
        void applied(long index);

        /// Reports that a conf change was applied.
        ///
        /// @param change the change to pass to raft; its node ID is 0 if it was rejected
        /// @param refusal the reason for the rejection, or null if the change was accepted
        void confChanged(ConfChange change, @Nullable MembershipRefusal refusal);

        void confChanged(ConfChangeV2 change);

        /// Returns whether this member is the leader of `term`. Called when the first entry of that term is applied.
        boolean isLeaderOfTerm(long term);

        /// Returns whether this leader did not wait for an election timeout, so that its predecessor may still run.
        boolean wasElectedEarly();

        /// Reports that this member leads a new term, has applied all entries of earlier terms, and now expires leases.
        void leaderTermStarted(long term);

        void compact(Compaction physicalCompaction, Runnable onComplete);

        /// Requests a backend commit before the next commit interval, because many changes are pending or
        /// the key index is behind.
        void requestCommit();

        /// Reports that changes which are now on disk no longer use memory.
        void memoryReleased();

        void saveSnapshot(Snapshot snapshot);

        /// Requests a backend image for a snapshot that is to be sent to a peer.
        void sendSnapshot(InstallSnapshot message);

        /// Reports that the snapshot requested for the given peer will not be sent.
        void snapshotSendAborted(long member);

        /// Reports that a received snapshot is about to replace the state. [#snapshotInstalled] follows.
        void snapshotInstallStarted();

        /// Reports that a received snapshot has replaced the state.
        ///
        /// @param unfinishedCompaction a compaction to resume, or null
        void snapshotInstalled(SnapshotMeta meta, @Nullable Compaction unfinishedCompaction);

        /// Reports that an applied request exceeded the backend quota.
        ///
        /// @param respond responds to the client; to be run once the alarm is raised
        void quotaExceeded(Runnable respond);

        /// Reports that this member has stopped expiring leases.
        void demoted();

        void leaseRevoked(long lease);

        /// Reports that a request may have changed member attributes, the cluster version or the downgrade state.
        void clusterChanged();

        /// Requests truncation of the raft log up to `index`. These entries may be incompatible with the
        /// cluster version and must not reach new members.
        void truncateLog(long index);
    }

    /// The number of pending changes that triggers a backend commit. Matches etcd's default batch limit.
    private static final int COMMIT_AT_CHANGES = 10_000;

    /// How long a client waits for a request that spills to disk, instead of the request timeout.
    private static final long SPILL_TIMEOUT_NANOS = 3_600_000_000_000L;

    private static final Log LOG = Log.of("etcdserver");
    private static final Log MVCC_LOG = Log.of("mvcc");

    private final StateMachine machine;
    private final AppliedState state;
    private final PendingProposals<Outcome<?>> proposals;
    private final PendingProposals<V2Outcome> v2Proposals;
    private final MemoryAlarm memoryAlarm;
    private final Effects effects;
    private final TimeSource time;
    private final Metrics metrics;
    private final long snapshotCount;
    private final long snapshotBytes;
    private final long commitAtBytes;
    private final long commitAtChanges;
    private final SlowRequestLogger slowRequests;
    private final long leaseExtensionNanos;
    private final long requestTimeoutNanos;
    private final MembershipLogger membershipLogger;
    private final SnapshotInstaller snapshotInstaller;
    private final PendingSnapshots pendingSnapshots;
    private final HandoverReadiness readiness;
    private final ReleaseSource releases;
    private final BooleanSupplier hasDiverged;
    private final ApplyBackpressure backpressure;

    /// Entries and snapshots in log order. It is empty between batches unless its first entry has to wait.
    private final ArrayDeque<Task> backlog = new ArrayDeque<>();

    /// The last entry whose deferral was logged.
    private long deferredIndex;

    /// The request whose changes have spilled to disk in the current batch, or 0.
    private long spilledRequestId;

    /// Raft's configuration at the last applied entry.
    private ConfState confState;

    private long snapshotIndex;

    /// The total data size of the entries applied since the last snapshot.
    private long bytesSinceSnapshot;

    /// The latest term whose first entry has been applied.
    private long lastStartedTerm;

    private final WarningLimit refusalWarnings = new WarningLimit(1, 1);

    public Applier(
            NodeEnvironment environment,
            StateMachine machine,
            AppliedState state,
            Proposer proposer,
            Effects effects,
            MemberConfig config,
            MembershipLogger membershipLogger,
            SnapshotInstaller snapshotInstaller,
            PendingSnapshots pendingSnapshots,
            HandoverReadiness readiness,
            ReleaseSource releases,
            BooleanSupplier hasDiverged,
            ApplyBackpressure backpressure,
            SnapshotMeta snapshot) {
        this.machine = machine;
        this.state = state;
        this.proposals = proposer.requests();
        this.v2Proposals = proposer.v2Requests();
        this.memoryAlarm = new MemoryAlarm(machine, proposer, environment.time());
        this.effects = effects;
        this.time = environment.time();
        this.metrics = environment.metrics();
        this.snapshotCount = config.snapshotCount();
        this.leaseExtensionNanos = config.electionNanos();
        this.requestTimeoutNanos = config.requestTimeoutNanos();
        this.membershipLogger = membershipLogger;
        this.snapshotInstaller = snapshotInstaller;
        this.pendingSnapshots = pendingSnapshots;
        this.readiness = readiness;
        this.snapshotBytes = environment.logLimits().snapshotBytes();
        long batchLimit = config.settings().get(MemberSetting.BACKEND_BATCH_LIMIT);
        this.commitAtChanges = batchLimit > 0 ? batchLimit : COMMIT_AT_CHANGES;
        this.slowRequests = new SlowRequestLogger(config.slowApplyNanos());
        this.commitAtBytes = environment.logLimits().pendingBytes() / 4;
        this.snapshotIndex = snapshot.index();
        state.term = snapshot.term();
        this.confState = snapshot.conf();
        this.releases = releases;
        this.hasDiverged = hasDiverged;
        this.backpressure = backpressure;
        machine.setAwaitedPredicate(proposals::isWaiting);
        machine.onSpill(this::onSpill);
    }

    private void onSpill(long requestId) {
        spilledRequestId = requestId;
        proposals.setTimeout(requestId, SPILL_TIMEOUT_NANOS);
    }

    @Override
    public void handle(List<Task> batch) throws IOException {
        boolean releaseMemory = false;
        for (var task : batch) {
            switch (task) {
                case Task.Committed _, Task.Install _ -> {
                    backlog.add(task);
                    drainBacklog();
                }
                case Task.Resume() -> drainBacklog();
                case Task.Demoted() -> {
                    machine.lessor().demote();
                    effects.demoted();
                }

                case Task.CreateSnapshot() -> {}
                case Task.ReleaseMemory() -> releaseMemory = true;
                case Task.RetrySnapshot() -> {
                    if (state.index >= machine.membershipIndex()) {
                        takeSnapshot();
                    }
                }
            }
        }
        if (releaseMemory) {
            machine.store().releaseObsolete();
            effects.memoryReleased();
            if (backpressure.isWaiting()) {
                drainBacklog();
            }
        }
        createOutgoingSnapshot();
        var backend = machine.backend();
        if (backend.pendingChanges() >= commitAtChanges
                || backend.pendingBytes() >= commitAtBytes
                || machine.store().isIndexBehind()
                || backpressure.isWaiting()
                || spilledRequestId != 0) {
            spilledRequestId = 0;
            effects.requestCommit();
        }
    }

    private void drainBacklog() throws IOException {
        while (!backlog.isEmpty()) {
            var task = backlog.remove();
            if (task instanceof Task.Install(var snapshot)) {
                install(snapshot);
            } else if (task instanceof Task.Committed(var entries)) {
                int count = apply(entries);
                if (count > 0) {
                    endBatch(entries.get(count - 1));
                }
                if (count < entries.size()) {
                    backlog.addFirst(new Task.Committed(entries.subList(count, entries.size())));
                    return;
                }
            }
        }
    }

    /// Applies entries until one has to wait, and returns the number applied.
    private int apply(List<Entry> entries) throws IOException {
        if (entries.getFirst().index() != state.index + 1) {
            throw new IllegalStateException(
                    "entry " + entries.getFirst().index() + " cannot follow the applied index " + state.index);
        }
        int count = 0;
        for (var entry : entries) {
            if (backpressure.mustWait()) {
                break;
            }
            var alarmsBefore = machine.alarms().list();
            var membersBefore = machine.members().current();
            long startNanos = time.nanos();
            long growthsBefore = machine.growthCount();
            var result = machine.apply(entry, startNanos, time.unixNanos(), this::releaseFor);
            if (result instanceof ApplyResult.Deferred(var feature)) {
                logDeferral(entry, feature);
                break;
            }
            if (result instanceof ApplyResult.DiskFull(var cause)) {
                backpressure.onDiskFull(entry.index(), cause, time.nanos() - startNanos);
                proposals.setTimeout(spilledRequestId, requestTimeoutNanos);
                break;
            }
            backpressure.onApplied();
            count++;
            state.progress = AppliedState.progressOf(machine);
            state.index = entry.index();
            state.term = entry.term();
            bytesSinceSnapshot += entry.data().length;
            long elapsedNanos = time.nanos() - startNanos;
            var operation = machine.lastOperation();
            if (operation != null) {
                recordMetrics(operation, SlowRequestLogger.outcome(result), elapsedNanos);
            }
            if (result instanceof ApplyResult.Request request) {
                proposals.onApplied(request.id(), entry.index(), startNanos, startNanos + elapsedNanos);
            }
            if (slowRequests.isSlow(elapsedNanos)) {
                metrics.server.slowApply.increment();
                slowRequests.logSlowApply(elapsedNanos, entry, result);
            }
            var refusal = SlowRequestLogger.refusal(result);
            if (refusal != null && refusalWarnings.admit(startNanos)) {
                SlowRequestLogger.logFailedApply(elapsedNanos, entry, refusal);
            }
            if (result instanceof ApplyResult.Compacting compacting) {
                MVCC_LOG.info("store.index: compact " + compacting.compaction().revision());
                metrics.mvcc.indexCompactionPause.observeNanos(elapsedNanos);
            }
            if (!machine.alarms().list().equals(alarmsBefore)) {
                logAlarms(alarmsBefore, machine.alarms().list());
            }
            if (result instanceof ApplyResult.V2Applied
                    || result instanceof ApplyResult.ClusterRequest
                    || result instanceof ApplyResult.ConfChangeApplied
                    || result instanceof ApplyResult.ConfChangeV2Applied) {
                membershipLogger.logChanges(membersBefore, machine.members().current());
            }
            handleResult(result);
            if (machine.growthCount() != growthsBefore) {
                memoryAlarm.onGrowth();
            }
        }
        return count;
    }

    private void recordMetrics(String operation, @Nullable Outcome<?> outcome, long nanos) {
        metrics.requests.recordApply(operation, !(outcome instanceof Outcome.Refused), nanos);
        if (outcome instanceof Outcome.Success<?>(LeaseGrantResponse granted)) {
            metrics.requests.leasesGranted.increment();
            metrics.requests.leaseTtl.observeNanos(TimeUnit.SECONDS.toNanos(granted.getTTL()));
        } else if (outcome instanceof Outcome.Success<?>(LeaseRevokeResponse _)) {
            metrics.requests.leasesRevoked.increment();
        }
    }

    /// Returns the release to apply a request as, or null if it is not known yet. Sets the flag first, so that a
    /// peer's response that arrives during the lookup triggers a [Task.Resume].
    private @Nullable Version releaseFor(long requestId, Version fallback) {
        state.waitsForRelease = true;
        var release = releases.releaseFor(requestId, fallback);
        state.waitsForRelease = release == null;
        return release;
    }

    private void logDeferral(Entry entry, Feature feature) {
        if (entry.index() != deferredIndex) {
            deferredIndex = entry.index();
            LOG.info("entry " + entry.index()
                    + " waits for the other members to report their releases: etcd releases apply it differently ("
                    + feature + ")");
        }
    }

    private void endBatch(Entry last) {
        effects.applied(last.index());
        if (last.index() < machine.membershipIndex()) {
            return;
        }
        var version = machine.members().current().version();
        if (machine.needsSnapshot()) {
            LOG.info(
                    machine.members().current().downgradeTarget() == null
                            ? "the log has entries of another cluster version, forcing snapshot"
                            : "Cluster version downgrade detected, forcing snapshot");
            readiness.requireSnapshot(version, last.index());
            takeSnapshot();
            effects.truncateLog(last.index());
            return;
        }
        readiness.onApplied(version);
        if (Long.compareUnsigned(last.index() - snapshotIndex, snapshotCount) > 0
                || bytesSinceSnapshot > snapshotBytes) {
            takeSnapshot();
        }
    }

    private void install(Snapshot snapshot) throws IOException {
        var meta = snapshot.meta();
        if (meta.index() <= state.index) {
            throw new IllegalStateException(
                    "snapshot index [" + meta.index() + "] should > appliedi[" + state.index + "] + 1");
        }
        effects.snapshotInstallStarted();
        var unfinishedCompaction = snapshotInstaller.install(snapshot, snapshotIndex);
        snapshotIndex = meta.index();
        bytesSinceSnapshot = 0;
        state.term = meta.term();
        confState = meta.conf();
        state.progress = AppliedState.progressOf(machine);
        state.index = meta.index();
        readiness.onApplied(machine.members().current().version());
        effects.snapshotInstalled(meta, unfinishedCompaction);
        SnapshotInstaller.logFinished(meta.index());
    }

    /// Creates the next snapshot requested for a peer. Creates at most one between two batches, so that peers wait
    /// instead of this member's clients.
    private void createOutgoingSnapshot() {
        for (var request = pendingSnapshots.next(); request != null; request = pendingSnapshots.next()) {
            if (state.term <= request.term()
                    && state.index >= machine.membershipIndex()
                    && !hasDiverged.getAsBoolean()) {
                var meta = new SnapshotMeta(state.index, state.term, confState);
                effects.sendSnapshot(new InstallSnapshot(
                        request.to(), request.from(), request.term(), new Snapshot(meta, machine.saveV2Store())));
                return;
            }
            // The state is from a later term than the request, or must not be replicated.
            pendingSnapshots.creationFinished();
            effects.snapshotSendAborted(request.to());
        }
    }

    private void handleResult(ApplyResult result) {
        switch (result) {
            case ApplyResult.NoOp(), ApplyResult.Deferred _, ApplyResult.DiskFull _ -> {}
            case ApplyResult.NewTerm(long term) -> {
                // Later empty entries of a term are probes that a leader appends before it hands over.
                boolean isNewTerm = term != lastStartedTerm;
                lastStartedTerm = term;
                if (isNewTerm && effects.isLeaderOfTerm(term)) {
                    boolean fromCheckpoints = Feature.LEASE_CHECKPOINTS.in(
                            machine.members().current().version());
                    // An etcd leader renews leases for up to two election timeouts after it has lost its quorum.
                    long extensionNanos = (effects.wasElectedEarly() ? 2 : 1) * leaseExtensionNanos;
                    machine.lessor().promote(time.nanos(), extensionNanos, fromCheckpoints);
                    effects.leaderTermStarted(term);
                }
            }
            case ApplyResult.Request(long id, var outcome, boolean overQuota) -> {
                if (overQuota) {
                    effects.quotaExceeded(() -> respond(id, outcome));
                } else {
                    respond(id, outcome);
                }
            }
            case ApplyResult.AuthRequest(long id, var outcome, var request) -> {
                AuthLogger.logApplied(request, outcome);
                respond(id, outcome);
            }
            case ApplyResult.Compacting(long id, var outcome, var physicalCompaction, boolean physical) -> {
                var waiter = physical ? proposals.hold(id) : null;
                if (waiter != null) {
                    effects.compact(physicalCompaction, () -> proposals.release(waiter, outcome));
                } else {
                    respond(id, outcome);
                    effects.compact(physicalCompaction, () -> {});
                }
            }
            case ApplyResult.LeaseRevoked(long id, var outcome, long lease) -> {
                respond(id, outcome);
                effects.leaseRevoked(lease);
            }
            case ApplyResult.ClusterRequest(long id, var outcome) -> {
                respond(id, outcome);
                effects.clusterChanged();
            }
            case ApplyResult.V2Applied(long id, var outcome) -> {
                var callback = v2Proposals.take(id);
                if (callback != null) {
                    callback.onSuccess(outcome);
                }
                effects.clusterChanged();
            }
            case ApplyResult.ConfChangeApplied(var change, var refusal) -> {
                confState = confState.with(change);
                effects.confChanged(change, refusal);
            }
            case ApplyResult.ConfChangeV2Applied(var change) -> {
                confState = confState.with(change);
                effects.confChanged(change);
            }
        }
    }

    private void respond(long id, Outcome<?> outcome) {
        var callback = proposals.take(id);
        if (callback != null) {
            callback.onSuccess(outcome);
        } else if (outcome instanceof Outcome.Success<?>(DeferredResponse unclaimed)) {
            unclaimed.cursor().close();
        }
    }

    /// Takes a snapshot at the applied index. The raft log up to that index can be discarded once the snapshot is
    /// on disk.
    private void takeSnapshot() {
        LOG.info("start to snapshot (applied: " + state.index + ", lastsnap: " + snapshotIndex + ")");
        snapshotIndex = state.index;
        bytesSinceSnapshot = 0;
        effects.saveSnapshot(
                new Snapshot(new SnapshotMeta(state.index, state.term, confState), machine.takeSnapshot()));
    }

    private static void logAlarms(List<AlarmMember> before, List<AlarmMember> after) {
        var raised = new HashSet<>(after);
        before.forEach(raised::remove);
        var disarmed = new HashSet<>(before);
        after.forEach(disarmed::remove);
        for (var alarm : raised) {
            LOG.warning("alarm " + alarm.getAlarm() + " raised by peer " + MemberId.text(alarm.getMemberID()));
        }
        for (var alarm : disarmed) {
            LOG.info("alarm disarmed action:DEACTIVATE memberID:" + Long.toUnsignedString(alarm.getMemberID())
                    + " alarm:" + alarm.getAlarm() + " ");
        }
    }
}
