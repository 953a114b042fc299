package dev.cetera.mvcc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.index.KeyVersion;
import dev.cetera.scan.ScanAbortedException;
import dev.cetera.scan.ScanMeter;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// What a long reader holds of the store: a backend snapshot and, if it reads keys, a view with its index. [ReadPins]
/// evicts a pin that holds too much, so the reader may use these only within [#read].
///
/// Every reader whose duration a client or a peer controls has a pin. A range or a revision drops its tail when that is
/// committed, and continues on a newer snapshot, unless a compaction has passed its revision. On the same condition a
/// range moves to the latest index between two chunks, and seeks to its last key there.
///
/// Thread-safe. Closing and evicting never wait: a read in progress is aborted at its next unit of work, and releases
/// the resources. Reads of records must be sequential.
public final class ReadPin implements AutoCloseable {
    static final int MAX_PRIORITY = 2;

    public enum Kind {
        RANGE("a range"),
        TRANSACTION("a read-only transaction or a count"),
        HASH("a hash"),
        DOWNLOAD("a snapshot download"),
        TRANSFER("a snapshot transfer"),
        REVISION("a large revision for a watcher"),
        HISTORY("compacted history for watchers");

        final String description;

        Kind(String description) {
            this.description = description;
        }

        /// Readers of a lower priority are evicted first, because repeating them costs less.
        int priority() {
            return switch (this) {
                case RANGE, TRANSACTION, HASH -> 0;
                case TRANSFER, REVISION, HISTORY -> 1;
                case DOWNLOAD -> MAX_PRIORITY;
            };
        }
    }

    /// @param view its index is retained, and it reads from the snapshot
    record Resources(Snapshot snapshot, @Nullable View view) {}

    final Kind kind;
    private final Store store;

    /// The oldest revision whose records the reader needs.
    private final long oldestRevision;

    /// The last revision in the tail.
    private final long tailRevision;

    // Written under the lock
    private volatile @Nullable Resources resources;
    private volatile boolean closed;
    private volatile @Nullable String evictionReason;
    private volatile boolean tailDropRequested;

    /// Reads from the snapshot. Confined to the read in progress, or guarded by the lock if there is none.
    private @Nullable RecordReader records;

    @GuardedBy("this")
    private int activeReads;

    @GuardedBy("this")
    private Runnable onRelease = () -> {};

    @GuardedBy("this")
    private @Nullable Consumer<View> onIndexChange;

    @GuardedBy("this")
    private boolean indexChangeRequested;

    /// Takes ownership of the snapshot, and of one reference to the view's index.
    ReadPin(Store store, Kind kind, Snapshot snapshot, @Nullable View view, long oldestRevision) {
        this.store = store;
        this.kind = kind;
        this.oldestRevision = oldestRevision;
        this.tailRevision = view == null ? 0 : view.revision();
        this.resources = new Resources(snapshot, view == null ? null : view.on(snapshot));
    }

    /// Runs a read that uses the resources.
    ///
    /// @throws ScanAbortedException if the pin is closed or evicted, before or during the read
    public <T extends @Nullable Object> T read(ScanMeter.Read<T> read) throws IOException {
        synchronized (this) {
            requireOpen();
            activeReads++;
        }
        try {
            return ScanMeter.run(_ -> onWork(), read);
        } finally {
            synchronized (this) {
                if (--activeReads == 0 && tailDropRequested) {
                    dropTail();
                }
                changeIndexIfIdle();
            }
            releaseIfUnused();
        }
    }

    private void onWork() {
        requireOpen();
        // A range reaches the snapshot only through readRecord, so that it can change between two records.
        if (tailDropRequested && kind == Kind.RANGE) {
            dropTail();
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new ScanAbortedException(Objects.requireNonNullElse(evictionReason, "the reader is closed"));
        }
    }

    // Methods for a read in progress

    Snapshot snapshot() {
        return Objects.requireNonNull(resources).snapshot;
    }

    View view() {
        return Objects.requireNonNull(Objects.requireNonNull(resources).view);
    }

    /// Reads a record that the snapshot or the tail must have.
    KeyValue readRecord(KeyVersion version) throws IOException {
        ScanMeter.chargeRecord(version.bytes());
        if (records == null) {
            records = new RecordReader(store, view(), oldestRevision, snapshot());
        }
        try {
            return records.readUnmetered(version);
        } catch (RecordReader.StaleViewException _) {
            throw store.verifier().missing(version.main(), version.sub());
        }
    }

    // Methods for any thread

    /// Sets the action that drops the reader's own references to the resources. No read runs during or after it.
    synchronized void onRelease(Runnable action) {
        onRelease = action;
    }

    /// Returns the resources for accounting, or null if the pin is closed.
    @Nullable
    Resources resources() {
        return closed ? null : resources;
    }

    /// Lets the reader continue on a newer snapshot without its tail, if that has been committed since.
    ///
    /// @return whether that is left to the read in progress, for the first time
    synchronized boolean requestTailDrop(long committedRevision) {
        if (closed
                || tailDropRequested
                || (kind != Kind.RANGE && kind != Kind.REVISION)
                || view().tail().size() == 0
                || tailRevision > committedRevision
                || !isUncompacted()) {
            return false;
        }
        tailDropRequested = true;
        if (activeReads == 0) {
            dropTail();
        }
        return tailDropRequested;
    }

    private synchronized void dropTail() {
        tailDropRequested = false;
        var newer = store.snapshot();
        // A compaction is published before it removes any record, so this check must follow the snapshot.
        if (isUncompacted()) {
            snapshot().close();
            records = null;
            resources = new Resources(newer, view().withoutTail().on(newer));
        } else {
            newer.close();
        }
    }

    /// Declares that the reader can continue on a newer index. The action gets a view with that index, and must drop
    /// all references to the old one. No read runs during it.
    synchronized void onIndexChange(Consumer<View> action) {
        onIndexChange = action;
    }

    /// Moves the reader to the latest index, unless a compaction has passed its revision.
    ///
    /// @return whether that is left to the read in progress, for the first time
    synchronized boolean requestIndexChange() {
        boolean wasRequested = indexChangeRequested;
        indexChangeRequested = onIndexChange != null && !closed && isUncompacted();
        changeIndexIfIdle();
        return indexChangeRequested && !wasRequested;
    }

    private synchronized void changeIndexIfIdle() {
        if (!indexChangeRequested || activeReads > 0 || closed) {
            return;
        }
        indexChangeRequested = false;
        var old = view().index();
        var latest = store.view();
        // A compaction is published before the index drops any version, so this check must follow the view.
        if (!latest.index().equals(old) && isUncompacted() && latest.index().retain()) {
            resources = new Resources(snapshot(), view().withIndexOf(latest));
            records = null;
            Objects.requireNonNull(onIndexChange).accept(view().withoutTail());
            old.release();
        }
    }

    private boolean isUncompacted() {
        return oldestRevision >= store.view().compactRevision() && view().isCurrent();
    }

    void evict(String reason) {
        evictionReason = reason;
        close();
    }

    /// Returns whether the reader itself has closed the pin.
    boolean isClosedByReader() {
        return closed && evictionReason == null;
    }

    /// Releases the resources, or leaves that to a read in progress. Idempotent.
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        releaseIfUnused();
    }

    private void releaseIfUnused() {
        Resources released;
        Runnable action;
        synchronized (this) {
            released = resources;
            if (!closed || activeReads > 0 || released == null) {
                return;
            }
            resources = null;
            records = null;
            action = onRelease;
        }
        store.pins().remove(this);
        released.snapshot.close();
        if (released.view != null) {
            released.view.index().release();
        }
        action.run();
    }
}
