package dev.cetera.apply;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.List;
import java.util.function.LongSupplier;

/// The backend quota. Request costs are etcd's estimates. Immutable.
///
/// @param limitBytes the maximum backend size, or [Long#MAX_VALUE] for no limit
/// @param backendSize supplies the current backend size in bytes
public record Quota(long limitBytes, LongSupplier backendSize) {
    private static final long PUT_OVERHEAD = 256;
    private static final long LEASE_COST = 64;

    /// Returns whether a request fits the quota, with its cost computed as in the given release.
    public boolean allows(InternalRaftRequest request, Version release) {
        long cost = Feature.COUNTS_NESTED_PUTS.in(release) ? fullCost(request) : cost(request);
        return cost == 0 || backendSize.getAsLong() + cost < limitBytes;
    }

    /// Like [#allows], but always counts puts in nested transactions. Use it only at admission, which is a local
    /// decision: at apply time all members must agree, and etcd 3.4 counts only top-level puts.
    public boolean admits(InternalRaftRequest request) {
        long cost = fullCost(request);
        return cost == 0 || backendSize.getAsLong() + cost < limitBytes;
    }

    /// Returns whether a request has puts only in nested transactions, which the NOSPACE alarm ignores before 3.5.
    public static boolean hasOnlyNestedPuts(InternalRaftRequest request) {
        return cost(request) == 0 && fullCost(request) > 0;
    }

    private static long fullCost(InternalRaftRequest request) {
        return request.hasTxn() ? fullCost(request.getTxn()) : cost(request);
    }

    private static long fullCost(TxnRequest txn) {
        return Math.max(fullCost(txn.getSuccessList()), fullCost(txn.getFailureList()));
    }

    private static long fullCost(List<RequestOp> ops) {
        long sum = 0;
        for (var op : ops) {
            if (op.hasRequestPut()) {
                sum += cost(op.getRequestPut());
            } else if (op.hasRequestTxn()) {
                sum += fullCost(op.getRequestTxn());
            }
        }
        return sum;
    }

    /// Returns whether the NOSPACE alarm rejects an entry.
    static boolean needsSpace(InternalRaftRequest request, ApplyRules rules) {
        return cost(request) > 0 || (fullCost(request) > 0 && rules.has(Feature.COUNTS_NESTED_PUTS));
    }

    private static long cost(InternalRaftRequest request) {
        if (request.hasPut()) {
            return cost(request.getPut());
        }
        if (request.hasTxn()) {
            return cost(request.getTxn());
        }
        return request.hasLeaseGrant() ? LEASE_COST : 0;
    }

    /// Returns the cost of the more expensive branch, counting only top-level puts.
    static long cost(TxnRequest txn) {
        return Math.max(topLevelPutCost(txn.getSuccessList()), topLevelPutCost(txn.getFailureList()));
    }

    private static long topLevelPutCost(List<RequestOp> ops) {
        long sum = 0;
        for (var op : ops) {
            if (op.hasRequestPut()) {
                sum += cost(op.getRequestPut());
            }
        }
        return sum;
    }

    private static long cost(PutRequest put) {
        return PUT_OVERHEAD + put.getKey().size() + put.getValue().size();
    }
}
