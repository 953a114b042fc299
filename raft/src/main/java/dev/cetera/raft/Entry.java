package dev.cetera.raft;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A raft log entry. Immutable: `data` is not copied and must not be modified afterwards.
///
/// @param term the term of the leader that created the entry, at least 1
/// @param index the position in the log, at least 1
public record Entry(long term, long index, EntryType type, byte[] data) {
    public static final byte[] NO_DATA = new byte[0];

    public Entry {
        if (term < 1 || index < 1) {
            throw new IllegalArgumentException("entry at term " + term + ", index " + index);
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Entry(long thatTerm, long thatIndex, EntryType thatType, byte[] thatData)
                && term == thatTerm
                && index == thatIndex
                && type == thatType
                && Arrays.equals(data, thatData);
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(index) + Long.hashCode(term);
    }

    @Override
    public String toString() {
        return term + "/" + index + " " + type + " (" + data.length + " bytes)";
    }
}
