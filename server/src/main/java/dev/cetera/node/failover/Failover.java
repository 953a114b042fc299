package dev.cetera.node.failover;

import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.config.FeatureGate;
import dev.cetera.config.MemberSetting;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.FailoverMetrics;
import dev.cetera.node.Availability;
import dev.cetera.node.Availability.State;
import dev.cetera.node.MemberHealth;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Message;
import dev.cetera.raft.Raft;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Drives the [HealthMonitor], publishes its results, and acts on them. With the feature gate off, it sends no reports,
/// redirects no client and applies nothing early.
///
/// Confined to the "raft" loop, except where noted.
public final class Failover {
    private static final Log LOG = Log.of("failover");

    private final boolean isEnabled;
    private final long self;
    private final Thresholds thresholds;
    private final RaftTransport transport;
    private final TimeSource time;
    private final FailoverMetrics metrics;
    private final BooleanSupplier isFitToLead;
    private final MemberHealth health;
    private final HealthMonitor monitor;
    private final HandoverPolicy handoverPolicy;
    private final Availability availability;
    private final WalBarrier barrier = new WalBarrier();
    private final int priority;
    private final long priorityWaitTicks;
    private final Supplier<Membership> membership;

    /// Null until a peer has reported a priority other than this member's.
    private @Nullable PriorityPolicy priorityPolicy;

    private boolean hasUnequalPriorities;
    private volatile boolean isStopping;

    /// The ticks for which the latest transfer may still elect its target; 0 while all priorities are equal.
    private int transferTicks;

    /// The latest term that a transfer has begun.
    private long transferTerm;

    private long earlyIndex;
    private @Nullable HealthReport lastReport;
    private int ticksSinceReport;

