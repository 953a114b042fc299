package dev.cetera.node.failover;

import dev.cetera.cluster.MemberId;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Assessment;
import dev.cetera.node.Availability;
import dev.cetera.node.Availability.State;
import dev.cetera.node.failover.HealthRules.Reliability;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Judges a member's health from its links, its disks and raft's progress. No other class does: they read the
/// [Assessment]. It also runs with failover turned off, and then has no reports of peers.
///
/// - A member is *stalled* when its WAL has made no progress for the request timeout, or its backend has not and blocks
///   writes. Its heartbeat responses and its reads need no disk, so neither shows that. The leader also counts a peer
///   that acknowledges nothing for as long, which covers etcd members.
/// - Until a hung backend blocks writes, its member is part of the quorum. It is not ready, and does not count towards
///   the failure tolerance.
/// - A member is *unreliable* when a disk is too slow for an election or a write, or stays full. It is part of the
///   quorum, but does not count towards the failure tolerance. [HealthRules] decides which probes it passes.
/// - A link that delivers parts of a message is up. Heartbeats and reports wait behind a large message.
///
/// Confined to the "raft" loop, except [#onLeaderCommit].
final class HealthMonitor {
    final PeerLinks links;
    final DiskMonitor wal;
    final BackendMonitor backend;
    final DiskHandover diskHandover;
    final Successors successors;
    final PeerSurvey survey;

    private final long self;
    private final Thresholds thresholds;
    private final RaftTransport transport;
    private final TimeSource time;
    private final StallCounter uncommitted = new StallCounter();
    private State state = State.SERVING;

    /// The ticks since this member was in contact with a leader or, as the leader, with a quorum.
    private long leaderlessTicks;

    /// A member serves no client before its first leader.
    private boolean hasHadLeader;

    /// The consecutive ticks for which a peer has served and this member has not.
    private long excludedTicks;

    /// A commit index that is yet to be applied, and the ticks since it was known.
    private long applyTarget;

    private long applyLagTicks;
    private volatile long leaderCommit;

    HealthMonitor(
            long self,
            Thresholds thresholds,
            NodeEnvironment environment,
            BackendState backendState,
            PeerSurvey survey) {
        this.survey = survey;
        this.self = self;
        this.thresholds = thresholds;
        this.transport = environment.transport();
        this.time = environment.time();
        this.links = new PeerLinks(self, thresholds);
        this.wal = new DiskMonitor(time.nanos(), thresholds);
        this.backend = new BackendMonitor(backendState, thresholds);
        this.diskHandover = new DiskHandover(backend, thresholds);
        this.successors = new Successors(links, transport, thresholds);
    }

    void onLeaderCommit(long index) {
        leaderCommit = index;
    }

    void tick(Raft raft) {
        links.tick(raft);
        wal.tick(time.nanos());
        backend.tick();
        diskHandover.tick(raft);
        var status = raft.status();
        uncommitted.tick(status.leader() != 0 && status.commit() < status.lastIndex(), status.commit());
        boolean hasApplied = status.applied() >= applyTarget;
        applyLagTicks = hasApplied ? 0 : applyLagTicks + 1;
        applyTarget = hasApplied ? Math.max(status.commit(), leaderCommit) : applyTarget;
        hasHadLeader |= status.leader() != 0;
        leaderlessTicks += hasHadLeader ? 1 : 0;
        excludedTicks = state != State.SERVING && links.anyReport(HealthReport::isServing) ? excludedTicks + 1 : 0;
    }

    // Whether the member can serve

    State updateState(Raft raft) {
        var status = raft.status();
        if (status.role() == Role.LEADER) {
            leaderlessTicks =
                    Math.min(leaderlessTicks, Math.max(0, -raft.quorumValue(id -> -links.raftSilentTicks(id))));
        } else if (status.leader() != 0) {
            leaderlessTicks = Math.min(leaderlessTicks, links.raftSilentTicks(status.leader()));
        }
        state = leaderlessTicks >= thresholds.linkTimeout() ? stateWithoutLeader(raft) : stateWithLeader(raft);
        return state;
    }

