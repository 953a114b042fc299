package dev.cetera.apply;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.auth.AuthStore;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.Attachments;
import dev.cetera.mvcc.RangeSize;
import dev.cetera.mvcc.Store;
import dev.cetera.v2.V2Store;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Estimates the heap usage of the replicated state: the key index, leases, users and roles, and the v2 store.
///
/// The figures differ between members, so they may decide whether a request is proposed but never how it is applied.
///
/// Keys use no heap until they are deleted. An expiring lease deletes all its keys at once, and that cannot be refused,
/// so the limit also applies to the deletion of any one lease.
///
/// Thread-safe, except [#sampleLease].
public final class StateMemory {
    /// The approximate heap that deleting a key with a lease uses until the backend and the index have written it.
    private static final long LEASED_KEY_BYTES = 600;

    /// A deleted key is copied for the backend, for watchers, and for both key spaces of the index.
    private static final int KEY_COPIES = 4;

    /// The applier measures the lease of one in this many requests that attach keys.
    private static final int SAMPLE_INTERVAL = 64;

    private final long limitBytes;
    private final Store store;
    private final Lessor lessor;
    private final AuthStore authStore;
    private final V2Store v2Store;
    private final Attachments attachments;

    // Confined to the applier
    private long attachingRequests;
    private long sampledLeaseBytes;

    StateMemory(long limitBytes, Store store, Lessor lessor, AuthStore authStore, V2Store v2Store) {
        this.limitBytes = limitBytes;
        this.store = store;
        this.lessor = lessor;
        this.authStore = authStore;
        this.v2Store = v2Store;
        this.attachments = new Attachments(store);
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

    /// Returns whether a request attaches keys to a lease that has as many as can be deleted at once.
    public boolean exceedsLease(InternalRaftRequest request) throws IOException {
        return attachesKeys(request) && leaseBytes(request) >= limitBytes;
    }

    /// Measures the request's lease for [#peakBytes], if it is this request's turn. Confined to the applier.
    boolean sampleLease(InternalRaftRequest request) throws IOException {
        if (!attachesKeys(request) || attachingRequests++ % SAMPLE_INTERVAL != 0) {
            return false;
        }
        sampledLeaseBytes = leaseBytes(request);
        return true;
    }

    /// Returns the larger of [#usedBytes] and what deleting the lease sampled since the last call would use. Confined
    /// to the applier.
    public long peakBytes() {
        long peak = Math.max(usedBytes(), sampledLeaseBytes);
        sampledLeaseBytes = 0;
        return peak;
    }

    private static boolean attachesKeys(InternalRaftRequest request) {
        return request.getPut().getLease() != Lessor.NONE
                || (request.hasTxn() && !leases(request).isEmpty());
    }

    /// Returns the most that deleting one of the request's leases would use, or 0 if all keys together are too few to
    /// matter.
    private long leaseBytes(InternalRaftRequest request) throws IOException {
        long most = 0;
        if (deletionBytes(attachments.sizeBound()) >= limitBytes) {
            for (long lease : leases(request)) {
                most = Math.max(most, deletionBytes(attachments.size(lease)));
            }
        }
        return most;
    }

    private static long deletionBytes(RangeSize size) {
        return Math.max(size.keys() * LEASED_KEY_BYTES, size.keyBytes() * KEY_COPIES);
    }

    private static Set<Long> leases(InternalRaftRequest request) {
        var leases = new HashSet<Long>();
        addLease(request.getPut(), leases);
        addLeases(request.getTxn().getSuccessList(), leases);
        addLeases(request.getTxn().getFailureList(), leases);
        return leases;
    }

    private static void addLeases(List<RequestOp> branch, Set<Long> into) {
        for (var op : branch) {
            addLease(op.getRequestPut(), into);
            if (op.hasRequestTxn()) {
                addLeases(op.getRequestTxn().getSuccessList(), into);
                addLeases(op.getRequestTxn().getFailureList(), into);
            }
        }
    }

    private static void addLease(PutRequest put, Set<Long> into) {
        if (put.getLease() != Lessor.NONE) {
            into.add(put.getLease());
        }
    }
}
