package dev.cetera.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.api.Refusal;
import dev.cetera.apply.ResponseMemoryBudget;
import dev.cetera.loop.TimeSource;
import dev.cetera.memory.RefusalLog;
import dev.cetera.mvcc.SpareMemory;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Grants memory to sorted ranges, in the order of their arrival. A sort takes further scans if it gets less than it
/// wants, so none is too large: a request is refused only when it has waited for too long. Thread-safe.
public final class SortMemory {
    /// One sort gets at most this fraction of the budget, so that a slow reader does not delay all others.
    private static final int SHARE_DIVISOR = 4;

    /// A sort within this fraction of a small response needs no reservation.
    private static final int UNRESERVED_DIVISOR = 16;

    /// Spare memory is granted while the whole budget's usage stays within this fraction.
    private static final int SPARE_DIVISOR = 8;

    /// The memory of one sort.
    ///
    /// @param release must be run when the memory is no longer used; idempotent
    public record Grant(long bytes, Runnable release) {}

    private record Waiter(long requestedBytes, long deadlineNanos, Callback<Grant> callback) {}

    private final ResponseMemoryBudget budget;
    private final long maxBytes;
    private final TimeSource time;
    private final long timeoutNanos;
    private final RefusalLog refusals;

    /// Until when a refusal counts as a waiter, because its caller may try again.
    private volatile long demandEndNanos;

    @GuardedBy("this")
    private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();

    /// Whether a thread is completing waiters. Their callbacks may release memory, which must not recurse.
    @GuardedBy("this")
    private boolean completing;

    @GuardedBy("this")
    private boolean closed;

    /// @param maxBytes the most that one sort gets, however large the budget is
    public SortMemory(ResponseMemoryBudget budget, long maxBytes, TimeSource time, long timeoutNanos) {
        this.budget = budget;
        this.maxBytes = maxBytes;
        this.time = time;
        this.demandEndNanos = time.nanos();
        this.timeoutNanos = timeoutNanos;
        this.refusals = new RefusalLog(
                "sorted ranges and lease keys for etcd members",
                "set a limit on ranges, read them in key order, ask a Cetera member for a lease's keys",
                time::nanos);
    }

    /// Returns the part of the budget in which lists may keep what they have scanned. It leaves the rest to sorts.
    public SpareMemory spare() {
        return new SpareMemory() {
            @Override
            public boolean tryReserve(long bytes) {
                return budget.reservedBytes() + bytes <= Math.min(maxBytes, budget.limitBytes() / SPARE_DIVISOR)
                        && budget.tryReserve(bytes);
            }

            @Override
            public void release(long bytes) {
                budget.release(bytes);
            }
        };
    }

    /// Returns a grant if that needs no wait, and otherwise null.
    public @Nullable Grant tryAcquire(long requestedBytes) {
        if (requestedBytes <= budget.unreservedBytes() / UNRESERVED_DIVISOR) {
            return new Grant(requestedBytes, () -> {});
        }
        synchronized (this) {
            return waiters.isEmpty() ? reserveCapped(requestedBytes) : null;
        }
    }

    /// Returns a grant for a response that must be built whole, or counts a refusal and returns null.
    public @Nullable Grant tryAcquireAll(long bytes) {
        if (bytes <= budget.unreservedBytes()) {
            return new Grant(bytes, () -> {});
        }
        var grant = reserve(bytes);
        if (grant == null) {
            demandEndNanos = time.nanos() + timeoutNanos;
            refusals.recordRefusal(budget.reservedBytes() + bytes, budget.limitBytes());
        }
        return grant;
    }

    private @Nullable Grant reserveCapped(long requestedBytes) {
        return reserve(Math.min(requestedBytes, Math.min(maxBytes, budget.limitBytes() / SHARE_DIVISOR)));
    }

    private @Nullable Grant reserve(long bytes) {
        if (!budget.tryReserve(bytes)) {
            return null;
        }
        var released = new AtomicBoolean();
        return new Grant(bytes, () -> {
            if (!released.getAndSet(true)) {
                budget.release(bytes);
                completeWaiters();
            }
        });
    }

    /// Completes the callback with a grant, or with [Refusal#ANSWER_TOO_LARGE] after the timeout.
    public void acquire(long requestedBytes, Callback<Grant> callback) {
        synchronized (this) {
            waiters.add(new Waiter(requestedBytes, time.nanos() + timeoutNanos, callback));
        }
        completeWaiters();
    }

    /// Completes the waiters that get memory or have timed out. Must also be called periodically, because other
    /// budgets return memory to the pool without notice.
    public void completeWaiters() {
        synchronized (this) {
            if (completing) {
                return;
            }
            completing = true;
        }
        for (var completion = nextCompletion(); completion != null; completion = nextCompletion()) {
            completion.run();
        }
    }

    /// Removes the first waiter if it can be completed. Otherwise returns null, which ends the serving.
    private synchronized @Nullable Runnable nextCompletion() {
        var first = waiters.peek();
        var completion = first == null ? null : completion(first);
        if (completion == null) {
            completing = false;
        } else {
            waiters.remove();
        }
        return completion;
    }

    @GuardedBy("this")
    private @Nullable Runnable completion(Waiter waiter) {
        if (closed) {
            return () -> waiter.callback.onError(Refusal.STOPPED);
        }
        var grant = reserveCapped(waiter.requestedBytes);
        if (grant != null) {
            return () -> waiter.callback.onSuccess(grant);
        }
        if (time.nanos() - waiter.deadlineNanos < 0) {
            return null;
        }
        return () -> {
            refusals.recordRefusal(budget.reservedBytes(), budget.limitBytes());
            waiter.callback.onError(Refusal.ANSWER_TOO_LARGE);
        };
    }

    /// Fails all current and future waiters with `STOPPED`.
    public void close() {
        synchronized (this) {
            closed = true;
        }
        completeWaiters();
    }

    public synchronized boolean hasWaiters() {
        return !waiters.isEmpty() || time.nanos() - demandEndNanos < 0;
    }

    public long limitBytes() {
        return budget.maxBytes();
    }

    public long usedBytes() {
        return budget.reservedBytes();
    }

    public long refusals() {
        return refusals.count();
    }
}
