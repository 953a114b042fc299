package dev.cetera.lab.sim.invariant;

import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.StateChecks;
import dev.cetera.lab.sim.reference.LogView;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Message;
import dev.cetera.raft.Role;
import dev.cetera.raftpb.MalformedException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Checks the cluster's safety invariants after every step, using only outgoing messages, the WALs on disk and the
/// members' status. Confined to the simulation thread.
public final class Invariants implements LogView.Listener {
    /// Notified at points where a fault is especially likely to do damage.
    public interface CriticalPoints {
        /// Called when a member becomes leader.
        void onElected(Host leader);

        /// Called when a leader first sends a configuration change.
        void onConfChangeSent(Host leader);

        /// Called when a member requests votes.
        void onCampaign(Host candidate);
    }

    private record LogPosition(long index, long term) {}

    private record RecordedEntry(Entry entry, long previousTerm) {}

    private record Vote(long voter, long term) {}

    /// A member's latest acknowledgement that it has an entry.
    private record Acknowledgement(long term, Entry entry) {}

    /// How far one run of a member, from start to crash or stop, has been checked.
    private static final class CheckedPrefix {
        final int incarnation;
        long checkedIndex;
        long appliedIndex;
        long leaderTerm;

        /// The backend's generation and consistent index at the last check.
        long backendGeneration = -1;

        long backendIndex;

        /// The time since which the member has been leader with this term and these voters.
        long leaderSince;

        long term;
        List<Long> voters = List.of();

        /// The last index in the WAL. The leader has had later entries without writing any since `walStalledSince`.
        long lastWalIndex;

        long walStalledSince;

        /// An index that the leader had at `commitTargetSince`, and is yet to commit.
        long commitTarget;

        long commitTargetSince;

        CheckedPrefix(int incarnation) {
            this.incarnation = incarnation;
        }
    }

    /// The time within which a leader without a quorum must step down. CheckQuorum runs once per election timeout,
    /// so this is two timeouts plus slack for queued messages.
    private static final long STEP_DOWN_TIMEOUT =
            (2 * Host.ELECTION_TICKS + 3) * Host.TICK_MILLIS * EventQueue.MILLISECOND;

    private final ReferenceLog referenceLog;
    private final StateChecks stateChecks;
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final Collection<Host> hosts;
    private final CriticalPoints criticalPoints;
    private final Map<Long, Long> leaders = new HashMap<>();
    private final Map<Vote, Long> votes = new HashMap<>();
    private final Map<Long, Long> lastVoteTerms = new HashMap<>();
    private final Map<Long, Acknowledgement> acknowledgements = new HashMap<>();
    private final Map<LogPosition, RecordedEntry> entriesByPosition = new HashMap<>();
    private final Map<Host, CheckedPrefix> checkedPrefixes = new HashMap<>();

    /// For each member, the time of the last message from each peer.
    private final Map<Long, Map<Long, Long>> lastReceived = new HashMap<>();

    /// The index of the newest configuration change that a leader has sent.
    private long lastConfChangeIndex;

    private int earlyApplies;

    /// Creates the checker.
    ///
    /// @param hosts a live view of all hosts
    /// @param criticalPoints notified of critical points
    public Invariants(
            ReferenceLog referenceLog,
            EventQueue eventQueue,
            Trace trace,
            Random random,
            Collection<Host> hosts,
            CriticalPoints criticalPoints) {
        this.referenceLog = referenceLog;
        this.stateChecks = new StateChecks(referenceLog);
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.hosts = hosts;
        this.criticalPoints = criticalPoints;
    }

    public StateChecks stateChecks() {
        return stateChecks;
    }

    public int elections() {
        return leaders.size();
    }

    public int earlyApplies() {
        return earlyApplies;
    }

    // Messages

    /// Checks a message that a member sends.
    public void onSent(Host host, Message message) throws IOException, MalformedException {
        switch (message) {
            case Message.VoteReply reply
            when reply.granted() && reply.kind() == Message.VoteKind.VOTE ->
                checkVote(host, reply.from(), reply.term(), reply.to());
            case Message.VoteRequest request -> {
                if (request.campaign() != Message.Campaign.PRE_VOTE) {
                    checkVote(host, request.from(), request.term(), request.from());
                }
                if (host.isUp()) {
                    checkCandidate(host, request);
                }
            }
            case Message.AppendAccepted reply
            when reply.index() > 0 && host.isUp() -> {
                host.log().readNewRecords();
                checkAcknowledged(host, reply);
            }
            case Message.Append append when host.isUp() -> checkConfChanges(host, append);
            default -> {}
        }
    }

