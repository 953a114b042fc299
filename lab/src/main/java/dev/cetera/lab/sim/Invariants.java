package dev.cetera.lab.sim;

import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Message;
import dev.cetera.raft.Role;
import dev.cetera.raftpb.MalformedException;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Checks the cluster's safety invariants after every step, using only outgoing messages, the WALs on disk and the
/// members' status. Confined to the simulation thread.
final class Invariants implements LogView.Listener {
    /// Notified at points where a fault is especially likely to do damage.
    interface CriticalPoints {
        /// Called when a member becomes leader.
        void elected(Host leader);

        /// Called when a leader first sends a configuration change.
        void changesMembers(Host leader);

        /// Called when a member requests votes.
        void campaigns(Host candidate);
    }

    private record LogPosition(long index, long term) {}

    private record Content(Entry entry, long previousTerm, long firstSeen) {}

    private record Vote(long voter, long term) {}

    /// A member's latest acknowledgement that it has an entry.
    private record Acknowledgement(long term, Entry entry) {}

    /// How far one run of a member, from start to crash or stop, has been checked.
    private static final class CheckedPrefix {
        final int life;
        long checked;
        long applied;
        long leads;

        /// The time since which the member has been leader with this term and these voters.
        long leadsSince;

        long term;
        List<Long> voters = List.of();

        /// The last index in the WAL. The leader has had later entries without writing any since `waitsSince`.
        long onDisk;

        long waitsSince;

        CheckedPrefix(int life) {
            this.life = life;
        }
    }

    /// The time within which a leader without a quorum must step down. CheckQuorum runs once per election timeout,
    /// so this is two timeouts plus slack for queued messages.
    private static final long HEARD_WITHIN = (2 * Host.ELECTION_TICKS + 3) * Host.TICK_MILLIS * EventQueue.MILLISECOND;

    private final ReferenceLog referenceLog;
    private final StateChecks stateChecks;
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final Collection<Host> hosts;
    private final CriticalPoints criticalPoints;
    private final Map<Long, Long> leaders = new HashMap<>();
    private final Map<Vote, Long> votes = new HashMap<>();
    private final Map<Long, Long> lastVoted = new HashMap<>();
    private final Map<Long, Acknowledgement> acknowledgements = new HashMap<>();
    private final Map<LogPosition, Content> entriesByPosition = new HashMap<>();
    private final Map<Host, CheckedPrefix> seen = new HashMap<>();

    /// For each member, the time of the last message from each peer.
    private final Map<Long, Map<Long, Long>> lastHeard = new HashMap<>();

    private long newestTerm;

    /// The index of the newest configuration change that a leader has sent.
    private long lastChange;

