package dev.cetera.node.task;

import dev.cetera.api.Refusal;
import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.Membership;
import dev.cetera.config.FeatureGate;
import dev.cetera.config.MemberSetting;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.apply.AppliedIndexWaiters;
import dev.cetera.node.lease.LeaderForwarder;
import dev.cetera.node.lease.Leadership;
import dev.cetera.node.lease.LeaseCheckpointer;
import dev.cetera.node.lease.LeaseExpiry;
import dev.cetera.node.lease.LeaseRenewer;
import dev.cetera.node.lease.LeaseRouter;
import dev.cetera.node.raft.NoLeaderNotifier;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.release.PeerReleases;
import dev.cetera.node.release.ReleaseUpgrader;
import dev.cetera.node.release.VersionMonitor;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.raft.Status;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Runs a member's background tasks. Most are periodic, and some run only on the leader.
///
/// Thread-safe, as its components are.
public final class BackgroundTasks {
    private static final int MAX_PEER_WAITERS = 65_536;

    private static final int MAX_TOKEN_WAITERS = 4_096;

    private final LeaseRenewer leaseRenewer;
    private final LeaderForwarder leaderForwarder;
    private final NoLeaderNotifier noLeaderNotifier;
    private final LeaseRouter leaseRouter;
    private final AppliedIndexWaiters appliedIndexWaiters = new AppliedIndexWaiters(MAX_PEER_WAITERS);
    /// The waiters for token indexes. They have their own limit, because any client can forge a token with a future
    /// index and must not crowd out the peers that renew leases here.
    private final AppliedIndexWaiters tokenWaiters = new AppliedIndexWaiters(MAX_TOKEN_WAITERS);
    private final LeaseCheckpointer leaseCheckpointer;
    private final TimeSource time;
    private final Supplier<Status> status;
    private final LeaseExpiry leaseExpiry;
    private final V2KeyExpiry v2KeyExpiry;
    private final AttributePublisher attributePublisher;
    private final VersionMonitor versionMonitor;
    private final ReleaseUpgrader releaseUpgrader;
    private final AutoCompaction compaction;

    public BackgroundTasks(
            MemberConfig config,
            long memberId,
            long clusterId,
            StateMachine machine,
            Supplier<Status> status,
            Proposer proposer,
            Leadership leadership,
            PeerReleases peerReleases,
            ReleaseUpgrader.Reports reports,
            NodeEnvironment environment) {
        this.time = environment.time();
        this.status = status;
        Consumer<Callback<Long>> linearize = leadership::linearize;
        this.leaseCheckpointer = new LeaseCheckpointer(
                machine.lessor(),
                proposer,
                machine.members()::current,
                FeatureGate.LEASE_CHECKPOINT.isEnabled(config.settings()));
        this.leaseRenewer =
                new LeaseRenewer(machine.lessor(), leaseCheckpointer, time, config, leadership, environment.metrics());
        this.leaderForwarder =
                new LeaderForwarder(memberId, leaseRenewer::isPrimary, status, machine.members()::current);
        this.noLeaderNotifier = new NoLeaderNotifier(config, status, time.nanos());
        this.leaseRouter =
                new LeaseRouter(leaseRenewer, leaderForwarder, machine.lessor(), environment.peers(), time, config);
        this.leaseExpiry = new LeaseExpiry(machine.lessor(), machine.alarms(), proposer, time, environment.metrics());
        this.v2KeyExpiry = new V2KeyExpiry(machine, time, status, proposer, peerReleases);
        this.attributePublisher = new AttributePublisher(
                config,
                memberId,
                clusterId,
                time,
                status,
                machine.members()::current,
                proposer,
                linearize,
                peerReleases,
                environment.release(),
                environment.onPublished());
        this.versionMonitor = new VersionMonitor(
                memberId,
                machine.members(),
                environment.peers(),
                time,
                status,
                proposer,
                linearize,
                environment.release(),
                config.settings().get(MemberSetting.DOWNGRADE_CHECK_TIME).toNanos());
        this.releaseUpgrader = new ReleaseUpgrader(
                memberId,
                config.autoUpgradeRelease(),
                machine,
                reports,
                proposer,
                linearize,
                environment.release(),
                time);
        this.compaction = new AutoCompaction(config.retention(), machine.store(), time, status, proposer);
    }

