package dev.cetera.heap;

import org.jspecify.annotations.Nullable;

/// The size of one pooled budget: its guarantee, plus what the other budgets leave of a [HeapPool], up to a maximum.
/// The budget's owner counts the usage. A share that is in no pool has its maximum size. Thread-safe.
public final class HeapShare {
    private final long guaranteedBytes;
    private final long maxBytes;
    private volatile @Nullable HeapPool pool;

    public HeapShare(long guaranteedBytes, long maxBytes) {
        this.guaranteedBytes = guaranteedBytes;
        this.maxBytes = maxBytes;
    }

    /// Returns a share that never borrows.
    public static HeapShare fixed(long bytes) {
        return new HeapShare(bytes, bytes);
    }

    public long guaranteedBytes() {
        return guaranteedBytes;
    }

    public long maxBytes() {
        return maxBytes;
    }

    /// Returns the current size. An owner that adds to its usage before it calls this cannot take the same
    /// bytes as a concurrent owner of another share.
    public long limitBytes() {
        var heapPool = pool;
        if (heapPool == null) {
            return maxBytes;
        }
        return guaranteedBytes + Math.min(maxBytes - guaranteedBytes, heapPool.availableTo(this));
    }

    /// Returns whether a usage is within the current size. Reads the pool only above the guarantee.
    public boolean allows(long usedBytes) {
        return usedBytes <= guaranteedBytes || usedBytes <= limitBytes();
    }

    void borrowFrom(HeapPool heapPool) {
        pool = heapPool;
    }
}
