package dev.cetera.node.apply;

import dev.cetera.api.Refusal;
import dev.cetera.node.Callback;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/// Tracks callers that wait for this member to apply an index: the commit index at the time of a request, or the index
/// in an auth token.
///
/// Guarded by its own lock; callbacks run outside it.
public final class AppliedIndexWaiters {
    /// The maximum wait, which matches etcd's limit for a request from a peer.
    private static final long TIMEOUT_NANOS = 1_000_000_000;

    private record Waiter(long index, long deadlineNanos, Callback<Long> callback) {}

    private final int maxWaiters;

    // Guarded by this
    private final PriorityQueue<Waiter> waiters = new PriorityQueue<>(Comparator.comparingLong(Waiter::index));
    private long appliedIndex;
    private boolean stopping;

    /// Creates an empty wait list.
    ///
    /// @param maxWaiters the maximum number of concurrent waiters
    public AppliedIndexWaiters(int maxWaiters) {
        this.maxWaiters = maxWaiters;
    }

    /// Waits until `index` is applied. If it already is, completes immediately even when the wait list is full.
    ///
    /// @param callback receives the applied index; fails with `TIMED_OUT` after one second
    public void await(long index, long nowNanos, Callback<Long> callback) {
        long currentIndex;
        Refusal refusal;
        synchronized (this) {
            currentIndex = appliedIndex;
            boolean full = currentIndex < index && waiters.size() >= maxWaiters;
            refusal = stopping ? Refusal.STOPPED : full ? Refusal.TOO_MANY_REQUESTS : null;
            if (currentIndex < index && refusal == null) {
                waiters.add(new Waiter(index, nowNanos + TIMEOUT_NANOS, callback));
                return;
            }
        }
        if (refusal != null) {
            callback.onError(refusal);
        } else {
            callback.onSuccess(currentIndex);
        }
    }

    public void onApplied(long index) {
        List<Waiter> ready = List.of();
        synchronized (this) {
            appliedIndex = index;
            var first = waiters.peek();
            if (first != null && first.index() <= index) {
                ready = new ArrayList<>();
                for (var next = first; next != null && next.index() <= index; next = waiters.peek()) {
                    ready.add(waiters.remove());
                }
            }
        }
        ready.forEach(waiter -> waiter.callback().onSuccess(index));
    }

    public void expire(long nowNanos) {
        var expired = new ArrayList<Waiter>();
        synchronized (this) {
            waiters.removeIf(waiter -> nowNanos - waiter.deadlineNanos() >= 0 && expired.add(waiter));
        }
        expired.forEach(waiter -> waiter.callback().onError(Refusal.TIMED_OUT));
    }

    /// Fails all current and future waiters with `STOPPED`.
    public void close() {
        List<Waiter> remaining;
        synchronized (this) {
            stopping = true;
            remaining = List.copyOf(waiters);
            waiters.clear();
        }
        remaining.forEach(waiter -> waiter.callback().onError(Refusal.STOPPED));
    }
}