    /// An election ends within two timeouts, and a handover for a cut link within one and a half.
    private State stateWithoutLeader(Raft raft) {
        int election = thresholds.election();
        boolean isCertain = state == State.NO_QUORUM
                || leaderlessTicks > 2L * election
                || excludedTicks >= election
                || (leaderlessTicks > election && !isQuorum(raft, this::mayReach));
        return isCertain ? State.NO_QUORUM : State.IN_DOUBT;
    }

    private State stateWithLeader(Raft raft) {
        boolean isBehind = state == State.DISK_STALLED || (applyLagTicks > 0 && applyTarget > raft.durableIndex());
        // A full disk has an error of its own, and no member writes while the leader's backend blocks.
        boolean isBackendStalled =
                backend.blocksWrites() && !backend.isDiskFull() && raft.status().role() != Role.LEADER;
        boolean isStalled = isBackendStalled || wal.stalledTicks() >= thresholds.election();
        return isBehind && isStalled ? State.DISK_STALLED : State.SERVING;
    }

    Availability.Peers peers(Raft raft) {
        boolean isAnyServing = links.peers().stream().anyMatch(id -> survey.resultOf(id) == PeerSurvey.Result.SERVING);
        return new Availability.Peers(
                isAnyServing || isQuorum(raft, this::mayServe),
                isAnyServing || state == State.DISK_STALLED || links.anyReport(HealthReport::isServing),
                links.peers().stream().allMatch(transport::supportsFailover));
    }

    private boolean mayServe(long member) {
        var report = links.report(member);
        return member != self
                && !links.hasExited(member)
                && survey.resultOf(member) != PeerSurvey.Result.NOT_SERVING
                && (report == null || report.isServing());
    }

    /// The silence of a peer that sends no reports means nothing.
    private boolean mayReach(long member) {
        return links.silentTicks(member) < thresholds.election() || !transport.supportsFailover(member);
    }

    private static boolean isQuorum(Raft raft, LongPredicate counts) {
        return raft.quorumValue(id -> counts.test(id) ? 1 : 0) > 0;
    }

    /// Returns whether the leader can commit nothing, although members with hung disks still confirm its
    /// leadership.
    private boolean isCommitBlocked(Raft raft, List<Long> stalled) {
        var status = raft.status();
        if (uncommitted.ticks() >= thresholds.hung()) {
            return true;
        }
        if (status.role() == Role.LEADER) {
            return !stalled.isEmpty()
                    && !isQuorum(raft, id -> !stalled.contains(id) && links.silentTicks(id) < thresholds.election());
        }
        var report = links.report(status.leader());
        return report != null && report.isCommitBlocked();
    }

    // Whether members count towards the quorum

    /// A member with a hung backend acknowledges entries until its memory for them is full.
    private long entryWaitTicks() {
        return Math.max(wal.stalledTicks(), backend.blocksWrites() ? backend.stalledTicks() : 0);
    }

    boolean isStalled() {
        return entryWaitTicks() >= thresholds.hung();
    }

    private boolean hasStalledDisk() {
        return Math.max(wal.stalledTicks(), backend.stalledTicks()) >= thresholds.hung();
    }

    /// Returns what this member has itself observed: its own disks and, as the leader, missing acknowledgments.
    private List<Long> observedStalls() {
        var peers = links.peers().stream().filter(id -> links.unacknowledgedTicks(id) >= thresholds.hung());
        return Stream.concat(peers, isStalled() ? Stream.of(self) : Stream.empty())
                .toList();
    }

    private List<Long> stalledMembers() {
        var stalled = new TreeSet<>(observedStalls());
        links.reports().values().forEach(report -> stalled.addAll(report.stalled()));
        return List.copyOf(stalled);
    }

