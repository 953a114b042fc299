package dev.cetera.ctl.rpc;

import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.client.call.RetryPolicy;
import java.time.Duration;
import java.util.Optional;

/// Requests the cluster status, which etcd members do not serve. Stateless.
public final class ClusterStatusQuery {
    private ClusterStatusQuery() {}

    /// Like [#send], but if the member that responds is cut off, returns the view of one that knows a leader.
    public static Optional<ClusterStatusResponse> sendToMajority(Rpc rpc, Duration timeout) {
        return send(rpc, timeout)
                .map(first -> hasLeader(first)
                        ? first
                        : first.getMembersList().stream()
                                .filter(member -> member.getID() != first.getObserverID())
                                .flatMap(member -> member.getClientURLsList().stream())
                                .flatMap(url -> sendTo(rpc, url, timeout).stream())
                                .filter(ClusterStatusQuery::hasLeader)
                                .findFirst()
                                .orElse(first));
    }

    private static boolean hasLeader(ClusterStatusResponse status) {
        return status.getMembersList().stream().anyMatch(member -> member.getRole() == MemberStatus.Role.LEADER);
    }

    /// Queries any connected endpoint and, if that is an etcd member, the client URLs of all members.
    ///
    /// @return empty if no member that responds is a Cetera member
    /// @throws RpcException if no endpoint responds, or the request is denied
    public static Optional<ClusterStatusResponse> send(Rpc rpc, Duration timeout) {
        var method = ClusterStatusGrpc.getGetMethod();
        var request = ClusterStatusRequest.getDefaultInstance();
        try {
            return Optional.of(rpc.call(method, request, RetryPolicy.ALWAYS, timeout));
        } catch (RpcException e) {
            if (!e.isUnimplemented()) {
                throw e;
            }
        }
        var members = rpc.call(
                ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance(), RetryPolicy.ALWAYS, timeout);
        return members.getMembersList().stream()
                .flatMap(member -> member.getClientURLsList().stream())
                .flatMap(url -> sendTo(rpc, url, timeout).stream())
                .findFirst();
    }

    private static Optional<ClusterStatusResponse> sendTo(Rpc rpc, String url, Duration timeout) {
        try {
            return Optional.of(rpc.callAt(
                    url, ClusterStatusGrpc.getGetMethod(), ClusterStatusRequest.getDefaultInstance(), timeout));
        } catch (RpcException | IllegalArgumentException _) {
            return Optional.empty(); // it is an etcd member or down, or its URL does not work from here
        }
    }
}
