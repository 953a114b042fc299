package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.node.Callback;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Tracks the local clients whose proposals are in flight, by request ID.
///
/// Thread-safe: the thread that removes a waiter from the concurrent map completes it, so each is completed once.
///
/// @param <T> the result type
public final class PendingProposals<T> {
    /// The maximum number of waiters, above any legitimate client concurrency. Further requests are rejected to
    /// bound memory.
    static final int MAX_WAITING = 65_536;

    /// The maximum total size of waiting proposals, which matters when there is no leader. A single proposal of any
    /// size is admitted when no other is waiting.
    public static final long MAX_WAITING_BYTES = HeapPlan.CURRENT.bytes(Budget.PENDING_PROPOSALS);

    /// A waiting client, with its start time and deadline.
    ///
    /// @param term the term in which raft appended or forwarded the proposal; 0 until then
    public record Waiter<T>(Callback<T> answer, int bytes, long startedNanos, long deadlineNanos, AtomicLong term) {
        public Waiter(Callback<T> callback, int bytes, long startedNanos, long deadlineNanos) {
            this(callback, bytes, startedNanos, deadlineNanos, new AtomicLong());
        }
    }

    private final ConcurrentHashMap<Long, Waiter<T>> waiting = new ConcurrentHashMap<>();
    /// The held waiters, in insertion order so that they fail in that order.
    private final Set<Waiter<T>> held = Collections.synchronizedSet(new LinkedHashSet<>());
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong bytes;
    private volatile boolean closed;

    public PendingProposals() {
        this.bytes = new AtomicLong();
    }

    /// Creates a tracker that shares the byte count, and therefore the byte limit, of `other`.
    PendingProposals(PendingProposals<?> other) {
        this.bytes = other.bytes;
    }

    /// Registers a waiter. Returns null on success, and the reason for the rejection otherwise.
    @Nullable
    Refusal register(long id, Waiter<T> one) {
        count.incrementAndGet();
        long all = bytes.addAndGet(one.bytes());
        if (count.get() > MAX_WAITING || (all > MAX_WAITING_BYTES && all > one.bytes())) {
            releaseCapacity(one);
            return Refusal.TOO_MANY_REQUESTS;
        }
        waiting.put(id, one);
        // Register before checking, so that a concurrent close is either seen here or finds the waiter.
        return closed && take(id) != null ? Refusal.STOPPED : null;
    }

    public boolean isWaiting(long id) {
        return waiting.containsKey(id);
    }

    public int size() {
        return count.get();
    }

    public long bytes() {
        return bytes.get();
    }

    private void releaseCapacity(Waiter<T> one) {
        count.decrementAndGet();
        bytes.addAndGet(-one.bytes());
    }

    /// Removes and returns a request's callback, which the caller must complete. Returns null if the request came
    /// from another member or has timed out.
    public @Nullable Callback<T> take(long id) {
        var found = waiting.remove(id);
        if (found == null) {
            return null;
        }
        releaseCapacity(found);
        return found.answer();
    }

    void refuse(long id, Refusal why) {
        var callback = take(id);
        if (callback != null) {
            callback.refused(why);
        }
    }

    /// Holds the waiter of a request that is applied but whose response is delayed; its deadline no longer applies.
    /// The request ID is unregistered, because an entry from an earlier run of this member may carry the same one.
    public @Nullable Waiter<T> hold(long id) {
        var found = waiting.remove(id);
        if (found == null) {
            return null;
        }
        held.add(found);
        if (closed) {
            refuseHeld(found);
        }
        return found;
    }

    /// Changes the timeout of a request, which counts from its start.
    public void setTimeout(long id, long nanos) {
        waiting.computeIfPresent(
                id,
                (_, old) -> new Waiter<>(
                        old.answer(), old.bytes(), old.startedNanos(), old.startedNanos() + nanos, old.term()));
    }

    /// Completes a held waiter.
    public void release(Waiter<T> one, T outcome) {
        if (held.remove(one)) {
            releaseCapacity(one);
            one.answer().done(outcome);
        }
    }

    private void refuseHeld(Waiter<T> one) {
        if (held.remove(one)) {
            releaseCapacity(one);
            one.answer().refused(Refusal.STOPPED);
        }
    }

    /// Fails the waiters whose deadline has passed. Their requests may still be applied later.
    ///
    /// @param why returns the error for a request, given its start in [dev.cetera.loop.TimeSource#nanos] time
    void expire(long nowNanos, LongFunction<Refusal> why) {
        waiting.forEach((id, one) -> {
            if (nowNanos - one.deadlineNanos() >= 0) {
                refuse(id, why.apply(one.startedNanos()));
            }
        });
    }

    /// Fails all current and future waiters with `STOPPED`.
    void close() {
        closed = true;
        waiting.keySet().forEach(id -> refuse(id, Refusal.STOPPED));
        List.copyOf(held).forEach(this::refuseHeld);
    }

    /// Records that raft appended or forwarded a proposal in `term`.
    ///
    /// @return false if no local client waits for it
    boolean submitted(long id, long term) {
        var found = waiting.get(id);
        if (found != null) {
            found.term().setRelease(term);
            if (found.answer() instanceof TimedProposal<T> timed) {
                timed.submitted();
            }
        }
        return found != null;
    }

    /// Reports the times of a traced proposal, before its response.
    public void applied(long id, long index, long startNanos, long endNanos) {
        var found = waiting.get(id);
        if (found != null && found.answer() instanceof TimedProposal<T> timed) {
            timed.applied(index, startNanos, endNanos);
        }
    }

    /// Fails the proposals that were submitted before `term`. Their outcome is unknown, because a delayed message
    /// may still carry one to the new leader.
    ///
    /// @param failed called for each of them
    void abandonBefore(long term, Runnable failed) {
        waiting.forEach((id, waiter) -> {
            long submitted = waiter.term().get();
            if (submitted != 0 && submitted < term) {
                failed.run();
                refuse(id, Refusal.TIMED_OUT_LEADER_FAILED);
            }
        });
    }
}
