package dev.cetera.node.raft;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import dev.cetera.node.MemberHealth;
import dev.cetera.node.bootstrap.Bootstrap;
import dev.cetera.node.bootstrap.LogMarker;
import dev.cetera.raft.Message;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;
import dev.cetera.recovery.LogStatus;
import dev.cetera.recovery.LogStatus.Evidence;
import dev.cetera.recovery.LogStatus.State;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Keeps a member that has lost its log out of every quorum that could lose an acknowledged write. Its vote could elect
/// a candidate that lacks one, and its acknowledgments could let a deposed leader commit.
///
/// A member with a new log passes no message of a leader or candidate to raft until it has the sender's member list.
/// If any list has its client URLs, which it has yet to publish, its ID has run before. It then *abstains*: it does not
/// vote or campaign, and follows only a leader that a quorum without it has confirmed, until it has caught up.
/// [LogStatus] draws these conclusions, and `docs/design/raft-and-wal.md` has the reasons.
///
/// Confined to the "raft" loop.
public final class VoteGuard {
    private static final Log LOG = Log.of("etcdserver");

    /// The election timeouts without a leader after which a member that abstains reports it, and between two warnings.
    private static final int REPORT_TIMEOUTS = 3;

    private static final int WARNING_TIMEOUTS = 30;

    /// A confirmation request has the ID of this process and a sequence number as its context. Its length makes a
    /// Cetera leader ask a quorum; see [Raft#readIndex].
    private static final int CONTEXT_BYTES = 2 * Long.BYTES;

    /// The election timeouts for which a peer counts as running after its response.
    private static final int RESPONSE_TIMEOUTS = 3;

    /// What is known about a member that has called as a leader or candidate, or has sent its list.
    private static final class Peer {
        /// Its message that waits for the member list.
        @Nullable
        Message held;

        long nextRequestTick;
        boolean wasQueried;
        boolean failureLogged;

        /// Whether it has the bootstrap entries alone, and its list shows no earlier run. That says nothing about the
        /// lists of the others.
        boolean mayBootstrap;

        /// Whether it and this member are the only voters, so that it has every committed entry.
        boolean isOnlyOtherVoter;

        /// The term in which a quorum has confirmed it as the leader, or 0.
        long confirmedTerm;

        /// Its latest member list, if it has sent one, and the tick at which that arrived.
        @Nullable
        List<Member> list;

        long listTick;
    }

    private final long memberId;
    private final LogMarker marker;
    private final Consumer<State> store;
    private final MemberLists lists;
    private final FirstEntriesCheck firstEntries;
    private final MemberHealth health;
    private final int electionTicks;
    private final long processId;
    private final Map<Long, Peer> peers = new HashMap<>();

    /// Its state is that of the marker once all changes are stored.
    private LogStatus log;

    /// The latest member list that shows the earlier run.
    private List<Member> formerList = List.of();

    /// The leader whose log does not begin with this member's restore, or 0, and when that last showed.
    private long unrestoredLeader;

    private long unrestoredLeaderTick;

    private long ticks;
    private long leaderlessTicks;
    private long requestCount;

    /// The commit index of the leader that was confirmed last.
    private long catchUpIndex = Long.MAX_VALUE;

    /// Creates the guard.
    ///
    /// @param store changes the marker before any later write to the WAL
    /// @param processId differs between the starts of a member
    public VoteGuard(
            Bootstrap.Result start,
            Consumer<State> store,
            MemberLists lists,
            MemberHealth health,
            int electionTicks,
            long processId) {
        this.memberId = start.memberId();
        this.marker = start.logMarker();
        this.store = store;
        this.lists = lists;
        this.health = health;
        this.electionTicks = electionTicks;
        this.processId = processId;
        this.log = start.logStatus();
        this.firstEntries = new FirstEntriesCheck(
                start.recovered().lastIndex(), message -> lists.transport().send(List.of(message)));
        health.setLogStatus(log, null);
    }

    /// Returns whether the log is stored as complete. Until then the member must not publish its client URLs, which it
    /// would take for those of an earlier run after a restart.
    boolean isSettled() {
        return log.isComplete() && marker.state() == State.COMPLETE;
    }

    /// Returns whether raft may receive a message.
    boolean admits(Message message) {
        if (log.isComplete()) {
            return true;
        }
        return switch (message) {
            case Message.VoteRequest request -> admitsCandidate(request);
            case Message.Append _, Message.Heartbeat _, Message.InstallSnapshot _, Message.TimeoutNow _ ->
                admitsLeader(message) && fitsFirstEntries(message);
            case Message.ReadIndexReply reply -> {
                onConfirmation(reply);
                yield false;
            }
            default -> true;
        };
    }

