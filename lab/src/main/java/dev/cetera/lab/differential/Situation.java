package dev.cetera.lab.differential;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.differential.Step.Call;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/// A call and the context that determines whether a [KnownDifference] applies to it.
///
/// @param readSucceeds tries a read-only transaction in the all-Go cluster with the caller's credentials
record Situation(
        Call call,
        Topology topology,
        TrackedState trackedState,
        Set<Script.Option> options,
        Predicate<TxnRequest> readSucceeds) {
    boolean is(String... methods) {
        return call.rpc().is(methods);
    }

    Message request() {
        return call.request();
    }

    /// Returns whether the request, or a message nested in it, has this type and meets the condition.
    <T extends Message> boolean has(Class<T> type, Predicate<T> condition) {
        return Messages.find(request(), type).stream().anyMatch(condition);
    }

    boolean isSentToCetera() {
        return topology.server(call.member()).isCetera();
    }

    /// Returns whether the member that receives the call runs or presents a release older than `release`.
    boolean isReceiverBefore(Release release) {
        return Objects.requireNonNull(topology.referenceServer(call.member()).goRelease())
                .isBefore(release);
    }

    boolean hasMemberBefore(Release release) {
        return topology.referenceReleases().first().isBefore(release);
    }

    /// Returns whether some members run `release` or a later one while others run an earlier one.
    boolean straddlesRelease(Release release) {
        return hasMemberBefore(release) && topology.referenceReleases().last().isAtLeast(release);
    }

    boolean isSentToCeteraOf(Release presented) {
        return isSentToCetera() && !isReceiverBefore(presented) && isReceiverBefore(presented.next());
    }

    /// Returns the password that the call sets, or an empty string if it sets none.
    String newPassword() {
        return switch (request()) {
            case AuthUserAddRequest add -> add.getPassword();
            case AuthUserChangePasswordRequest change -> change.getPassword();
            default -> "";
        };
    }

    /// Returns whether authentication is enabled and the call may be denied. Even root's JWT can be outdated.
    boolean mayBeDenied() {
        return trackedState.authEnabled()
                && (options.contains(Script.Option.JWT) || !call.caller().isRoot());
    }

    /// Returns whether the caller has a JWT, which stays valid when users and roles change.
    boolean hasJwt() {
        return trackedState.authEnabled()
                && options.contains(Script.Option.JWT)
                && call.caller() instanceof Caller.User;
    }

    boolean callerIsDeleted() {
        return call.caller() instanceof Caller.User user
                && !trackedState.passwords().containsKey(user.name());
    }

    boolean setsPassword() {
        return is("UserAdd", "UserChangePassword");
    }

    boolean isLeaseCall() {
        return is("LeaseGrant", "LeaseRevoke", "LeaseKeepAlive", "LeaseTimeToLive", "LeaseLeases");
    }

    /// Returns whether this is a transaction that may delete a key and put it again. etcd's check for duplicate keys
    /// overlooks an open-ended range.
    boolean putsAfterOpenDelete(Predicate<PutRequest> condition) {
        return has(DeleteRangeRequest.class, delete -> delete.getRangeEnd().equals(Values.ZERO_BYTE))
                && has(PutRequest.class, condition);
    }

    boolean isWritingTxn() {
        return is("Txn") && (has(PutRequest.class, _ -> true) || has(DeleteRangeRequest.class, _ -> true));
    }

    boolean hasNestedTxn() {
        return has(RequestOp.class, RequestOp::hasRequestTxn);
    }

    /// Returns whether this is a transaction that goes through Raft and has a failing top-level range.
    boolean proposesFailingRead() {
        if (!(request() instanceof TxnRequest txn) || !(isWritingTxn() || hasNestedTxn())) {
            return false;
        }
        TxnRequest reads = TxnRequest.newBuilder()
                .addAllCompare(txn.getCompareList())
                .addAllSuccess(ranges(txn.getSuccessList()))
                .addAllFailure(ranges(txn.getFailureList()))
                .build();
        return reads.getSuccessCount() + reads.getFailureCount() > 0 && !readSucceeds.test(reads);
    }

    /// Returns the range operations without their sort options, which can crash a member.
    private static List<RequestOp> ranges(List<RequestOp> operations) {
        return operations.stream()
                .filter(RequestOp::hasRequestRange)
                .map(operation -> {
                    RangeRequest.Builder range = operation.getRequestRange().toBuilder();
                    return RequestOp.newBuilder()
                            .setRequestRange(range.clearSortOrder().clearSortTarget())
                            .build();
                })
                .toList();
    }
}