    /// Creates the checker.
    ///
    /// @param hosts a live view of all hosts
    /// @param criticalPoints notified of critical points
    Invariants(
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

    StateChecks stateChecks() {
        return stateChecks;
    }

    int elections() {
        return leaders.size();
    }

    /// Returns the highest term that ever had a leader.
    long newestTerm() {
        return newestTerm;
    }

    /// Returns the simulation time at which an entry first appeared in a WAL.
    long firstSeen(Entry entry) {
        return Objects.requireNonNull(entriesByPosition.get(new LogPosition(entry.index(), entry.term())))
                .firstSeen();
    }

    // Messages

    /// Checks a message that a member sends.
    void sent(Host host, Message message) throws IOException, MalformedException {
        switch (message) {
            case Message.VoteReply reply
            when reply.granted() && reply.ballot() == Message.VoteKind.VOTE ->
                vote(host, reply.from(), reply.term(), reply.to());
            case Message.VoteRequest request -> {
                if (request.campaign() != Message.Campaign.PRE_VOTE) {
                    vote(host, request.from(), request.term(), request.from());
                }
                if (host.isUp()) {
                    checkCandidate(host, request);
                }
            }
            case Message.AppendAccepted reply
            when reply.index() > 0 && host.isUp() -> {
                host.log().follow();
                acknowledged(host, reply);
            }
            case Message.Append append when host.isUp() -> checkChanges(host, append);
            default -> {}
        }
    }

    /// Checks that a leader accepts a configuration change only after applying all earlier ones. Majorities of
    /// configurations more than one change apart may not overlap.
    private void checkChanges(Host host, Message.Append append) throws IOException, MalformedException {
        for (var change : append.entries()) {
            if (change.type() == EntryType.NORMAL || change.term() != append.term()) {
                continue;
            }
            host.log().follow();
            for (long index = host.state().appliedIndex() + 1; index < change.index(); index++) {
                checkApplied(host, host.log().entry(index), "takes " + change);
            }
            if (change.index() > lastChange) {
                lastChange = change.index();
                criticalPoints.changesMembers(host);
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
        long known = Math.min(status.commit(), referenceLog.lastIndex());
        for (long index = host.state().appliedIndex() + 1; index <= known; index++) {
            checkApplied(host, referenceLog.entry(index), "campaigns in term " + request.term());
        }
        criticalPoints.campaigns(host);
    }

    private static void checkApplied(Host host, @Nullable Entry waiting, String what) {
        ReferenceLog.check(
                waiting == null || waiting.type() == EntryType.NORMAL,
                () -> host + " " + what + ", and has not applied " + waiting);
    }

    /// Records that a member received a message.
    void arrived(Message message) {
        lastHeard.computeIfAbsent(message.to(), _ -> new HashMap<>()).put(message.from(), eventQueue.now());
    }

    /// Checks that an acknowledged entry is in the WAL, unless a snapshot covers it or a later leader overwrote it
    /// before the reply was sent.
    private void acknowledged(Host host, Message.AppendAccepted reply) {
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
    private void vote(Host host, long voter, long term, long candidate) throws IOException, MalformedException {
        var before = votes.putIfAbsent(new Vote(voter, term), candidate);
        ReferenceLog.check(
                before == null || before == candidate,
                () -> Long.toHexString(voter) + " votes for " + Long.toHexString(candidate) + " in term " + term
                        + ", having voted for " + Long.toHexString(before));
        lastVoted.merge(voter, term, Math::max);
        if (host.isUp()) {
            host.log().follow();
            var now = host.log().hardState();
            ReferenceLog.check(
                    now.term() > term || (now.term() == term && now.vote() == candidate),
                    () -> host + " voted for " + Long.toHexString(candidate) + " in term " + term
                            + ", but its WAL has the hard state " + now);
        }
    }

    // Logs

    /// Checks Log Matching: two logs that have an entry with the same index and term are identical up to it.
    @Override
    public void appended(Entry entry, long previousTerm) {
        var content = new Content(entry, previousTerm, eventQueue.now());
        var before = entriesByPosition.putIfAbsent(new LogPosition(entry.index(), entry.term()), content);
        if (before == null) {
            return;
        }
        ReferenceLog.check(
                before.entry().equals(entry),
                () -> "two logs differ at index " + entry.index() + " and term " + entry.term() + ": " + entry + ", "
                        + before.entry());
        if (before.previousTerm() < 0) {
            entriesByPosition.put(
                    new LogPosition(entry.index(), entry.term()), new Content(entry, previousTerm, before.firstSeen()));
        } else {
            ReferenceLog.check(
                    previousTerm < 0 || previousTerm == before.previousTerm(),
                    () -> "two logs with " + entry + " differ before it: term " + previousTerm + ", "
                            + before.previousTerm());
        }
    }

    @Override
    public void promised(HardState before, HardState now) {
        boolean valid = now.term() > before.term()
                || (now.term() == before.term() && (before.vote() == 0 || before.vote() == now.vote()));
        ReferenceLog.check(
                valid && now.commit() >= before.commit(), () -> "hard state regresses from " + before + " to " + now);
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
        long voted = lastVoted.getOrDefault(member, 0L);
        ReferenceLog.check(term >= voted, () -> host + " voted in term " + voted + " and is in " + term + " now");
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
    void inspect(Host host) throws IOException, MalformedException {
        var log = host.log();
        log.follow();
        var now = seen.get(host);
        if (now == null || now.life != host.life()) {
            now = new CheckedPrefix(host.life());
            seen.put(host, now);
            checkDurability(host);
            checkVoters(host);
        }
        checkCommitted(host, now);
        ReferenceLog.check(!host.state().sawDifference(), () -> host + " finds a difference between healthy members");
        ReferenceLog.check(
                Collections.disjoint(host.state().confState().voters(), referenceLog.learners()),
                () -> host + " counts the vote of a learner: " + host.state().confState());
        checkLeader(host, now);
        checkLeaderHearsQuorum(host, now);
        checkLeaderWrites(host, now);
        long applied = host.state().appliedIndex();
        if (applied != now.applied) {
            long before = now.applied;
            ReferenceLog.check(applied > before, () -> host + " had applied " + before + ", and now " + applied);
            now.applied = applied;
            if (host.engine().machine().backend().consistentIndex() != applied) {
                return; // the backend is ahead of the entries replayed so far
            }
            if (random.nextInt(16) == 0) {
                stateChecks.checkAll(host, applied);
            } else {
                stateChecks.checkQuickly(host, applied);
            }
        }
    }

    private void checkCommitted(Host host, CheckedPrefix now) throws IOException, MalformedException {
        var log = host.log();
        long known = Math.max(log.hardState().commit(), host.state().appliedIndex());
        for (long index = Math.max(now.checked, log.baseIndex()) + 1; index <= known; index++) {
            var entry = log.entry(index);
            if (entry == null) {
                break;
            }
            if (referenceLog.commit(host.name, entry)) {
                checkQuorum(host, entry);
            }
            now.checked = index;
        }
    }

    /// Checks that a committed entry is in a majority of logs. Members that are down are assumed to have it, and a
    /// majority of the previous configuration also suffices.
    private void checkQuorum(Host host, Entry entry) throws IOException, MalformedException {
        if (entry.term() == 1) {
            return; // bootstrap entries
        }
        Set<Long> lacking = new HashSet<>();
        for (var other : hosts) {
            if (other.isUp()) {
                other.log().follow();
                var theirs = other.log().entry(entry.index());
                if (other.log().baseIndex() < entry.index() && !entry.equals(theirs)) {
                    lacking.add(other.state().memberId());
                }
            }
        }
        ReferenceLog.check(
                referenceLog.configurations().stream().anyMatch(voters -> mayHaveQuorum(voters, lacking)),
                () -> host + " has committed " + entry + ", and " + lacking.size() + " of "
                        + referenceLog.members().size() + " members don't have it");
    }

    private static boolean mayHaveQuorum(Set<Long> voters, Set<Long> lacking) {
        long having = voters.stream().filter(voter -> !lacking.contains(voter)).count();
        return having > voters.size() / 2;
    }

    /// Checks that a leader steps down if it does not hear from a quorum.
    private void checkLeaderHearsQuorum(Host host, CheckedPrefix now) {
        var status = host.state().status();
        var voters = host.state().confState().voters();
        if (status.role() != Role.LEADER || status.term() != now.term || !voters.equals(now.voters)) {
            now.leadsSince = eventQueue.now();
            now.term = status.term();
            now.voters = voters;
            return;
        }
        long from = eventQueue.now() - HEARD_WITHIN;
        if (from <= Math.max(now.leadsSince, host.scheduler.awakeSince())) {
            return;
        }
        var others = lastHeard.getOrDefault(status.id(), Map.of());
        long present = voters.stream()
                .filter(voter -> voter == status.id() || others.getOrDefault(voter, 0L) >= from)
                .count();
        ReferenceLog.check(
                present > voters.size() / 2,
                () -> host + " still leads term " + status.term() + ", and of " + voters.size() + " voters only "
                        + present + " are recently active");
    }

    /// Checks that a leader with peers steps down if it cannot write to its WAL.
    private void checkLeaderWrites(Host host, CheckedPrefix now) {
        var status = host.state().status();
        long onDisk = host.log().lastIndex();
        boolean waits = status.role() == Role.LEADER && status.lastIndex() > onDisk && now.voters.size() > 1;
        if (!waits || onDisk != now.onDisk) {
            now.onDisk = onDisk;
            now.waitsSince = eventQueue.now();
            return;
        }
        long since = Math.max(Math.max(now.waitsSince, now.leadsSince), host.scheduler.awakeSince());
        ReferenceLog.check(
                eventQueue.now() - since <= HEARD_WITHIN,
                () -> host + " leads term " + status.term() + " with a WAL stalled after entry " + onDisk);
    }

    /// Checks Election Safety and Leader Completeness: each term has one leader, which has all entries committed in
    /// earlier terms.
    private void checkLeader(Host host, CheckedPrefix now) {
        var status = host.state().status();
        if (status.role() != Role.LEADER || status.term() == now.leads) {
            return;
        }
        now.leads = status.term();
        newestTerm = Math.max(newestTerm, status.term());
        trace.add(host.name, "leads term", status.term());
        var other = leaders.putIfAbsent(status.term(), host.state().memberId());
        ReferenceLog.check(
                other == null || other == host.state().memberId(),
                () -> host + " and " + Long.toHexString(other) + " both lead term " + status.term());
        criticalPoints.elected(host);
        var log = host.log();
        for (long index = log.baseIndex() + 1; index <= referenceLog.lastIndex(); index++) {
            var own = log.entry(index);
            var wanted = referenceLog.entry(index);
            ReferenceLog.check(
                    wanted.equals(own) || wanted.term() >= status.term(),
                    () -> host + " leads term " + status.term() + " without " + wanted + ", it has " + own);
        }
    }
}
