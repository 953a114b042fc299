package dev.cetera.index;

/// The number of live keys in a range, and their total length. Mutable only within this package, where it sums the
/// changes that entries make; such a partial sum may be negative.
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
