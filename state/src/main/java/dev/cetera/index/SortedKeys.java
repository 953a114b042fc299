package dev.cetera.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/// The sorted keys of one node of the [MemTable]. Immutable, so copies of a node share them.
///
/// A binary search over the keys themselves would cause a cache miss at each step. The eight bytes after the common
/// prefix of each key are therefore stored contiguously as numbers, which decide most comparisons:
///
/// ```
/// /registry/pods/a, /registry/pods/b, /registry/secrets/c    common prefix: 10 bytes
/// "pods/a\0\0",     "pods/b\0\0",     "secrets/"             heads
/// ```
final class SortedKeys {
    static final SortedKeys NONE = new SortedKeys(new byte[][] {});

    private static final VarHandle EIGHT_BYTES =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final byte[][] keys;
    /// The length of the prefix that all keys share.
    private final int prefixLength;
    /// The eight bytes after the common prefix of each key, padded with zeros. They ascend as unsigned numbers.
    private final long[] heads;

    private SortedKeys(byte[][] keys) {
        this(keys, commonPrefixLength(keys));
    }

    private SortedKeys(byte[][] keys, int prefixLength) {
        this(keys, prefixLength, heads(keys, prefixLength));
    }

    private SortedKeys(byte[][] keys, int prefixLength, long[] heads) {
        this.keys = keys;
        this.prefixLength = prefixLength;
        this.heads = heads;
    }

    static SortedKeys of(byte[] key) {
        return new SortedKeys(new byte[][] {key});
    }

    int size() {
        return keys.length;
    }

    byte[] get(int i) {
        return keys[i];
    }

    /// Like [Arrays#binarySearch]: returns the position, or the complement of the insertion point.
    int search(byte[] key) {
        var head = head(key, prefixLength);
        var low = 0;
        var high = keys.length - 1;
        while (low <= high) {
            var middle = (low + high) >>> 1;
            var order = Long.compareUnsigned(heads[middle], head);
            if (order == 0) {
                order = Arrays.compareUnsigned(keys[middle], key);
            }
            if (order == 0) {
                return middle;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        // The heads give the insertion point only if the key has the common prefix.
        var prefixOrder = prefixLength == 0 ? 0 : compareToPrefix(key);
        return prefixOrder == 0 ? ~low : prefixOrder < 0 ? ~0 : ~keys.length;
    }

    /// Compares a key with the common prefix: negative if it sorts before all keys with that prefix, positive if after.
    private int compareToPrefix(byte[] key) {
        return Arrays.compareUnsigned(key, 0, Math.min(prefixLength, key.length), keys[0], 0, prefixLength);
    }

    /// Returns a copy with one key inserted.
    ///
    /// @param index the insertion point, from [#search]
    SortedKeys withKey(int index, byte[] key) {
        var newKeys = copyInserting(keys, index, key);
        var newPrefixLength = index > 0 && index < keys.length ? prefixLength : commonPrefixLength(newKeys);
        if (newPrefixLength != prefixLength) {
            return new SortedKeys(newKeys, newPrefixLength);
        }
        var newHeads = Arrays.copyOf(heads, newKeys.length);
        System.arraycopy(heads, index, newHeads, index + 1, heads.length - index);
        newHeads[index] = head(key, prefixLength);
        return new SortedKeys(newKeys, prefixLength, newHeads);
    }

    /// Returns the keys at the positions `[first, end)`.
    SortedKeys slice(int first, int end) {
        return new SortedKeys(Arrays.copyOfRange(keys, first, end));
    }

    private static byte[][] copyInserting(byte[][] array, int index, byte[] key) {
        var grown = Arrays.copyOf(array, array.length + 1);
        System.arraycopy(array, index, grown, index + 1, array.length - index);
        grown[index] = key;
        return grown;
    }

    /// Returns the length of the common prefix. The keys are sorted, so the first and the last determine it.
    private static int commonPrefixLength(byte[][] keys) {
        if (keys.length == 0) {
            return 0;
        }
        var first = keys[0];
        var mismatchIndex = Arrays.mismatch(first, keys[keys.length - 1]);
        return mismatchIndex < 0 ? first.length : mismatchIndex;
    }

    private static long[] heads(byte[][] keys, int prefixLength) {
        var heads = new long[keys.length];
        for (var i = 0; i < heads.length; i++) {
            heads[i] = head(keys[i], prefixLength);
        }
        return heads;
    }

    private static long head(byte[] key, int from) {
        if (key.length - from >= Long.BYTES) {
            return (long) EIGHT_BYTES.get(key, from);
        }
        var head = 0L;
        for (var i = from; i < key.length; i++) {
            head |= (key[i] & 0xffL) << (56 - 8 * (i - from));
        }
        return head;
    }
}