    /// Creates the failover of member `self`.
    ///
    /// @param isFitToLead returns false if the member has a fault that this class does not observe
    public Failover(
            long self,
            MemberConfig config,
            NodeEnvironment environment,
            MemberHealth health,
            BackendState backend,
            Supplier<Membership> membership,
            BooleanSupplier isFitToLead) {
        this.isEnabled = FeatureGate.FAST_FAILOVER.isEnabled(config.settings());
        this.self = self;
        this.thresholds = Thresholds.of(config);
        this.transport = environment.transport();
        this.time = environment.time();
        this.metrics = environment.metrics().failover;
        this.isFitToLead = isFitToLead;
        this.health = health;
        this.priority = Math.toIntExact(config.settings().get(MemberSetting.LEADER_PRIORITY));
        this.priorityWaitTicks = (long) environment.limits().priorityWaitElections() * thresholds.election();
        this.membership = membership;
        this.monitor = new HealthMonitor(
                self,
                thresholds,
                environment,
                backend,
                new PeerSurvey(self, environment.peers(), config.electionNanos()));
        this.handoverPolicy = new HandoverPolicy(isEnabled, monitor, thresholds, metrics.handovers);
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

    public PeerSurvey survey() {
        return monitor.survey;
    }

    public WalBarrier barrier() {
        return barrier;
    }

    /// Records that the member has begun to stop, so that no leader prefers it.
    public void onStopping() {
        isStopping = true;
    }

    /// Records the commit index of an append, which this member may drop.
    public void onLeaderCommit(long index) {
        monitor.onLeaderCommit(index);
    }

    /// See [dev.cetera.node.spi.RaftReceiver#receiving].
    public void onPartialMessage(long peer) {
        monitor.links.onPartialMessage(peer);
    }

    // Events of the raft loop

    public void onMessage(Message message) {
        monitor.links.onMessage(message);
        if (message instanceof Message.TimeoutNow timeout) {
            onTransfer(timeout.term() + 1);
        } else if (message instanceof Message.VoteRequest request && request.campaign() == Message.Campaign.TRANSFER) {
            onTransfer(request.term());
        }
    }

    private void onTransfer(long newTerm) {
        transferTerm = Math.max(transferTerm, newTerm);
        if (hasUnequalPriorities) {
            setTransferTicks(thresholds.election());
        }
    }

    private void setTransferTicks(int ticks) {
        transferTicks = ticks;
        availability.setExpectsLeader(ticks > 0);
    }

    /// Returns the message that raft gets in place of a received one. A stalled member confirms no reads for an
    /// etcd leader, whose probes would otherwise pass while it commits nothing.
    public Message filter(Message message) {
        if (message instanceof Message.Heartbeat heartbeat
                && monitor.isStalled()
                // With the gate off, the leader may be Cetera, whose reads go on when all disks are full.
                && (isEnabled || !monitor.backend.isDiskFull())
                && !transport.supportsFailover(heartbeat.from())) {
            return new Message.Heartbeat(
                    heartbeat.to(), heartbeat.from(), heartbeat.term(), heartbeat.commit(), Message.NO_CONTEXT);
        }
        return message;
    }

    public void onDisconnected(Raft raft, long peer) {
        monitor.links.onDisconnected(peer);
        if (isEnabled && raft.forgetLeader(peer)) {
            metrics.earlyElections.increment();
            LOG.info(
                    "the leader " + MemberId.text(peer) + " refuses connections; not waiting for the election timeout");
        }
    }

    public void onWrite(long sequence, boolean needsSync) {
        monitor.wal.onWrite(sequence, needsSync, time.nanos());
    }

    public void onDurable(long sequence) {
        monitor.wal.onDurable(sequence, time.nanos());
    }

    /// Returns whether a proposal to `leader` can be confined to the current term.
    public boolean canFence(long leader) {
        return isEnabled && (leader == self || transport.supportsFailover(leader));
    }

    /// Returns the ticks that a proposal without a fence gets to pass from the old leader to the new one. Where
    /// priorities differ, the old leader may be distant, and its transfer must fail no call.
    public int forwardingTicks() {
        return hasUnequalPriorities ? thresholds.election() : 1;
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
        if (commit > durable && !isWalCongested && monitor.wal.delaysClients(time.nanos())) {
            long previous = Math.max(earlyIndex, durable);
            earlyIndex = barrier.reserve(commit);
            raft.allowEarlyApply(earlyIndex);
            metrics.earlyApplies.add(Math.max(0, earlyIndex - previous));
        }
        if (availability.state() != State.SERVING) {
            updateAvailability(raft);
        }
        handoverPolicy.afterInputs(raft, priorityPolicy);
        observeTransferee(raft);
    }

    public void tick(Raft raft) {
        monitor.tick(raft);
        if (isEnabled) {
            observePriorities(raft);
            updateAvailability(raft);
            sendReport(raft);
        }
        publish(raft);
        handoverPolicy.tick(raft, priorityPolicy);
        if (transferTicks > 0) {
            setTransferTicks(transferTicks - 1);
        }
        observeTransferee(raft);
    }

    private void observeTransferee(Raft raft) {
        if (hasUnequalPriorities && raft.transferee() != 0) {
            setTransferTicks(thresholds.election());
        }
    }

    private void observePriorities(Raft raft) {
        hasUnequalPriorities =
                monitor.links.anyReport(report -> report.candidacy().priority() != priority);
        if (priorityPolicy == null && hasUnequalPriorities) {
            priorityPolicy =
                    new PriorityPolicy(priority, priorityWaitTicks, thresholds, monitor, transport, membership);
        }
        if (priorityPolicy != null) {
            priorityPolicy.tick(raft, transferTerm);
        }
    }

    private HealthReport.Candidacy candidacy() {
        boolean wouldHandOver = monitor.diskHandover.wasDueLately();
        if (!hasUnequalPriorities) {
            return new HealthReport.Candidacy(priority, isStopping, wouldHandOver, List.of());
        }
        var unlinked = monitor.links.peers().stream()
                .filter(id -> !transport.receivesFrom(id))
                .limit(HealthReport.MAX_PEERS - monitor.links.heard().size())
                .toList();
        return new HealthReport.Candidacy(priority, isStopping, wouldHandOver, unlinked);
    }

    private void updateAvailability(Raft raft) {
        var next = monitor.updateState(raft);
        var previous = availability.state();
        boolean wasRedirecting = availability.isRedirecting();
        if (next.reason() != null) {
            availability.setPeers(monitor.peers(raft));
        }
        if (next != previous) {
            availability.set(next);
        }
        if (availability.isRedirecting() == wasRedirecting) {
            return;
        }
        if (wasRedirecting) {
            LOG.info("this member no longer redirects clients");
        } else {
            LOG.warning("this member redirects clients to others, because " + next.reason());
        }
        metrics.unavailable.set(wasRedirecting ? 0 : 1);
        publish(raft);
    }

    private void sendReport(Raft raft) {
        var peers = monitor.links.peers();
        if (peers.isEmpty() || peers.size() > HealthReport.MAX_PEERS) {
            return;
        }
        var report = monitor.report(
                raft, isFitToLead.getAsBoolean(), health.current().probes().isReady(), candidacy());
        if (++ticksSinceReport < thresholds.report() && report.equals(lastReport)) {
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

    private void publish(Raft raft) {
        var before = health.current().faults();
        var assessment = monitor.assess(
                raft, availability.state() == State.NO_QUORUM && availability.isRedirecting(), priorityPolicy);
        health.publish(assessment);
        metrics.slowDisk.set(monitor.hasSlowDisk() ? 1 : 0);
        metrics.stalled.set(assessment.hasStalledDisk() ? 1 : 0);
        var after = assessment.faults();
        if (!after.equals(before)) {
            after.stream()
                    .filter(fault -> !before.contains(fault))
                    .forEach(fault -> LOG.warning("this member is " + fault));
            before.stream()
                    .filter(fault -> !after.contains(fault))
                    .forEach(fault -> LOG.info("this member is no longer " + fault));
        }
    }
}
