package dev.cetera.ctl.rpc;

import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.client.call.RetryPolicy;
import java.time.Duration;
import java.util.Optional;

/// Requests the cluster status, which etcd members do not serve. Stateless.
public final class ClusterStatusQuery {
    private ClusterStatusQuery() {}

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
        for (var member : members.getMembersList()) {
            for (var url : member.getClientURLsList()) {
                try {
                    return Optional.of(rpc.callAt(url, method, request, timeout));
                } catch (RpcException | IllegalArgumentException _) {
                    // It is an etcd member or down, or its URL does not work from here.
                }
            }
        }
        return Optional.empty();
    }
}
