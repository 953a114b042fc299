package dev.cetera.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Bounds the response bytes that clients have not received, whether they are in the heap, in direct memory or in the
/// kernel's socket buffers. Each connection counts its own in an [UnsentAccount].
///
/// A large response starts only with a [SendPermit]. Permits wait in the order of their arrival, except that the newest
/// is first after an eviction: the older ones are likely to stall too. Responses that cannot wait take the usage above
/// the limit, and the higher its [Level], the sooner a connection that does not read is evicted.
///
/// Thread-safe. Its lock is taken before that of an account, never after.
public final class UnsentBudget {
    /// The largest response that needs no permit.
    public static final int SMALL_BYTES = 16 << 10;

    /// What waiting calls may hold even if the heap pool is empty.
    private static final long MIN_WAITING_BYTES = 1 << 20;

    // The steps of [#nextJitterMillis]
    private static final int JITTER_STEPS = 5;
    private static final long JITTER_STEP_MILLIS = 500;

    /// The usage in relation to the limit.
    public enum Level {
        /// Only [preferred][UnsentAccount#isPreferred] permits are granted.
        FULL(2),
        /// No permits are granted, and the data in flight on a connection stops growing.
        OVERLOADED(3),
        CRITICAL(4),
        EXHAUSTED(6);

        private final int halves;

        Level(int halves) {
            this.halves = halves;
        }
    }

    private final long limitBytes;
    private final HeapShare waitingShare;
    private final RefusalLog refusals;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong waitingBytes = new AtomicLong();
    private final AtomicLong accountCount = new AtomicLong();
    private final AtomicBoolean serveScheduled = new AtomicBoolean();

    @GuardedBy("this")
    private final SequencedSet<SendPermit> preferredWaiters = new LinkedHashSet<>();

    @GuardedBy("this")
    private final SequencedSet<SendPermit> otherWaiters = new LinkedHashSet<>();

    @GuardedBy("this")
    private boolean newestFirst;

    /// The event loop that serves the waiters; null while there are none.
    private volatile @Nullable Executor servingLoop;

    /// @param waitingShare the heap of the calls that wait. They use half of it, and leave the rest to other clients
    public UnsentBudget(long limitBytes, HeapShare waitingShare, RefusalLog refusals) {
        this.limitBytes = limitBytes;
        this.waitingShare = waitingShare;
        this.refusals = refusals;
    }

    /// Makes the waiting calls borrow from a pool.
    public void attach(HeapPool pool) {
        pool.add(waitingShare, waitingBytes::get);
    }

    public long limitBytes() {
        return limitBytes;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    public boolean hasReached(Level level) {
        return usedBytes.get() >= limitBytes / 2 * level.halves;
    }

    public boolean hasWaiters() {
        return servingLoop != null;
    }

    public void recordRefusal() {
        refusals.recordRefusal(usedBytes.get(), limitBytes);
    }

    /// Returns the time that a new account adds to its stall timeout. Without it, connections that stalled together
    /// are evicted together, and the hundreds of responses that then start delay all other calls.
    long nextJitterMillis() {
        return accountCount.getAndIncrement() % JITTER_STEPS * JITTER_STEP_MILLIS;
    }

    /// Takes no lock, so an account may call it.
    void add(long deltaBytes) {
        usedBytes.addAndGet(deltaBytes);
        var loop = servingLoop;
        if (deltaBytes < 0 && loop != null && serveScheduled.compareAndSet(false, true)) {
            WaitQueue.execute(loop, this::serve);
        }
    }

    synchronized void onEviction() {
        newestFirst = hasWaiters();
        recordRefusal();
    }

    synchronized boolean tryAcquire(SendPermit permit) {
        boolean fits = permit.isPreferred()
                ? preferredWaiters.isEmpty() && !hasReached(Level.OVERLOADED)
                : !hasWaiters() && !hasReached(Level.FULL);
        return fits && permit.grant();
    }

    /// Queues a permit. If the waiters then need too much heap, the oldest are refused.
    synchronized void await(SendPermit permit) {
        (permit.isPreferred() ? preferredWaiters : otherWaiters).add(permit);
        waitingBytes.addAndGet(permit.waitingBytes());
        servingLoop = permit.loop();
        serve();
        long maxWaitingBytes = Math.max(MIN_WAITING_BYTES, waitingShare.limitBytes() / 2);
        while (waitingBytes.get() > maxWaitingBytes) {
            var oldest = (otherWaiters.isEmpty() ? preferredWaiters : otherWaiters).getFirst();
            remove(oldest);
            recordRefusal();
            oldest.endWait(false);
        }
    }

    synchronized void release(SendPermit permit) {
        remove(permit);
        permit.revoke();
    }

    private synchronized void serve() {
        serveScheduled.set(false);
        serve(preferredWaiters, Level.OVERLOADED);
        serve(otherWaiters, Level.FULL);
    }

    @GuardedBy("this")
    private void serve(SequencedSet<SendPermit> waiters, Level limit) {
        while (!waiters.isEmpty() && !hasReached(limit)) {
            var next = newestFirst ? waiters.getLast() : waiters.getFirst();
            remove(next);
            next.endWait(next.grant());
        }
    }

    @GuardedBy("this")
    private void remove(SendPermit permit) {
        if (preferredWaiters.remove(permit) || otherWaiters.remove(permit)) {
            waitingBytes.addAndGet(-permit.waitingBytes());
            if (preferredWaiters.isEmpty() && otherWaiters.isEmpty()) {
                servingLoop = null;
                newestFirst = false;
            }
        }
    }
}
