package dev.cetera.mvcc;

import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The changes that are applied but may not be committed to the backend yet, in revision order. Confined to the
/// applier; the [Slice]s that it returns are immutable and can be read from any thread.
///
/// Slices share their arrays with the tail and with each other: appending writes only beyond the size of every slice,
/// and trimming copies the remainder to new arrays.
final class Tail {
    private static final int MIN_CAPACITY = 64;

    private long[] mains = new long[MIN_CAPACITY];
    /// The sub revisions, shifted left past the tombstone flag.
    private int[] subs = new int[MIN_CAPACITY];

    private KeyValue[] kvs = new KeyValue[MIN_CAPACITY];
    private int size;

    void add(long main, long sub, boolean tombstone, KeyValue kv) {
        if (size == mains.length) {
            move(0, size * 2);
        }
        mains[size] = main;
        subs[size] = (int) sub << 1 | (tombstone ? 1 : 0);
        kvs[size] = kv;
        size++;
    }

    Slice slice() {
        return new Slice(mains, subs, kvs, size);
    }

    /// Drops the changes that are committed to the backend.
    ///
    /// @param committed the last committed main revision
    /// @return whether any change was dropped
    boolean trim(long committed) {
        if (size == 0 || mains[0] > committed) {
            return false;
        }
        var first = firstFrom(mains, size, committed + 1);
        move(first, Math.max(MIN_CAPACITY, (size - first) * 2));
        return true;
    }

    /// Drops the changes from a main revision on, which no published slice may have.
    void truncate(long main) {
        size = firstFrom(mains, size, main);
    }

    private void move(int first, int capacity) {
        // The range may extend beyond the array, in which case the copy is padded.
        mains = Arrays.copyOfRange(mains, first, first + capacity);
        subs = Arrays.copyOfRange(subs, first, first + capacity);
        kvs = Arrays.copyOfRange(kvs, first, first + capacity);
        size -= first;
    }

    /// Returns the position of the first element whose main revision is at least `main`.
    private static int firstFrom(long[] mains, int size, long main) {
        // Fast path: most revisions have one change, so the position usually follows from the revision.
        var guess = size == 0 ? 0 : Math.clamp(main - mains[0], 0, size - 1);
        if (size > 0 && mains[guess] == main && (guess == 0 || mains[guess - 1] < main)) {
            return guess;
        }
        var low = 0;
        var high = size;
        while (low < high) {
            var middle = (low + high) >>> 1;
            if (mains[middle] < main) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /// A point-in-time snapshot of the tail. Immutable.
    static final class Slice {
        private final long[] mains;
        private final int[] subs;
        private final KeyValue[] kvs;
        private final int size;

        private Slice(long[] mains, int[] subs, KeyValue[] kvs, int size) {
            this.mains = mains;
            this.subs = subs;
            this.kvs = kvs;
            this.size = size;
        }

        int size() {
            return size;
        }

        /// Returns the first main revision in the tail. All earlier ones are in the backend.
        long firstMain() {
            return size == 0 ? Long.MAX_VALUE : mains[0];
        }

        /// Returns the position of the first change at or after a main revision, or [#size] if there is none.
        int position(long main) {
            return firstFrom(mains, size, main);
        }

        long main(int position) {
            return mains[position];
        }

        int sub(int position) {
            return subs[position] >>> 1;
        }

        boolean isTombstone(int position) {
            return (subs[position] & 1) != 0;
        }

        /// Returns the key-value at a position. For a tombstone, this is the form sent in a watch event.
        KeyValue kv(int position) {
            return kvs[position];
        }

        /// Returns the change's key in the bucket `key`.
        byte[] revisionKey(int position) {
            return isTombstone(position)
                    ? Revision.tombstoneKey(main(position), sub(position))
                    : Revision.putKey(main(position), sub(position));
        }

        /// Returns the change at a revision, or null if it is not in this slice.
        @Nullable
        KeyValue find(long main, long sub) {
            // The tail holds the last sub revisions of a main revision without gaps: all, except in a spilled
            // transaction.
            int first = position(main);
            if (first == size || sub < sub(first)) {
                return null;
            }
            long at = first + sub - sub(first);
            return at < size && mains[(int) at] == main && sub((int) at) == sub ? kvs[(int) at] : null;
        }
    }
}