    /// Checks that a leader accepts a configuration change only after applying all earlier ones. Majorities of
    /// configurations more than one change apart may not overlap.
    private void checkConfChanges(Host host, Message.Append append) throws IOException, MalformedException {
        for (var change : append.entries()) {
            if (change.type() == EntryType.NORMAL || change.term() != append.term()) {
                continue;
            }
            host.log().readNewRecords();
            for (long index = host.state().appliedIndex() + 1; index < change.index(); index++) {
                checkApplied(host, host.log().entry(index), "takes " + change);
            }
            if (change.index() > lastConfChangeIndex) {
                lastConfChangeIndex = change.index();
                criticalPoints.onConfChangeSent(host);
            }
        }
    }

    /// Checks that a member does not campaign while it has a committed but unapplied configuration change, for the
    /// same reason. Its WAL may lag its memory, so committed entries come from the reference log.
    private void checkCandidate(Host host, Message.VoteRequest request) {
        var status = host.state().status();
        boolean isCampaigning = request.campaign() == Message.Campaign.PRE_VOTE
                ? status.role() == Role.PRE_CANDIDATE && status.term() == request.term() - 1
                : status.role() == Role.CANDIDATE && status.term() == request.term();
        if (!isCampaigning) {
            return; // stale: the request waited for the disk, and the sender has since changed role or term
        }
        // A learner that does not know of its promotion campaigns when it refuses its vote to a shorter log.
        ReferenceLog.check(
                !host.state().membership().isLearner(status.id())
                        || !referenceLog.learners().contains(status.id()),
                () -> host + " is a learner that was not promoted, and campaigns in term " + request.term());
        long commitIndex = Math.min(status.commit(), referenceLog.lastIndex());
        for (long index = host.state().appliedIndex() + 1; index <= commitIndex; index++) {
            checkApplied(host, referenceLog.entry(index), "campaigns in term " + request.term());
        }
        criticalPoints.onCampaign(host);
    }

    private static void checkApplied(Host host, @Nullable Entry unapplied, String action) {
        ReferenceLog.check(
                unapplied == null || unapplied.type() == EntryType.NORMAL,
                () -> host + " " + action + ", and has not applied " + unapplied);
    }

    /// Records that a member received a message.
    public void onReceived(Message message) {
        if (message instanceof Message.Health) {
            return;
        }
        lastReceived.computeIfAbsent(message.to(), _ -> new HashMap<>()).put(message.from(), eventQueue.now());
    }

    /// Checks that an acknowledged entry is in the WAL, unless a snapshot covers it or a later leader overwrote it
    /// before the reply was sent.
    private void checkAcknowledged(Host host, Message.AppendAccepted reply) {
        var log = host.log();
        var entry = log.entry(reply.index());
        if (entry != null) {
            acknowledgements.put(reply.from(), new Acknowledgement(reply.term(), entry));
        } else {
            ReferenceLog.check(
                    reply.index() <= log.baseIndex() || log.hardState().term() > reply.term(),
                    () -> host + " acknowledged entry " + reply.index() + " in term " + reply.term()
                            + ", and its log ends at " + log.lastIndex());
        }
    }

    /// Checks that a member votes once per term, and sends its vote only after the vote or a later term is in the WAL.
    private void checkVote(Host host, long voter, long term, long candidate) throws IOException, MalformedException {
        var previous = votes.putIfAbsent(new Vote(voter, term), candidate);
        ReferenceLog.check(
                previous == null || previous == candidate,
                () -> Long.toHexString(voter) + " votes for " + Long.toHexString(candidate) + " in term " + term
                        + ", having voted for " + Long.toHexString(previous));
        lastVoteTerms.merge(voter, term, Math::max);
        if (host.isUp()) {
            host.log().readNewRecords();
            var hardState = host.log().hardState();
            ReferenceLog.check(
                    hardState.term() > term || (hardState.term() == term && hardState.vote() == candidate),
                    () -> host + " voted for " + Long.toHexString(candidate) + " in term " + term
                            + ", but its WAL has the hard state " + hardState);
        }
    }

