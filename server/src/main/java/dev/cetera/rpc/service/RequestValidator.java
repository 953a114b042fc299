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
    /// What a proposal holds beside the request: the field's tag (at most 2 bytes) and length are counted
    /// apart; this is the header's tag (2), its length (1), and an id of full length in it (11).
    private static final int PROPOSAL_HEADER = 14;

    /// How many times the operations and compares of one branch a whole request may have. Each way down through
    /// transactions in transactions is short, but there could be hundreds of thousands of them, for which everybody
    /// else waits: here, and where every member applies them.
    private static final int MOST_BRANCHES = 16;

    private RequestValidator() {}

    /// A range that nobody can sort may stand in a transaction: members of etcd end when they apply it, and again
    /// at each start.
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

    /// @param maxOps of one branch; a nested transaction gets what the one around it leaves
    static @Nullable Refusal txn(TxnRequest request, int maxOps) {
        var why = operations(request, maxOps);
        if (why == null && count(request) > (long) MOST_BRANCHES * maxOps) {
            why = Refusal.TOO_MANY_OPS;
        }
        if (why == null && !TxnKeyValidator.areDistinct(request)) {
            why = Refusal.DUPLICATE_KEY;
        }
        return why;
    }

    private static @Nullable Refusal operations(TxnRequest request, int maxOps) {
        int most = Math.max(request.getCompareCount(), Math.max(request.getSuccessCount(), request.getFailureCount()));
        if (most > maxOps) {
            return Refusal.TOO_MANY_OPS;
        }
        for (var compare : request.getCompareList()) {
            if (compare.getKey().isEmpty()) {
                return Refusal.EMPTY_KEY;
            }
        }
        var why = branch(request.getSuccessList(), maxOps - most);
        return why != null ? why : branch(request.getFailureList(), maxOps - most);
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

    /// Operations and compares at all depths, in both branches.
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

    /// Whether a request of this size would make a larger proposal than is allowed.
    static boolean isTooLarge(int requestBytes, int maxBytes) {
        int lengthBytes = (38 - Integer.numberOfLeadingZeros(requestBytes | 1)) / 7;
        return (long) requestBytes + 1 + lengthBytes + PROPOSAL_HEADER > maxBytes;
    }
}
