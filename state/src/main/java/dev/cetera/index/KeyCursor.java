package dev.cetera.index;

import java.io.IOException;
import java.util.Arrays;

/// Iterates over the keys of a range in order, each with its newest version at a revision. Confined to one thread at a
/// time. Its [IndexSnapshot] must stay retained.
public final class KeyCursor {
    /// The value of `skipAfter` for a cursor that also returns deleted keys.
    static final int ALL_KEYS = 0;

    private final IndexSnapshot snapshot;
    private final MergingCursor entries;
    private final byte[] first;
    private final EntryKey end;
    private final long at;
    private final int lastSub;
    private final int skipAfter;
    private boolean started;

    /// @param lastSub the last sub revision of `at` that it sees
    /// @param skipAfter the number of consecutive deleted keys after which it tries to skip ahead
    KeyCursor(
            IndexSnapshot snapshot,
            MergingCursor entries,
            byte[] first,
            byte[] end,
            long at,
            int lastSub,
            int skipAfter) {
        this.snapshot = snapshot;
        this.entries = entries;
        this.first = first;
        this.end = EntryKey.of(end);
        this.at = at;
        this.lastSub = lastSub;
        this.skipAfter = skipAfter;
    }

    /// Moves to the first or next key. Returns false at the end of the range.
    public boolean next() throws IOException {
        if (!started) {
            started = true;
            entries.seek(first);
        } else if (isInRange()) {
            skipKey();
        }
        for (int deleted = 0; isInRange(); ) {
            if (entries.version().isAfter(at, lastSub)) {
                entries.advance(entries.key(), at, lastSub);
            } else if (!entries.version().tombstone() || skipAfter == ALL_KEYS) {
                return true;
            } else if (++deleted % skipAfter != 0 || !skipDeletedPrefix()) {
                skipKey();
            }
        }
        return false;
    }

    /// Returns the current key, which the caller must not modify.
    public byte[] key() throws IOException {
        return entries.key().bytes();
    }

    public int keyLength() {
        return entries.key().length();
    }

    public KeyVersion version() {
        return entries.version();
    }

    private boolean isInRange() throws IOException {
        return entries.isValid() && entries.key().compare(end) < 0;
    }

    private void skipKey() throws IOException {
        var key = entries.key();
        entries.next();
        entries.advance(key, -1, 0);
    }

    /// Finds the shortest prefix of the current key under which no later key is live, and moves past it. A long stretch
    /// of deleted keys thus costs a few counts for each branching of its keys, not a scan.
    ///
    /// @return false if there is no such prefix
    private boolean skipDeletedPrefix() throws IOException {
        var key = key();
        int low = 0;
        int high = key.length + 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (snapshot.count(key, endOfPrefix(key, middle), at).keys() == 0) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        if (high > key.length) {
            return false;
        }
        entries.advance(EntryKey.of(endOfPrefix(key, high)), Long.MAX_VALUE, Integer.MAX_VALUE);
        return true;
    }

    /// Returns the first key after all those that share the first `length` bytes, but at most the end of the range.
    private byte[] endOfPrefix(byte[] key, int length) throws IOException {
        for (int i = length - 1; i >= 0; i--) {
            if (key[i] != (byte) 0xff) {
                var after = Arrays.copyOf(key, i + 1);
                after[i]++;
                return Arrays.compareUnsigned(after, end.bytes()) < 0 ? after : end.bytes();
            }
        }
        return end.bytes();
    }
}