    // Logs

    /// Checks Log Matching: two logs that have an entry with the same index and term are identical up to it.
    @Override
    public void onAppended(Entry entry, long previousTerm) {
        var content = new RecordedEntry(entry, previousTerm);
        var previous = entriesByPosition.putIfAbsent(new LogPosition(entry.index(), entry.term()), content);
        if (previous == null) {
            return;
        }
        ReferenceLog.check(
                previous.entry().equals(entry),
                () -> "two logs differ at index " + entry.index() + " and term " + entry.term() + ": " + entry + ", "
                        + previous.entry());
        if (previous.previousTerm() < 0) {
            entriesByPosition.put(new LogPosition(entry.index(), entry.term()), content);
        } else {
            ReferenceLog.check(
                    previousTerm < 0 || previousTerm == previous.previousTerm(),
                    () -> "two logs with " + entry + " differ before it: term " + previousTerm + ", "
                            + previous.previousTerm());
        }
    }

    @Override
    public void onHardState(HardState previous, HardState current) {
        boolean valid = current.term() > previous.term()
                || (current.term() == previous.term() && (previous.vote() == 0 || previous.vote() == current.vote()));
        ReferenceLog.check(
                valid && current.commit() >= previous.commit(),
                () -> "hard state regresses from " + previous + " to " + current);
    }

    /// Checks that a restarted member uses the membership as of its snapshot's index or, from cluster version 3.6
    /// on, its backend's.
    private void checkVoters(Host host) {
        long index =
                Math.max(host.state().appliedIndex(), host.engine().machine().membershipIndex());
        var voters = host.state().confState().voters();
        ReferenceLog.check(
                index > referenceLog.lastIndex() || Set.copyOf(voters).equals(referenceLog.votersAt(index)),
                () -> host + " starts at entry " + index + " with the voters " + voters + ", not "
                        + referenceLog.votersAt(index));
    }

    /// Checks that a restarted member still has the votes and entries that it reported before.
    private void checkDurability(Host host) {
        long member = host.state().memberId();
        var log = host.log();
        long term = log.hardState().term();
        long lastVoteTerm = lastVoteTerms.getOrDefault(member, 0L);
        ReferenceLog.check(
                term >= lastVoteTerm, () -> host + " voted in term " + lastVoteTerm + " and is in " + term + " now");
        var candidate = votes.get(new Vote(member, term));
        if (candidate != null) {
            ReferenceLog.check(
                    log.hardState().vote() == candidate,
                    () -> host + " voted for " + Long.toHexString(candidate) + " in term " + term + ", hard state "
                            + log.hardState());
        }
        var acknowledgement = acknowledgements.get(member);
        // Only a leader of a later term may have overwritten the entry.
        if (acknowledgement != null && acknowledgement.term() == term) {
            var entry = acknowledgement.entry();
            ReferenceLog.check(
                    entry.index() <= log.baseIndex() || entry.equals(log.entry(entry.index())),
                    () -> host + " acknowledged entry " + entry + ", and has " + log.entry(entry.index())
                            + " there now");
        }
    }

    // Members

    /// Checks a member after one of its steps.
    public void inspect(Host host) throws IOException, MalformedException {
        var log = host.log();
        log.readNewRecords();
        var prefix = checkedPrefixes.get(host);
        if (prefix == null || prefix.incarnation != host.incarnation()) {
            prefix = new CheckedPrefix(host.incarnation());
            checkedPrefixes.put(host, prefix);
            checkDurability(host);
            checkVoters(host);
        }
        checkCommitted(host, prefix);
        checkAppliedEarly(host, prefix);
        checkBackendFollowsWal(host, prefix);
        ReferenceLog.check(!host.state().sawDifference(), () -> host + " finds a difference between healthy members");
        ReferenceLog.check(
                host.state().divergence() == null,
                () -> host + " withdraws although members are equal: "
                        + host.state().divergence());
        ReferenceLog.check(
                Collections.disjoint(host.state().confState().voters(), referenceLog.learners()),
                () -> host + " counts the vote of a learner: " + host.state().confState());
        checkLeader(host, prefix);
        checkLeaderHasActiveQuorum(host, prefix);
        checkLeaderWrites(host, prefix);
        long applied = host.state().appliedIndex();
        if (applied != prefix.appliedIndex) {
            long previous = prefix.appliedIndex;
            ReferenceLog.check(applied > previous, () -> host + " had applied " + previous + ", and now " + applied);
            prefix.appliedIndex = applied;
            if (host.engine().machine().backend().consistentIndex() != applied) {
                return; // the backend is ahead of the entries replayed so far
            }
            if (random.nextInt(16) == 0) {
                stateChecks.checkAll(host, applied);
            } else {
                stateChecks.checkSummary(host, applied);
            }
        }
    }

