package dev.cetera.node.failover;

import dev.cetera.cluster.MemberId;
import dev.cetera.config.FeatureGate;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.FailoverMetrics;
import dev.cetera.node.Availability;
import dev.cetera.node.Availability.State;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Message;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Observes a member's links and disk, and acts on their faults. It does nothing if its feature gate is off.
///
/// Confined to the "raft" loop, except where noted.
public final class Failover {
    private static final Log LOG = Log.of("failover");

    /// The election timeouts after which a cut link is reported to the operator.
    private static final int CUT_REPORT_TIMEOUTS = 5;

    private final boolean isEnabled;
    private final long self;
    private final int electionTicks;
    private final int linkTimeoutTicks;
    private final RaftTransport transport;
    private final TimeSource time;
    private final FailoverMetrics metrics;
    private final BooleanSupplier isFitToLead;
    private final PeerLinks links;
    private final DiskMonitor disk;
    private final HandoverPolicy handoverPolicy;
    private final Availability availability;
    private final WalBarrier barrier = new WalBarrier();

    /// The ticks since this member was in contact with a leader or, as the leader, with a quorum.
    private long leaderlessTicks;

    /// A member serves no client before its first leader.
    private boolean hasHadLeader;

    /// The consecutive ticks for which a peer has served and this member has not.
    private long excludedTicks;

    /// A commit index that is yet to be applied, and the ticks since it was known.
    private long applyTarget;

    private long applyLagTicks;
    private long earlyIndex;
    private @Nullable HealthReport lastReport;
    private int ticksSinceReport;

    private volatile long leaderCommit;
    private volatile boolean hasSlowDisk;
    private volatile List<Long> cutLinks = List.of();

    /// Creates the failover of member `self`.
    ///
    /// @param isFitToLead returns false if the member has a fault that this class does not observe
    public Failover(long self, MemberConfig config, NodeEnvironment environment, BooleanSupplier isFitToLead) {
        this.isEnabled = FeatureGate.FAST_FAILOVER.isEnabled(config.settings());
        this.self = self;
        this.electionTicks = config.electionTicks();
        this.linkTimeoutTicks = electionTicks / 2 + 1;
        this.transport = environment.transport();
        this.time = environment.time();
        this.metrics = environment.metrics().failover;
        this.isFitToLead = isFitToLead;
        this.links = new PeerLinks(self, linkTimeoutTicks);
        this.disk = new DiskMonitor(time.nanos());
        this.handoverPolicy = new HandoverPolicy(links, electionTicks);
        this.availability =
                new Availability(time, config.requestTimeoutNanos(), environment.readExecutor(), metrics.refusedCalls);
    }

    // Thread-safe methods

    public boolean isEnabled() {
        return isEnabled;
    }

    public Availability availability() {
        return availability;
    }

    public WalBarrier barrier() {
        return barrier;
    }

    /// Records the commit index of an append, which this member may drop.
    public void onLeaderCommit(long index) {
        leaderCommit = index;
    }

    /// Returns the peers that other members reach and this one does not.
    public List<Long> cutLinks() {
        return cutLinks;
    }

    /// Returns the faults that clients may not notice, each as the end of the sentence "The member is ...".
    public List<String> faults() {
        var faults = new ArrayList<String>();
        if (hasSlowDisk) {
            faults.add("on a slow or hung disk");
        }
        cutLinks.forEach(peer -> faults.add("without a link to member " + MemberId.text(peer)));
        return faults;
    }

    // Events of the raft loop

    public void onMessage(Message message) {
        if (isEnabled) {
            links.onMessage(message);
        }
    }

    public void onDisconnected(Raft raft, long peer) {
        links.onDisconnected(peer);
        if (isEnabled && raft.forgetLeader(peer)) {
            metrics.earlyElections.increment();
            LOG.info(
                    "the leader " + MemberId.text(peer) + " refuses connections; not waiting for the election timeout");
        }
    }

    public void onWrite(long sequence) {
        if (isEnabled) {
            disk.onWrite(sequence, time.nanos());
        }
    }

    public void onDurable(long sequence) {
        if (isEnabled) {
            disk.onDurable(sequence, time.nanos());
        }
    }

    /// Returns whether a proposal to `leader` can be confined to the current term.
    public boolean canFence(long leader) {
        return isEnabled && (leader == self || transport.supportsFailover(leader));
    }

    public void onProposedAgain(int count, long term) {
        metrics.repeatedProposals.add(count);
        LOG.info("proposing " + count + " writes again, which were not committed before term " + term);
    }

