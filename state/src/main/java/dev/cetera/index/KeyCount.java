package dev.cetera.index;

/// The number of live keys in a range, and their total length. Mutable only within this package, where it sums the
/// changes that entries make; such a partial sum may be negative.
///
/// Every range response has the number of keys in the range, whatever its limit. Each entry changes that number by 1, 0
/// or -1, and branches hold the sums, so a count follows two paths in each run. At a past revision it also reads the
/// blocks that have both older and newer entries.
public final class KeyCount {
    private long keys;
    private long keyBytes;

    KeyCount() {}

    public long keys() {
        return keys;
    }

    public long keyBytes() {
        return keyBytes;
    }

    void add(long keysDelta, long keyBytesDelta) {
        keys += keysDelta;
        keyBytes += keyBytesDelta;
    }
}
