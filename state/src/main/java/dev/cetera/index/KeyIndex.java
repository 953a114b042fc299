package dev.cetera.index;

import com.google.protobuf.ByteString;
import dev.cetera.disk.OpenMode;
import dev.cetera.schema.Backend;
import dev.cetera.schema.RecordSums;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The writer's side of the index. Confined to the applier, except where noted. It freezes full memtables for its
/// [IndexMaintenance], and drops them once that has flushed them.
///
/// A revision that is too large for a memtable is staged instead: written to runs that only this class reads, and that
/// join the index together or not at all. The maintenance must not run from [#beginStaging] until [#adoptStaged] or
/// [#rollBack].
public final class KeyIndex {
    /// A memtable also counts this fraction of its records' size, because a restart reads them again.
    private static final int RECORD_BYTES_DIVISOR = 8;

    /// A memtable below this fraction of its limit is not worth a file.
    private static final int MIN_FLUSH_DIVISOR = 16;

    /// Runs are verified completely at startup, newest first, up to this total size.
    static final long VERIFIED_BYTES = 16 << 20;

    /// The memtable as it was between two revisions.
    public static final class Savepoint {
        private final FrozenMemTable table;

        private Savepoint(FrozenMemTable table) {
            this.table = table;
        }
    }

    private final IndexDirectory directory;
    private final IndexLimits limits;
    private final IndexMaintenance maintenance;

    private MemTable active;
    private long activeRecordBytes;
    private RecordSums activeSums = RecordSums.EMPTY;

    /// Newest first.
    private volatile List<FrozenMemTable> frozenTables = List.of();

    /// The runs in use, which may be older than those of the maintenance.
    private RunSet runs;

    private @Nullable StagedRuns staged;

    /// The staged runs, the frozen memtables and the runs, newest first.
    private Layer[] olderLayers = {};

    private volatile long frozenBytes;
    private volatile long heapBytes;
    private long runBytes;
    private boolean closed;

    private KeyIndex(IndexDirectory directory, Checkpoint checkpoint, List<Run> openedRuns) {
        this.directory = directory;
        limits = directory.limits();
        maintenance = new IndexMaintenance(directory, checkpoint, openedRuns, () -> frozenTables);
        active = new MemTable(limits.fanout());
        runs = maintenance.runs();
        var _ = runs.retain();
        rebuildLayers();
    }

    /// Returns an index without entries.
    public static KeyIndex empty(IndexDirectory directory) {
        return new KeyIndex(directory, Checkpoint.EMPTY, List.of());
    }

    /// Returns the index that consists of the result of a [BulkLoad].
    static KeyIndex of(IndexDirectory directory, Run run) {
        var index = new KeyIndex(directory, new Checkpoint(run.maxRevision(), -1, -1, 0, List.of()), List.of(run));
        index.maintenance.retireLoadState();
        return index;
    }

    /// Opens the files that a checkpoint names and deletes all others. If that fails, it leaves the cleanup to
    /// [BulkLoad#resume]. The caller must hold the lock on the backend.
    ///
    /// @return null if the checkpoint is unreadable, or a file is missing or damaged
    public static @Nullable KeyIndex open(IndexDirectory directory, ByteString checkpoint) throws IOException {
        var index = open(directory, checkpoint, OpenMode.WRITE, VERIFIED_BYTES);
        if (index != null) {
            try {
                directory.deleteAllExcept(
                        index.runs.runs().stream().map(Run::number).toList());
            } catch (IOException e) {
                index.close();
                throw e;
            }
        }
        return index;
    }

    /// Like [#open(IndexDirectory,ByteString)], but changes nothing and verifies every block.
    public static @Nullable KeyIndex inspect(IndexDirectory directory, ByteString checkpoint) throws IOException {
        return open(directory, checkpoint, OpenMode.READ, Long.MAX_VALUE);
    }

    /// Opens files that were verified already, and leaves all others.
    static @Nullable KeyIndex openVerified(IndexDirectory directory, ByteString checkpoint) throws IOException {
        return open(directory, checkpoint, OpenMode.WRITE, 0);
    }

