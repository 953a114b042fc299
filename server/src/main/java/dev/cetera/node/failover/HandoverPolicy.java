package dev.cetera.node.failover;

import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import dev.cetera.metrics.Counter;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Moves the leadership to a voter with a faster disk, more links or a higher priority. With failover turned off, it
/// acts only on a backend that blocks writes, which would otherwise stop the whole cluster. Confined to the "raft"
/// loop.
///
/// A handover is an ordinary leadership transfer, which is always safe. These rules avoid flapping:
///
/// - [DiskHandover] compares this member's WAL with those of the others.
/// - The successor must reach every member that the leader reaches, and have neither a slow disk nor entries waiting to
///   be applied.
/// - A handover for a link or a priority can wait, because this leader still commits. Its target must first pass the
///   [SuccessorProbe]. One for a disk waits for no probe.
/// - A member starts at most one handover in ten election timeouts, unless its backend blocks writes.
/// - A transfer for priority comes last, and does not count as such a handover. One for a fault can replace it.
final class HandoverPolicy {
    private static final Log LOG = Log.of("failover");

    private final boolean isFailoverEnabled;
    private final PeerLinks links;
    private final BackendMonitor backend;
    private final DiskHandover disks;
    private final Successors successors;
    private final SuccessorProbe probe;
    private final Thresholds thresholds;
    private final Counter handovers;

    private long ticksSinceHandover = Integer.MAX_VALUE;
    private boolean isSteppingDown;

    /// The target of the transfer for priority that is in progress, or 0.
    private long priorityTarget;

    HandoverPolicy(boolean isFailoverEnabled, HealthMonitor monitor, Thresholds thresholds, Counter handovers) {
        this.isFailoverEnabled = isFailoverEnabled;
        this.links = monitor.links;
        this.backend = monitor.backend;
        this.disks = monitor.diskHandover;
        this.successors = monitor.successors;
        this.probe = new SuccessorProbe(links, thresholds);
        this.thresholds = thresholds;
        this.handovers = handovers;
    }

    /// Starts a handover if one is due.
    ///
    /// @param priorities null if all priorities have been equal
    void tick(Raft raft, @Nullable PriorityPolicy priorities) {
        ticksSinceHandover++;
        probe.tick();
        handOverIfDue(raft, priorities);
    }

    /// Starts a handover that has waited only for the probe. By the next tick, a member without a link to this leader
    /// may have begun to campaign.
    void afterInputs(Raft raft, @Nullable PriorityPolicy priorities) {
        if (probe.observe(raft)) {
            handOverIfDue(raft, priorities);
        }
    }

    private void handOverIfDue(Raft raft, @Nullable PriorityPolicy priorities) {
        boolean isBackendStalled = disks.isBackendStalled();
        isSteppingDown &= isBackendStalled;
        priorityTarget = raft.transferee() == priorityTarget ? priorityTarget : 0;
        if (raft.status().role() != Role.LEADER
                || (!raft.acceptsProposals() && priorityTarget == 0)
                || links.peers().isEmpty()) {
            return;
        }
        if (isBackendStalled) {
            forBackend(raft);
        } else if (isFailoverEnabled && !isPaused()) {
            if (disks.isWalSlower()) {
                best(raft, _ -> true)
                        .ifPresent(
                                id -> transfer(raft, id, "this member's disk is much slower than those of a quorum"));
            } else {
                forLink(raft);
            }
            if (priorities != null && raft.acceptsProposals()) {
                forPriority(raft, priorities);
            }
        }
    }

    private boolean isPaused() {
        return ticksSinceHandover < thresholds.handoverPause();
    }

    /// Without a report that a peer's backend is better, raft first tests whether the others accept an entry.
    private void forBackend(Raft raft) {
        var reason =
                backend.isDiskFull() ? "no disk space for the backend file" : "writes to the backend file are stalled";
        if (backend.blocksWrites() || !isPaused()) {
            best(raft, id -> links.report(id) != null).ifPresent(id -> transfer(raft, id, reason));
        }
        if (!raft.acceptsProposals() || !backend.blocksWrites()) {
            return;
        }
        boolean isLasting = backend.isDiskFull() || backend.stalledTicks() >= thresholds.hung();
        boolean lacksReport = successors.fit(raft).findAny().isPresent();
        if (!isSteppingDown && (isLasting || (lacksReport && !isPaused()))) {
            isSteppingDown = true;
            ticksSinceHandover = 0;
            LOG.warning(reason + "; transferring leadership as soon as there is a quorum without this member");
        }
        if (isSteppingDown) {
            raft.stepDown();
        }
    }

    private void forLink(Raft raft) {
        var cut = links.peers().stream().filter(links::isCut).toList();
        if (!cut.isEmpty()) {
            var reason = "this member has no link to member " + MemberId.text(cut.getFirst());
            best(raft, id -> successors.reportsReaching(id, cut))
                    .filter(id -> probe.confirms(raft, id))
                    .ifPresent(id -> transfer(raft, id, reason));
        }
    }

    private void forPriority(Raft raft, PriorityPolicy priorities) {
        long target = priorities.target().orElse(0);
        if (target != 0 && probe.confirms(raft, target)) {
            priorities.onTransfer(target);
            priorityTarget = target;
            handovers.increment();
            LOG.info("transferring leadership to " + MemberId.text(target) + ": it has the higher priority "
                    + priorities.priorityOf(target));
            raft.transferLeader(target);
        }
    }

    /// Returns the best voter that is fit and suitable.
    private Optional<Long> best(Raft raft, Predicate<Long> isSuitable) {
        return successors.fit(raft).filter(isSuitable).findFirst();
    }

    private void transfer(Raft raft, long target, String reason) {
        ticksSinceHandover = 0;
        priorityTarget = 0;
        handovers.increment();
        LOG.warning("transferring leadership to " + MemberId.text(target) + ": " + reason);
        raft.transferLeader(target);
    }
}
