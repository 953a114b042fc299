package dev.cetera.rpc.call;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.node.Availability.State;
import dev.cetera.rpc.MetadataKeys;
import io.grpc.Metadata;
import io.grpc.Status;

/// Decides which calls a member that cannot serve refuses, so that their clients try another member. Stateless.
public final class Redirection {
    public static final Status STATUS = Status.UNAVAILABLE.withDescription(Refusal.REDIRECTED);

    private Redirection() {}

    /// Returns whether a call is from etcd's Go client, or from one that has asked to be redirected.
    public static boolean isRetried(Metadata headers) {
        var userAgent = headers.get(MetadataKeys.USER_AGENT);
        return headers.containsKey(MetadataKeys.FAILOVER)
                || (userAgent != null
                        && userAgent.contains("grpc-go/")
                        && headers.containsKey(MetadataKeys.CLIENT_VERSION));
    }

    /// Returns whether a request would have to wait in this state, and any member can serve it.
    static boolean appliesTo(Message request, State state) {
        return state != State.SERVING
                && switch (request) {
                    case RangeRequest _, TxnRequest _ ->
                        Operations.anyMatch(
                                request,
                                operation -> !(operation instanceof RangeRequest range && range.getSerializable()));
                    case PutRequest _,
                            DeleteRangeRequest _,
                            CompactionRequest _,
                            LeaseGrantRequest _,
                            LeaseRevokeRequest _,
                            AuthenticateRequest _ -> true;
                    case LeaseTimeToLiveRequest _ -> state != State.DISK_STALLED;
                    default -> false;
                };
    }
}
