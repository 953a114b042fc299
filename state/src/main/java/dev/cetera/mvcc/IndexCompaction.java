package dev.cetera.mvcc;

import java.util.ArrayList;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Walks the index and removes the revisions that a compaction made inaccessible. This only frees memory, because reads
/// reject compacted revisions independently. Confined to the applier, which processes a few keys at a time.
final class IndexCompaction {
    private final KeyIndex index;
    private long revision;
    /// The first key not yet visited, or null if the walk is complete.
    private byte @Nullable [] next;

    IndexCompaction(KeyIndex index) {
        this.index = index;
    }

    /// Restarts the walk, which also covers the keys that the previous walk had not reached.
    void begin(long compactRevision) {
        revision = compactRevision;
        next = new byte[0];
    }

    boolean isDone() {
        return next == null;
    }

    /// Visits up to `keys` keys. Returns whether the index changed.
    boolean step(int keys) {
        if (next == null) {
            return false;
        }
        record Change(byte[] key, @Nullable KeyVersion rest) {}
        var changes = new ArrayList<Change>();
        var last = new byte[1][];
        var seen = new int[1];
        index.peek().walk(next, null, (key, newest) -> {
            var rest = newest.compacted(revision);
            if (rest != newest) {
                changes.add(new Change(key, rest));
            }
            last[0] = key;
            return ++seen[0] < keys;
        });
        next = seen[0] < keys ? null : Arrays.copyOf(last[0], last[0].length + 1);
        for (var change : changes) {
            if (change.rest == null) {
                index.remove(change.key);
            } else {
                index.put(change.key, change.rest);
            }
        }
        return !changes.isEmpty();
    }
}
