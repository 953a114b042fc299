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

    private record Waiter(long index, long deadlineNanos, Callback<Long> answer) {}

    private final int most;

    // Guarded by this
    private final PriorityQueue<Waiter> waiting = new PriorityQueue<>(Comparator.comparingLong(Waiter::index));
    private long applied;
    private boolean stopping;

    /// Creates an empty wait list.
    ///
    /// @param most the maximum number of concurrent waiters
    public AppliedIndexWaiters(int most) {
        this.most = most;
    }

    /// Waits until `index` is applied. If it already is, completes immediately even when the wait list is full.
    ///
    /// @param callback receives the applied index; fails with `TIMED_OUT` after one second
    public void await(long index, long nowNanos, Callback<Long> callback) {
        long reached;
        Refusal refusal;
        synchronized (this) {
            reached = applied;
            boolean full = reached < index && waiting.size() >= most;
            refusal = stopping ? Refusal.STOPPED : full ? Refusal.TOO_MANY_REQUESTS : null;
            if (reached < index && refusal == null) {
                waiting.add(new Waiter(index, nowNanos + TIMEOUT_NANOS, callback));
                return;
            }
        }
        if (refusal != null) {
            callback.refused(refusal);
        } else {
            callback.done(reached);
        }
    }

    public void applied(long index) {
        List<Waiter> ready = List.of();
        synchronized (this) {
            applied = index;
            var first = waiting.peek();
            if (first != null && first.index() <= index) {
                ready = new ArrayList<>();
                for (var next = first; next != null && next.index() <= index; next = waiting.peek()) {
                    ready.add(waiting.remove());
                }
            }
        }
        ready.forEach(waiter -> waiter.answer().done(index));
    }

    public void expire(long nowNanos) {
        var expired = new ArrayList<Waiter>();
        synchronized (this) {
            waiting.removeIf(waiter -> nowNanos - waiter.deadlineNanos() >= 0 && expired.add(waiter));
        }
        expired.forEach(waiter -> waiter.answer().refused(Refusal.TIMED_OUT));
    }

    /// Fails all current and future waiters with `STOPPED`.
    public void close() {
        List<Waiter> remaining;
        synchronized (this) {
            stopping = true;
            remaining = List.copyOf(waiting);
            waiting.clear();
        }
        remaining.forEach(waiter -> waiter.answer().refused(Refusal.STOPPED));
    }
}
