package dev.cetera.mvcc;

import dev.cetera.heap.HeapSize;
import org.jspecify.annotations.Nullable;

/// Estimates the heap usage of the parts of the [KeyIndex]. Stateless.
public final class IndexSize {
    /// A key's slots in its leaf, and its share of the nodes.
    private static final long SLOT_BYTES = 24;

    private static final long FIRST_REVISION_BYTES = 24;
    private static final long LATER_REVISION_BYTES = 56;

    private IndexSize() {}

    /// Returns the maximum growth caused by a put of a key with this length.
    public static long ofPut(int keyLength) {
        return ofKey(keyLength) + LATER_REVISION_BYTES;
    }

    /// A key counts twice, because deleting it makes copies for the backend and for watchers, and deletes must remain
    /// possible when the index is full.
    private static long ofKey(int length) {
        return SLOT_BYTES + HeapSize.ofArray(length) + length;
    }

    /// A branch retains a separator even after the key itself has been removed.
    static long ofSeparator(byte[] key) {
        return HeapSize.ofArray(key.length);
    }

    /// Returns the size of a key with its history.
    ///
    /// A key that was deleted at exactly the compact revision counts as 0. Its tombstone remains until a later
    /// revision is compacted, and a full index would reject the write that creates such a revision. These keys all
    /// belong to a single revision.
    static long of(byte[] key, @Nullable KeyVersion newest) {
        if (newest == null || (newest.isTombstone() && newest.older() == null)) {
            return 0;
        }
        return ofKey(key.length)
                + (newest instanceof KeyVersion.Later
                        ? LATER_REVISION_BYTES * (newest.depth() + 1)
                        : FIRST_REVISION_BYTES);
    }
}
