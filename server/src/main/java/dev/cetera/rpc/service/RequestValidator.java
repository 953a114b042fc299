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
    private static final int PROPOSAL_HEADER = 14;

    /// The limit on all operations and compares of a request, as a multiple of the limit per branch. Each path
    /// through nested transactions is short, but there could be hundreds of thousands of paths, which would delay
    /// all other requests here and when each member applies them.
    private static final int TOTAL_OPS_FACTOR = 16;

    private RequestValidator() {}

    /// Validates a range. An unknown sort option is rejected because the range may be part of a transaction: etcd
    /// members crash when they apply it, and again on every restart.
    static @Nullable Refusal range(RangeRequest request) {
        if (request.getKey().isEmpty()) {
            return Refusal.EMPTY_KEY;
        }
        boolean isKnown = request.getSortTarget() != RangeRequest.SortTarget.UNRECOGNIZED
                && request.getSortOrder() != RangeRequest.SortOrder.UNRECOGNIZED;
        return isKnown ? null : Refusal.INVALID_SORT_OPTION;
    }

    static @Nullable Refusal put(PutRequest request) {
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

    static @Nullable Refusal deleteRange(DeleteRangeRequest request) {
        return request.getKey().isEmpty() ? Refusal.EMPTY_KEY : null;
    }

    /// Validates a transaction.
    ///
    /// @param maxOps the operation limit of one branch; a nested transaction gets what its parent leaves unused
    static @Nullable Refusal txn(TxnRequest request, int maxOps) {
        var why = operations(request, maxOps);
        if (why == null && count(request) > (long) TOTAL_OPS_FACTOR * maxOps) {
            why = Refusal.TOO_MANY_OPS;
        }
        if (why == null && !TxnKeyValidator.areDistinct(request)) {
            why = Refusal.DUPLICATE_KEY;
        }
        return why;
    }

    private static @Nullable Refusal operations(TxnRequest request, int maxOps) {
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
        var why = branch(request.getSuccessList(), maxOps - largestCount);
        return why != null ? why : branch(request.getFailureList(), maxOps - largestCount);
    }

    private static @Nullable Refusal branch(List<RequestOp> branch, int budget) {
        for (var op : branch) {
            var why = switch (op.getRequestCase()) {
                case REQUEST_RANGE -> range(op.getRequestRange());
                case REQUEST_PUT -> put(op.getRequestPut());
                case REQUEST_DELETE_RANGE -> deleteRange(op.getRequestDeleteRange());
                case REQUEST_TXN -> operations(op.getRequestTxn(), budget);
                case REQUEST_NOT_SET -> Refusal.KEY_NOT_FOUND;
            };
            if (why != null) {
                return why;
            }
        }
        return null;
    }

    /// Counts the operations and compares of both branches, at all depths.
    private static int count(TxnRequest request) {
        return request.getCompareCount() + count(request.getSuccessList()) + count(request.getFailureList());
    }

    private static int count(List<RequestOp> branch) {
        int sum = branch.size();
        for (var op : branch) {
            if (op.hasRequestTxn()) {
                sum += count(op.getRequestTxn());
            }
        }
        return sum;
    }

    /// Returns whether a request of this size would exceed the proposal size limit.
    static boolean isTooLarge(int requestBytes, int maxBytes) {
        int lengthBytes = (38 - Integer.numberOfLeadingZeros(requestBytes | 1)) / 7;
        return (long) requestBytes + 1 + lengthBytes + PROPOSAL_HEADER > maxBytes;
    }
}