    private void checkCommitted(Host host, CheckedPrefix prefix) throws IOException, MalformedException {
        var log = host.log();
        long commitIndex = Math.max(
                log.hardState().commit(),
                hasAppliedEntryInWal(host) ? host.state().appliedIndex() : 0);
        for (long index = Math.max(prefix.checkedIndex, log.baseIndex()) + 1; index <= commitIndex; index++) {
            var entry = log.entry(index);
            if (entry == null) {
                break;
            }
            if (referenceLog.commit(host.name, entry)) {
                checkQuorum(host, entry);
            }
            prefix.checkedIndex = index;
        }
    }

    private static boolean hasAppliedEntryInWal(Host host) {
        long applied = host.state().appliedIndex();
        var entry = host.log().entry(applied);
        return applied <= host.log().baseIndex()
                || (entry != null && entry.term() == host.state().appliedTerm());
    }

    /// Checks the entries that a member has applied before its WAL has them. They come from the other members' WALs.
    private void checkAppliedEarly(Host host, CheckedPrefix prefix) throws IOException, MalformedException {
        if (hasAppliedEntryInWal(host) || host.state().appliedIndex() == prefix.appliedIndex) {
            return;
        }
        earlyApplies++;
        var entries = new ArrayDeque<Entry>();
        long term = host.state().appliedTerm();
        long checkedIndex = Math.max(prefix.appliedIndex, host.log().baseIndex());
        for (long index = host.state().appliedIndex(); index > checkedIndex; index--) {
            var recorded = entriesByPosition.get(new LogPosition(index, term));
            if (recorded == null) {
                throw ReferenceLog.violation(host + " has applied entry " + index + ", which is in no WAL");
            }
            entries.addFirst(recorded.entry());
            term = recorded.previousTerm();
        }
        for (var entry : entries) {
            ReferenceLog.check(
                    entry.type() == EntryType.NORMAL || entry.equals(host.log().entry(entry.index())),
                    () -> host + " has applied a configuration change ahead of its WAL: " + entry);
            if (referenceLog.commit(host.name, entry)) {
                checkQuorum(host, entry);
            }
        }
    }

    /// Checks that a member commits only entries to its backend that its WAL has. A received backend may have more.
    private void checkBackendFollowsWal(Host host, CheckedPrefix prefix) {
        var backend = host.engine().machine().backend();
        long index = backend.committedIndex();
        boolean hasCommitted = backend.generation() == prefix.backendGeneration && index != prefix.backendIndex;
        prefix.backendGeneration = backend.generation();
        prefix.backendIndex = index;
        ReferenceLog.check(
                !hasCommitted
                        || index <= host.log().baseIndex()
                        || referenceLog.entry(index).equals(host.log().entry(index)),
                () -> host + " has entry " + index + " in its backend, ahead of its WAL");
    }

    /// Checks that a committed entry is in a majority of logs. Members that are down are assumed to have it, and a
    /// majority of the previous configuration also suffices.
    private void checkQuorum(Host host, Entry entry) throws IOException, MalformedException {
        if (entry.term() == 1) {
            return; // bootstrap entries
        }
        Set<Long> missingVoters = new HashSet<>();
        for (var other : hosts) {
            if (other.isUp()) {
                other.log().readNewRecords();
                var otherEntry = other.log().entry(entry.index());
                if (other.log().baseIndex() < entry.index() && !entry.equals(otherEntry)) {
                    missingVoters.add(other.state().memberId());
                }
            }
        }
        ReferenceLog.check(
                referenceLog.recentVoterSets().stream().anyMatch(voters -> mayHaveQuorum(voters, missingVoters)),
                () -> host + " has committed " + entry + ", and " + missingVoters.size() + " of "
                        + referenceLog.members().size() + " members don't have it");
    }

