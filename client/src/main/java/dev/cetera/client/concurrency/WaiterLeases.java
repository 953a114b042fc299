package dev.cetera.client.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeepAlive;
import dev.cetera.client.LeaseListener;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The leases of one session's waiter keys; each [WaiterKey] has its own.
///
/// These leases invalidate abandoned requests. A member that was paused may apply such a request at any time, however
/// long ago the waiter left, unless the lease in the request is gone. A lease that an in-flight request may still name
/// is therefore revoked; all others are reused, which costs no request. Guarded by its lock.
final class WaiterLeases {
    /// The maximum number of leases kept for reuse.
    private static final int MAX_IDLE = 8;

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    private final Client client;
    private final Duration ttl;
    private final LeaseListener listener;
    private final Consumer<EtcdException> onLost;

    /// The keys of the locks and leaderships that are held, by lease ID.
    final Map<Long, WaiterKey> heldKeys = new ConcurrentHashMap<>();

    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final ArrayDeque<KeepAlive> idle = new ArrayDeque<>();

    @GuardedBy("lock")
    private final Set<KeepAlive> inUse = new HashSet<>();

    /// Completes when all revocations started so far have ended.
    @GuardedBy("lock")
    private CompletableFuture<?> revocations = CompletableFuture.allOf();

    @GuardedBy("lock")
    private boolean closed;

    /// Creates an empty pool.
    ///
    /// @param onLost called when a lease is lost while a waiter key uses it
    WaiterLeases(Client client, Duration ttl, LeaseListener listener, Consumer<EtcdException> onLost) {
        this.listener = listener;
        this.client = client;
        this.ttl = ttl;
        this.onLost = onLost;
    }

    /// Returns an idle lease, or grants a new one.
    ///
    /// @param timeout the timeout of the grant
    KeepAlive acquire(Duration timeout) {
        var idleLease = acquireIdle();
        return idleLease != null ? idleLease : grant(timeout);
    }

    private @Nullable KeepAlive acquireIdle() {
        lock.lock();
        try {
            while (!closed && !idle.isEmpty()) {
                var lease = idle.pop();
                if (lease.isAlive()) {
                    inUse.add(lease);
                    return lease;
                }
                lease.close();
            }
            return null;
        } finally {
            lock.unlock();
        }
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
            if (isInUse(lease)) {
                onLost.accept(cause);
            }
        });
        return lease;
    }

    private boolean isInUse(KeepAlive lease) {
        lock.lock();
        try {
            return inUse.contains(lease);
        } finally {
            lock.unlock();
        }
    }

    /// Returns whether all leases in use can be relied on.
    boolean areAlive() {
        lock.lock();
        try {
            return inUse.stream().allMatch(KeepAlive::isAlive);
        } finally {
            lock.unlock();
        }
    }

    /// Loses the session if the key that a lease holds is gone. A restore can keep the lease, the cluster ID and a
    /// rising revision, so nothing else shows that.
    void verifyHeldKey(long leaseId) {
        var held = heldKeys.get(leaseId);
        if (held == null || !held.isAlive()) {
            return;
        }
        var unused = client.kv()
                .within(REQUEST_TIMEOUT)
                .async()
                .commit(Txn.when(held.existsCondition()).then(Op.get(held.key())))
                .whenComplete((response, failure) -> {
                    if (failure instanceof EtcdException cause && cause.mayPass()) {
                        client.later(() -> verifyHeldKey(leaseId), RETRY_DELAY);
                    } else if (failure == null
                            && !response.succeeded()
                            && held.equals(heldKeys.get(leaseId))
                            && held.isAlive()) {
                        onLost.accept(new ClientException(ClientException.Reason.LOCK_LOST));
                    }
                });
    }

    /// Returns whether any lease in use is at risk.
    boolean areAtRisk() {
        lock.lock();
        try {
            return inUse.stream().anyMatch(KeepAlive::isAtRisk);
        } finally {
            lock.unlock();
        }
    }

    /// Returns a lease to the pool. It must have no attached key, and no in-flight request may name it.
    void returnToPool(KeepAlive lease) {
        boolean isPooled;
        lock.lock();
        try {
            isPooled = inUse.remove(lease) && !closed && idle.size() < MAX_IDLE;
            if (isPooled) {
                idle.push(lease);
            }
        } finally {
            lock.unlock();
        }
        if (!isPooled) {
            var unused = revokeAsync(lease);
        }
    }

    /// Revokes a lease in the background, which deletes its key and invalidates late requests. The future completes
    /// when the revocation succeeds or is rejected, the lease has expired, or the client is closed.
    CompletableFuture<?> revokeAsync(KeepAlive lease) {
        var future = new CompletableFuture<@Nullable Void>();
        lock.lock();
        try {
            inUse.remove(lease);
            idle.remove(lease);
            revocations = CompletableFuture.allOf(revocations, future);
        } finally {
            lock.unlock();
        }
        lease.close();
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

    /// Closes the pool and stops renewing its leases.
    void orphan() {
        for (var lease : closeAndListLeases()) {
            lease.close();
        }
    }

    /// Closes the pool and revokes its leases. The future also covers the revocations that [#revokeAsync] started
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
            var leases = new ArrayList<>(idle);
            leases.addAll(inUse);
            return leases;
        } finally {
            lock.unlock();
        }
    }
}
