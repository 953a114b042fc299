package dev.cetera.ctl.command.cluster;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The `cluster leave` command: checks the quorum, moves the leadership away from a member, and removes it. Each
/// attempt starts from a new cluster status, so the command can be repeated after any failure. Confined to the
/// session's thread.
final class LeaveCommand {
    /// For five seconds after a peer has connected, members reject a removal that depends on it.
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

    private final Session session;
    private final Rpc rpc;
    private final long id;

    private LeaveCommand(Session session, long id) throws CommandException, IOException {
        this.session = session;
        this.rpc = session.rpc();
        this.id = id;
    }

    static void run(Session session) throws CommandException, IOException, InterruptedException {
        session.require(session.args().size() == 1, "cluster leave needs the name or ID of one member");
        var argument = session.arg(0);
        var status = StatusCommand.query(session);
        if (!status.getHasQuorum()) {
            // The member list of such an observer may be outdated, so not even --if-present can succeed.
            throw cannotLeaveError("the cluster has no quorum; see 'ceteractl cluster status'");
        }
        var members = status.getMembersList().stream()
                .map(member -> Member.newBuilder()
                        .setID(member.getID())
                        .setName(member.getName())
                        .build())
                .toList();
        var id = MemberArgument.find(session, argument, members);
        if (id == null) {
            id = findUnstartedByHost(status, argument);
        }
        if (id != null) {
            new LeaveCommand(session, id).leave(status);
        } else if (session.flags().isTrue("if-present")) {
            session.println("No member has the name or ID " + GoStrconv.quote(argument));
        } else {
            throw MemberArgument.unknownMemberError(argument, members);
        }
    }

    /// Returns the only member that has no name yet and whose peer URL has this host, or one whose first label it is.
    /// `--if-present` would otherwise report success while that member stays.
    static @Nullable Long findUnstartedByHost(ClusterStatusResponse status, String name) {
        var host = Pattern.compile("://" + Pattern.quote(name) + "[.:]");
        var matches = status.getMembersList().stream()
                .filter(member -> member.getName().isEmpty()
                        && member.getPeerURLsList().stream().anyMatch(host.asPredicate()))
                .toList();
        return matches.size() == 1 && !name.matches("\\d+") ? matches.getFirst().getID() : null;
    }

    private void leave(ClusterStatusResponse initialStatus) throws CommandException, IOException, InterruptedException {
        long deadline = System.nanoTime() + RETRY_TIMEOUT.toNanos();
        for (var status = initialStatus; ; status = StatusCommand.query(session)) {
            try {
                tryRemove(status);
                session.println("Member " + Long.toHexString(id) + " has left the cluster");
                return;
            } catch (RpcException e) {
                if (!isTransient(e) || System.nanoTime() - deadline > 0) {
                    throw new CommandException(ExitCode.ERROR, e.getMessage());
                }
                Thread.sleep(RETRY_PAUSE);
            }
        }
    }

    private static boolean isTransient(RpcException failure) {
        return Stream.of(Refusal.UNHEALTHY, Refusal.NOT_LEADER, Refusal.MEMBER_NOT_FOUND)
                .anyMatch(refusal -> refusal.text().equals(failure.getMessage()));
    }

    private void tryRemove(ClusterStatusResponse status) throws CommandException, IOException {
        var leavingMember = status.getMembersList().stream()
                .filter(member -> member.getID() == id)
                .findFirst()
                .orElse(null);
        if (leavingMember == null) {
            return;
        }
        var healthyVoters = remainingHealthyVoters(status, id);
        if (leavingMember.getRole() == MemberStatus.Role.LEADER) {
            moveLeader(leavingMember, healthyVoters.getFirst());
        }
        var request = MemberRemoveRequest.newBuilder().setID(id).build();
        // The member itself may stop before it has responded.
        var endpoint = endpointOfAny(healthyVoters);
        var _ = endpoint == null
                ? rpc.call(ClusterGrpc.getMemberRemoveMethod(), request, RetryPolicy.IF_NOT_SENT, session.timeout())
                : rpc.callAt(endpoint, ClusterGrpc.getMemberRemoveMethod(), request, session.timeout());
    }

    /// Returns the healthy voters other than the leaving member, in the leader's order of successors. If the leader
    /// reports none, the least lag comes first.
    ///
    /// @throws CommandException if they would not be a quorum
    static List<MemberStatus> remainingHealthyVoters(ClusterStatusResponse status, long leavingId)
            throws CommandException {
        var voters = status.getMembersList().stream()
                .filter(member -> member.getID() != leavingId && member.getRole() != MemberStatus.Role.LEARNER)
                .toList();
        if (voters.isEmpty()) {
            throw cannotLeaveError("it is the only voter");
        }
        var healthyVoters = voters.stream()
                .filter(member -> member.getHealth() == MemberStatus.Health.HEALTHY)
                .sorted(Comparator.<MemberStatus>comparingInt(member ->
                                -status.getSuccessorIDsList().reversed().indexOf(member.getID()))
                        .thenComparingLong(member -> member.getLag() < 0 ? Long.MAX_VALUE : member.getLag()))
                .toList();
        if (healthyVoters.size() <= voters.size() / 2) {
            throw cannotLeaveError("only " + healthyVoters.size() + " of the " + voters.size()
                    + " remaining voters would be healthy, which is no quorum; see 'ceteractl cluster status'");
        }
        return healthyVoters;
    }

    private void moveLeader(MemberStatus leader, MemberStatus successor) throws CommandException, IOException {
        var endpoint = endpointOfAny(List.of(leader));
        if (endpoint == null) {
            throw cannotLeaveError(
                    "it is the leader, and its client URLs do not respond; add its address to --endpoints");
        }
        var request =
                MoveLeaderRequest.newBuilder().setTargetID(successor.getID()).build();
        var _ = rpc.callAt(endpoint, MaintenanceGrpc.getMoveLeaderMethod(), request, session.timeout());
        session.println(
                "Leadership transferred from " + Long.toHexString(id) + " to " + Long.toHexString(successor.getID()));
    }

    /// Returns an endpoint at which one of the members responds. The configured ones come first, because advertised
    /// URLs may not work from here.
    private @Nullable String endpointOfAny(List<MemberStatus> members) throws CommandException, IOException {
        var endpoints = new LinkedHashSet<>(session.target().endpoints());
        members.forEach(member -> endpoints.addAll(member.getClientURLsList()));
        for (var endpoint : endpoints) {
            try {
                long responderId = rpc.callAt(
                                endpoint,
                                MaintenanceGrpc.getStatusMethod(),
                                StatusRequest.getDefaultInstance(),
                                session.timeout())
                        .getHeader()
                        .getMemberId();
                if (members.stream().anyMatch(member -> member.getID() == responderId)) {
                    return endpoint;
                }
            } catch (RpcException e) {
                if (Refusal.PERMISSION_DENIED.text().equals(e.getMessage())) {
                    throw e;
                }
            } catch (IllegalArgumentException _) {
                // A member may advertise an invalid URL.
            }
        }
        return null;
    }

    private static CommandException cannotLeaveError(String reason) {
        return new CommandException(ExitCode.ERROR, "the member cannot leave: " + reason);
    }
}
