package dev.cetera.mvcc;

import dev.cetera.index.KeyCount;

/// The number and total length of some keys.
public record RangeSize(long keys, long keyBytes) {
    static RangeSize of(KeyCount count, int prefixBytes) {
        return new RangeSize(count.keys(), count.keyBytes() - count.keys() * prefixBytes);
    }
}
