package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Membership;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Status;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Picks the likely cause of a proposal timeout by etcd's heuristic: a leader failure, or a lost connection to the
/// leader (on the leader, to a quorum).
///
/// Thread-safe: the election time is one volatile record.
public final class TimeoutClassifier {
    private record Election(long nanos) {}

    private final long memberId;
    private final RaftTransport transport;
    private final Supplier<Membership> members;
    private final Supplier<Status> status;
    private final long electionNanos;

    /// When this member last became the leader.
    private volatile @Nullable Election lastElection;

    public TimeoutClassifier(
            long memberId,
            RaftTransport transport,
            Supplier<Membership> members,
            Supplier<Status> status,
            long electionNanos) {
        this.memberId = memberId;
        this.transport = transport;
        this.members = members;
        this.status = status;
        this.electionNanos = electionNanos;
    }

    public void becameLeader(long nowNanos) {
        lastElection = new Election(nowNanos);
    }

    /// Returns the error for a request that began at `startedNanos` and has timed out.
    public Refusal classify(long startedNanos) {
        var election = lastElection;
        if (election != null
                && startedNanos - election.nanos() < 0
                && startedNanos - (election.nanos() - 2 * electionNanos) > 0) {
            return Refusal.TIMED_OUT_LEADER_FAILED;
        }
        long leader = status.get().leader();
        if (leader == 0) {
            return Refusal.TIMED_OUT;
        }
        boolean connected =
                leader == memberId ? connectedToQuorumSince(startedNanos) : connectedSince(leader, startedNanos);
        return connected ? Refusal.TIMED_OUT : Refusal.TIMED_OUT_CONNECTION_LOST;
    }

    private boolean connectedToQuorumSince(long nanos) {
        var allMembers = members.get().members();
        long connected = allMembers.stream()
                .filter(member -> member.id() == memberId || connectedSince(member.id(), nanos))
                .count();
        return connected >= allMembers.size() / 2 + 1;
    }

    private boolean connectedSince(long member, long nanos) {
        var since = transport.activeSince(member);
        return since.isPresent() && since.getAsLong() - nanos < 0;
    }
}