    private boolean admitsCandidate(Message.VoteRequest request) {
        var peer = peer(request.from());
        if (peer.isOnlyOtherVoter || (!log.abstains() && peer.mayBootstrap && isOfBootstrap(request))) {
            return true;
        }
        peer.held = request;
        if (beginRequest(peer)) {
            lists.fetch(request.from());
        }
        return false;
    }

    private static boolean isOfBootstrap(Message message) {
        return message instanceof Message.VoteRequest request && request.lastTerm() <= LogStatus.BOOTSTRAP_TERM;
    }

    private boolean admitsLeader(Message message) {
        var peer = peer(message.from());
        if (peer.confirmedTerm == message.term()) {
            return true;
        }
        if (beginRequest(peer)) {
            // A new member that cannot dial the leader catches up as one that has lost its log does.
            if (log.abstains() || peer.wasQueried) {
                requestConfirmation(message.from());
            }
            peer.wasQueried = true;
            lists.fetch(message.from());
        }
        if (peer.isOnlyOtherVoter) {
            return true;
        }
        // A leader repeats an append only after a response to a heartbeat. A snapshot's database is gone by then.
        boolean keepsAppend = peer.held instanceof Message.Append && message instanceof Message.Heartbeat;
        if (!keepsAppend && !(message instanceof Message.InstallSnapshot)) {
            peer.held = message;
        }
        return false;
    }

    private boolean fitsFirstEntries(Message message) {
        var verdict = firstEntries.check(log, message);
        if (verdict == FirstEntriesCheck.Verdict.OTHER_HISTORY) {
            unrestoredLeader = message.from();
            unrestoredLeaderTick = ticks;
            // The restored cluster may have the same leader and term.
            peer(message.from()).confirmedTerm = 0;
            catchUpIndex = Long.MAX_VALUE;
        }
        return verdict == FirstEntriesCheck.Verdict.PASS;
    }

    private Peer peer(long id) {
        return peers.computeIfAbsent(id, _ -> new Peer());
    }

    /// Allows two requests to a peer in an election timeout.
    private boolean beginRequest(Peer peer) {
        if (ticks < peer.nextRequestTick) {
            return false;
        }
        peer.nextRequestTick = ticks + electionTicks / 2;
        return true;
    }

    /// Requests a read index. This member responds to no heartbeat meanwhile, so only the others can confirm it.
    private void requestConfirmation(long leader) {
        var context = ByteBuffer.allocate(CONTEXT_BYTES).putLong(processId).putLong(++requestCount);
        lists.transport().send(List.of(new Message.ReadIndex(leader, memberId, context.array())));
    }

    private void onConfirmation(Message.ReadIndexReply reply) {
        var peer = peer(reply.from());
        if (reply.context().length == CONTEXT_BYTES
                && ByteBuffer.wrap(reply.context()).getLong() == processId
                && reply.term() != peer.confirmedTerm) {
            peer.confirmedTerm = reply.term();
            catchUpIndex = reply.index();
        }
    }

    /// Handles a peer's member list.
    ///
    /// @return the peer's message that has waited for it and is now admitted, or null
    @Nullable
    Message onMemberList(long from, List<Member> members) {
        if (log.isComplete()) {
            return null;
        }
        var peer = peer(from);
        var held = peer.held;
        peer.held = null;
        peer.list = members;
        peer.listTick = ticks;
        if (hasRun(memberId, members)) {
            formerList = members;
            // A list that no call has asked for may be outdated by the time of a call.
            peer.isOnlyOtherVoter |= held != null && voterIds(members).equals(Set.of(memberId, from));
            if (!log.abstains()) {
                learn(Evidence.EARLIER_RUN);
                logLoss();
                peer.nextRequestTick = ticks;
            }
            return peer.isOnlyOtherVoter ? held : null;
        }
        if (log.abstains()) {
            if (hasNoVoterRun()) {
                learn(Evidence.NO_VOTER_HAS_RUN);
            }
            return null;
        }
        if (held == null) {
            return null;
        }
        if (isOfBootstrap(held)) {
            peer.mayBootstrap = true;
            peer.nextRequestTick = ticks; // for its first message as the leader
        } else {
            learn(Evidence.NO_EARLIER_RUN);
        }
        return held;
    }

    private boolean hasNoVoterRun() {
        var current = currentLists();
        return otherVoters(lists.members().get().members()).stream()
                .map(voter -> current.get(voter.id()))
                .allMatch(list -> list != null && list.stream().noneMatch(Member::hasRun));
    }

