package dev.cetera.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The reservations that wait for a [MemoryBudget]. They are admitted in the order of their arrival, except that small
/// ones may pass large ones, and that one which waits for its own connection holds up no other. The callers bound
/// their number.
///
/// The queue is served when the budget's usage falls. It is also polled, because the pool does not report what other
/// budgets return. While it does not move, it evicts stalled reservations, and in the end refuses its waiters.
/// For a while after an eviction the newest waiter is first: the older ones are likely to stall too, and each would
/// delay it again.
///
/// Thread-safe. Its lock is taken before that of an account, never after.
final class WaitQueue {
    /// The time without an admission after which all waiters are refused, unless requests are still arriving.
    static final long GIVE_UP_NANOS = TimeUnit.SECONDS.toNanos(30);

    /// The time without an admission, and without progress of an admitted request, after which the queue is blocked.
    static final long BLOCKED_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final long NEWEST_FIRST_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long POLL_MILLIS = 100;

    private record Waiter(
            Reservation reservation, long bytes, ScheduledExecutorService loop, Reservation.WaitListener listener) {}

    private final MemoryBudget budget;
    private final AtomicBoolean serveScheduled = new AtomicBoolean();

    @GuardedBy("this")
    private ArrayDeque<Waiter> waiters = new ArrayDeque<>();

    @GuardedBy("this")
    private long lastProgressNanos;

    @GuardedBy("this")
    private boolean polling;

    /// The time of the last eviction, or null.
    private volatile @Nullable Long lastEvictionNanos;

    /// The event loop that serves the queue; null while the queue is empty.
    private volatile @Nullable ScheduledExecutorService servingLoop;

    WaitQueue(MemoryBudget budget) {
        this.budget = budget;
    }

    boolean isEmpty() {
        return servingLoop == null;
    }

    synchronized int size() {
        return waiters.size();
    }

    synchronized void add(
            Reservation reservation, long bytes, ScheduledExecutorService loop, Reservation.WaitListener listener) {
        if (waiters.isEmpty()) {
            lastProgressNanos = budget.now();
            servingLoop = loop;
        }
        waiters.add(new Waiter(reservation, bytes, loop, listener));
        if (!polling) {
            polling = true;
            var _ = loop.schedule(this::poll, POLL_MILLIS, TimeUnit.MILLISECONDS);
        }
        wake();
    }

    void onEviction(long nowNanos) {
        lastEvictionNanos = nowNanos;
    }

    /// Has the queue served soon. Takes no lock, so an account may call it.
    void wake() {
        var loop = servingLoop;
        if (loop != null && serveScheduled.compareAndSet(false, true)) {
            execute(loop, this::serve);
        }
    }

    private static void execute(Executor loop, Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException _) {
            // The event loops are stopping, and have closed their connections.
        }
    }

    private synchronized void serve() {
        serveScheduled.set(false);
        var remaining = new ArrayDeque<Waiter>();
        long minBlockedBytes = Long.MAX_VALUE;
        var evictedAtNanos = lastEvictionNanos;
        boolean newestFirst = evictedAtNanos != null && budget.now() - evictedAtNanos < NEWEST_FIRST_NANOS;
        var stillWaiting = newestFirst ? remaining.reversed() : remaining;
        for (var waiter : newestFirst ? waiters.reversed() : waiters) {
            if (waiter.reservation().isReleased()) {
                finish(waiter, false);
            } else if (waiter.bytes() >= minBlockedBytes) {
                stillWaiting.addLast(waiter);
            } else if (waiter.reservation().tryAdmit(waiter.bytes())) {
                lastProgressNanos = budget.now();
                finish(waiter, true);
            } else {
                stillWaiting.addLast(waiter);
                if (budget.waitsForOtherConnections(waiter.bytes())) {
                    minBlockedBytes = Math.min(waiter.bytes(), MemoryBudget.SMALL_BYTES + 1);
                }
            }
        }
        waiters = remaining;
        if (remaining.isEmpty()) {
            servingLoop = null;
        }
    }

    /// A waiter whose client has given up counts as refused too.
    private void finish(Waiter waiter, boolean admitted) {
        if (!admitted && waiter.reservation().isReleased()) {
            budget.recordAbandonedWait();
        } else if (!admitted) {
            budget.recordRefusal();
        }
        execute(waiter.loop(), () -> waiter.listener().onWaitEnded(admitted));
    }

    private synchronized void poll() {
        serve();
        long stuckNanos = waiters.isEmpty() ? 0 : budget.now() - lastProgressNanos;
        long idleNanos = stuckNanos >= BLOCKED_NANOS ? budget.maxIdleNanos() : -1;
        if (stuckNanos >= GIVE_UP_NANOS && idleNanos < 0) {
            waiters.forEach(waiter -> finish(waiter, false));
            waiters.clear();
            servingLoop = null;
        } else if (idleNanos >= BLOCKED_NANOS) {
            waiters.forEach(waiter -> execute(waiter.loop(), waiter.listener()::onQueueBlocked));
            if (stuckNanos >= StallClock.SEND_STALL_NANOS) {
                budget.evictStalled();
            }
        }
        var loop = servingLoop;
        polling = loop != null;
        if (loop != null) {
            var _ = loop.schedule(this::poll, POLL_MILLIS, TimeUnit.MILLISECONDS);
        }
    }
}
