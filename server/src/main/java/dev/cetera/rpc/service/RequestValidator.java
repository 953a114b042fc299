package dev.cetera.rpc.service;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Performs the checks that need only the request, in the same order as etcd. A null result means that the request is
/// valid.
final class RequestValidator {
    /// The size of a proposal's header: its tag (2), its length (1) and a full-length ID (11). The request field's
    /// own tag (at most 2 bytes) and length are counted separately.
    private static final int PROPOSAL_HEADER_BYTES = 14;

    /// The limit on all operations and compares of a request, as a multiple of the limit per branch. Each path
    /// through nested transactions is short, but there could be hundreds of thousands of paths, which would delay
    /// all other requests here and when each member applies them.
    private static final int TOTAL_OPS_FACTOR = 16;

    private RequestValidator() {}

    /// Validates a range. An unknown sort option is rejected because the range may be part of a transaction: etcd
    /// members crash when they apply it, and again on every restart.
    static @Nullable Refusal validateRange(RangeRequest request) {
        if (request.getKey().isEmpty()) {
            return Refusal.EMPTY_KEY;
        }
        boolean isKnown = request.getSortTarget() != RangeRequest.SortTarget.UNRECOGNIZED
                && request.getSortOrder() != RangeRequest.SortOrder.UNRECOGNIZED;
        return isKnown ? null : Refusal.INVALID_SORT_OPTION;
    }

    static @Nullable Refusal validatePut(PutRequest request) {
        if (request.getKey().isEmpty()) {
            return Refusal.EMPTY_KEY;
        }
        if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
            return Refusal.VALUE_PROVIDED;
        }
        if (request.getIgnoreLease() && request.getLease() != 0) {
            return Refusal.LEASE_PROVIDED;
        }
        return null;
    }

    static @Nullable Refusal validateDeleteRange(DeleteRangeRequest request) {
        return request.getKey().isEmpty() ? Refusal.EMPTY_KEY : null;
    }

    /// Validates a transaction.
    ///
    /// @param maxOps the operation limit of one branch; a nested transaction gets what its parent leaves unused
    static @Nullable Refusal validateTxn(TxnRequest request, int maxOps) {
        var error = validateOps(request, maxOps);
        if (error == null && countOps(request) > (long) TOTAL_OPS_FACTOR * maxOps) {
            error = Refusal.TOO_MANY_OPS;
        }
        if (error == null && !TxnKeyValidator.areDistinct(request)) {
            error = Refusal.DUPLICATE_KEY;
        }
        return error;
    }

    private static @Nullable Refusal validateOps(TxnRequest request, int maxOps) {
        int largestCount =
                Math.max(request.getCompareCount(), Math.max(request.getSuccessCount(), request.getFailureCount()));
        if (largestCount > maxOps) {
            return Refusal.TOO_MANY_OPS;
        }
        for (var compare : request.getCompareList()) {
            if (compare.getKey().isEmpty()) {
                return Refusal.EMPTY_KEY;
            }
        }
        var error = validateBranch(request.getSuccessList(), maxOps - largestCount);
        return error != null ? error : validateBranch(request.getFailureList(), maxOps - largestCount);
    }

    private static @Nullable Refusal validateBranch(List<RequestOp> branch, int budget) {
        for (var op : branch) {
            var error = switch (op.getRequestCase()) {
                case REQUEST_RANGE -> validateRange(op.getRequestRange());
                case REQUEST_PUT -> validatePut(op.getRequestPut());
                case REQUEST_DELETE_RANGE -> validateDeleteRange(op.getRequestDeleteRange());
                case REQUEST_TXN -> validateOps(op.getRequestTxn(), budget);
                case REQUEST_NOT_SET -> Refusal.KEY_NOT_FOUND;
            };
            if (error != null) {
                return error;
            }
        }
        return null;
    }

    /// Counts the operations and compares of both branches, at all depths.
    private static int countOps(TxnRequest request) {
        return request.getCompareCount() + countOps(request.getSuccessList()) + countOps(request.getFailureList());
    }

    private static int countOps(List<RequestOp> branch) {
        int sum = branch.size();
        for (var op : branch) {
            if (op.hasRequestTxn()) {
                sum += countOps(op.getRequestTxn());
            }
        }
        return sum;
    }

    /// Returns whether a request of this size would exceed the proposal size limit.
    static boolean isTooLarge(int requestBytes, int maxBytes) {
        int lengthBytes = (38 - Integer.numberOfLeadingZeros(requestBytes | 1)) / 7;
        return (long) requestBytes + 1 + lengthBytes + PROPOSAL_HEADER_BYTES > maxBytes;
    }
}