    private Reliability reliability() {
        if (wal.overdueSyncs.isSaturated(thresholds.overloadedSync()) || backend.staysFull()) {
            return Reliability.OVERLOADED;
        } else if (wal.overdueSyncs.isSaturated(thresholds.backloggedSync())) {
            return Reliability.BACKLOGGED;
        }
        return wal.overdueSyncs.isLasting() || backend.isTooSlow() ? Reliability.UNRELIABLE : Reliability.RELIABLE;
    }

    private List<Long> unreliableMembers() {
        return Stream.concat(
                        links.peers().stream().filter(links::acknowledgesLate),
                        reliability() != Reliability.RELIABLE ? Stream.of(self) : Stream.empty())
                .toList();
    }

    boolean hasSlowDisk() {
        return wal.isSlow() || backend.isTooSlow() || (hasStalledDisk() && !backend.isDiskFull());
    }

    // Results

    /// Returns the assessment.
    ///
    /// @param isCutOff whether the member redirects its clients for lack of a leader
    /// @param priorities null if all priorities have been equal
    Assessment assess(Raft raft, boolean isCutOff, @Nullable PriorityPolicy priorities) {
        var stalled = stalledMembers();
        var unreliable = unreliableMembers();
        var cutLinks = links.peers().stream().filter(links::isCut).toList();
        boolean isCommitBlocked = isCommitBlocked(raft, stalled);
        var faults = new ArrayList<String>();
        if (hasSlowDisk()) {
            faults.add("on a slow or hung disk");
        }
        if (isStalled() || backend.staysFull()) {
            faults.add(backend.isDiskFull() ? "out of disk space" : "unable to make entries durable");
        } else if (isCommitBlocked) {
            faults.add("without a quorum that can commit writes");
        }
        cutLinks.forEach(peer -> faults.add("without a link to member " + MemberId.text(peer)));
        long leader = raft.status().leader();
        var cluster = new HealthRules.Cluster(
                self,
                leader,
                !isCutOff && !isCommitBlocked,
                raft.confState().voters().stream().filter(id -> id != leader).toList(),
                links.reports(),
                cutLinks,
                cutLinks.stream().anyMatch(links::wasLeaderCut),
                links.cutLearners());
        var disks =
                new HealthRules.Disks(backend.commitTicks(), backend.stalledTicks(), entryWaitTicks(), reliability());
        List<Long> ranking = raft.status().role() == Role.LEADER ? successors.ranking(raft) : List.of();
        return new Assessment(
                HealthRules.judge(disks, cluster, thresholds),
                hasStalledDisk(),
                List.copyOf(faults),
                cutLinks,
                stalled,
                unreliable,
                ranking,
                priorities != null && priorities.expectsBetterSuccessor(ranking),
                priorities == null ? Map.of() : priorities.obstacles());
    }

    /// Returns the report for the peers.
    ///
    /// @param isFitToLead false if the member has a fault that this class does not observe
    HealthReport report(Raft raft, boolean isFitToLead, boolean isReady, HealthReport.Candidacy candidacy) {
        boolean isServing = hasHadLeader && state == State.SERVING;
        boolean hasPromptDisks = wal.promptTicks() >= thresholds.election() && backend.isPrompt();
        // A new leader renews no lease until it has applied the earlier entries.
        boolean canLead = isServing && hasPromptDisks && applyLagTicks <= 1 && isFitToLead;
        boolean isBlocked = raft.status().role() == Role.LEADER && isCommitBlocked(raft, stalledMembers());
        long readyPeers = links.reports().entrySet().stream()
                .filter(entry -> entry.getValue().isReady() && !links.wasLastAcknowledgmentLate(entry.getKey()))
                .count();
        return new HealthReport(
                isServing,
                canLead,
                isBlocked,
                isServing && isReady,
                reliability() != Reliability.RELIABLE,
                isReady && readyPeers + 1 >= links.peers().size(),
                links.heard(),
                links.connected(),
                observedStalls(),
                thresholds.linkTimeout() * thresholds.tickMillis(),
                candidacy);
    }
}
