package dev.cetera.node.apply;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.apply.ApplyResult;
import dev.cetera.apply.ReleaseSource;
import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.MembershipRefusal;
import dev.cetera.logs.Log;
import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Progress;
import dev.cetera.node.raft.PendingProposals;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.snapshot.PendingSnapshots;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.node.spi.MemberConfig;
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
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Applies committed entries to the state machine in order and completes the requests that wait for them.
///
/// Confined to the "apply" loop, except [#appliedIndex], [#progress] and [#isWaiting].
public final class Applier implements Loop.Work<Applier.Task> {
    public sealed interface Task {
        record Committed(List<Entry> entries) implements Task {}

        /// This member doesn't lead any more: it stops counting leases down.
        record Demoted() implements Task {}

        /// The log goes on from a snapshot of another member: it replaces all state.
        record Install(Snapshot snapshot) implements Task {}

        /// Signals that a snapshot for another member is queued in [PendingSnapshots], or that the previous one
        /// has been created.
        record CreateSnapshot() implements Task {}

        /// Signals that memory may be freed, because the committer has made progress or the previous pass left
        /// work.
        record ReleaseMemory() implements Task {}

        /// Repeats a snapshot that [HandoverReadiness] requires and that could not be saved.
        record RetrySnapshot() implements Task {}

        /// Signals that the releases for which a deferred entry waits may be known now.
        record Resume() implements Task {}
    }

    /// Where the consequences go. None of it blocks.
    public interface Effects {
        void applied(long index);

        /// A change of the membership is applied.
        ///
        /// @param change  for raft: about node 0 when it was refused
        /// @param refusal null when it was not
        void confChanged(ConfChange change, @Nullable MembershipRefusal refusal);

        void confChanged(ConfChangeV2 change);

        /// The first entry of a leader's term is applied.
        ///
        /// @return whether this member is that leader
        boolean leads(long term);

        /// This member has become the leader of a term, knows all that was committed before, and counts leases
        /// down.
        void newTerm(long term);

        void compact(Compaction physicalHalf, Runnable whenDone);

        /// Applying took long.
        void slow();

        /// A v3 request was applied.
        void requestApplied(String operation, @Nullable Outcome<? extends Message> outcome, long nanos);

        /// The index has left out what a compaction forgets.
        void indexCompacted(long revision, long nanos);

        /// So much waits for the backend that it should not wait for the next turn of the clock.
        void commitSoon();

        void snapshot(Snapshot snapshot);

        /// A snapshot for another member needs an image of the backend.
        void depart(InstallSnapshot message);

        /// There will be no snapshot for this member.
        void notDeparted(long member);

        /// A snapshot of another member begins to replace the state. To be followed by [#installed].
        void installing();

        /// The state is that of a snapshot of another member now.
        ///
        /// @param unfinished a compaction that is to be driven on
        void installed(SnapshotMeta meta, @Nullable Compaction unfinished);

        /// A request was applied that there was no room for.
        ///
        /// @param answer gives its client the answer, once the alarm is raised
        void overQuota(Runnable answer);

        /// This member has stopped counting leases down.
        void demoted();

        /// There is more to tidy when everything else is done.
        void tidyLater();

        void revoked(long lease);

        /// A request may have set member attributes, the cluster version or the downgrade.
        void clusterChanged();

        /// Entries up to `index` may not suit the cluster version, and must not reach new members.
        void truncateLog(long index);
    }

    /// Changes that the backend takes in one transaction at most, by etcd's measure.
    private static final int COMMIT_AT_CHANGES = 10_000;

    /// Keys looked at in one go to free memory: well under a millisecond.
    private static final int TIDY_KEYS = 1_000;

    /// Between two lines about refused requests, since a client can cause any number of them.
    private static final long REFUSALS_APART_NANOS = 1_000_000_000L;

    private static final Log LOG = Log.of("etcdserver");

