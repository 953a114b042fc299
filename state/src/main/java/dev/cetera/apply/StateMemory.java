package dev.cetera.apply;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.auth.AuthStore;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.Store;
import dev.cetera.v2.V2Store;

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
    /// limit, and for puts.
    public long growth(InternalRaftRequest request) {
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
}