    public LeaderForwarder leaderForwarder() {
        return leaderForwarder;
    }

    public ReleaseUpgrader releaseUpgrader() {
        return releaseUpgrader;
    }

    public boolean isPublished() {
        return attributePublisher.isPublished();
    }

    public NoLeaderNotifier noLeaderNotifier() {
        return noLeaderNotifier;
    }

    public LeaseRouter leaseRouter() {
        return leaseRouter;
    }

    /// See [dev.cetera.node.PeerRequestHandler#awaitApplied].
    public void awaitApplied(Callback<Long> callback) {
        appliedIndexWaiters.await(status.get().commit(), time.nanos(), callback);
    }

    /// Completes once this member has applied the index in a client's token.
    ///
    /// @param callback fails with `TIMED_OUT` after one second
    public void whenApplied(long index, Callback<Long> callback) {
        tokenWaiters.await(index, time.nanos(), callback);
    }

    /// See [dev.cetera.node.PeerRequestHandler#renewAsPrimary].
    public void renewAsPrimary(long lease, ForwarderTerm forwarder, Callback<Long> callback) {
        leaseRenewer.renew(lease, forwarder, new Callback<>() {
            @Override
            public void onSuccess(Long ttlSeconds) {
                callback.onSuccess(ttlSeconds);
            }

            @Override
            public void onError(Refusal refusal) {
                if (refusal == Refusal.NOT_LEADER) {
                    // A new leader becomes the lease primary only after it has applied all committed entries.
                    awaitApplied(Callback.andThen(callback, _ -> leaseRenewer.renew(lease, forwarder, callback)));
                } else {
                    callback.onError(refusal);
                }
            }
        });
    }

    /// Runs the tasks that are due on every tick.
    public void tick(long nowNanos) {
        // A client reopens its keep-alive stream elsewhere after this timeout, so a late one can cost it a lease.
        leaderForwarder.expire(nowNanos);
        leaderForwarder.tick();
        noLeaderNotifier.tick(nowNanos);
        appliedIndexWaiters.expire(nowNanos);
        tokenWaiters.expire(nowNanos);
        compaction.tick(nowNanos);
    }

    public void applied(long index) {
        appliedIndexWaiters.onApplied(index);
        tokenWaiters.onApplied(index);
    }

    /// Runs the tasks that are due every 500 ms.
    public void sweep(long nowNanos) {
        leaseRenewer.expire(nowNanos);
        leaseExpiry.revokeExpired(nowNanos);
        leaseCheckpointer.check(nowNanos);
        v2KeyExpiry.check();
        attributePublisher.followEtcdMembers();
        attributePublisher.publishIfNeeded();
        checkVersions();
    }

    /// Notifies the tasks that this member leads a new term and is the lease primary.
    public void promoted(long term) {
        leaseExpiry.onPromoted(term);
        leaseCheckpointer.onPromoted(term, time.nanos());
        versionMonitor.onNewTerm(term);
        attributePublisher.publishIfNeeded();
    }

    /// Notifies the tasks that this member is no longer the lease primary.
    public void demoted() {
        leaseExpiry.onDemoted();
        leaseRenewer.onDemoted();
    }

    public void revoked(long lease) {
        leaseRenewer.onRevoked(lease);
    }

    /// Notifies the tasks that member attributes, the cluster version or the downgrade state may have changed.
    public void clusterChanged() {
        followCluster();
        attributePublisher.publishIfNeeded();
        checkVersions();
    }

    /// Notifies the tasks that a snapshot has replaced the membership.
    public void membersLoaded(Membership members) {
        attributePublisher.onMembershipLoaded(members);
        followCluster();
    }

    private void followCluster() {
        releaseUpgrader.keepReleaseIfDowngrading();
        attributePublisher.followCluster();
    }

    private void checkVersions() {
        versionMonitor.check();
        if (isPublished()) {
            releaseUpgrader.check();
        }
    }

    public void close() {
        leaseRenewer.close();
        leaderForwarder.close();
        appliedIndexWaiters.close();
        tokenWaiters.close();
    }
}
