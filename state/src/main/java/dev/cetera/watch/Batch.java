package dev.cetera.watch;

import dev.cetera.mvcc.Changes;
import java.util.List;

/// All changes of one revision, in order of execution. Immutable, except for the cached encodings of its changes.
final class Batch {
    private final long revision;
    private final List<Change> changes;
    private final long heapBytes;

    Batch(Changes changes) {
        this.revision = changes.revision();
        var events = changes.events();
        var converted = new Change[events.size()];
        long sum = 64;
        for (int i = 0; i < converted.length; i++) {
            converted[i] = new Change(events.get(i));
            sum += converted[i].heapBytes();
        }
        this.changes = List.of(converted);
        this.heapBytes = sum;
    }

    long revision() {
        return revision;
    }

    List<Change> changes() {
        return changes;
    }

    /// Returns the estimated heap size retained by this batch.
    long heapBytes() {
        return heapBytes;
    }
}
