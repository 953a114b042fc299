package dev.cetera.apply;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.auth.AuthStore;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.Store;
import dev.cetera.v2.V2Store;

/// Estimates the heap usage of the replicated state: the key index, leases, users and roles, and the v2 store.
///
/// The figures differ between members, so they may decide whether a request is proposed but never how it is applied.
///
/// Thread-safe.
public final class StateMemory {
    /// The size of a full key index.
    private static final long INDEX_BYTES =
            HeapPlan.CURRENT.bytes(Budget.INDEX_CHANGES) + HeapPlan.CURRENT.bytes(Budget.INDEX_CACHE);

    private static final long RECEIVED_BYTES = HeapPlan.CURRENT.bytes(Budget.RECEIVED_STATE);

    private final HeapShare share;
    private final Store store;
    private final Lessor lessor;
    private final AuthStore authStore;
    private final V2Store v2Store;

    private volatile boolean pooled;

    StateMemory(long limitBytes, Store store, Lessor lessor, AuthStore authStore, V2Store v2Store) {
        this.share = new HeapShare(Math.min(limitBytes, HeapPlan.CURRENT.guaranteedBytes(Budget.STATE)), limitBytes);
        this.store = store;
        this.lessor = lessor;
        this.authStore = authStore;
        this.v2Store = v2Store;
    }

    /// Makes the state borrow from a pool. It claims somewhat more than it uses, so that it can grow while requests
    /// and responses fill the rest of the pool. The key index counts as full from now on, because it grows unasked.
    public void attach(HeapPool pool) {
        pooled = true;
        pool.add(share, () -> usedBytes() + share.guaranteedBytes() / 8);
    }

    /// Returns the limit while no other budget borrows from the pool.
    public long maxBytes() {
        return share.maxBytes();
    }

    /// Returns the current limit.
    public long limitBytes() {
        return share.limitBytes();
    }

    public long usedBytes() {
        long duplicatedBytes = authStore.current().bytes() + v2Store.bytes();
        // The installation of a snapshot holds these twice, and the heap plan provides for only part of the copy.
        return (pooled ? INDEX_BYTES : store.indexBytes())
                + lessor.bytes()
                + duplicatedBytes
                + Math.max(0, duplicatedBytes - RECEIVED_BYTES);
    }

    /// Returns what applying a v2 request now would add to [#usedBytes].
    public long growthBytes(Request request) {
        return v2Store.growthBytes(request);
    }

    /// Returns the most that applying a request adds to [#usedBytes]. Returns 0 for requests that must succeed at the
    /// limit, and for puts.
    public long growthBytes(InternalRaftRequest request) {
        if (request.hasLeaseGrant()) {
            return Lessor.LEASE_BYTES;
        }
        if (request.hasAuthUserGrantRole()) {
            return authStore.current().grantBytes(request.getAuthUserGrantRole().getRole());
        }
        long itemBytes = AuthSnapshot.itemBytes(request.getSerializedSize());
        if (request.hasAuthRoleGrantPermission()) {
            return itemBytes
                    * authStore
                            .current()
                            .permissionCopyCount(
                                    request.getAuthRoleGrantPermission().getName());
        }
        return request.hasAuthUserAdd() || request.hasAuthRoleAdd() ? itemBytes : 0;
    }
}
