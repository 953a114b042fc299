package dev.cetera.heap;

/// Estimates how much heap an object occupies. Stateless.
public final class HeapSize {
    private static final long ARRAY_HEADER_BYTES = 16;

    /// The G1 region size that the launcher sets. An array of half a region or more occupies whole regions.
    private static final long REGION_BYTES = 1 << 20;

    private HeapSize() {}

    /// Returns the size of a byte array with `length` elements.
    public static long ofArray(long length) {
        long bytes = ARRAY_HEADER_BYTES + length;
        return bytes < REGION_BYTES / 2 ? bytes : Math.ceilDiv(bytes, REGION_BYTES) * REGION_BYTES;
    }
}
