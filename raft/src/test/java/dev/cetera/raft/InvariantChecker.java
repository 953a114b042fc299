package dev.cetera.raft;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Checks Raft's safety invariants against the history of the whole cluster. A violation throws an [AssertionError].
/// Confined to the test's thread.
final class InvariantChecker {
    private record EntryId(long term, long index) {}

    private record EntryContent(Entry entry, long prevTerm) {}

    private record MemberTerm(long voter, long term) {}

    private record ReadRequest(long member, long requestId) {}

    private final FakeCluster cluster;
    private final Trust trust;
    private final Map<Long, Long> leaders = new HashMap<>();
    private final Map<EntryId, EntryContent> writtenEntries = new HashMap<>();
    private final Map<MemberTerm, Long> votes = new HashMap<>();
    private final Map<MemberTerm, Long> ackedIndexes = new HashMap<>();
    private final Map<Long, Long> committedTerms = new HashMap<>();
    private final Map<Long, Long> committers = new HashMap<>();
    private final TreeMap<Long, Long> committedByTerm = new TreeMap<>();
    private final Map<Long, Entry> appliedEntries = new HashMap<>();
    private final Map<Long, Long> digests = new HashMap<>();
    private final Map<ReadRequest, Long> commitIndexAtRead = new HashMap<>();
    private final Map<Long, Long> checkedIndexes = new HashMap<>();

    /// By term, the leader's last index at the latest check.
    private final Map<Long, Long> leaderLastIndexByTerm = new HashMap<>();

    private long committed;
    private int completedReads;
    private int restoredSnapshots;
    private int overwrites;
    private int jointCommits;
    private int twoVoterCommits;

    InvariantChecker(FakeCluster cluster, Trust trust) {
        this.cluster = cluster;
        this.trust = trust;
    }

    /// Whether all messages come from correct members. If not, invariants that span members are not checked.
    enum Trust {
        FULL,
        NONE
    }

    /// Event counts, which show whether a run covered enough.
    record Stats(
            long committed,
            int completedReads,
            int leaders,
            int restoredSnapshots,
            int overwrites,
            int jointCommits,
            int twoVoterCommits) {
        static final Stats NONE = new Stats(0, 0, 0, 0, 0, 0, 0);

        Stats plus(Stats other) {
            return new Stats(
                    committed + other.committed,
                    completedReads + other.completedReads,
                    leaders + other.leaders,
                    restoredSnapshots + other.restoredSnapshots,
                    overwrites + other.overwrites,
                    jointCommits + other.jointCommits,
                    twoVoterCommits + other.twoVoterCommits);
        }
    }

    Stats stats() {
        return new Stats(
                committed,
                completedReads,
                leaders.size(),
                restoredSnapshots,
                overwrites,
                jointCommits,
                twoVoterCommits);
    }

    long committed() {
        return committed;
    }

    /// Whether a configuration change was ever written at this term and index.
    boolean isConfChange(long term, long index) {
        var content = writtenEntries.get(new EntryId(term, index));
        return content != null && content.entry().type() != EntryType.NORMAL;
    }

    boolean wasCommittedBy(FakeMember member, long index) {
        return committers.getOrDefault(index, 0L) == member.id;
    }

    boolean hasVotedFor(long voter, long term, long candidate) {
        return votes.getOrDefault(new MemberTerm(voter, term), 0L) == candidate;
    }

