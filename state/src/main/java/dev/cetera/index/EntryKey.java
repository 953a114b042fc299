package dev.cetera.index;

import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The key of an entry, as cursors and writers hold it. Of a long key in a [Run], only the first bytes are in memory.
/// The rest is read from the file whenever those do not suffice, so the run must stay open. Immutable.
final class EntryKey {
    static final EntryKey EMPTY = of(new byte[0]);

    /// Reads a stored key, which starts with the bytes of the `EntryKey`.
    @FunctionalInterface
    interface Source {
        byte[] read() throws IOException;
    }

    private final byte[] head;
    private final int length;

    /// Null if the head is the whole key.
    private final @Nullable Source source;

    EntryKey(byte[] head, int length, @Nullable Source source) {
        this.head = head;
        this.length = length;
        this.source = source;
    }

    /// Wraps a key, which must not be modified afterward.
    static EntryKey of(byte[] key) {
        return new EntryKey(key, key.length, null);
    }

    int length() {
        return length;
    }

    /// Returns the whole key, which the caller must not modify.
    byte[] bytes() throws IOException {
        if (source == null) {
            return head;
        }
        var stored = source.read();
        return stored.length == length ? stored : Arrays.copyOf(stored, length);
    }

    /// Returns this key with all its bytes in memory.
    EntryKey loaded() throws IOException {
        return source == null ? this : of(bytes());
    }

    /// Returns the first bytes of this key.
    EntryKey prefix(int bytes) {
        return bytes <= head.length ? of(Arrays.copyOf(head, bytes)) : new EntryKey(head, bytes, source);
    }

    int compare(EntryKey other) throws IOException {
        return canCompareHeads(other)
                ? Arrays.compareUnsigned(head, other.head)
                : Arrays.compareUnsigned(bytes(), other.bytes());
    }

    boolean isSameAs(EntryKey other) throws IOException {
        return length == other.length
                && ((source == null && other.source == null) ? Arrays.equals(head, other.head) : compare(other) == 0);
    }

    /// Returns the length of the common prefix.
    int commonPrefix(EntryKey other) throws IOException {
        int mismatch =
                canCompareHeads(other) ? Arrays.mismatch(head, other.head) : Arrays.mismatch(bytes(), other.bytes());
        return mismatch < 0 ? length : mismatch;
    }

    /// Returns whether the heads differ first where the keys do.
    private boolean canCompareHeads(EntryKey other) {
        if (source == null && other.source == null) {
            return true;
        }
        int mismatch = Arrays.mismatch(head, other.head);
        return mismatch >= 0 && isLoadedAt(mismatch) && other.isLoadedAt(mismatch);
    }

    private boolean isLoadedAt(int position) {
        return source == null || position < head.length;
    }
}
