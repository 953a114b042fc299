package dev.cetera.heap;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/// The memory that the pooled budgets of one member or proxy borrow beyond their guarantees, first come, first served.
///
/// The pool keeps no count of its own. It reads the usage of each budget, so borrowed memory is returned as soon as
/// that usage falls. Thread-safe.
public final class HeapPool {
    private final long limitBytes;
    private final List<Borrower> borrowers = new CopyOnWriteArrayList<>();

    private record Borrower(HeapShare share, LongSupplier usedBytes) {
        long borrowedBytes() {
            return Math.max(0, Math.min(usedBytes.getAsLong(), share.maxBytes()) - share.guaranteedBytes());
        }
    }

    public HeapPool(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /// Makes a share borrow from this pool.
    ///
    /// @param usedBytes the usage of the share's budget; must be thread-safe, and must not wait for I/O or
    ///     call another budget
    public void add(HeapShare share, LongSupplier usedBytes) {
        borrowers.add(new Borrower(share, usedBytes));
        share.borrowFrom(this);
    }

    public long limitBytes() {
        return limitBytes;
    }

    public long usedBytes() {
        return borrowers.stream().mapToLong(Borrower::borrowedBytes).sum();
    }

    /// Returns what the other shares have not borrowed.
    @SuppressWarnings("ReferenceEquality") // a share is identified by its identity
    long availableTo(HeapShare share) {
        long available = limitBytes;
        for (var borrower : borrowers) {
            available -= borrower.share() == share ? 0 : borrower.borrowedBytes();
        }
        return Math.max(0, available);
    }
}