    boolean hasAcknowledged(long member, long term, long index) {
        return ackedIndexes.getOrDefault(new MemberTerm(member, term), 0L) >= index;
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new AssertionError(message);
        }
    }

    /// Votes are given once per term.
    void onSent(Message message) {
        if (trust == Trust.NONE) {
            return;
        }
        if (message instanceof Message.AppendAccepted reply) {
            ackedIndexes.merge(new MemberTerm(reply.from(), reply.term()), reply.index(), Math::max);
        }
        if (message instanceof Message.VoteReply(long to, long from, long term, var voteKind, boolean granted)
                && granted
                && voteKind == Message.VoteKind.VOTE) {
            Long previous = votes.putIfAbsent(new MemberTerm(from, term), to);
            require(previous == null || previous == to, from + " votes for " + to + " and " + previous + " in " + term);
        }
    }

    /// Log matching: in all logs, the same term and index hold the same entry, after an entry of the same term.
    void onWrite(FakeMember member, Ready.Write write) {
        if (trust == Trust.NONE) {
            return;
        }
        var lastWrite = member.pendingWrites.peekLast();
        if (!write.entries().isEmpty()
                && lastWrite != null
                && write.entries().getFirst().index() <= lastWrite.token().index()) {
            overwrites++;
        }
        for (var entry : write.entries()) {
            long prevTerm = member.raft().termAt(entry.index() - 1);
            var content = new EntryContent(entry, prevTerm);
            var previous = writtenEntries.putIfAbsent(new EntryId(entry.term(), entry.index()), content);
            require(
                    previous == null || previous.equals(content),
                    "member " + member.id + " has " + content + ", was " + previous);
        }
    }

    void check(FakeMember member) {
        if (trust == Trust.NONE || !member.isUp()) {
            return;
        }
        var status = member.raft().status();
        if (status.role() == Role.LEADER) {
            checkLeader(member, status);
        }
        if (status.commit() > committed) {
            checkNewCommit(member, status);
        }
        checkCommitted(member, status);
    }

    /// Checks election safety, leader completeness and leader append-only.
    private void checkLeader(FakeMember member, Status status) {
        Long previousLastIndex = leaderLastIndexByTerm.put(status.term(), status.lastIndex());
        require(
                previousLastIndex == null || previousLastIndex <= status.lastIndex(),
                "leader " + member.id + " shortens its log");
        Long knownLeader = leaders.putIfAbsent(status.term(), member.id);
        require(
                knownLeader == null || knownLeader == member.id,
                member.id + " and " + knownLeader + " lead term " + status.term());
        if (knownLeader == null) {
            // Delayed votes can elect a leader after a later term has committed more.
            long minLastIndex =
                    committedByTerm.headMap(status.term()).values().stream().reduce(0L, Math::max);
            require(status.lastIndex() >= minLastIndex, "leader " + member.id + " lacks committed entries");
            for (long index = member.raft().firstIndex(); index <= minLastIndex; index++) {
                checkMatchesCommitted(member, index);
            }
        }
    }

    /// Checks that newly committed entries are durable on a quorum.
    private void checkNewCommit(FakeMember member, Status status) {
        for (long index = committed + 1; index <= status.commit(); index++) {
            committedTerms.put(index, member.raft().termAt(index));
            committers.put(index, member.id);
        }
        long commitIndex = status.commit();
        long term = member.raft().termAt(commitIndex);
        var conf = member.raft().confState();
        requireQuorum(commitIndex, term, conf.voters());
        requireQuorum(commitIndex, term, conf.votersOutgoing());
        jointCommits += conf.votersOutgoing().isEmpty() ? 0 : 1;
        twoVoterCommits += conf.voters().size() == 2 ? 1 : 0;
        committed = commitIndex;
        committedByTerm.put(status.term(), commitIndex);
    }

    private void requireQuorum(long index, long term, List<Long> voters) {
        long replicas = voters.stream()
                .filter(id -> cluster.member(id).hasDurable(index, term))
                .count();
        // Bootstrap entries are committed before there are voters.
        require(
                voters.isEmpty() || replicas > voters.size() / 2,
                "entry " + index + " of term " + term + " is committed and durable on " + replicas + " of " + voters);
    }

    private void checkCommitted(FakeMember member, Status status) {
        long from = Math.max(
                checkedIndexes.getOrDefault(member.id, 0L) + 1, member.raft().firstIndex());
        for (long index = from; index <= status.commit(); index++) {
            checkMatchesCommitted(member, index);
        }
        checkedIndexes.put(member.id, Math.min(status.commit(), status.applied()));
    }

    private void checkMatchesCommitted(FakeMember member, long index) {
        Long term = committedTerms.get(index);
        require(
                term != null && term == member.raft().termAt(index),
                "member " + member.id + " has term " + member.raft().termAt(index) + " at " + index + ", committed was "
                        + term);
    }

    /// Checks that all members apply the same entries, and only once they are locally durable.
    void onApplied(FakeMember member, Entry entry) {
        if (trust == Trust.NONE) {
            return;
        }
        var previous = appliedEntries.putIfAbsent(entry.index(), entry);
        require(
                previous == null || previous.equals(entry),
                "member " + member.id + " applies " + entry + ", was " + previous);
        require(
                member.hasDurable(entry.index(), entry.term()),
                "member " + member.id + " applies " + entry + " before it is durable");
        checkDigest(member);
    }

    void onSnapshotRestored(FakeMember member) {
        if (trust == Trust.NONE) {
            return;
        }
        restoredSnapshots++;
        checkDigest(member);
    }

    private void checkDigest(FakeMember member) {
        Long previous = digests.putIfAbsent(member.applied, member.digest);
        require(
                previous == null || previous == member.digest,
                "state of " + member.id + " differs at " + member.applied);
    }

    /// Records the commit index, which the request's read index must not be below.
    void onReadRequested(FakeMember member, long requestId) {
        commitIndexAtRead.put(new ReadRequest(member.id, requestId), committed);
    }

    void onReadState(FakeMember member, ReadState read) {
        if (trust == Trust.NONE) {
            return;
        }
        Long minIndex = commitIndexAtRead.get(new ReadRequest(member.id, read.requestId()));
        require(minIndex != null, "an answer to a question that " + member.id + " never asked: " + read);
        require(
                minIndex == null || read.index() >= minIndex,
                "member " + member.id + " reads at " + read + ", committed was " + minIndex);
        completedReads++;
    }
}