    private static @Nullable KeyIndex open(
            IndexDirectory directory, ByteString bytes, OpenMode mode, long maxVerifiedBytes) throws IOException {
        var checkpoint = Checkpoint.decode(bytes);
        if (checkpoint == null) {
            return null;
        }
        var openedRuns = new ArrayList<Run>();
        try {
            long totalBytes = 0;
            for (var id : checkpoint.files()) {
                var run = directory.open(id, mode);
                if (run == null) {
                    return null;
                }
                openedRuns.add(run);
                totalBytes += run.fileBytes();
                if (totalBytes <= maxVerifiedBytes && !run.isIntact()) {
                    return null;
                }
            }
            return new KeyIndex(directory, checkpoint, openedRuns);
        } finally {
            openedRuns.forEach(Run::release);
        }
    }

    /// Thread-safe.
    public IndexMaintenance maintenance() {
        return maintenance;
    }

    /// Starts recording checkpoints in the backend's current file, whose records must all have been added.
    public void attach(Backend backend) {
        var _ = refresh();
        maintenance.attach(backend, unflushedSums());
    }

    /// Returns the checksum of the records whose entries are in memtables.
    private RecordSums unflushedSums() {
        return frozenTables.stream().map(FrozenMemTable::sums).reduce(activeSums, RecordSums::plus);
    }

    /// Adds the entry for a backend record. The key must not be modified afterward.
    public void addRecord(byte[] key, KeyVersion version) {
        activeRecordBytes += version.bytes();
        activeSums = activeSums.plus(version.main(), version.sub(), version.tombstone(), version.checksum());
        active.add(key, version);
    }

    /// Adds an entry that has no record of its own; see [KeyVersion#marker].
    public void addMarker(byte[] key, KeyVersion version) {
        active.add(key, version);
    }

    /// Ends a main revision.
    ///
    /// @return whether the memtable was full, and is now frozen
    public boolean endRevision() {
        boolean isFull = activeBytes() >= limits.memTableBytes();
        if (isFull) {
            freeze();
        }
        return isFull;
    }

    /// Freezes the memtable if it has entries up to `revision`. Must be called between revisions.
    ///
    /// @return the [IndexMaintenance#flushedRevision] from which all such entries are in runs
    public long freezeThrough(long revision) {
        if (active.peek().minRevision() <= revision) {
            freeze();
        }
        var tables = frozenTables;
        return tables.isEmpty() ? runs.revision() : tables.getFirst().root().maxRevision();
    }

    /// Writes the memtables whose records are committed, unless they are so small that a start adds them in no time.
    /// The maintenance must have stopped.
    public void flushForClose() throws IOException {
        if (activeBytes() > limits.memTableBytes() / MIN_FLUSH_DIVISOR) {
            freeze();
        }
        var _ = maintenance.flush();
    }

    private long activeBytes() {
        return active.bytes() + activeRecordBytes / RECORD_BYTES_DIVISOR;
    }

    private void freeze() {
        freeze(new FrozenMemTable(active.root(), activeBytes(), activeSums));
    }

    private void freeze(FrozenMemTable table) {
        var tables = new ArrayList<>(frozenTables);
        tables.addFirst(table);
        frozenTables = List.copyOf(tables);
        resetActive();
    }

    private void resetActive() {
        active = new MemTable(limits.fanout());
        activeRecordBytes = 0;
        activeSums = RecordSums.EMPTY;
        rebuildLayers();
    }

    /// Returns the state to which [#rollBack] can return. No entry may have been added since the last [#snapshot].
    public Savepoint savepoint() {
        return new Savepoint(new FrozenMemTable(active.peek(), activeBytes(), activeSums));
    }

    /// Returns whether the current revision has made the memtable as large as all memtables may be together.
    public boolean needsStaging() {
        return activeBytes() > IndexLimits.MEM_TABLES * limits.memTableBytes();
    }

    public boolean isStaging() {
        return staged != null;
    }

    /// Prepares for [#stage]. The records of all earlier revisions must be committed.
    public void beginStaging() throws IOException {
        maintenance.drain();
        staged = new StagedRuns(directory);
    }

