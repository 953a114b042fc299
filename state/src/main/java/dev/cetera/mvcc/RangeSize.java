package dev.cetera.mvcc;

import dev.cetera.index.KeyCount;

/// The number and total length of some keys.
public record RangeSize(long keys, long keyBytes) {
    /// The key length that the cost of deleting one key covers.
    private static final long TYPICAL_KEY_BYTES = 96;

    static RangeSize of(KeyCount count, int prefixBytes) {
        return new RangeSize(count.keys(), count.keyBytes() - count.keys() * prefixBytes);
    }

    /// Returns the number of typical keys whose deletion needs as much memory. A deletion copies each key for the
    /// backend, the index and watchers.
    public long deletionCost() {
        return Math.max(keys, keyBytes / TYPICAL_KEY_BYTES);
    }
}