    /// Acts on a batch of inputs, before raft's output is collected.
    ///
    /// @param isWalCongested whether the entries that wait for the WAL are near their memory bound
    public void afterInputs(Raft raft, boolean isWalCongested) {
        if (!isEnabled) {
            return;
        }
        long durable = raft.durableIndex();
        long commit = raft.status().commit();
        barrier.setDurable(durable);
        if (commit > durable && !isWalCongested && disk.delaysClients(time.nanos())) {
            long previous = Math.max(earlyIndex, durable);
            earlyIndex = barrier.reserve(commit);
            raft.allowEarlyApply(earlyIndex);
            metrics.earlyApplies.add(Math.max(0, earlyIndex - previous));
        }
        if (availability.state() != State.SERVING) {
            updateAvailability(raft);
        }
    }

    public void tick(Raft raft) {
        if (!isEnabled) {
            return;
        }
        links.tick(raft.confState());
        disk.tick(time.nanos());
        var status = raft.status();
        boolean hasApplied = status.applied() >= applyTarget;
        applyLagTicks = hasApplied ? 0 : applyLagTicks + 1;
        applyTarget = hasApplied ? Math.max(status.commit(), leaderCommit) : applyTarget;
        hasHadLeader |= status.leader() != 0;
        leaderlessTicks += hasHadLeader ? 1 : 0;
        boolean isExcluded = availability.state() != State.SERVING && links.anyReport(HealthReport::isServing);
        excludedTicks = isExcluded ? excludedTicks + 1 : 0;
        updateAvailability(raft);
        sendReport();
        publishFaults();
        var handover = handoverPolicy.tick(raft);
        if (handover != null) {
            metrics.handovers.increment();
            LOG.warning("transferring leadership to " + MemberId.text(handover.target()) + ": " + handover.reason());
            raft.transferLeader(handover.target());
        }
    }

    private void updateAvailability(Raft raft) {
        var status = raft.status();
        if (status.role() == Role.LEADER) {
            leaderlessTicks =
                    Math.min(leaderlessTicks, Math.max(0, -raft.quorumValue(id -> -links.raftSilentTicks(id))));
        } else if (status.leader() != 0) {
            leaderlessTicks = Math.min(leaderlessTicks, links.raftSilentTicks(status.leader()));
        }
        var next = currentState(raft);
        if (next == availability.state()) {
            return;
        }
        if (next.reason() != null) {
            LOG.warning("this member redirects clients to others, because " + next.reason());
        } else if (availability.isUnavailable()) {
            LOG.info("this member no longer redirects clients");
        }
        metrics.unavailable.set(next.reason() == null ? 0 : 1);
        availability.set(next);
    }

    private State currentState(Raft raft) {
        var previous = availability.state();
        if (leaderlessTicks >= linkTimeoutTicks) {
            // An election ends within two timeouts, and a handover for a cut link within one and a half.
            boolean isCertain = previous == State.NO_QUORUM
                    || leaderlessTicks > 2L * electionTicks
                    || excludedTicks >= electionTicks
                    || (leaderlessTicks > electionTicks && raft.quorumValue(id -> mayReach(id) ? 1 : 0) == 0);
            return isCertain ? State.NO_QUORUM : State.IN_DOUBT;
        }
        boolean isBehind = previous == State.DISK_STALLED || (applyLagTicks > 0 && applyTarget > raft.durableIndex());
        return isBehind && disk.stalledTicks() >= electionTicks ? State.DISK_STALLED : State.SERVING;
    }

    /// The silence of a peer that sends no reports means nothing.
    private boolean mayReach(long member) {
        return links.silentTicks(member) < electionTicks || !transport.supportsFailover(member);
    }

    private void sendReport() {
        var peers = links.peers();
        if (peers.isEmpty() || peers.size() > HealthReport.MAX_PEERS) {
            return;
        }
        boolean isServing = hasHadLeader && availability.state() == State.SERVING;
        // A new leader renews no lease until it has applied the earlier entries.
        boolean canLead =
                isServing && disk.promptTicks() >= electionTicks && applyLagTicks <= 1 && isFitToLead.getAsBoolean();
        var report = links.ownReport(isServing, canLead);
        if (++ticksSinceReport < electionTicks / 5 && report.equals(lastReport)) {
            return;
        }
        ticksSinceReport = 0;
        lastReport = report;
        byte[] encoded = report.encode();
        var messages = peers.stream()
                .filter(transport::supportsFailover)
                .<Message>map(peer -> new Message.Health(peer, self, encoded))
                .toList();
        if (!messages.isEmpty()) {
            transport.send(messages);
        }
    }

    private void publishFaults() {
        var before = faults();
        hasSlowDisk = disk.isSlow();
        cutLinks = links.peers().stream()
                .filter(peer -> links.cutTicks(peer) >= (long) CUT_REPORT_TIMEOUTS * electionTicks)
                .toList();
        var after = faults();
        if (!after.equals(before)) {
            metrics.slowDisk.set(hasSlowDisk ? 1 : 0);
            after.stream()
                    .filter(fault -> !before.contains(fault))
                    .forEach(fault -> LOG.warning("this member is " + fault));
            before.stream()
                    .filter(fault -> !after.contains(fault))
                    .forEach(fault -> LOG.info("this member is no longer " + fault));
        }
    }
}
