package dev.cetera.client.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeepAlive;
import dev.cetera.client.LeaseListener;
import dev.cetera.client.Txn;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The leases of one session's waiter keys; each [WaiterKey] has its own.
///
/// A lease serves one acquisition, and its revocation deletes the key. Members then reject a late request that names
/// the lease. If a restore brings the key back, nothing renews its lease, and no later acquisition has its name.
/// Guarded by its lock.
final class WaiterLeases {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    private final Client client;
    private final Duration ttl;
    private final LeaseListener listener;
    private final Consumer<EtcdException> onLost;

    /// The keys of the locks and leaderships that are held, by lease ID.
    private final Map<Long, WaiterKey> heldKeys = new ConcurrentHashMap<>();

    /// The number of calls of [#onResumed].
    private final AtomicLong resumptions = new AtomicLong();

    private final ReentrantLock lock = new ReentrantLock();

    /// Grows only under the lock, so that closing misses no lease.
    private final Set<KeepAlive> inUse = ConcurrentHashMap.newKeySet();

    /// Completes when all revocations started so far have ended.
    @GuardedBy("lock")
    private CompletableFuture<?> revocations = CompletableFuture.allOf();

    @GuardedBy("lock")
    private boolean closed;

    /// Creates an instance without leases.
    ///
    /// @param onLost called when a lease is lost while a waiter key uses it
    WaiterLeases(Client client, Duration ttl, LeaseListener listener, Consumer<EtcdException> onLost) {
        this.listener = listener;
        this.client = client;
        this.ttl = ttl;
        this.onLost = onLost;
    }

    /// Grants a new lease and keeps it alive.
    KeepAlive grant(Duration timeout) {
        var lease = client.lease().keepAlive(client.lease().within(timeout).grant(ttl), listener, Runnable::run);
        boolean wasClosed;
        lock.lock();
        try {
            wasClosed = closed;
            if (!wasClosed) {
                inUse.add(lease);
            }
        } finally {
            lock.unlock();
        }
        if (wasClosed) {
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
    /// and a rising revision, so nothing else shows that.
    private void verifyHeldKey(long leaseId) {
        var held = heldKeys.get(leaseId);
        if (held == null || !held.isAlive()) {
            return;
        }
        var unused = client.kv()
                .within(REQUEST_TIMEOUT)
                .async()
                .commit(Txn.when(held.exists()).then(held.getOldest()))
                .whenComplete((response, failure) -> {
                    if (failure instanceof EtcdException cause && cause.mayPass()) {
                        client.later(() -> verifyHeldKey(leaseId), RETRY_DELAY);
                    } else if (failure == null
                            && held.isAlive()
                            && (!response.succeeded()
                                    || held.predecessorIn(response.get(0)).isPresent())) {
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

    /// Revokes a lease in the background, which deletes its key and invalidates late requests. The future completes
    /// when the revocation succeeds or is rejected, the lease has expired, or the client is closed.
    CompletableFuture<?> revokeAsync(KeepAlive lease) {
        var future = new CompletableFuture<@Nullable Void>();
        lock.lock();
        try {
            revocations = CompletableFuture.allOf(revocations, future);
        } finally {
            lock.unlock();
        }
        remove(lease);
        revoke(lease.leaseId(), System.nanoTime() + ttl.toNanos(), future);
        return future;
    }

    private void revoke(long id, long deadlineNanos, CompletableFuture<@Nullable Void> future) {
        var unused = client.lease().within(REQUEST_TIMEOUT).async().revoke(id).whenComplete((response, failure) -> {
            boolean shouldRetry =
                    failure instanceof EtcdException cause && cause.mayPass() && System.nanoTime() - deadlineNanos < 0;
            if (shouldRetry) {
                client.later(() -> revoke(id, deadlineNanos, future), RETRY_DELAY);
            } else {
                future.complete(null);
            }
        });
    }

    /// Stops granting and renewing leases.
    void orphan() {
        for (var lease : closeAndListLeases()) {
            lease.close();
        }
    }

    /// Stops granting leases, and revokes all. The future also covers the revocations that [#revokeAsync] started
    /// earlier.
    CompletableFuture<?> close() {
        for (var lease : closeAndListLeases()) {
            var unused = revokeAsync(lease);
        }
        return pendingRevocations();
    }

    /// Returns a future that completes when all revocations started so far have ended.
    CompletableFuture<?> pendingRevocations() {
        lock.lock();
        try {
            return revocations;
        } finally {
            lock.unlock();
        }
    }

    private List<KeepAlive> closeAndListLeases() {
        lock.lock();
        try {
            closed = true;
            return List.copyOf(inUse);
        } finally {
            lock.unlock();
        }
    }
}
