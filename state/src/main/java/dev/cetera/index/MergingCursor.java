package dev.cetera.index;

import dev.cetera.scan.ScanMeter;
import java.io.IOException;
import java.util.List;

/// Iterates over the entries of several layers in index order.
final class MergingCursor extends EntryCursor {
    /// The number of entries that [#advance] steps over before it seeks.
    private static final int STEPS_BEFORE_SEEK = 8;

    /// Sorted by their current entries, with the exhausted ones last.
    private final LayerCursor[] cursors;

    MergingCursor(List<? extends Layer> layers) {
        this(layers, Long.MAX_VALUE);
    }

    /// @param revision see [Layer#cursor]
    MergingCursor(List<? extends Layer> layers, long revision) {
        cursors = new LayerCursor[layers.size()];
        for (int i = 0; i < cursors.length; i++) {
            cursors[i] = layers.get(i).cursor(revision);
        }
    }

    @Override
    void seek(byte[] target, long main, int sub) throws IOException {
        for (int i = cursors.length - 1; i >= 0; i--) {
            cursors[i].seek(target, main, sub);
            reorder(i);
        }
        moveToSmallest();
    }

    @Override
    void next() throws IOException {
        cursors[0].next();
        reorder(0);
        moveToSmallest();
    }

    /// Moves past all entries of the current key. Returns whether that took a search in any layer.
    boolean nextKey() throws IOException {
        var key = key();
        boolean hasSearched = false;
        do {
            hasSearched |= cursors[0].nextKey();
            reorder(0);
        } while (cursors[0].isOn(key));
        moveToSmallest();
        return hasSearched;
    }

    /// Like [#seek], but only moves forward, and is cheap for a short distance.
    void advance(EntryKey target, long main, int sub) throws IOException {
        while (isBefore(target, main, sub)) {
            var cursor = cursors[0];
            for (int steps = 0; cursor.isBefore(target, main, sub); steps++) {
                if (steps < STEPS_BEFORE_SEEK) {
                    cursor.next();
                } else {
                    cursor.seek(target.bytes(), main, sub);
                }
            }
            reorder(0);
            moveToSmallest();
        }
    }

    /// Returns whether the current entry is in a memtable.
    boolean isInMemory() {
        return cursors[0].isInMemory();
    }

    /// Omits the entries of all runs before a key. The current entry must be in a memtable, and stays current.
    void skipRunsTo(byte[] target) throws IOException {
        for (int i = cursors.length - 1; i > 0; i--) {
            if (!cursors[i].isInMemory()
                    && cursors[i].isBefore(EntryKey.of(target), Long.MAX_VALUE, Integer.MAX_VALUE)) {
                ScanMeter.charge(ScanMeter.LOOKUP);
                cursors[i].seek(target);
            }
            reorder(i);
        }
    }

    /// Moves the cursor at `from` to its place among the following ones, which are sorted.
    private void reorder(int from) throws IOException {
        var moved = cursors[from];
        int index = from;
        // The next cursor is tried first, because one layer often has many consecutive entries.
        for (int last = cursors.length - 1, probe = from + 1; index < last; probe = (index + last + 1) >>> 1) {
            if (precedes(cursors[probe], moved)) {
                index = probe;
            } else {
                last = probe - 1;
            }
        }
        if (index > from) {
            // For a few elements, a loop is faster than System.arraycopy.
            for (int i = from; i < index; i++) {
                cursors[i] = cursors[i + 1];
            }
            cursors[index] = moved;
        }
    }

    private static boolean precedes(EntryCursor a, EntryCursor b) throws IOException {
        return b.isValid() ? a.isBefore(b.key(), b.version().main(), b.version().sub()) : a.isValid();
    }

    private void moveToSmallest() {
        if (cursors.length > 0 && cursors[0].isValid()) {
            moveTo(cursors[0].key(), cursors[0].version());
        } else {
            invalidate();
        }
    }
}
