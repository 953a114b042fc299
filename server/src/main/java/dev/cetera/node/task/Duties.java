package dev.cetera.node.task;

import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.Membership;
import dev.cetera.node.Answer;
import dev.cetera.node.apply.CatchingUp;
import dev.cetera.node.lease.KeepAlives;
import dev.cetera.node.lease.LeaderQuestions;
import dev.cetera.node.lease.LeaseExpiry;
import dev.cetera.node.lease.LeaseKeeper;
import dev.cetera.node.raft.LeaderLoss;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.Surroundings;
import dev.cetera.raft.Status;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// What a member does of its own accord, most of it from time to time and some only while it leads. Shared:
/// its parts are.
public final class Duties {
    private static final int MEMBERS_WAITING = 65_536;

    private static final int TOKENS_WAITING = 4_096;

    private final KeepAlives keepAlives;
    private final LeaderQuestions questions;
    private final LeaderLoss leaderLoss;
    private final LeaseKeeper leaseKeeper;
    private final CatchingUp catchingUp = new CatchingUp(MEMBERS_WAITING);
    /// Anybody can make up a token that has to be waited for; that must not take the places of other members, which
    /// renew leases here.
    private final CatchingUp tokens = new CatchingUp(TOKENS_WAITING);
    private final LeaseExpiry leaseExpiry;
    private final LegacyExpiry legacyExpiry;
    private final Publication publication;
    private final VersionMonitor versions;
    private final AutoCompaction compaction;

    public Duties(
            MemberConfig config,
            long memberId,
            long clusterId,
            StateMachine machine,
            Supplier<Status> status,
            Proposer proposer,
            Consumer<Answer<Long>> linearize,
            Surroundings around) {
        var time = around.time();
        this.keepAlives = new KeepAlives(machine.leases(), time, config, linearize);
        this.questions = new LeaderQuestions(memberId, machine.leases()::isPrimary, status, machine.members()::now);
        this.leaderLoss = new LeaderLoss(config, status, time.nanos());
        this.leaseKeeper = new LeaseKeeper(keepAlives, questions, machine.leases(), around.peers(), time, config);
        this.leaseExpiry = new LeaseExpiry(machine.leases(), machine.alarms(), proposer, time, around.meters());
        this.legacyExpiry = new LegacyExpiry(machine, time, status, proposer);
        this.publication = new Publication(
                config, memberId, clusterId, time, status, machine.members()::now, proposer, around.published());
        this.versions = new VersionMonitor(memberId, machine.members(), around.peers(), time, status, proposer);
        this.compaction = new AutoCompaction(config.retention(), machine.store(), time, status, proposer);
    }

    public KeepAlives keepAlives() {
        return keepAlives;
    }

    public LeaderLoss leaderLoss() {
        return leaderLoss;
    }

    public LeaseKeeper leaseKeeper() {
        return leaseKeeper;
    }

    /// For what other members ask.
    public CatchingUp catchingUp() {
        return catchingUp;
    }

    /// For tokens of entries that are not applied here.
    public CatchingUp tokens() {
        return tokens;
    }

    /// Every tick.
    public void tick(long nowNanos) {
        questions.tick();
        leaderLoss.tick(nowNanos);
        catchingUp.expire(nowNanos);
        tokens.expire(nowNanos);
        compaction.tick(nowNanos);
    }

    public void applied(long index) {
        catchingUp.applied(index);
        tokens.applied(index);
    }

    /// Every 500 ms.
    public void sweep(long nowNanos) {
        questions.expire(nowNanos);
        keepAlives.expire(nowNanos);
        leaseExpiry.revokeEnded(nowNanos);
        legacyExpiry.check();
        publication.unlessKnown();
        versions.check();
    }

    /// This member leads a term, and counts leases down.
    public void promoted(long term) {
        leaseExpiry.promoted(term);
        versions.newTerm();
        publication.unlessKnown();
    }

    /// This member has stopped counting leases down.
    public void demoted() {
        leaseExpiry.demoted();
        keepAlives.demoted();
    }

    public void revoked(long lease) {
        keepAlives.revoked(lease);
    }

    /// A request of the v2 API was applied; members' attributes and the cluster's version come that way.
    public void legacyApplied(long requestId) {
        publication.applied(requestId);
        publication.unlessKnown();
        versions.check();
    }

    /// The membership came as a whole, by a snapshot.
    public void membersLoaded(Membership members) {
        publication.loaded(members);
    }

    public void close() {
        keepAlives.close();
        questions.close();
        catchingUp.close();
        tokens.close();
    }
}
