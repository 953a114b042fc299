package dev.cetera.apply;

import dev.cetera.heap.HeapSize;
import dev.cetera.schema.KeyValue;
import java.util.concurrent.atomic.AtomicLong;

/// Limits the heap used by responses that are built in full: sorted ranges, and the reads of transactions and deletes.
/// Their total never exceeds the budget, regardless of how many clients there are or how slowly they read; a response
/// that does not fit is not built. Thread-safe.
public final class ResponseMemoryBudget {
    /// An answer of up to so many bytes needs none of it, as a rule; see [StateLimits#freeAnswerBytes].
    public static final long FREE_BYTES = 256 * 1024;

    /// Taken at a time, since all who make answers meet here.
    private static final long STEP_BYTES = 64 * 1024;

    /// Of one answer: a message can't be longer than an int tells, and has more in it than key-values.
    private static final long MOST_BYTES = Integer.MAX_VALUE - (64L << 20);

    /// What the heap needs for a key-value beside its bytes.
    private static final long OBJECT_BYTES = 32;

    private final long bytes;
    private final long freeBytes;
    private final AtomicLong taken = new AtomicLong();

    public ResponseMemoryBudget(long bytes) {
        this(bytes, FREE_BYTES);
    }

    private ResponseMemoryBudget(long bytes, long freeBytes) {
        this.bytes = bytes;
        this.freeBytes = freeBytes;
    }

    /// A share of what the JVM may use.
    public static ResponseMemoryBudget ofHeap(double share) {
        return ofHeap(share, FREE_BYTES);
    }

    /// As above.
    ///
    /// @param freeBytes of an answer that needs none of it
    static ResponseMemoryBudget ofHeap(double share, long freeBytes) {
        return new ResponseMemoryBudget((long) (Runtime.getRuntime().maxMemory() * share), freeBytes);
    }

    /// Takes so many bytes until they are given back. False when they are not there; nothing can always be had.
    public boolean tryTake(long some) {
        if (some == 0 || taken.addAndGet(some) <= bytes) {
            return true;
        }
        taken.addAndGet(-some);
        return false;
    }

    public void giveBack(long some) {
        taken.addAndGet(-some);
    }

    /// An answer of up to so many bytes needs none of it.
    public long freeBytes() {
        return freeBytes;
    }

    /// Bytes that were taken and not given back.
    public long taken() {
        return taken.get();
    }

    /// For one answer.
    ///
    /// @param copies how often its bytes are there when it is sent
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

        /// Takes what one more key-value needs. False when that is not there, and from then on.
        boolean admits(KeyValue kv) {
            long more = bytes(kv);
            if (!exceeded && used + more > allowed) {
                long step = Math.max(STEP_BYTES, used + more - allowed);
                // A long response counts in full, or many that barely exceed the free size would escape the budget.
                exceeded = used + more > MOST_BYTES || !tryTake((isLong() ? step : freeBytes + step) * copies);
                allowed += exceeded ? 0 : step;
            }
            used += exceeded ? 0 : more;
            return !exceeded;
        }

        /// A key-value is not needed after all.
        void drops(KeyValue kv) {
            used -= bytes(kv);
        }

        /// For another attempt at the same answer.
        Reservation again() {
            used = 0;
            exceeded = false;
            return this;
        }

        /// Whether the answer can't be made.
        boolean isExceeded() {
            return exceeded;
        }

        /// Whether it is so long that it takes of what all share.
        public boolean isLong() {
            return allowed > freeBytes;
        }

        /// The answer is gone.
        @Override
        public void close() {
            giveBack(isLong() ? allowed * copies : 0);
            allowed = freeBytes;
        }
    }
}
