package dev.cetera.watch;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The keys that a watch covers, in unsigned byte order: a single key, a half-open interval, or all keys from a given
/// key on. Immutable, with value equality.
public final class KeyRange implements Comparable<KeyRange> {
    private static final byte[] FIRST_KEY = {0};
    private static final byte[] NO_END = {};
    private static final byte[] OPEN_END = {0};

    private final byte[] from;
    /// The exclusive end; null if there is none.
    private final byte @Nullable [] to;
    private final boolean single;

    private KeyRange(byte[] from, byte @Nullable [] to, boolean single) {
        this.from = from;
        this.to = to;
        this.single = single;
    }

    /// Creates a range from request fields. An empty key means the smallest possible key, an empty `rangeEnd` means
    /// the single key, and a `rangeEnd` of one zero byte means all keys from `key` on.
    public static KeyRange of(byte[] key, byte[] rangeEnd) {
        var from = key.length == 0 ? FIRST_KEY : key;
        if (rangeEnd.length == 0) {
            return new KeyRange(from, null, true);
        }
        boolean isUnbounded = rangeEnd.length == 1 && rangeEnd[0] == 0;
        return new KeyRange(from, isUnbounded ? null : rangeEnd, false);
    }

    static KeyRange single(byte[] key) {
        return new KeyRange(key, null, true);
    }

    /// Returns the first key, in request format.
    public byte[] key() {
        return from;
    }

    /// Returns the range end, in request format.
    public byte[] rangeEnd() {
        return single ? NO_END : to == null ? OPEN_END : to;
    }

    /// Returns whether the range contains no keys.
    public boolean isEmpty() {
        return to != null && Arrays.compareUnsigned(from, to) >= 0;
    }

    public boolean contains(byte[] key) {
        if (single) {
            return Arrays.equals(from, key);
        }
        return Arrays.compareUnsigned(from, key) <= 0 && isBeforeEnd(key, to);
    }

    boolean isSingle() {
        return single;
    }

    byte[] from() {
        return from;
    }

    byte @Nullable [] to() {
        return to;
    }

    /// Returns whether `key` is before `end`. A null `end` is after all keys.
    static boolean isBeforeEnd(byte[] key, byte @Nullable [] end) {
        return end == null || Arrays.compareUnsigned(key, end) < 0;
    }

    /// Orders by the first key, then by the end. Hash maps rely on it to stay fast if clients choose colliding keys.
    @Override
    public int compareTo(KeyRange other) {
        int order = Arrays.compareUnsigned(from, other.from);
        if (order != 0 || single != other.single) {
            return order != 0 ? order : Boolean.compare(other.single, single);
        }
        return to == null || other.to == null
                ? Boolean.compare(to == null, other.to == null)
                : Arrays.compareUnsigned(to, other.to);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof KeyRange that
                && single == that.single
                && Arrays.equals(from, that.from)
                && Arrays.equals(to, that.to);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(from) + Arrays.hashCode(to);
    }
}
