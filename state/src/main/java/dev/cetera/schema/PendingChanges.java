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
    private final List<Change> openChanges = new ArrayList<>();
    private long openBytes;

    private final Object lock = new Object();

    @GuardedBy("lock")
    private List<Change> endedChanges = new ArrayList<>();

    @GuardedBy("lock")
    private long endedBytes;

    /// The size of the batches that are being committed, which are still in memory.
    @GuardedBy("lock")
    private long committingBytes;

    @GuardedBy("lock")
    private long index;

    PendingChanges(long index) {
        this.index = index;
    }

    void add(Change change) {
        openChanges.add(change);
        openBytes += change.bytes();
    }

    void endEntry(long newIndex) {
        synchronized (lock) {
            if (newIndex < index) {
                throw new IllegalStateException("consistent index would decrease from " + index + " to " + newIndex);
            }
            endedChanges.addAll(openChanges);
            endedBytes += openBytes;
            index = newIndex;
        }
        openChanges.clear();
        openBytes = 0;
    }

    /// Removes and returns the changes of the open entry.
    List<Change> takeOpen() {
        var changes = List.copyOf(openChanges);
        openChanges.clear();
        openBytes = 0;
        return changes;
    }

    Batch take() {
        synchronized (lock) {
            var batch = new Batch(endedChanges, endedBytes, index);
            endedChanges = new ArrayList<>();
            committingBytes += endedBytes;
            endedBytes = 0;
            return batch;
        }
    }

    /// Records that a batch from [#take] is committed.
    void onCommitted(Batch batch) {
        synchronized (lock) {
            committingBytes -= batch.bytes;
        }
    }

    /// Discards all changes, after the file was replaced by one that contains the entries up to `newIndex`.
    void reset(long newIndex) {
        synchronized (lock) {
            endedChanges = new ArrayList<>();
            endedBytes = 0;
            committingBytes = 0;
            index = newIndex;
        }
        openChanges.clear();
        openBytes = 0;
    }

    /// Undoes a [#take] whose batch could not be written.
    void putBack(Batch batch) {
        synchronized (lock) {
            batch.changes.addAll(endedChanges);
            endedChanges = batch.changes;
            endedBytes += batch.bytes;
            committingBytes -= batch.bytes;
        }
    }

    long index() {
        synchronized (lock) {
            return index;
        }
    }

    int count() {
        synchronized (lock) {
            return endedChanges.size();
        }
    }

    /// Returns the size of all uncommitted changes, excluding the open entry.
    long bytes() {
        synchronized (lock) {
            return endedBytes + committingBytes;
        }
    }
}
