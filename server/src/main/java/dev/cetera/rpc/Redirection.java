package dev.cetera.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.node.Availability.Attempt;
import dev.cetera.node.Availability.State;
import dev.cetera.node.Node;
import dev.cetera.rpc.MethodTraits.Trait;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides which calls a member that cannot serve refuses, so that their clients try another member. Stateless.
///
/// Calls are refused in these places:
///
/// - `MetricsInterceptor`: calls that require a leader, so that their refusals are counted
/// - `AuthInterceptor`: calls whose token this member cannot check yet
/// - `UnaryHandler`: unary calls
/// - `RedirectionInterceptor`: locks and elections
/// - `HealthService`: health checks
/// - `KeepAliveStream`: lease renewals
/// - `WatchCall`: watches
public final class Redirection {
    public static final Status STATUS = Status.UNAVAILABLE.withDescription(Refusal.REDIRECTED);

    private Redirection() {}

    /// Returns whether a call is from etcd's Go client, or from one that has asked to be redirected.
    public static boolean isRetried(Metadata headers) {
        return headers.containsKey(MetadataKeys.FAILOVER) || isGoClient(headers);
    }

    public static boolean isGoClient(Metadata headers) {
        var userAgent = headers.get(MetadataKeys.USER_AGENT);
        return userAgent != null && userAgent.contains("grpc-go/") && headers.containsKey(MetadataKeys.CLIENT_VERSION);
    }

    /// Returns whether the client requires the member to have a leader.
    public static boolean requiresLeader(Metadata headers) {
        return "true".equals(headers.get(MetadataKeys.HAS_LEADER));
    }

    /// Returns the status of a call that requires a leader while there is none.
    public static Status statusWithoutLeader(Node node, MethodType type, ServerCall<?, ?> call, Metadata headers) {
        var availability = node.availability();
        if (type != MethodType.UNARY || !isGoClient(headers) || !availability.isRedirecting()) {
            return Refusal.NO_LEADER.status();
        }
        // A client with credentials logs in before it resumes a redirected watch, which a missing leader would end.
        if (!node.isAuthEnabled()
                && "Authenticate".equals(call.getMethodDescriptor().getBareMethodName())) {
            return Refusal.AUTH_NOT_ENABLED.status();
        }
        // etcd's client does not repeat a write after the error for a missing leader.
        return availability.redirectsWithoutLeader(attempt(call, headers, ByteString.EMPTY))
                ? STATUS
                : Refusal.NO_LEADER.status();
    }

    /// Returns whether a request would have to wait in this state, and any member can serve it.
    ///
    /// @param request null if it is not parsed
    public static boolean appliesTo(ServerCall<?, ?> call, @Nullable Message request, State state) {
        return state != State.SERVING
                && MethodTraits.of(call.getMethodDescriptor()).has(Trait.REDIRECTED)
                && switch (request) {
                    case RangeRequest range -> !range.getSerializable();
                    case TxnRequest txn -> !isSerializable(txn);
                    case MemberListRequest list -> list.getLinearizable();
                    case LeaseTimeToLiveRequest _ -> state != State.DISK_STALLED;
                    case null, default -> true;
                };
    }

    private static boolean isSerializable(TxnRequest txn) {
        return txn.getSuccessCount() + txn.getFailureCount() > 0
                && Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                        .allMatch(operation -> operation.getRequestRange().getSerializable());
    }

    /// Describes a call, so that its next attempt can be recognized.
    ///
    /// @param request the encoded request, or empty if it has not been read
    public static Attempt attempt(ServerCall<?, ?> call, Metadata headers, ByteString request) {
        int fingerprint = Objects.hash(
                call.getMethodDescriptor().getFullMethodName(),
                ClientConnection.of(call.getAttributes()).host(),
                request);
        return new Attempt(
                fingerprint, Objects.requireNonNullElse(headers.get(MetadataKeys.TIMEOUT), Attempt.NO_TIMEOUT));
    }

    /// Fails a call that has had no effect.
    public static void refuse(ServerCall<?, ?> call) {
        if (!call.isCancelled()) {
            call.close(STATUS, new Metadata());
        }
    }
}
