package dev.cetera.apply;

import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import dev.cetera.heap.HeapSize;
import dev.cetera.schema.KeyValue;
import java.util.concurrent.atomic.AtomicLong;

/// Limits the heap used by responses that are built in full: sorted ranges, and the reads of transactions and deletes.
/// Their total never exceeds the budget, regardless of how many clients there are or how slowly they read; a response
/// that does not fit is not built. Thread-safe.
public final class ResponseMemoryBudget {
    /// The default size up to which a response needs no reservation; see [StateLimits#freeAnswerBytes].
    public static final long FREE_BYTES = 256 * 1024;

    /// The minimum reservation increment, which limits contention on the shared counter.
    private static final long STEP_BYTES = 64 * 1024;

    /// The maximum size of one response: a protobuf message is limited to 2 GiB and contains more than the key-values.
    private static final long MAX_RESPONSE_BYTES = Integer.MAX_VALUE - (64L << 20);

    /// The heap overhead of a key-value, excluding its bytes.
    private static final long OBJECT_BYTES = 32;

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

    /// Creates an empty reservation for one response.
    ///
    /// @param copies how many copies of the response's bytes exist while it is sent
    public Reservation share(int copies) {
        return new Reservation(copies);
    }

    /// The memory reserved for one response as it grows. Confined to the thread that builds the response, then to
    /// the one that sends it.
    public final class Reservation implements AutoCloseable {
        private final int copies;
        private long used;
        private long allowed = freeBytes;
        private boolean exceeded;

        private Reservation(int copies) {
            this.copies = copies;
        }

        private static long bytes(KeyValue kv) {
            return OBJECT_BYTES + HeapSize.ofArray(kv.encoded().length);
        }

        /// Reserves memory for one more key-value. Returns false if that fails, and for all later calls.
        boolean admits(KeyValue kv) {
            long size = bytes(kv);
            if (!exceeded && used + size > allowed) {
                long step = Math.max(STEP_BYTES, used + size - allowed);
                // A large response counts in full; otherwise many that barely exceed the free size would bypass the
                // budget.
                exceeded = used + size > MAX_RESPONSE_BYTES || !tryTake((isLong() ? step : freeBytes + step) * copies);
                allowed += exceeded ? 0 : step;
            }
            used += exceeded ? 0 : size;
            return !exceeded;
        }

        /// Stops counting a key-value that was dropped from the response.
        void discard(KeyValue kv) {
            used -= bytes(kv);
        }

        /// Resets the usage for another attempt at the same response, keeping the reserved memory.
        Reservation reset() {
            used = 0;
            exceeded = false;
            return this;
        }

        /// Returns whether the response did not fit.
        boolean isExceeded() {
            return exceeded;
        }

        /// Returns whether the response is large enough to use the shared budget.
        public boolean isLong() {
            return allowed > freeBytes;
        }

        /// Releases the reserved memory.
        @Override
        public void close() {
            giveBack(isLong() ? allowed * copies : 0);
            allowed = freeBytes;
        }
    }
}
