package dev.cetera.node.lease;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Holds keep-alives for leases that have expired but are not yet revoked. They complete after the revocation, so that
/// no client learns that a lease is gone while its keys are still visible.
///
/// Guarded by its own lock; continuations run outside it.
final class ExpiredRenewals {
    private record Waiter(Runnable retry, long deadlineNanos) {}

    private final Map<Long, List<Waiter>> byLease = new HashMap<>();

    /// Holds a renewal until its lease is revoked.
    ///
    /// @param retry retries the renewal; also runs when the deadline passes
    synchronized void await(long leaseId, Runnable retry, long deadlineNanos) {
        byLease.computeIfAbsent(leaseId, _ -> new ArrayList<>()).add(new Waiter(retry, deadlineNanos));
    }

    void onRevoked(long leaseId) {
        List<Waiter> ready;
        synchronized (this) {
            ready = byLease.remove(leaseId);
        }
        if (ready != null) {
            ready.forEach(waiter -> waiter.retry().run());
        }
    }

    void expire(long nowNanos) {
        var expired = new ArrayList<Waiter>();
        synchronized (this) {
            for (var waiters : byLease.values()) {
                waiters.removeIf(waiter -> nowNanos - waiter.deadlineNanos() >= 0 && expired.add(waiter));
            }
            byLease.values().removeIf(List::isEmpty);
        }
        expired.forEach(waiter -> waiter.retry().run());
    }

    /// Releases all waiters, because this member is no longer the primary or is stopping.
    void releaseAll() {
        List<Long> leases;
        synchronized (this) {
            leases = List.copyOf(byLease.keySet());
        }
        leases.forEach(this::onRevoked);
    }
}
