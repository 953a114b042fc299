package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.logs.Log;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Checks a membership change against etcd's strict reconfiguration rules: a quorum of the resulting cluster must have
/// started, and enough members must be connected to this one now. It has no side effects except logging the reason for
/// a rejection.
///
/// A member counts as started once its name has been published through the log. Learners do not count.
///
/// This is one member's view and can be wrong, so `cluster.Members` decides at apply time, from replicated state. If
/// that rejects the change, raft's configuration stays as it was.
///
/// @param members the membership as of the last applied entry
/// @param self the member that runs the check, which always counts as connected
/// @param activeSince the time since which a peer has been continuously reachable, on the clock of `nowNanos`
/// @param stalled the members that make no entries durable; they do not count towards the new quorum
record StrictReconfigCheck(
        Membership members, long self, LongFunction<OptionalLong> activeSince, long nowNanos, List<Long> stalled) {
    /// The time for which a connection must have been up before it counts.
    static final long MIN_CONNECTED_NANOS = 5_000_000_000L;

    private static final Log LOG = Log.of("etcdserver");
    private static final Log CLUSTER_LOG = Log.of("etcdserver/membership");

    static StrictReconfigCheck of(MemberState state, RaftTransport transport, long nowNanos) {
        return new StrictReconfigCheck(
                state.membership(),
                state.memberId(),
                transport::activeSince,
                nowNanos,
                state.health().current().stalledMembers());
    }

    /// Returns why `newMember` must not be added now, or null if it is allowed.
    ///
    /// @param release the release that this member presents
    @Nullable
    Refusal checkAdd(Member newMember, Version release) {
        if (!newMember.learner() && !hasStartedQuorumAfterAdd()) {
            LOG.warning("not enough started members, rejecting member add " + format(newMember));
            return Refusal.TOO_FEW_STARTED;
        }
        var voters = voters();
        int newQuorum = Math.min(voters.size(), (voters.size() + 1) / 2 + 1);
        int requiredConnected = Feature.ADD_MEMBER_WITH_QUORUM.in(release) ? newQuorum : voters.size();
        if (countConnected(voters) < requiredConnected || (!newMember.learner() && countDurable(voters) < newQuorum)) {
            LOG.warning("not healthy for reconfigure, rejecting member add " + format(newMember));
            return Refusal.UNHEALTHY;
        }
        return null;
    }

    private boolean hasStartedQuorumAfterAdd() {
        var voters = voters();
        long started = countStarted(voters);
        int size = voters.size() + 1;
        boolean restoring = started == 1 && size == 2;
        return restoring || isQuorumStarted("add", started, size);
    }

    /// Returns why a learner must not be promoted now, or null if it is allowed. Unlike etcd, this rejects a
    /// learner that is down: it may still have most of the log, and the new quorum may depend on its vote.
    @Nullable
    Refusal checkPromote(long learnerId) {
        if (activeSince.apply(learnerId).isEmpty() || stalled.contains(learnerId)) {
            return Refusal.LEARNER_NOT_READY;
        }
        var voters = voters();
        if (!isQuorumStarted("promote", countStarted(voters) + 1, voters.size() + 1)) {
            LOG.warning("not enough started members, rejecting promote member " + MemberId.text(learnerId));
            return Refusal.TOO_FEW_STARTED;
        }
        return null;
    }

    /// Returns why a member must not be removed now, or null if it is allowed.
    @Nullable
    Refusal checkRemove(long id) {
        var member = members.member(id);
        if (member != null && member.learner()) {
            return null;
        }
        var remainingVoters =
                voters().stream().filter(voter -> voter.id() != id).toList();
        if (!isQuorumStarted("remove", countStarted(remainingVoters), remainingVoters.size())) {
            LOG.warning("not enough started members, rejecting remove member " + MemberId.text(id));
            return Refusal.TOO_FEW_STARTED;
        }
        if (id != self && activeSince.apply(id).isEmpty()) {
            // The member is down, so it does not contribute to the active quorum.
            return null;
        }
        var voters = voters();
        long remaining = Math.min(countConnected(voters) - 1, countDurable(remainingVoters));
        if (remaining < 1 + (voters.size() - 1) / 2) {
            LOG.warning("reconfigure breaks active quorum, rejecting remove member " + MemberId.text(id));
            return Refusal.UNHEALTHY;
        }
        return null;
    }

    private static boolean isQuorumStarted(String operation, long started, int size) {
        int quorum = size / 2 + 1;
        if (started >= quorum) {
            return true;
        }
        CLUSTER_LOG.warning("Reject " + operation + " member request: the number of started member (" + started
                + ") will be less than the quorum number of the cluster (" + quorum + ")");
        return false;
    }

    private List<Member> voters() {
        return members.members().stream().filter(member -> !member.learner()).toList();
    }

    private static long countStarted(List<Member> candidates) {
        return candidates.stream().filter(Member::isStarted).count();
    }

    private long countConnected(List<Member> candidates) {
        return candidates.stream().filter(this::isConnected).count();
    }

    private long countDurable(List<Member> candidates) {
        return candidates.stream()
                .filter(member -> isConnected(member) && !stalled.contains(member.id()))
                .count();
    }

    private boolean isConnected(Member member) {
        if (member.id() == self) {
            return true;
        }
        var since = activeSince.apply(member.id());
        return since.isPresent() && nowNanos - since.getAsLong() > MIN_CONNECTED_NANOS;
    }

    /// Formats a member the way Go prints etcd's struct.
    private static String format(Member member) {
        return "{ID:" + MemberId.text(member.id()) + " RaftAttributes:{PeerURLs:["
                + String.join(" ", member.peerUrls()) + "]} Attributes:{Name:" + member.name() + " ClientURLs:["
                + String.join(" ", member.clientUrls()) + "]}}";
    }
}