    private final StateMachine machine;
    private final PendingProposals<Outcome<? extends Message>> proposals;
    private final PendingProposals<V2Outcome> v2Proposals;
    private final MemoryAlarm memoryAlarm;
    private final Effects effects;
    private final TimeSource time;
    private final long snapshotCount;
    private final long snapshotBytes;
    private final long commitAtBytes;
    private final long commitAtChanges;
    private final SlowRequestLogger slowRequests;
    private final long leaseExtensionNanos;
    private final MembershipLogger membershipLogger;
    private final SnapshotInstaller snapshotInstaller;
    private final PendingSnapshots pendingSnapshots;
    private final HandoverReadiness readiness;
    private final ReleaseSource releases;
    private final BooleanSupplier hasDiverged;

    /// Entries and snapshots in log order. It is empty between batches unless its first entry was deferred.
    private final ArrayDeque<Task> backlog = new ArrayDeque<>();

    /// The last entry whose deferral was logged.
    private long deferredIndex;

    private volatile boolean waiting;
    private volatile Progress progress;

    /// Raft's configuration at the last applied entry.
    private ConfState conf;

    private long snapshotIndex;

    /// Of data in the entries applied since the last snapshot.
    private long bytesSinceSnapshot;

    private long appliedTerm;

    /// The term whose first entry was applied last.
    private long begunTerm;

    private long nextRefusalNanos;
    private volatile long appliedIndex;

    public Applier(
            StateMachine machine,
            Proposer proposer,
            Effects effects,
            TimeSource time,
            MemberConfig config,
            MembershipLogger membershipLogger,
            SnapshotInstaller snapshotInstaller,
            PendingSnapshots pendingSnapshots,
            HandoverReadiness readiness,
            ReleaseSource releases,
            BooleanSupplier hasDiverged,
            LogLimits logLimits,
            SnapshotMeta snapshot) {
        this.machine = machine;
        this.proposals = proposer.requests();
        this.v2Proposals = proposer.v2Requests();
        this.memoryAlarm = new MemoryAlarm(machine, proposer, time);
        this.effects = effects;
        this.time = time;
        this.snapshotCount = config.snapshotCount();
        this.leaseExtensionNanos = config.electionNanos();
        this.membershipLogger = membershipLogger;
        this.snapshotInstaller = snapshotInstaller;
        this.pendingSnapshots = pendingSnapshots;
        this.readiness = readiness;
        this.snapshotBytes = logLimits.snapshotBytes();
        long batchLimit = config.settings().number("backend-batch-limit");
        this.commitAtChanges = batchLimit > 0 ? batchLimit : COMMIT_AT_CHANGES;
        this.slowRequests = new SlowRequestLogger(config.slowApplyNanos());
        this.commitAtBytes = logLimits.pendingBytes() / 4;
        this.snapshotIndex = snapshot.index();
        this.appliedTerm = snapshot.term();
        this.nextRefusalNanos = time.nanos();
        this.appliedIndex = snapshot.index();
        this.conf = snapshot.conf();
        this.releases = releases;
        this.hasDiverged = hasDiverged;
        this.progress = progressOf(machine);
    }

    /// During a replay the state is that of the backend, which is ahead of the applied index.
    private static Progress progressOf(StateMachine machine) {
        return new Progress(
                machine.backend().consistentIndex(),
                machine.store().view().revision(),
                machine.accounts().now().revision());
    }

    /// As of the last applied entry.
    public Progress progress() {
        return progress;
    }

    /// Whether an entry may be waiting for [Task.Resume].
    public boolean isWaiting() {
        return waiting;
    }

    public long appliedIndex() {
        return appliedIndex;
    }

