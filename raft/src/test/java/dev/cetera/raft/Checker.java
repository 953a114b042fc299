package dev.cetera.raft;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Checks Raft's safety invariants against the history of the whole cluster. A violation throws an [AssertionError].
/// Confined to the test's thread.
final class Checker {
    private record Place(long term, long index) {}

    private record Content(Entry entry, long termBefore) {}

    private record Ballot(long voter, long term) {}

    private record Question(long member, long requestId) {}

    private final FakeCluster cluster;
    private final Trust trust;
    private final Map<Long, Long> leaders = new HashMap<>();
    private final Map<Place, Content> written = new HashMap<>();
    private final Map<Ballot, Long> votes = new HashMap<>();
    private final Map<Ballot, Long> acknowledged = new HashMap<>();
    private final Map<Long, Long> committedTerms = new HashMap<>();
    private final Map<Long, Long> committers = new HashMap<>();
    private final TreeMap<Long, Long> committedByTerm = new TreeMap<>();
    private final Map<Long, Entry> applied = new HashMap<>();
    private final Map<Long, Long> digests = new HashMap<>();
    private final Map<Question, Long> questions = new HashMap<>();
    private final Map<Long, Long> looked = new HashMap<>();

    /// By term, the leader's last index at the latest check.
    private final Map<Long, Long> leadersLast = new HashMap<>();

    private long committed;
    private int answers;
    private int restored;
    private int overwritten;
    private int joint;
    private int pairs;

    Checker(FakeCluster cluster, Trust trust) {
        this.cluster = cluster;
        this.trust = trust;
    }

    /// Whether all messages come from correct members. If not, invariants that span members are not checked.
    enum Trust {
        FULL,
        NONE
    }

    /// Event counts, which show whether a run covered enough.
    record Tally(long committed, int answers, int leaders, int restored, int overwritten, int joint, int pairs) {
        static final Tally NONE = new Tally(0, 0, 0, 0, 0, 0, 0);

        Tally plus(Tally other) {
            return new Tally(
                    committed + other.committed,
                    answers + other.answers,
                    leaders + other.leaders,
                    restored + other.restored,
                    overwritten + other.overwritten,
                    joint + other.joint,
                    pairs + other.pairs);
        }
    }

    Tally tally() {
        return new Tally(committed, answers, leaders.size(), restored, overwritten, joint, pairs);
    }

    long committed() {
        return committed;
    }

    /// Whether a configuration change was ever written at this term and index.
    boolean isChange(long term, long index) {
        var content = written.get(new Place(term, index));
        return content != null && content.entry().type() != EntryType.NORMAL;
    }

    boolean wasCommittedBy(FakeMember member, long index) {
        return committers.getOrDefault(index, 0L) == member.id;
    }

    boolean hasVotedFor(long voter, long term, long candidate) {
        return votes.getOrDefault(new Ballot(voter, term), 0L) == candidate;
    }

    boolean hasAcknowledged(long member, long term, long index) {
        return acknowledged.getOrDefault(new Ballot(member, term), 0L) >= index;
    }

    private static void require(boolean holds, String what) {
        if (!holds) {
            throw new AssertionError(what);
        }
    }

    /// Votes are given once per term.
    void sent(Message message) {
        if (trust == Trust.NONE) {
            return;
        }
        if (message instanceof Message.AppendAccepted reply) {
            acknowledged.merge(new Ballot(reply.from(), reply.term()), reply.index(), Math::max);
        }
        if (message instanceof Message.VoteReply(long to, long from, long term, var voteKind, boolean granted)
                && granted
                && voteKind == Message.VoteKind.VOTE) {
            Long before = votes.putIfAbsent(new Ballot(from, term), to);
            require(before == null || before == to, from + " votes for " + to + " and " + before + " in " + term);
        }
    }

    /// Log matching: in all logs, the same term and index hold the same entry, after an entry of the same term.
    void written(FakeMember member, Ready.Write write) {
        if (trust == Trust.NONE) {
            return;
        }
        var last = member.outstanding.peekLast();
        if (!write.entries().isEmpty()
                && last != null
                && write.entries().getFirst().index() <= last.done().index()) {
            overwritten++;
        }
        for (var entry : write.entries()) {
            long termBefore = member.raft().termAt(entry.index() - 1);
            var content = new Content(entry, termBefore);
            var before = written.putIfAbsent(new Place(entry.term(), entry.index()), content);
            require(
                    before == null || before.equals(content),
                    "member " + member.id + " has " + content + ", was " + before);
        }
    }

