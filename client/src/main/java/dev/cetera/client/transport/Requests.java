package dev.cetera.client.transport;

import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import io.grpc.MethodDescriptor;

/// Classifies requests for failover, independently of the caller's [RetryPolicy].
public final class Requests {
    private Requests() {}

    /// Whether the request is known to change no key, lease, member or permission.
    public static boolean isReadOnly(Object request) {
        if (request instanceof TxnRequest txn) {
            return txn.getSuccessList().stream().allMatch(Requests::isReadOnlyOp)
                    && txn.getFailureList().stream().allMatch(Requests::isReadOnlyOp);
        }
        return request instanceof RangeRequest
                || request instanceof AuthenticateRequest
                || request instanceof LeaseTimeToLiveRequest
                || request instanceof LeaseLeasesRequest
                || request instanceof MemberListRequest
                || request instanceof StatusRequest;
    }

    private static boolean isReadOnlyOp(RequestOp op) {
        return op.hasRequestRange() || (op.hasRequestTxn() && isReadOnly(op.getRequestTxn()));
    }

    /// Whether the member writes a key and then waits, so that "no leader" does not imply that nothing was written.
    static boolean writesThenWaits(MethodDescriptor<?, ?> method) {
        var name = method.getFullMethodName();
        return name.equals("v3lockpb.Lock/Lock") || name.equals("v3electionpb.Election/Campaign");
    }

    /// Whether a stream is a finite transfer, which cannot continue on another member once it has begun.
    static boolean isFiniteTransfer(MethodDescriptor<?, ?> method) {
        return method.getType() == MethodDescriptor.MethodType.SERVER_STREAMING
                && !method.getFullMethodName().equals("v3electionpb.Election/Observe");
    }
}
