package dev.cetera.lab.workload;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;

/// The kinds of client operation.
public enum OperationKind {
    PUT,
    DELETE,
    TXN,
    /// A read of a counter, followed by a compare-and-swap that increments it.
    COUNT,
    RANGE,
    COMPACT,
    GRANT,
    /// A series of renewals on one stream.
    KEEP_ALIVE,
    TIME_TO_LIVE,
    LEASES,
    REVOKE,

    STATUS,
    HASH_KV,
    ALARM,
    DEFRAGMENT,
    SNAPSHOT,
    MEMBERS,
    MOVE_LEADER,

    /// Any request of the Auth service.
    ACCOUNT;

    /// Returns the kind of a request. A `COUNT` appears as a `RANGE` and a `TXN`.
    ///
    /// @throws IllegalArgumentException if no workload sends such a request
    public static OperationKind of(Message request) {
        return switch (request) {
            case PutRequest _ -> PUT;
            case DeleteRangeRequest _ -> DELETE;
            case TxnRequest _ -> TXN;
            case RangeRequest _ -> RANGE;
            case CompactionRequest _ -> COMPACT;
            case LeaseGrantRequest _ -> GRANT;
            case LeaseKeepAliveRequest _ -> KEEP_ALIVE;
            case LeaseTimeToLiveRequest _ -> TIME_TO_LIVE;
            case LeaseLeasesRequest _ -> LEASES;
            case LeaseRevokeRequest _ -> REVOKE;
            case StatusRequest _ -> STATUS;
            case HashKVRequest _ -> HASH_KV;
            case AlarmRequest _ -> ALARM;
            case DefragmentRequest _ -> DEFRAGMENT;
            case SnapshotRequest _ -> SNAPSHOT;
            case MemberListRequest _ -> MEMBERS;
            case MoveLeaderRequest _ -> MOVE_LEADER;
            case Message authRequest
            when authRequest.getDescriptorForType().getName().startsWith("Auth") -> ACCOUNT;
            default -> throw new IllegalArgumentException("not a client's request: " + request);
        };
    }
}
