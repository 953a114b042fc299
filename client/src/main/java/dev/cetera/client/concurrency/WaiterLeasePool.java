package dev.cetera.client.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeepAlive;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The leases of one session's waiter keys; each [WaiterKey] has its own.
///
/// These leases invalidate abandoned requests. A member that was paused may apply such a request at any time, however
/// long ago the waiter left, unless the lease in the request is gone. A lease that an in-flight request may still name
/// is therefore revoked; all others are reused, which costs no request. Guarded by its lock.
final class WaiterLeasePool {
    /// The maximum number of leases kept for reuse.
    private static final int MAX_IDLE = 8;

    private static final Duration REQUEST = Duration.ofSeconds(10);
    private static final Duration PAUSE = Duration.ofMillis(500);

    private final Client client;
    private final Duration ttl;
    private final Consumer<EtcdException> onLost;
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final ArrayDeque<KeepAlive> idle = new ArrayDeque<>();

    @GuardedBy("lock")
    private final Set<KeepAlive> taken = new HashSet<>();

    /// Completes when all revocations started so far have ended.
    @GuardedBy("lock")
    private CompletableFuture<?> revocations = CompletableFuture.allOf();

    @GuardedBy("lock")
    private boolean closed;

    /// Creates an empty pool.
    ///
    /// @param onLost called when a lease is lost while a waiter key uses it
    WaiterLeasePool(Client client, Duration ttl, Consumer<EtcdException> onLost) {
        this.client = client;
        this.ttl = ttl;
        this.onLost = onLost;
    }

    /// Returns an idle lease, or grants a new one.
    ///
    /// @param limit the timeout of the grant
    KeepAlive take(Duration limit) {
        var known = takeIdle();
        return known != null ? known : fresh(limit);
    }

    private @Nullable KeepAlive takeIdle() {
        lock.lock();
        try {
            while (!closed && !idle.isEmpty()) {
                var lease = idle.pop();
                if (lease.isAlive()) {
                    taken.add(lease);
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
    KeepAlive fresh(Duration limit) {
        var lease = client.lease().within(limit).hold(ttl, cause -> {});
        boolean late;
        lock.lock();
        try {
            late = closed;
            if (!late) {
                taken.add(lease);
            }
        } finally {
            lock.unlock();
        }
        if (late) {
            var unused = end(lease);
            throw new ClientException(ClientException.Reason.LOCK_LOST);
        }
        var unused = lease.lost().thenAccept(cause -> {
            if (isTaken(lease)) {
                onLost.accept(cause);
            }
        });
        return lease;
    }

    private boolean isTaken(KeepAlive lease) {
        lock.lock();
        try {
            return taken.contains(lease);
        } finally {
            lock.unlock();
        }
    }

    /// Returns whether all leases in use can be relied on.
    boolean areAlive() {
        lock.lock();
        try {
            return taken.stream().allMatch(KeepAlive::isAlive);
        } finally {
            lock.unlock();
        }
    }

    /// Returns a lease to the pool. It must have no attached key, and no in-flight request may name it.
    void giveBack(KeepAlive lease) {
        boolean kept;
        lock.lock();
        try {
            kept = taken.remove(lease) && !closed && idle.size() < MAX_IDLE;
            if (kept) {
                idle.push(lease);
            }
        } finally {
            lock.unlock();
        }
        if (!kept) {
            var unused = end(lease);
        }
    }

    /// Revokes a lease in the background, which deletes its key and invalidates late requests. The future completes
    /// when the revocation succeeds or is rejected, the lease has expired, or the client is closed.
    CompletableFuture<?> end(KeepAlive lease) {
        var done = new CompletableFuture<@Nullable Void>();
        lock.lock();
        try {
            taken.remove(lease);
            idle.remove(lease);
            revocations = CompletableFuture.allOf(revocations, done);
        } finally {
            lock.unlock();
        }
        lease.close();
        revoke(lease.leaseId(), System.nanoTime() + ttl.toNanos(), done);
        return done;
    }

    private void revoke(long id, long untilNanos, CompletableFuture<@Nullable Void> done) {
        var unused = client.lease().within(REQUEST).async().revoke(id).whenComplete((response, failure) -> {
            boolean retry =
                    failure instanceof EtcdException cause && cause.mayPass() && System.nanoTime() - untilNanos < 0;
            if (retry) {
                client.later(() -> revoke(id, untilNanos, done), PAUSE);
            } else {
                done.complete(null);
            }
        });
    }

    /// Closes the pool and stops renewing its leases.
    void release() {
        for (var lease : closeAll()) {
            lease.close();
        }
    }

    /// Closes the pool and revokes its leases. The future also covers the revocations that [#end] started earlier.
    CompletableFuture<?> close() {
        for (var lease : closeAll()) {
            var unused = end(lease);
        }
        return ended();
    }

    /// Returns a future that completes when all revocations started so far have ended.
    CompletableFuture<?> ended() {
        lock.lock();
        try {
            return revocations;
        } finally {
            lock.unlock();
        }
    }

    private List<KeepAlive> closeAll() {
        lock.lock();
        try {
            closed = true;
            var all = new ArrayList<>(idle);
            all.addAll(taken);
            return all;
        } finally {
            lock.unlock();
        }
    }
}
