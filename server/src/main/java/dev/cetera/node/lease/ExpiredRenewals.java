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
    private record Waiter(Runnable again, long deadlineNanos) {}

    private final Map<Long, List<Waiter>> byLease = new HashMap<>();

    /// Holds a renewal until its lease is revoked.
    ///
    /// @param again retries the renewal; also runs when the deadline passes
    synchronized void await(long lease, Runnable again, long deadlineNanos) {
        byLease.computeIfAbsent(lease, _ -> new ArrayList<>()).add(new Waiter(again, deadlineNanos));
    }

    void revoked(long lease) {
        List<Waiter> free;
        synchronized (this) {
            free = byLease.remove(lease);
        }
        if (free != null) {
            free.forEach(one -> one.again().run());
        }
    }

    void expire(long nowNanos) {
        var late = new ArrayList<Waiter>();
        synchronized (this) {
            for (var waiting : byLease.values()) {
                waiting.removeIf(one -> nowNanos - one.deadlineNanos() >= 0 && late.add(one));
            }
            byLease.values().removeIf(List::isEmpty);
        }
        late.forEach(one -> one.again().run());
    }

    /// Releases all waiters, because this member is no longer the primary or is stopping.
    void releaseAll() {
        List<Long> leases;
        synchronized (this) {
            leases = List.copyOf(byLease.keySet());
        }
        leases.forEach(this::revoked);
    }
}
