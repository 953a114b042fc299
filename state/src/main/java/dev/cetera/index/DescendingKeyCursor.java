package dev.cetera.index;

import dev.cetera.scan.ScanMeter;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Iterates backward over the keys of a range that are live at a revision. Confined to one thread at a time. Its
/// [IndexSnapshot] must stay retained.
public final class DescendingKeyCursor {
    private final IndexSnapshot snapshot;

    /// Newest first.
    private final List<Layer> layers;

    /// For each layer, the last key that has not been visited.
    private final LayerCursor[] cursors;

    /// For each layer, whether its cursor is on the key being visited.
    private final boolean[] onKey;

    private final EntryKey first;
    private final byte[] end;
    private final long revision;
    private final int lastSub;
    private final int skipThreshold;
    private boolean started;
    private EntryKey currentKey = EntryKey.EMPTY;
    private @Nullable KeyVersion version;

    /// See [KeyCursor] for the arguments.
    DescendingKeyCursor(
            IndexSnapshot snapshot,
            List<Layer> layers,
            byte[] first,
            byte[] end,
            long revision,
            int lastSub,
            int skipThreshold) {
        this.snapshot = snapshot;
        this.layers = layers;
        this.cursors =
                layers.stream().map(layer -> layer.cursor(Long.MAX_VALUE)).toArray(LayerCursor[]::new);
        this.onKey = new boolean[cursors.length];
        this.first = EntryKey.of(first);
        this.end = end;
        this.revision = revision;
        this.lastSub = lastSub;
        this.skipThreshold = skipThreshold;
    }

    /// Moves to the last or previous key. Returns false at the start of the range.
    public boolean next() throws IOException {
        if (!started) {
            started = true;
            seekBefore(end);
        }
        for (int deletedCount = 1; ; deletedCount++) {
            ScanMeter.charge(1);
            var key = lastKey();
            if (key == null || key.compare(first) < 0) {
                return false;
            }
            version = visit(key);
            if (version != null && !version.tombstone()) {
                currentKey = key;
                return true;
            }
            if (deletedCount % skipThreshold == 0) {
                skipDeletedPrefix(key.bytes());
            }
        }
    }

    /// Returns the current key, which the caller must not modify.
    public byte[] key() throws IOException {
        return currentKey.bytes();
    }

    public KeyVersion version() {
        return Objects.requireNonNull(version);
    }

    private void seekBefore(byte[] key) throws IOException {
        for (var cursor : cursors) {
            cursor.seekBefore(key);
        }
    }

    /// Returns the greatest key of any cursor, or null if all are exhausted, and marks the cursors that are on it.
    private @Nullable EntryKey lastKey() throws IOException {
        EntryKey last = null;
        for (int i = 0; i < cursors.length; i++) {
            int order = !cursors[i].isValid()
                    ? -1
                    : last == null ? 1 : cursors[i].key().compare(last);
            if (order > 0) {
                last = cursors[i].key();
                Arrays.fill(onKey, 0, i, false);
            }
            onKey[i] = order >= 0;
        }
        return last;
    }

    /// Moves the marked cursors past their key, and returns its version at the revision, or null if it has none.
    private @Nullable KeyVersion visit(EntryKey key) throws IOException {
        KeyVersion visible = null;
        for (int i = 0; i < cursors.length; i++) {
            if (onKey[i]) {
                if (visible == null) {
                    var newest = cursors[i].version();
                    visible = newest.isAfter(revision, lastSub)
                            ? layers.get(i).floor(key.bytes(), revision, lastSub)
                            : newest;
                }
                cursors[i].previousKey();
            }
        }
        return visible;
    }

    /// Finds the shortest prefix of a key under which no earlier key is live, and moves before it.
    private void skipDeletedPrefix(byte[] key) throws IOException {
        int low = 0;
        int high = key.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (snapshot.count(startOfPrefix(key, middle), key, revision).keys() == 0) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        seekBefore(startOfPrefix(key, high));
    }

    /// Returns the first `length` bytes of a key, but at least the start of the range.
    private byte[] startOfPrefix(byte[] key, int length) throws IOException {
        var prefix = Arrays.copyOf(key, length);
        return Arrays.compareUnsigned(prefix, first.bytes()) > 0 ? prefix : first.bytes();
    }
}