    void check(FakeMember member) {
        if (trust == Trust.NONE || !member.isUp()) {
            return;
        }
        var status = member.raft().status();
        if (status.role() == Role.LEADER) {
            leads(member, status);
        }
        if (status.commit() > committed) {
            commits(member, status);
        }
        checkCommitted(member, status);
    }

    /// Checks election safety, leader completeness and leader append-only.
    private void leads(FakeMember member, Status status) {
        Long last = leadersLast.put(status.term(), status.lastIndex());
        require(last == null || last <= status.lastIndex(), "leader " + member.id + " shortens its log");
        Long other = leaders.putIfAbsent(status.term(), member.id);
        require(other == null || other == member.id, member.id + " and " + other + " lead term " + status.term());
        if (other == null) {
            // Delayed votes can elect a leader after a later term has committed more.
            long required =
                    committedByTerm.headMap(status.term()).values().stream().reduce(0L, Math::max);
            require(status.lastIndex() >= required, "leader " + member.id + " lacks committed entries");
            for (long index = member.raft().firstIndex(); index <= required; index++) {
                sameAsCommitted(member, index);
            }
        }
    }

    /// Checks that newly committed entries are durable on a quorum.
    private void commits(FakeMember member, Status status) {
        for (long index = committed + 1; index <= status.commit(); index++) {
            committedTerms.put(index, member.raft().termAt(index));
            committers.put(index, member.id);
        }
        long last = status.commit();
        long term = member.raft().termAt(last);
        var conf = member.raft().confState();
        requireQuorum(last, term, conf.voters());
        requireQuorum(last, term, conf.votersOutgoing());
        joint += conf.votersOutgoing().isEmpty() ? 0 : 1;
        pairs += conf.voters().size() == 2 ? 1 : 0;
        committed = last;
        committedByTerm.put(status.term(), last);
    }

    private void requireQuorum(long index, long term, List<Long> voters) {
        long having = voters.stream()
                .filter(id -> cluster.member(id).hasDurable(index, term))
                .count();
        // Bootstrap entries are committed before there are voters.
        require(
                voters.isEmpty() || having > voters.size() / 2,
                "entry " + index + " of term " + term + " is committed and durable on " + having + " of " + voters);
    }

    private void checkCommitted(FakeMember member, Status status) {
        long from =
                Math.max(looked.getOrDefault(member.id, 0L) + 1, member.raft().firstIndex());
        for (long index = from; index <= status.commit(); index++) {
            sameAsCommitted(member, index);
        }
        looked.put(member.id, Math.min(status.commit(), status.applied()));
    }

    private void sameAsCommitted(FakeMember member, long index) {
        Long term = committedTerms.get(index);
        require(
                term != null && term == member.raft().termAt(index),
                "member " + member.id + " has term " + member.raft().termAt(index) + " at " + index + ", committed was "
                        + term);
    }

    /// Checks that all members apply the same entries, and only once they are locally durable.
    void applied(FakeMember member, Entry entry) {
        if (trust == Trust.NONE) {
            return;
        }
        var before = applied.putIfAbsent(entry.index(), entry);
        require(
                before == null || before.equals(entry),
                "member " + member.id + " applies " + entry + ", was " + before);
        require(
                member.hasDurable(entry.index(), entry.term()),
                "member " + member.id + " applies " + entry + " before it is durable");
        sameDigest(member);
    }

    void restored(FakeMember member) {
        if (trust == Trust.NONE) {
            return;
        }
        restored++;
        sameDigest(member);
    }

    private void sameDigest(FakeMember member) {
        Long before = digests.putIfAbsent(member.applied, member.digest);
        require(before == null || before == member.digest, "state of " + member.id + " differs at " + member.applied);
    }

    /// Records the commit index, which the request's read index must not be below.
    void asked(FakeMember member, long requestId) {
        questions.put(new Question(member.id, requestId), committed);
    }

    void answered(FakeMember member, ReadState read) {
        if (trust == Trust.NONE) {
            return;
        }
        Long least = questions.get(new Question(member.id, read.requestId()));
        require(least != null, "an answer to a question that " + member.id + " never asked: " + read);
        require(
                least == null || read.index() >= least,
                "member " + member.id + " reads at " + read + ", committed was " + least);
        answers++;
    }
}
