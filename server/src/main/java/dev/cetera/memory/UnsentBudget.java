package dev.cetera.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Bounds the response bytes that clients have not received, whether they are in the heap, in direct memory or in the
/// kernel's socket buffers. Each connection counts its own in an [UnsentAccount].
///
/// Each large message and each chunk needs a [SendPermit]. Permits wait by the [Pace] of their clients, and the queues
/// take turns. A queue serves its oldest and its newest waiter alternately, so that none starves, and a burst does not
/// delay a call that follows it.
///
/// Faster clients get permits up to a higher usage, so that they do not wait for slower ones.
///
/// Thread-safe. Its lock is taken before that of an account, never after.
public final class UnsentBudget {
    /// The largest response that needs no permit.
    public static final int SMALL_BYTES = 16 << 10;

    /// What the calls with permits may hold even if the heap pool is empty.
    private static final long MIN_CALL_BYTES = 1 << 20;

    /// How a client reads. A faster one gets permits up to a higher usage, so that it does not wait for slower
    /// ones.
    public enum Pace {
        /// It has received too little to show that it reads.
        UNKNOWN(1.5),
        SLOW(1),
        /// It is slow, and its next chunk is a large value. Such a turn is long, and must not delay the short
        /// ones.
        SLOW_LARGE(0.75),
        /// It looks slow because of unread streams, which may wait for this call. They must not share its
        /// limit.
        BESIDE_STREAMS(1.5),
        FAST(2);

        private final double usageFactor;

        Pace(double usageFactor) {
            this.usageFactor = usageFactor;
        }
    }

    private static final class PermitQueue {
        final SequencedSet<SendPermit> permits = new LinkedHashSet<>();
        boolean newestIsNext;
    }

    private final long limitBytes;
    private final HeapShare chunkShare;
    private final HeapShare callShare;
    private final RefusalLog refusals;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong chunkBytes = new AtomicLong();
    private final AtomicLong callBytes = new AtomicLong();
    private final AtomicInteger waiterCount = new AtomicInteger();
    private final AtomicBoolean serveScheduled = new AtomicBoolean();

    private final List<BooleanSupplier> viewDemands = new CopyOnWriteArrayList<>();

    /// The queue that was served last is last.
    @GuardedBy("this")
    private final SequencedMap<Pace, PermitQueue> queues = new LinkedHashMap<>();

    /// @param chunkShare the heap of the chunks. If other budgets take it, the limit falls to a quarter
    /// @param callShare the heap of the calls that wait or stream. They leave half of it to other clients
    public UnsentBudget(long limitBytes, HeapShare chunkShare, HeapShare callShare, RefusalLog refusals) {
        this.limitBytes = limitBytes;
        this.chunkShare = chunkShare;
        this.callShare = callShare;
        this.refusals = refusals;
        for (var pace : Pace.values()) {
            queues.put(pace, new PermitQueue());
        }
    }

