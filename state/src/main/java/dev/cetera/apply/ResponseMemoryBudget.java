package dev.cetera.apply;

import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import java.util.concurrent.atomic.AtomicLong;

/// Counts the heap that responses hold until they are sent: the keys of sorted ranges, or the chunks of the gateway.
/// The total never exceeds the budget, regardless of how many clients there are or how slowly they read. Thread-safe.
public final class ResponseMemoryBudget {
    /// The default size up to which a response needs no reservation; see [StateLimits#unreservedResponseBytes].
    public static final long UNRESERVED_BYTES = 256 * 1024;

    private final HeapShare heapShare;
    private final long unreservedBytes;
    private final AtomicLong reserved = new AtomicLong();

    public ResponseMemoryBudget(long bytes) {
        this(HeapShare.fixed(bytes), UNRESERVED_BYTES);
    }

    /// Creates a budget of the size of a share.
    ///
    /// @param unreservedBytes the size up to which a response needs no reservation
    public ResponseMemoryBudget(HeapShare heapShare, long unreservedBytes) {
        this.heapShare = heapShare;
        this.unreservedBytes = unreservedBytes;
    }

    /// Makes this budget borrow from a pool.
    public void attach(HeapPool pool) {
        pool.add(heapShare, reserved::get);
    }

    /// Reserves bytes until they are released with [#release]. Returns false if they are not available. Reserving
    /// 0 always succeeds.
    public boolean tryReserve(long bytes) {
        if (bytes == 0 || heapShare.allows(reserved.addAndGet(bytes))) {
            return true;
        }
        reserved.addAndGet(-bytes);
        return false;
    }

    public void release(long bytes) {
        reserved.addAndGet(-bytes);
    }

    /// Returns the size up to which a response needs no reservation.
    public long unreservedBytes() {
        return unreservedBytes;
    }

    /// Returns the number of bytes currently reserved.
    public long reservedBytes() {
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
