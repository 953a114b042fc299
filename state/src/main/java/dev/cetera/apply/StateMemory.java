package dev.cetera.apply;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.auth.AuthStore;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.IndexSize;
import dev.cetera.mvcc.Store;
import dev.cetera.v2.V2Store;
import java.util.List;

/// Estimates the heap usage of the replicated state: the key index, leases, users and roles, and the v2 store.
///
/// The figures differ between members, so they may decide whether a request is proposed but never how it is applied.
///
/// Thread-safe.
public final class StateMemory {
    private final long limitBytes;
    private final Store store;
    private final Lessor lessor;
    private final AuthStore authStore;
    private final V2Store v2Store;

    StateMemory(long limitBytes, Store store, Lessor lessor, AuthStore authStore, V2Store v2Store) {
        this.limitBytes = limitBytes;
        this.store = store;
        this.lessor = lessor;
        this.authStore = authStore;
        this.v2Store = v2Store;
    }

    public long limitBytes() {
        return limitBytes;
    }

    public long usedBytes() {
        return store.indexBytes() + lessor.bytes() + authStore.now().bytes() + v2Store.bytes();
    }

    /// Returns what applying a v2 request now would add to [#usedBytes].
    public long growth(Request request) {
        return v2Store.growth(request);
    }

    /// Returns the most that applying a request adds to [#usedBytes]. Returns 0 for requests that must succeed at the
    /// limit, including deletes, although their tombstones use memory until the next compaction.
    public long growth(InternalRaftRequest request) {
        if (request.hasPut()) {
            return growth(request.getPut());
        }
        if (request.hasTxn()) {
            return growth(request.getTxn());
        }
        if (request.hasLeaseGrant()) {
            return Lessor.LEASE_BYTES;
        }
        if (request.hasAuthUserGrantRole()) {
            return authStore.now().grantBytes(request.getAuthUserGrantRole().getRole());
        }
        long item = AuthSnapshot.itemBytes(request.getSerializedSize());
        if (request.hasAuthRoleGrantPermission()) {
            return item
                    * authStore
                            .now()
                            .copies(request.getAuthRoleGrantPermission().getName());
        }
        return request.hasAuthUserAdd() || request.hasAuthRoleAdd() ? item : 0;
    }

    private static long growth(TxnRequest txn) {
        return Math.max(growth(txn.getSuccessList()), growth(txn.getFailureList()));
    }

    private static long growth(List<RequestOp> branch) {
        long sum = 0;
        for (var op : branch) {
            if (op.hasRequestPut()) {
                sum += growth(op.getRequestPut());
            } else if (op.hasRequestTxn()) {
                sum += growth(op.getRequestTxn());
            }
        }
        return sum;
    }

    private static long growth(PutRequest put) {
        int length = put.getKey().size();
        return IndexSize.ofPut(length) + (put.getLease() == Lessor.NONE ? 0 : Lessor.attachmentBytes(length));
    }
}
