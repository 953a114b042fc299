package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.node.Callback;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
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
    /// @param repetition null if the request is never proposed again
    public record Waiter<T>(
            Callback<T> callback,
            int bytes,
            long startedNanos,
            long deadlineNanos,
            AtomicLong term,
            @Nullable Repetition repetition) {
        public Waiter(Callback<T> callback, int bytes, long startedNanos, long deadlineNanos) {
            this(callback, bytes, startedNanos, deadlineNanos, new AtomicLong(), null);
        }
    }

    private final ConcurrentHashMap<Long, Waiter<T>> waiters = new ConcurrentHashMap<>();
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
    Refusal register(long id, Waiter<T> waiter) {
        count.incrementAndGet();
        long totalBytes = bytes.addAndGet(waiter.bytes());
        if (count.get() > MAX_WAITING || (totalBytes > MAX_WAITING_BYTES && totalBytes > waiter.bytes())) {
            releaseCapacity(waiter);
            return Refusal.TOO_MANY_REQUESTS;
        }
        waiters.put(id, waiter);
        // Register before checking, so that a concurrent close is either seen here or finds the waiter.
        return closed && take(id) != null ? Refusal.STOPPED : null;
    }

    public boolean isWaiting(long id) {
        return waiters.containsKey(id);
    }

    public int size() {
        return count.get();
    }

    public long bytes() {
        return bytes.get();
    }

    private void releaseCapacity(Waiter<T> waiter) {
        count.decrementAndGet();
        bytes.addAndGet(-waiter.bytes());
    }

    /// Removes and returns a request's callback, which the caller must complete. Returns null if the request came
    /// from another member or has timed out.
    public @Nullable Callback<T> take(long id) {
        var waiter = waiters.remove(id);
        if (waiter == null) {
            return null;
        }
        releaseCapacity(waiter);
        return waiter.callback();
    }

    void fail(long id, Refusal refusal) {
        var callback = take(id);
        if (callback != null) {
            callback.onError(refusal);
        }
    }

    /// Holds the waiter of a request that is applied but whose response is delayed; its deadline no longer applies.
    /// The request ID is unregistered, because an entry from an earlier run of this member may carry the same one.
    public @Nullable Waiter<T> hold(long id) {
        var waiter = waiters.remove(id);
        if (waiter == null) {
            return null;
        }
        held.add(waiter);
        if (closed) {
            failHeld(waiter);
        }
        return waiter;
    }

    /// Changes the timeout of a request, which counts from its start.
    public void setTimeout(long id, long timeoutNanos) {
        waiters.computeIfPresent(
                id,
                (_, previous) -> new Waiter<>(
                        previous.callback(),
                        previous.bytes(),
                        previous.startedNanos(),
                        previous.startedNanos() + timeoutNanos,
                        previous.term(),
                        previous.repetition()));
    }

    /// Completes a held waiter.
    public void release(Waiter<T> waiter, T outcome) {
        if (held.remove(waiter)) {
            releaseCapacity(waiter);
            waiter.callback().onSuccess(outcome);
        }
    }

    private void failHeld(Waiter<T> waiter) {
        if (held.remove(waiter)) {
            releaseCapacity(waiter);
            waiter.callback().onError(Refusal.STOPPED);
        }
    }

    /// Fails the waiters whose deadline has passed. Their requests may still be applied later.
    ///
    /// @param errorFor returns the error for a request, given its start in [dev.cetera.loop.TimeSource#nanos] time
    void expire(long nowNanos, LongFunction<Refusal> errorFor) {
        waiters.forEach((id, waiter) -> {
            if (nowNanos - waiter.deadlineNanos() >= 0) {
                fail(id, errorFor.apply(waiter.startedNanos()));
            }
        });
    }

    /// Fails all current and future waiters with `STOPPED`.
    void close() {
        closed = true;
        waiters.keySet().forEach(id -> fail(id, Refusal.STOPPED));
        List.copyOf(held).forEach(this::failHeld);
    }

    /// Records that raft appended or forwarded a proposal in `term`.
    ///
    /// @return false if no local client waits for it
    boolean onSubmitted(long id, long term) {
        var waiter = waiters.get(id);
        if (waiter != null) {
            waiter.term().setRelease(term);
            if (waiter.callback() instanceof TimedProposal<T> timed) {
                timed.onSubmitted();
            }
        }
        return waiter != null;
    }

    /// Reports that a request was applied, before its response, which may be delayed.
    public void onApplied(long id, long index, long startNanos, long endNanos) {
        var waiter = waiters.get(id);
        if (waiter != null && waiter.repetition() != null) {
            waiter.repetition().fenceTerm = 0;
        }
        if (waiter != null && waiter.callback() instanceof TimedProposal<T> timed) {
            timed.onApplied(index, startNanos, endNanos);
        }
    }

    /// Records that a request is about to be proposed with a fence.
    ///
    /// @return false if it is not one that may be proposed again
    boolean fence(long id, long term) {
        var waiter = waiters.get(id);
        if (waiter == null || waiter.repetition() == null) {
            return false;
        }
        waiter.repetition().fenceTerm = term;
        return true;
    }

    /// Records that any submitted request may be part of a snapshot, whose entries this member does not apply.
    void forgetFences() {
        for (var waiter : waiters.values()) {
            if (waiter.repetition() != null) {
                waiter.repetition().fenceTerm = 0;
            }
        }
    }

    /// Returns the proposals that can no longer be committed, in their original order, and marks them as not submitted.
    ///
    /// @param appliedTerm the term of an applied entry
    List<RaftLoop.Input.Propose> takeLost(long appliedTerm) {
        var lost = new ArrayList<RaftLoop.Input.Propose>();
        for (var waiter : waiters.values()) {
            var repetition = waiter.repetition();
            long fenceTerm = repetition == null ? 0 : repetition.fenceTerm;
            if (repetition != null
                    && fenceTerm != 0
                    && fenceTerm < appliedTerm
                    && !repetition.isCancelled.getAsBoolean()) {
                repetition.fenceTerm = 0;
                waiter.term().set(0);
                lost.add(repetition.proposal);
            }
        }
        lost.sort(Comparator.comparingLong(RaftLoop.Input.Propose::requestId));
        return lost;
    }

    /// Fails the proposals that were submitted before `term`. Their outcome is unknown, because a delayed message
    /// may still carry one to the new leader.
    ///
    /// @param onFailed called for each of them
    void abandonBefore(long term, Runnable onFailed) {
        waiters.forEach((id, waiter) -> {
            long submittedTerm = waiter.term().get();
            if (submittedTerm != 0 && submittedTerm < term) {
                onFailed.run();
                fail(id, Refusal.TIMED_OUT_LEADER_FAILED);
            }
        });
    }
}