    @Override
    public void on(List<Task> batch) throws IOException {
        boolean tidy = false;
        for (var task : batch) {
            switch (task) {
                case Task.Committed _, Task.Install _ -> {
                    backlog.add(task);
                    drainBacklog();
                }
                case Task.Resume() -> drainBacklog();
                case Task.Demoted() -> {
                    machine.leases().demote();
                    effects.demoted();
                }

                case Task.CreateSnapshot() -> {}
                case Task.ReleaseMemory() -> tidy = true;
                case Task.RetrySnapshot() -> {
                    if (appliedIndex >= machine.membershipIndex()) {
                        snapshot();
                    }
                }
            }
        }
        makeDeparting();
        var backend = machine.backend();
        if (backend.pendingChanges() >= commitAtChanges || backend.pendingBytes() >= commitAtBytes) {
            effects.commitSoon();
        }
        if (tidy && machine.store().tidy(TIDY_KEYS)) {
            effects.tidyLater();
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

    /// Returns the number of entries before the first one that was deferred.
    private int apply(List<Entry> entries) throws IOException {
        if (entries.getFirst().index() != appliedIndex + 1) {
            throw new IllegalStateException(
                    "entry " + entries.getFirst().index() + " cannot follow the applied index " + appliedIndex);
        }
        int count = 0;
        for (var entry : entries) {
            var alarmsBefore = machine.alarms().list();
            var membersBefore = machine.members().now();
            long began = time.nanos();
            long growthsBefore = machine.growths();
            var applied = machine.apply(entry, began, time.unixNanos(), this::releaseFor);
            if (applied instanceof ApplyResult.Deferred(var feature)) {
                logDeferral(entry, feature);
                break;
            }
            count++;
            progress = progressOf(machine);
            appliedIndex = entry.index();
            appliedTerm = entry.term();
            bytesSinceSnapshot += entry.data().length;
            long took = time.nanos() - began;
            var operation = machine.lastOperation();
            if (operation != null) {
                effects.requestApplied(operation, SlowRequestLogger.outcome(applied), took);
            }
            if (slowRequests.isSlow(took)) {
                effects.slow();
                slowRequests.tellOfSlowApply(took, entry, applied);
            }
            var refusal = SlowRequestLogger.refusal(applied);
            if (refusal != null && began - nextRefusalNanos >= 0) {
                nextRefusalNanos = began + REFUSALS_APART_NANOS;
                SlowRequestLogger.tellOfRefusedApply(took, entry, refusal);
            }
            if (applied instanceof ApplyResult.Compacting compacting) {
                effects.indexCompacted(compacting.physicalHalf().revision(), took);
            }
            if (!machine.alarms().list().equals(alarmsBefore)) {
                logAlarms(alarmsBefore, machine.alarms().list());
            }
            if (applied instanceof ApplyResult.V2Applied
                    || applied instanceof ApplyResult.ClusterRequest
                    || applied instanceof ApplyResult.Configuration
                    || applied instanceof ApplyResult.Reconfiguration) {
                membershipLogger.changed(membersBefore, machine.members().now());
            }
            conclude(applied);
            if (machine.growths() != growthsBefore) {
                memoryAlarm.grew();
            }
        }
        return count;
    }

    /// The flag is set first, so that a response that arrives during the query causes a [Task.Resume].
    private @Nullable Version releaseFor(long requestId, Version fallback) {
        waiting = true;
        var release = releases.releaseFor(requestId, fallback);
        waiting = release == null;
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
        var version = machine.members().now().version();
        if (machine.needsSnapshot()) {
            LOG.info(
                    machine.members().now().downgradeTarget() == null
                            ? "the log has entries of another cluster version, forcing snapshot"
                            : "Cluster version downgrade detected, forcing snapshot");
            readiness.requireSnapshot(version, last.index());
            snapshot();
            effects.truncateLog(last.index());
            return;
        }
        readiness.applied(version);
        if (Long.compareUnsigned(last.index() - snapshotIndex, snapshotCount) > 0
                || bytesSinceSnapshot > snapshotBytes) {
            snapshot();
        }
    }

    private void install(Snapshot snapshot) throws IOException {
        var meta = snapshot.meta();
        if (meta.index() <= appliedIndex) {
            throw new IllegalStateException(
                    "snapshot index [" + meta.index() + "] should > appliedi[" + appliedIndex + "] + 1");
        }
        effects.installing();
        var unfinished = snapshotInstaller.install(snapshot, snapshotIndex);
        snapshotIndex = meta.index();
        bytesSinceSnapshot = 0;
        appliedTerm = meta.term();
        conf = meta.conf();
        progress = progressOf(machine);
        appliedIndex = meta.index();
        readiness.applied(machine.members().now().version());
        effects.installed(meta, unfinished);
        SnapshotInstaller.finished(meta.index());
    }

    /// One at a time, between two batches: whoever asked may wait, and the clients of this member should not.
    private void makeDeparting() {
        for (var request = pendingSnapshots.next(); request != null; request = pendingSnapshots.next()) {
            if (appliedTerm <= request.term()
                    && appliedIndex >= machine.membershipIndex()
                    && !hasDiverged.getAsBoolean()) {
                var meta = new SnapshotMeta(appliedIndex, appliedTerm, conf);
                effects.depart(new InstallSnapshot(
                        request.to(), request.from(), request.term(), new Snapshot(meta, machine.saveLegacy())));
                return;
            }
            // The state is of a later term than the request, or must not spread.
            pendingSnapshots.made();
            effects.notDeparted(request.to());
        }
    }

    private void conclude(ApplyResult applied) {
        switch (applied) {
            case ApplyResult.Nothing(), ApplyResult.Deferred _ -> {}
            case ApplyResult.NewTerm(long term) -> {
                // Other empty entries of a term only show who takes them.
                boolean begins = term != begunTerm;
                begunTerm = term;
                if (begins && effects.leads(term)) {
                    boolean fromCheckpoints =
                            Feature.LEASE_CHECKPOINTS.in(machine.members().now().version());
                    machine.leases().promote(time.nanos(), leaseExtensionNanos, fromCheckpoints);
                    effects.newTerm(term);
                }
            }
            case ApplyResult.Request(long id, var outcome, boolean overQuota) -> {
                if (overQuota) {
                    effects.overQuota(() -> answer(id, outcome));
                } else {
                    answer(id, outcome);
                }
            }
            case ApplyResult.Account(long id, var outcome, var request) -> {
                AuthLogger.applied(request, outcome);
                answer(id, outcome);
            }
            case ApplyResult.Compacting(long id, var outcome, var physicalHalf, boolean physical) -> {
                var waiter = physical ? proposals.hold(id) : null;
                if (waiter != null) {
                    effects.compact(physicalHalf, () -> proposals.release(waiter, outcome));
                } else {
                    answer(id, outcome);
                    effects.compact(physicalHalf, () -> {});
                }
            }
            case ApplyResult.Revoked(long id, var outcome, long lease) -> {
                answer(id, outcome);
                effects.revoked(lease);
            }
            case ApplyResult.ClusterRequest(long id, var outcome) -> {
                answer(id, outcome);
                effects.clusterChanged();
            }
            case ApplyResult.V2Applied(long id, var outcome) -> {
                var waiting = v2Proposals.take(id);
                if (waiting != null) {
                    waiting.done(outcome);
                }
                effects.clusterChanged();
            }
            case ApplyResult.Configuration(var change, var refusal) -> {
                conf = conf.with(change);
                effects.confChanged(change, refusal);
            }
            case ApplyResult.Reconfiguration(var change) -> {
                conf = conf.with(change);
                effects.confChanged(change);
            }
        }
    }

    private void answer(long id, Outcome<? extends Message> outcome) {
        var waiting = proposals.take(id);
        if (waiting != null) {
            waiting.done(outcome);
        }
    }

    /// The log up to here can be forgotten once the snapshot is on disk.
    private void snapshot() {
        LOG.info("start to snapshot (applied: " + appliedIndex + ", lastsnap: " + snapshotIndex + ")");
        snapshotIndex = appliedIndex;
        bytesSinceSnapshot = 0;
        effects.snapshot(new Snapshot(new SnapshotMeta(appliedIndex, appliedTerm, conf), machine.takeSnapshot()));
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
