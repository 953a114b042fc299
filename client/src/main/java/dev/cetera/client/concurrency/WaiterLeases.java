package dev.cetera.client.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.ClientException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeepAlive;
import dev.cetera.client.Lease;
import dev.cetera.client.LeaseListener;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;

/// The leases of one session's waiter keys; each [WaiterKey] has its own.
///
/// A lease serves one acquisition, and its revocation deletes the key. Members then reject a late request that names
/// the lease. If a restore brings the key back, nothing renews its lease, and no later acquisition has its name.
/// Thread-safe.
final class WaiterLeases {
    private final LeasePool pool;
    private final LeaseListener listener;
    private final Consumer<EtcdException> onLost;

    /// The keys of the locks and leaderships that are held, by lease ID.
    private final Map<Long, WaiterKey> heldKeys = new ConcurrentHashMap<>();

    /// The number of calls of [#onResumed].
    private final AtomicLong resumptions = new AtomicLong();

    /// Grows only under the lock, so that closing misses no lease.
    private final Set<KeepAlive> inUse = ConcurrentHashMap.newKeySet();

    @GuardedBy("this")
    private boolean closed;

    /// Creates an instance without leases.
    ///
    /// @param onLost called when a lease is lost while a waiter key uses it
    WaiterLeases(LeasePool pool, LeaseListener listener, Consumer<EtcdException> onLost) {
        this.pool = pool;
        this.listener = listener;
        this.onLost = onLost;
    }

    /// Keeps a new lease alive.
    KeepAlive add(Lease.GrantResponse grant) {
        var lease = pool.client().lease().keepAlive(grant, listener, Runnable::run);
        boolean isAdded;
        synchronized (this) {
            isAdded = !closed && inUse.add(lease);
        }
        if (!isAdded) {
            var unused = revokeAsync(lease);
            throw new ClientException(ClientException.Reason.LOCK_LOST);
        }
        var unused = lease.lost().thenAccept(cause -> {
            if (inUse.contains(lease)) {
                onLost.accept(cause);
            }
        });
        return lease;
    }

    /// Returns whether all leases in use can be relied on.
    boolean areAlive() {
        return inUse.stream().allMatch(KeepAlive::isAlive);
    }

    /// Returns the least of `limit` and the remaining times of the leases in use.
    Duration remaining(Duration limit) {
        return inUse.stream().map(KeepAlive::remaining).reduce(limit, BinaryOperator.minBy(Duration::compareTo));
    }

    long resumptions() {
        return resumptions.get();
    }

    /// Records that a key holds its lock. If the client has reconnected during the request that showed this, the
    /// response may predate a restore.
    ///
    /// @param resumptionsBefore [#resumptions] before that request
    void onAcquired(WaiterKey key, long resumptionsBefore) {
        heldKeys.put(key.leaseId(), key);
        if (resumptions.get() != resumptionsBefore) {
            verifyHeldKey(key.leaseId());
        }
    }

    /// Called when the renewals of a lease have moved to a new stream.
    void onResumed(long leaseId) {
        resumptions.incrementAndGet();
        verifyHeldKey(leaseId);
    }

    /// Loses the session if the key of a lease no longer holds its lock. A restore can keep the lease, the cluster ID
    /// and a rising revision, so nothing else shows that. A key whose deletion is known counts too until it is
    /// released, because its holder may only be following the session.
    private void verifyHeldKey(long leaseId) {
        var held = heldKeys.get(leaseId);
        if (held == null || !held.isLeaseAlive()) {
            return;
        }
        var unused = held.stillHolds().whenComplete((holds, failure) -> {
            if (failure instanceof EtcdException cause && cause.mayPass()) {
                pool.client().later(() -> verifyHeldKey(leaseId), LeasePool.RETRY_DELAY);
            } else if (failure == null && !holds && held.isLeaseAlive()) {
                onLost.accept(new ClientException(ClientException.Reason.LOCK_LOST));
            }
        });
    }

    /// Returns whether any lease in use is at risk.
    boolean areAtRisk() {
        return inUse.stream().anyMatch(KeepAlive::isAtRisk);
    }

    /// Stops renewing a lease. Its end no longer affects the session.
    void remove(KeepAlive lease) {
        inUse.remove(lease);
        lease.close();
        heldKeys.remove(lease.leaseId());
    }

    /// Revokes a lease [in the background][LeasePool#revoke], which deletes its key and invalidates late requests.
    CompletableFuture<?> revokeAsync(KeepAlive lease) {
        remove(lease);
        return pool.revoke(lease.leaseId());
    }

    /// Stops accepting and renewing leases, and reports the cause to the holders.
    void orphan(EtcdException cause) {
        List<KeepAlive> leases;
        synchronized (this) {
            closed = true;
            leases = List.copyOf(inUse);
        }
        leases.forEach(KeepAlive::close);
        heldKeys.values().forEach(held -> held.markLost(cause));
    }

    /// Revokes all leases in the background, after [#orphan].
    void revokeAll() {
        for (var lease : inUse) {
            var unused = revokeAsync(lease);
        }
    }
}
