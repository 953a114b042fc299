package dev.cetera.schema;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;

/// The ordered changes that are not yet committed to the backend. The applier adds changes to the open entry, which no
/// other thread sees. Ending the entry moves them, with its index, to a list that the committer drains. The committer
/// therefore always takes whole entries, and neither thread waits longer than the handover of a list.
final class PendingChanges {
    /// The changes of one or more complete entries, and the index of the last one.
    record Batch(List<Change> changes, long bytes, long index) {}

    // State confined to the applier
    private final List<Change> open = new ArrayList<>();
    private long openBytes;

    private final Object lock = new Object();

    @GuardedBy("lock")
    private List<Change> ended = new ArrayList<>();

    @GuardedBy("lock")
    private long endedBytes;

    /// The size of the batches that are being committed, which are still in memory.
    @GuardedBy("lock")
    private long takenBytes;

    @GuardedBy("lock")
    private long index;

    PendingChanges(long index) {
        this.index = index;
    }

    void add(Change change) {
        open.add(change);
        openBytes += change.bytes();
    }

    void end(long newIndex) {
        synchronized (lock) {
            if (newIndex < index) {
                throw new IllegalStateException("consistent index would decrease from " + index + " to " + newIndex);
            }
            ended.addAll(open);
            endedBytes += openBytes;
            index = newIndex;
        }
        open.clear();
        openBytes = 0;
    }

    /// Removes and returns the changes of the open entry.
    List<Change> takeOpen() {
        var taken = List.copyOf(open);
        open.clear();
        openBytes = 0;
        return taken;
    }

    Batch take() {
        synchronized (lock) {
            var batch = new Batch(ended, endedBytes, index);
            ended = new ArrayList<>();
            takenBytes += endedBytes;
            endedBytes = 0;
            return batch;
        }
    }

    /// Records that a batch from [#take] is committed.
    void written(Batch batch) {
        synchronized (lock) {
            takenBytes -= batch.bytes;
        }
    }

    /// Discards all changes, after the file was replaced by one that contains the entries up to `newIndex`.
    void restart(long newIndex) {
        synchronized (lock) {
            ended = new ArrayList<>();
            endedBytes = 0;
            takenBytes = 0;
            index = newIndex;
        }
        open.clear();
        openBytes = 0;
    }

    /// Undoes a [#take] whose batch could not be written.
    void putBack(Batch batch) {
        synchronized (lock) {
            batch.changes.addAll(ended);
            ended = batch.changes;
            endedBytes += batch.bytes;
            takenBytes -= batch.bytes;
        }
    }

    long index() {
        synchronized (lock) {
            return index;
        }
    }

    int count() {
        synchronized (lock) {
            return ended.size();
        }
    }

    /// Returns the size of all uncommitted changes, excluding the open entry.
    long bytes() {
        synchronized (lock) {
            return endedBytes + takenBytes;
        }
    }
}