    /// Makes the chunks and the calls borrow from a pool.
    public void attach(HeapPool pool) {
        pool.add(chunkShare, chunkBytes::get);
        pool.add(callShare, callBytes::get);
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    /// Returns the part of the usage that is held for a socket, such as chunks.
    public long chunkBytes() {
        return chunkBytes.get();
    }

    public int waiterCount() {
        return waiterCount.get();
    }

    /// Returns whether so little is in use that producers need not keep their chunks small.
    public boolean isMostlyFree() {
        return usedBytes.get() < limitBytes / 4;
    }

    public boolean isFullFor(Pace pace) {
        long bytes = (long) (usedBytes.get() / pace.usageFactor);
        return bytes >= limitBytes || (bytes >= limitBytes / 4 && !chunkShare.allows(bytes));
    }

    /// Returns whether other clients need what a stalled one holds.
    public boolean isContended() {
        return waiterCount() > 0 || isFullFor(Pace.UNKNOWN) || !allowsCalls(2 * callBytes.get());
    }

    /// Adds a condition for [UnsentAccount#areViewsNeeded]. It is called on event loops, and must not block.
    public void addViewDemand(BooleanSupplier isNeeded) {
        viewDemands.add(isNeeded);
    }

    boolean areViewsNeeded() {
        return viewDemands.stream().anyMatch(BooleanSupplier::getAsBoolean);
    }

    /// Returns whether responses that cannot wait have taken the usage far beyond what permits allow.
    boolean isExhausted() {
        return usedBytes.get() / 3 >= limitBytes;
    }

    public RefusalLog refusals() {
        return refusals;
    }

    public void recordRefusal() {
        refusals.recordRefusal(usedBytes.get(), limitBytes);
    }

    /// Takes no lock, so an account may call it.
    void add(long deltaBytes, long deltaChunkBytes, UnsentAccount.Scheduler scheduler) {
        usedBytes.addAndGet(deltaBytes);
        chunkBytes.addAndGet(deltaChunkBytes);
        if (deltaBytes < 0 && waiterCount() > 0 && serveScheduled.compareAndSet(false, true)) {
            scheduler.schedule(this::serve, 0);
        }
    }

    /// Grants or queues a permit. If the calls then need too much heap, the oldest that wait are refused.
    synchronized void request(SendPermit permit) {
        callBytes.addAndGet(permit.heapBytes());
        var pace = permit.account.paceFor(permit);
        boolean isFirst = waiters(pace).isEmpty() && !isFullFor(pace);
        boolean fitsHeap = permit.kind != SendPermit.Kind.STREAM || allowsCalls(callBytes.get());
        if ((isFirst && fitsHeap) || permit.account.hasReserved(permit)) {
            permit.grant();
            return;
        }
        waiters(pace).add(permit);
        waiterCount.incrementAndGet();
        while (permit.heapBytes() > 0 && !allowsCalls(callBytes.get())) {
            recordRefusal();
            oldestWaitingCall().close();
        }
        serve(); // the usage may have fallen before the permit was counted
    }

    private boolean allowsCalls(long bytes) {
        return bytes <= MIN_CALL_BYTES || callShare.allows(2 * bytes);
    }

    private SendPermit oldestWaitingCall() {
        return Stream.of(Pace.values())
                .flatMap(pace -> waiters(pace).stream())
                .filter(permit -> permit.heapBytes() > 0)
                .findFirst()
                .orElseThrow();
    }

    private synchronized SequencedSet<SendPermit> waiters(Pace pace) {
        return Objects.requireNonNull(queues.get(pace)).permits;
    }

    synchronized void remove(SendPermit permit) {
        callBytes.addAndGet(-permit.heapBytes());
        if (waiterCount() > 0 && queues.values().stream().anyMatch(queue -> queue.permits.remove(permit))) {
            waiterCount.decrementAndGet();
        }
    }

    private synchronized void serve() {
        serveScheduled.set(false);
        for (var pace = nextPace(); pace != null; pace = nextPace()) {
            var queue = Objects.requireNonNull(queues.get(pace));
            queues.putLast(pace, queue);
            var permit = queue.newestIsNext ? queue.permits.removeLast() : queue.permits.removeFirst();
            queue.newestIsNext = !queue.newestIsNext;
            waiterCount.decrementAndGet();
            permit.grant();
        }
    }

    /// While faster clients wait too, slower ones share their limit. Otherwise they would never get a turn.
    private synchronized @Nullable Pace nextPace() {
        var waiting = queues.keySet().stream()
                .filter(pace -> !waiters(pace).isEmpty())
                .toList();
        boolean isShared = waiting.stream().anyMatch(pace -> pace != Pace.BESIDE_STREAMS && !isFullFor(pace));
        return waiting.stream()
                .filter(pace -> isShared || !isFullFor(pace))
                .findFirst()
                .orElse(null);
    }
}
