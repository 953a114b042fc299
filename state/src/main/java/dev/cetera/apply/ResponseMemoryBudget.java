package dev.cetera.apply;

import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import java.util.concurrent.atomic.AtomicLong;

/// Counts the heap that responses hold until they are sent: the keys of sorted ranges, or the chunks of the gateway.
/// The total never exceeds the budget, regardless of how many clients there are or how slowly they read. Thread-safe.
public final class ResponseMemoryBudget {
    /// The default size up to which a response needs no reservation; see [StateLimits#freeAnswerBytes].
    public static final long FREE_BYTES = 256 * 1024;

    private final HeapShare heapShare;
    private final long freeBytes;
    private final AtomicLong reserved = new AtomicLong();

    public ResponseMemoryBudget(long bytes) {
        this(HeapShare.fixed(bytes), FREE_BYTES);
    }

    /// Creates a budget of the size of a share.
    ///
    /// @param freeBytes the size up to which a response needs no reservation
    public ResponseMemoryBudget(HeapShare heapShare, long freeBytes) {
        this.heapShare = heapShare;
        this.freeBytes = freeBytes;
    }

    /// Makes this budget borrow from a pool.
    public void join(HeapPool pool) {
        pool.add(heapShare, reserved::get);
    }

    /// Reserves bytes until they are released with [#giveBack]. Returns false if they are not available. Reserving
    /// 0 always succeeds.
    public boolean tryTake(long some) {
        if (some == 0 || heapShare.allows(reserved.addAndGet(some))) {
            return true;
        }
        reserved.addAndGet(-some);
        return false;
    }

    public void giveBack(long some) {
        reserved.addAndGet(-some);
    }

    /// Returns the size up to which a response needs no reservation.
    public long freeBytes() {
        return freeBytes;
    }

    /// Returns the number of bytes currently reserved.
    public long taken() {
        return reserved.get();
    }

    /// Returns the current size, which depends on what other budgets have borrowed.
    public long limitBytes() {
        return heapShare.limitBytes();
    }

    public long maxBytes() {
        return heapShare.maxBytes();
    }
}