    /// Moves the memtable to a staged run.
    public void stage() throws IOException {
        if (active.bytes() > 0) {
            requireStaged().add(active.root());
            resetActive();
        }
    }

    /// Does the remaining file work for [#adoptStaged], after the revision's last entry.
    public void finishStaging() throws IOException {
        stage();
        requireStaged().mergeAll();
        rebuildLayers();
    }

    /// Makes the staged run part of the index, once the revision's records are committed. Writes nothing.
    ///
    /// @param publish see [#refresh(Runnable)]
    public void adoptStaged(Runnable publish) {
        maintenance.adopt(requireStaged().runs().getFirst());
        staged = null;
        var _ = refresh(publish);
    }

    /// Discards all entries that were added after a savepoint, and deletes the staged runs.
    public void rollBack(Savepoint savepoint) throws IOException {
        var discardedRuns = staged;
        staged = null;
        if (savepoint.table.bytes() > 0) {
            freeze(savepoint.table);
        } else {
            resetActive();
        }
        if (discardedRuns != null) {
            discardedRuns.delete();
        }
    }

    private StagedRuns requireStaged() {
        if (staged == null) {
            throw new IllegalStateException("no revision is being staged");
        }
        return staged;
    }

    /// Flushes the frozen memtables, for an index without readers whose maintenance does not run.
    public void flush() throws IOException {
        maintenance.drain();
        var _ = refresh();
    }

    /// Switches to the latest runs, and drops the memtables that they contain. The previous runs are released only
    /// after `publish` has run, so that readers always find a snapshot that they can retain.
    ///
    /// @return whether anything changed
    public boolean refresh(Runnable publish) {
        var previous = runs;
        var latest = maintenance.runs();
        if (latest.equals(previous) || !latest.retain()) {
            return false;
        }
        runs = latest;
        frozenTables = frozenTables.stream()
                .filter(table -> table.root().maxRevision() > latest.revision())
                .toList();
        rebuildLayers();
        publish.run();
        previous.release();
        return true;
    }

    /// Like [#refresh(Runnable)], for an index without readers.
    public boolean refresh() {
        return refresh(() -> {});
    }

    private void rebuildLayers() {
        var layers = new ArrayList<Layer>(staged == null ? List.of() : staged.runs());
        frozenTables.forEach(table -> layers.add(table.root()));
        layers.addAll(runs.runs());
        olderLayers = layers.toArray(Layer[]::new);
        frozenBytes = frozenTables.stream().mapToLong(FrozenMemTable::bytes).sum();
        runBytes = runs.fileBytes();
    }

    /// Returns an immutable snapshot.
    public IndexSnapshot snapshot() {
        long bytes = Math.min(limits.heapBytes(), active.bytes() + frozenBytes + runBytes);
        if (bytes != heapBytes) {
            heapBytes = bytes;
        }
        return new IndexSnapshot(active.root(), olderLayers, runs, limits);
    }

    /// Returns the current contents without taking a snapshot. Valid until the next change.
    public IndexSnapshot peek() {
        return new IndexSnapshot(active.peek(), olderLayers, runs, limits);
    }

    /// Returns the heap that the index may use at its current size, which has a fixed maximum. Thread-safe.
    public long heapBytes() {
        return heapBytes;
    }

    /// Returns whether so many memtables wait to be flushed that writes must stop. Thread-safe.
    public boolean isBehind() {
        return frozenBytes > (IndexLimits.MEM_TABLES - 1) * limits.memTableBytes();
    }

    /// Returns whether so many memtables wait to be flushed that even committed entries must wait. Thread-safe.
    public boolean isFull() {
        return frozenBytes > (IndexLimits.MEM_TABLES + 1) * limits.memTableBytes();
    }

    /// Releases the applier's runs. The files stay open for readers and for the maintenance.
    public void release() {
        if (!closed) {
            closed = true;
            runs.release();
            if (staged != null) {
                staged.release();
            }
        }
    }

    /// Closes the files without writing. The maintenance must have stopped.
    public void close() throws IOException {
        release();
        maintenance.close();
    }
}
