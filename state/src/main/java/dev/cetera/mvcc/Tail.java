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

    /// The heap that a change takes besides its encoded key-value.
    private static final long CHANGE_OVERHEAD_BYTES = 64;

    private long[] mainRevisions = new long[MIN_CAPACITY];
    /// The sub revisions, shifted left past the tombstone flag.
    private int[] subRevisions = new int[MIN_CAPACITY];

    private KeyValue[] kvs = new KeyValue[MIN_CAPACITY];
    private int size;

    void add(long main, long sub, boolean tombstone, KeyValue kv) {
        if (size == mainRevisions.length) {
            reallocate(0, size * 2);
        }
        mainRevisions[size] = main;
        subRevisions[size] = (int) sub << 1 | (tombstone ? 1 : 0);
        kvs[size] = kv;
        size++;
    }

    Slice slice() {
        return new Slice(mainRevisions, subRevisions, kvs, size);
    }

    /// Drops the changes that are committed to the backend.
    ///
    /// @param committedRevision the last committed main revision
    /// @return whether any change was dropped
    boolean trim(long committedRevision) {
        if (size == 0 || mainRevisions[0] > committedRevision) {
            return false;
        }
        var first = lowerBound(mainRevisions, size, committedRevision + 1);
        reallocate(first, Math.max(MIN_CAPACITY, (size - first) * 2));
        return true;
    }

    /// Drops the changes from a main revision on, which no published slice may have.
    void truncate(long main) {
        size = lowerBound(mainRevisions, size, main);
    }

    private void reallocate(int first, int capacity) {
        // The range may extend beyond the array, in which case the copy is padded.
        mainRevisions = Arrays.copyOfRange(mainRevisions, first, first + capacity);
        subRevisions = Arrays.copyOfRange(subRevisions, first, first + capacity);
        kvs = Arrays.copyOfRange(kvs, first, first + capacity);
        size -= first;
    }

    /// Returns the position of the first element whose main revision is at least `main`.
    private static int lowerBound(long[] mainRevisions, int size, long main) {
        // Fast path: most revisions have one change, so the position usually follows from the revision.
        var guess = size == 0 ? 0 : Math.clamp(main - mainRevisions[0], 0, size - 1);
        if (size > 0 && mainRevisions[guess] == main && (guess == 0 || mainRevisions[guess - 1] < main)) {
            return guess;
        }
        var low = 0;
        var high = size;
        while (low < high) {
            var middle = (low + high) >>> 1;
            if (mainRevisions[middle] < main) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /// A point-in-time snapshot of the tail. Immutable.
    static final class Slice {
        static final Slice EMPTY = new Tail().slice();

        private final long[] mainRevisions;
        private final int[] subRevisions;
        private final KeyValue[] kvs;
        private final int size;

        private Slice(long[] mainRevisions, int[] subRevisions, KeyValue[] kvs, int size) {
            this.mainRevisions = mainRevisions;
            this.subRevisions = subRevisions;
            this.kvs = kvs;
            this.size = size;
        }

        int size() {
            return size;
        }

        /// Returns the estimated heap that this slice retains and a newer one does not. That includes the changes
        /// that were appended to its arrays later.
        long heapBytesNotIn(Slice newer) {
            long sum = 0;
            for (int i = 0; i < kvs.length && mainRevisions[i] < newer.firstMain(); i++) {
                var kv = kvs[i];
                if (kv == null) {
                    break;
                }
                sum += CHANGE_OVERHEAD_BYTES + kv.encoded().length;
            }
            return sum;
        }

        /// Returns the first main revision in the tail. All earlier ones are in the backend.
        long firstMain() {
            return size == 0 ? Long.MAX_VALUE : mainRevisions[0];
        }

        /// Returns the position of the first change at or after a main revision, or [#size] if there is none.
        int position(long main) {
            return lowerBound(mainRevisions, size, main);
        }

        long main(int position) {
            return mainRevisions[position];
        }

        int sub(int position) {
            return subRevisions[position] >>> 1;
        }

        boolean isTombstone(int position) {
            return (subRevisions[position] & 1) != 0;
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
            long index = first + sub - sub(first);
            return index < size && mainRevisions[(int) index] == main && sub((int) index) == sub
                    ? kvs[(int) index]
                    : null;
        }
    }
}
