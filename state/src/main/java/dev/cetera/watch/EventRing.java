package dev.cetera.watch;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.mvcc.Changes;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/// The changes of the most recent revisions, bounded by count and by size. The newest batch is always kept, regardless
/// of its size.
///
/// The applier appends and any thread may read; neither blocks. Revisions are consecutive, so revision r is in slot r
/// mod size, and a reader checks the revision of the batch in that slot to see whether r is still present.
public final class EventRing {
    /// Holds a few seconds of a busy member's changes. The byte limit below bounds the heap if they are large.
    private static final int DEFAULT_REVISIONS = 8192;

    private static final long DEFAULT_BYTES = HeapPlan.CURRENT.bytes(Budget.EVENT_RING);

    private final AtomicReferenceArray<@Nullable Batch> slots;
    private final int mask;
    private final long maxBytes;

    // State confined to the appending thread
    private long bytes;
    /// The lowest revision in the ring; `newest + 1` if it is empty.
    private long oldestRevision;

    /// The highest revision appended. Written after its slot, so a reader that sees it finds that batch or a later
    /// one in the slot.
    private volatile long newestRevision;

    /// Creates a ring with the default limits.
    ///
    /// @param revision the store's current revision; the first batch is the next one
    public EventRing(long revision) {
        this(DEFAULT_REVISIONS, DEFAULT_BYTES, revision);
    }

    /// Creates a ring with the given limits.
    ///
    /// @param size the maximum number of revisions, a power of two
    /// @param maxBytes the maximum heap size of their changes
    /// @param revision the store's current revision; the first batch is the next one
    public EventRing(int size, long maxBytes, long revision) {
        if (size <= 0 || Integer.bitCount(size) != 1) {
            throw new IllegalArgumentException("ring size " + size + " is not a power of two");
        }
        this.slots = new AtomicReferenceArray<>(size);
        this.mask = size - 1;
        this.maxBytes = maxBytes;
        this.newestRevision = revision;
        this.oldestRevision = revision + 1;
    }

    /// Appends the changes of the next revision. The revision must already be visible in the store, and must not
    /// have been reported to any client yet.
    ///
    /// @throws IllegalStateException if the revision is not the next one
    public void append(Changes changes) {
        var batch = new Batch(changes);
        long revision = batch.revision();
        if (revision != newestRevision + 1) {
            throw new IllegalStateException(
                    "revision " + revision + " cannot follow " + newestRevision + " in the event ring");
        }
        if (revision - oldestRevision > mask) {
            dropOldest();
        }
        bytes += batch.heapBytes();
        slots.setRelease(slot(revision), batch);
        while (bytes > maxBytes && oldestRevision < revision) {
            dropOldest();
        }
        newestRevision = revision;
    }

    /// Drops the revisions that no watcher needs, but keeps a sixteenth of the ring's size, because watches often
    /// start slightly in the past. Must be called on the appending thread.
    ///
    /// @param firstNeeded the first revision that is still needed
    public void trim(long firstNeeded) {
        long first = Math.min(firstNeeded - 1 - (mask >> 4), newestRevision);
        while (oldestRevision < first) {
            dropOldest();
        }
    }

    /// Empties the ring and continues after `revision`. The revisions up to there are only in the store.
    public void reset(long revision) {
        while (oldestRevision <= newestRevision) {
            dropOldest();
        }
        oldestRevision = revision + 1;
        newestRevision = revision;
    }

    public long newestRevision() {
        return newestRevision;
    }

    /// Returns the batch of a revision, or null if it was dropped or has not been appended yet.
    @Nullable
    Batch get(long revision) {
        var batch = slots.getAcquire(slot(revision));
        return batch != null && batch.revision() == revision ? batch : null;
    }

    private void dropOldest() {
        var dropped = slots.getPlain(slot(oldestRevision));
        if (dropped == null) {
            throw new IllegalStateException("the event ring has lost revision " + oldestRevision);
        }
        bytes -= dropped.heapBytes();
        slots.setRelease(slot(oldestRevision), null);
        oldestRevision++;
    }

    private int slot(long revision) {
        return (int) (revision & mask);
    }
}
