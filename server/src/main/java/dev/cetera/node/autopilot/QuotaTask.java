package dev.cetera.node.autopilot;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.disk.DiskFullException;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.spi.AutopilotAction;
import dev.cetera.raft.Role;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/// Carries out the steps of [QuotaPlanner] for this member's backend, one at a time.
///
/// Confined to the thread that ticks, except for [#activity] and the completion of a step.
final class QuotaTask {
    private static final long RETRY_NANOS = 1_000_000_000L;

    /// A defragmentation fails if the disk is full, and a second attempt fills it again.
    private static final long DEFRAGMENTATION_RETRY_NANOS = 60_000_000_000L;

    private static final String QUOTA_FULL_ACTIVITY =
            "waiting for keys to be deleted or for a larger --quota-backend-bytes, because"
                    + " the live keys fill the quota";

    private static final Log LOG = Log.of("autopilot");

    private final MemberState state;
    private final Proposer proposer;
    private final BooleanSupplier isCompacting;
    private final TimeSource time;
    private final Metrics metrics;
    private final BlockingExecutor maintenanceExecutor;

    private long compactRevision = -1;
    private long lowestBytesInUse;

    private volatile boolean defragmented;
    private volatile boolean running;
    private volatile long notBeforeNanos;
    private volatile String activity = "";

    QuotaTask(
            MemberState state,
            Proposer proposer,
            BooleanSupplier isCompacting,
            TimeSource time,
            Metrics metrics,
            BlockingExecutor maintenanceExecutor) {
        this.state = state;
        this.proposer = proposer;
        this.isCompacting = isCompacting;
        this.time = time;
        this.metrics = metrics;
        this.maintenanceExecutor = maintenanceExecutor;
        this.notBeforeNanos = time.nanos();
    }

    /// See [dev.cetera.api.ceterapb.MemberReport#getActivity].
    String activity() {
        return activity;
    }

    void tick() {
        if (running
                || isCompacting.getAsBoolean()
                || state.machine().backend().isDefragmenting()
                || time.nanos() - notBeforeNanos < 0
                || !isUpToDate()) {
            return;
        }
        var usage = usage();
        switch (QuotaPlanner.plan(usage)) {
            case null -> activity = "";
            case QuotaPlanner.Compact(long revision) -> compact(revision, usage);
            case QuotaPlanner.Defragment() -> defragment(usage);
            case QuotaPlanner.Full() -> {
                if (!activity.equals(QUOTA_FULL_ACTIVITY)) {
                    activity = QUOTA_FULL_ACTIVITY;
                    LOG.warning("autopilot is " + QUOTA_FULL_ACTIVITY);
                }
            }
        }
    }

    /// The backend of a member that has diverged or is still joining says nothing about the cluster's history.
    private boolean isUpToDate() {
        var self = state.membership().member(state.memberId());
        return self != null && !self.clientUrls().isEmpty() && state.divergence() == null;
    }

    private QuotaPlanner.Usage usage() {
        var backend = state.machine().backend();
        var view = state.machine().store().view();
        long inUse = backend.sizeInUse();
        if (view.compactRevision() == compactRevision) {
            lowestBytesInUse = Math.min(lowestBytesInUse, inUse);
        } else {
            compactRevision = view.compactRevision();
            lowestBytesInUse = inUse;
            defragmented = false;
        }
        return new QuotaPlanner.Usage(
                state.config().effectiveQuotaBytes(),
                backend.size(),
                inUse,
                lowestBytesInUse,
                view.revision(),
                Math.max(0, compactRevision),
                defragmented,
                state.machine().alarms().isActive(AlarmType.NOSPACE),
                state.status().role() == Role.LEADER);
    }

    private void compact(long revision, QuotaPlanner.Usage usage) {
        beginStep(
                AutopilotAction.COMPACT,
                "compacting the history up to revision " + revision + ", because " + usage.bytesInUse()
                        + " bytes of the quota of " + usage.quotaBytes() + " are in use");
        var request = InternalRaftRequest.newBuilder()
                .setCompaction(
                        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true));
        finishStep(
                CompletableFutures.<Outcome<?>>of(callback -> proposer.propose(request, callback))
                        .thenAccept(outcome -> {
                            if (outcome instanceof Outcome.Refused<?>(var refusal) && refusal != Refusal.COMPACTED) {
                                throw new IllegalStateException(refusal.text());
                            }
                        }),
                RETRY_NANOS);
    }

    private void defragment(QuotaPlanner.Usage usage) {
        beginStep(
                AutopilotAction.DEFRAGMENT,
                "defragmenting the backend, because its file has " + usage.fileBytes() + " bytes of the quota of "
                        + usage.quotaBytes() + ", and " + usage.bytesInUse() + " are in use");
        var future = CompletableFutures.<Boolean>of(callback -> maintenanceExecutor.submit(callback, () -> {
            var backend = state.machine().backend();
            long startNanos = time.nanos();
            try {
                backend.defragment();
                metrics.disk.backendDefrag.observeNanos(time.nanos() - startNanos);
                defragmented = true;
                callback.onSuccess(true);
            } catch (ClosedChannelException _) {
                callback.onError(Refusal.STOPPED);
            } catch (DiskFullException e) {
                if (!backend.isWritable()) {
                    throw e;
                }
                callback.onError(Refusal.NO_SPACE);
            }
        }));
        finishStep(future, DEFRAGMENTATION_RETRY_NANOS);
    }

    private void beginStep(AutopilotAction action, String description) {
        running = true;
        activity = description;
        action.record(metrics, description);
    }

    private void finishStep(CompletableFuture<?> step, long retryNanos) {
        var _ = step.whenComplete((_, error) -> {
            if (error != null) {
                LOG.warning("autopilot failed at " + activity + ": "
                        + CompletableFutures.unwrap(error).getMessage());
                notBeforeNanos = time.nanos() + retryNanos;
            }
            running = false;
        });
    }
}