    private static boolean mayHaveQuorum(Set<Long> voters, Set<Long> missingVoters) {
        long holders =
                voters.stream().filter(voter -> !missingVoters.contains(voter)).count();
        return holders > voters.size() / 2;
    }

    /// Checks that a leader steps down if it does not hear from a quorum.
    private void checkLeaderHasActiveQuorum(Host host, CheckedPrefix prefix) {
        var status = host.state().status();
        var voters = host.state().confState().voters();
        if (status.role() != Role.LEADER || status.term() != prefix.term || !voters.equals(prefix.voters)) {
            prefix.leaderSince = eventQueue.now();
            prefix.term = status.term();
            prefix.voters = voters;
            return;
        }
        // A leader with slow syncs passes two more checks, because its followers may be etcd and as slow.
        boolean hadSlowWal = host.scheduler.hadSlowWalSince(eventQueue.now() - 2 * STEP_DOWN_TIMEOUT);
        long windowStart = eventQueue.now() - (hadSlowWal ? 2 : 1) * STEP_DOWN_TIMEOUT;
        if (windowStart <= Math.max(prefix.leaderSince, host.scheduler.awakeSince())) {
            return;
        }
        var lastReceivedByPeer = lastReceived.getOrDefault(status.id(), Map.of());
        long activeVoters = voters.stream()
                .filter(voter -> voter == status.id() || lastReceivedByPeer.getOrDefault(voter, 0L) >= windowStart)
                .count();
        ReferenceLog.check(
                activeVoters > voters.size() / 2,
                () -> host + " still leads term " + status.term() + ", and of " + voters.size() + " voters only "
                        + activeVoters + " are recently active");
    }

    /// Checks that a leader steps down if it cannot write to its WAL, while its peers commit promptly without it.
    private void checkLeaderWrites(Host host, CheckedPrefix prefix) {
        var status = host.state().status();
        long lastWalIndex = host.log().lastIndex();
        if (status.commit() >= Math.min(prefix.commitTarget, status.lastIndex())) {
            prefix.commitTarget = status.lastIndex();
            prefix.commitTargetSince = eventQueue.now();
        }
        boolean arePeersPrompt = eventQueue.now() - prefix.commitTargetSince < 300 * EventQueue.MILLISECOND;
        boolean isWaitingForWal = status.role() == Role.LEADER && status.commit() > lastWalIndex && arePeersPrompt;
        if (!isWaitingForWal || lastWalIndex != prefix.lastWalIndex) {
            prefix.lastWalIndex = lastWalIndex;
            prefix.walStalledSince = eventQueue.now();
            return;
        }
        long since = Math.max(Math.max(prefix.walStalledSince, prefix.leaderSince), host.scheduler.awakeSince());
        ReferenceLog.check(
                eventQueue.now() - since <= STEP_DOWN_TIMEOUT,
                () -> host + " leads term " + status.term() + " with a WAL stalled after entry " + lastWalIndex);
    }

    /// Checks Election Safety and Leader Completeness: each term has one leader, which has all entries committed in
    /// earlier terms.
    private void checkLeader(Host host, CheckedPrefix prefix) {
        var status = host.state().status();
        if (status.role() != Role.LEADER || status.term() == prefix.leaderTerm) {
            return;
        }
        prefix.leaderTerm = status.term();
        trace.add(host.name, "leads term", status.term());
        var otherLeader = leaders.putIfAbsent(status.term(), host.state().memberId());
        ReferenceLog.check(
                otherLeader == null || otherLeader == host.state().memberId(),
                () -> host + " and " + Long.toHexString(otherLeader) + " both lead term " + status.term());
        criticalPoints.onElected(host);
        var log = host.log();
        for (long index = log.baseIndex() + 1; index <= referenceLog.lastIndex(); index++) {
            var actual = log.entry(index);
            var expected = referenceLog.entry(index);
            ReferenceLog.check(
                    expected.equals(actual) || expected.term() >= status.term(),
                    () -> host + " leads term " + status.term() + " without " + expected + ", it has " + actual);
        }
    }
}