    private List<Member> otherVoters(List<Member> members) {
        return members.stream()
                .filter(member -> member.id() != memberId && !member.learner())
                .toList();
    }

    /// Returns the lists of the peers that have responded recently, by their IDs.
    private Map<Long, List<Member>> currentLists() {
        var current = new HashMap<Long, List<Member>>();
        peers.forEach((id, peer) -> {
            if (peer.list != null && isRecent(peer.listTick)) {
                current.put(id, peer.list);
            }
        });
        return current;
    }

    private boolean isRecent(long tick) {
        return ticks - tick < (long) RESPONSE_TIMEOUTS * electionTicks;
    }

    private static boolean hasRun(long id, List<Member> members) {
        return members.stream().anyMatch(member -> member.id() == id && member.hasRun());
    }

    private static Set<Long> voterIds(List<Member> members) {
        return members.stream()
                .filter(member -> !member.learner())
                .map(Member::id)
                .collect(Collectors.toSet());
    }

    void onMemberListFailed(long from, String error) {
        var peer = peers.get(from);
        if (log.state() == State.NEW && peer != null && peer.held != null && !peer.failureLogged) {
            peer.failureLogged = true;
            LOG.warning("this member gives no vote to " + MemberId.text(from) + " until it has read there whether its"
                    + " own ID has run before (" + error + ")");
        }
    }

    void tick(Raft raft) {
        if (log.isComplete()) {
            return;
        }
        if (ticks++ == 0) {
            start();
        }
        boolean hasUnrestoredLeader = log.isRestoredAgain() && unrestoredLeader != 0 && isRecent(unrestoredLeaderTick);
        leaderlessTicks = log.abstains() && (hasUnrestoredLeader || !followsLeader(raft)) ? leaderlessTicks + 1 : 0;
        if (leaderlessTicks % electionTicks == 1) {
            fetchAllLists();
        }
        long waitedTicks = leaderlessTicks - (long) REPORT_TIMEOUTS * electionTicks;
        var wait = waitedTicks < 0
                ? null
                : hasUnrestoredLeader
                        ? AbstentionReport.ofOtherHistory(unrestoredLeader)
                        : AbstentionReport.of(otherVoters(formerList), currentLists(), log.isRestoredAgain());
        boolean isDue = waitedTicks % ((long) WARNING_TIMEOUTS * electionTicks) == 0;
        if (wait != null && (isDue || !wait.equals(health.abstentionWait()))) {
            LOG.warning("this member does not vote, and is " + wait);
        }
        health.setLogStatus(log, wait);
    }

    /// A member that does not campaign remembers a leader that has fallen silent.
    private static boolean followsLeader(Raft raft) {
        return raft.status().leader() != 0 && !raft.hasElectionTimedOut();
    }

    /// A peer that is not a candidate may be the only one that knows of an earlier run.
    private void start() {
        if (log.abstains()) {
            logLoss();
        } else {
            fetchAllLists();
        }
    }

    private void fetchAllLists() {
        lists.knownIds().stream().filter(id -> id != memberId).forEach(lists::fetch);
    }

    private void logLoss() {
        LOG.warning("member " + MemberId.text(memberId) + " has run before, and has lost its data. It does not vote"
                + " until it has caught up with a leader that the other voters confirm");
    }

    /// Brings raft in line with the state. Called before raft's first input, and after each.
    void update(Raft raft) {
        if (!log.isComplete()) {
            var status = raft.status();
            if (raft.termAt(raft.lastIndex()) > LogStatus.BOOTSTRAP_TERM) {
                learn(Evidence.LEADER_ENTRY);
            }
            if (Math.min(status.commit(), raft.durableIndex()) >= catchUpIndex) {
                LOG.info("member " + MemberId.text(memberId) + " has caught up with its cluster, and may vote");
                learn(Evidence.CAUGHT_UP);
            } else if (status.role() == Role.LEADER) {
                learn(Evidence.CAUGHT_UP);
            }
        }
        raft.allowCampaigns(log.mayCampaign());
    }

    private void learn(Evidence evidence) {
        var previous = log;
        log = previous.after(evidence);
        if (log.equals(previous)) {
            return;
        }
        health.setLogStatus(log, null);
        if (log.state() != previous.state()) {
            store.accept(log.state());
        }
        if (previous.abstains() && log.state() == State.NEW) {
            LOG.info("no voter has run since the restore, so member " + MemberId.text(memberId) + " may vote");
        }
        if (log.state() != previous.state() && !log.abstains()) {
            peers.clear();
            catchUpIndex = Long.MAX_VALUE;
        }
    }
}
