package dev.cetera.mvcc;

import dev.cetera.api.Refusal;
import dev.cetera.disk.DiskFullException;
import dev.cetera.index.IncomingRuns;
import dev.cetera.index.IndexDirectory;
import dev.cetera.index.IndexMaintenance;
import dev.cetera.index.KeyIndex;
import dev.cetera.index.KeyVersion;
import dev.cetera.index.OutgoingRuns;
import dev.cetera.index.load.IndexKeys;
import dev.cetera.index.load.IndexLoader;
import dev.cetera.index.load.IndexSettings;
import dev.cetera.index.load.LoadedIndex;
import dev.cetera.index.load.RecordVerifier;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import dev.cetera.schema.WriteThrough;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// The MVCC store: every key with its history. One applier writes to it, and any number of readers each see a
/// point-in-time view.
///
/// State is published through the volatile field [#view]. The applier, its only writer, replaces it when a transaction
/// ends, a compaction is accepted or memory is reclaimed.
public final class Store implements Closeable {
    /// A store restored from the backend.
    ///
    /// @param unfinishedCompaction a compaction that had not finished when the member stopped, which the caller
    ///     must resume; or null
    public record Restored(Store store, @Nullable Compaction unfinishedCompaction) {}

    private final Backend backend;
    private final StoreLimits limits;

    private final IndexDirectory directory;
    private final IndexSettings settings;
    private final RecordVerifier verifier;
    private final IncomingRuns incomingRuns;
    private final ReadPins pins;
    private final RetainedHistory retainedHistory;

    /// The indexes of replaced backend files, whose files [#maintain] deletes.
    private final Queue<IndexMaintenance> replacedIndexes = new ConcurrentLinkedQueue<>();

    /// Held by the thread that writes the files of the index. Acquired before any lock of the backend.
    private final Lock maintenanceLock = new ReentrantLock();

    /// Confined to the applier.
    private Tail tail = new Tail();

    // Written only by the applier
    private volatile KeyIndex index;
    private volatile View view;
    private volatile CompactionHashes compactionHashes = new CompactionHashes();

    private volatile boolean closed;
    private volatile boolean spilling;
    private final AtomicLong spillSteps = new AtomicLong();

    /// The number of records that transactions have written since the start.
    final AtomicLong writtenRecords = new AtomicLong();

    @SuppressWarnings("this-escape") // each of its parts only stores the reference
    private Store(
            Backend backend, StoreLimits limits, IndexDirectory directory, IndexSettings settings, LoadedIndex loaded) {
        this.backend = backend;
        this.limits = limits;
        this.directory = directory;
        this.settings = settings;
        this.verifier = new RecordVerifier(backend.path());
        this.incomingRuns = new IncomingRuns(directory);
        this.pins = new ReadPins(this, backend);
        this.retainedHistory = new RetainedHistory(this);
        this.index = attach(loaded);
        view = new View(this, index.snapshot(), tail.slice(), loaded.revision, loaded.finishedCompaction);
    }

    /// Like [#restore(Backend,StoreLimits,IndexSettings)], with the default limits and the index beside the file.
    public static Restored restore(Backend backend) throws IOException {
        return restore(backend, StoreLimits.DEFAULTS, IndexSettings.besideBackend(backend));
    }

    /// Restores the store from the backend and its key index, and rebuilds the index if necessary. An empty backend
    /// gives revision 1 with nothing compacted. A backend can have only one store at a time.
    public static Restored restore(Backend backend, StoreLimits limits, IndexSettings settings) throws IOException {
        var directory = new IndexDirectory(backend.disk(), settings.directory(), limits.index());
        var loaded = IndexLoader.open(backend, directory, settings);
        var store = new Store(backend, limits, directory, settings, loaded);
        return new Restored(store, store.resumeCompaction(loaded));
    }

    private KeyIndex attach(LoadedIndex loaded) {
        var _ = backend.annotate(backend.generation(), annotation -> annotation.withRecordSums(loaded.recordSums));
        loaded.index.attach(backend);
        return loaded.index;
    }

    private @Nullable Compaction resumeCompaction(LoadedIndex loaded) {
        return loaded.scheduledCompaction > loaded.finishedCompaction
                ? acceptCompaction(loaded.scheduledCompaction)
                : null;
    }

    // Methods confined to the applier

    /// Begins a transaction that stays in memory, whatever its size.
    public WriteTxn begin() {
        return new WriteTxn(this, view.revision(), Long.MAX_VALUE, () -> {});
    }

    /// Begins a transaction that spills to disk above [StoreLimits#txnBytes]. The caller must close it.
    ///
    /// @param onSpill called when it begins to
    public WriteTxn beginBounded(Runnable onSpill) {
        return new WriteTxn(this, view.revision(), limits.txnBytes(), onSpill);
    }

    /// Accepts a compaction, after which reads before `revision` are rejected. The scheduled compact revision is
    /// written as part of the current entry.
    ///
    /// @return the physical compaction, which the caller must run on another thread to free the space; or the error
    public Outcome<Compaction> compact(long revision) {
        return compact(revision, false);
    }

    /// Like [#compact(long)], optionally computing a hash.
    ///
    /// @param computeHash whether the compaction adds its hash to [#compactionHashes] when it finishes, provided
    ///     that the backend is within [StoreLimits#maxHashedBackendBytes]
    public Outcome<Compaction> compact(long revision, boolean computeHash) {
        if (revision <= view.compactRevision()) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        if (revision > view.revision()) {
            return new Outcome.Refused<>(Refusal.FUTURE_REVISION);
        }
        backend.put(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes(), Revision.putKey(revision, 0));
        var hasher = computeHash && backend.size() <= limits.maxHashedBackendBytes()
                ? new CompactionHasher(revision, view.compactRevision(), compactionHashes)
                : null;
        retainedHistory.beforeCompaction(view, revision);
        return new Outcome.Success<>(acceptCompaction(revision, hasher));
    }

    /// Returns the index of a file that is about to replace the backend: the one that was sent with it, or a new
    /// one.
    public LoadedIndex index(Snapshot snapshot) throws IOException {
        var annotation = snapshot.annotation();
        var receivedIndex = annotation == null ? null : incomingRuns.take(annotation.checkpoint());
        if (receivedIndex != null) {
            return IndexLoader.completeReceived(snapshot, receivedIndex, directory, settings);
        }
        return IndexLoader.rebuildForReceived(snapshot, directory, settings);
    }

    /// Switches to the index of the file that is replacing the backend (see [Backend#replaceWith]). Older views
    /// detect the replacement when they read from the backend.
    ///
    /// @return a compaction that the caller must resume, or null
    public @Nullable Compaction replaceWith(LoadedIndex loaded) {
        var oldIndex = index;
        compactionHashes = new CompactionHashes();
        index = attach(loaded);
        tail = new Tail();
        // An unfinished compaction may already have removed records, so the index must never be visible without its
        // compact revision.
        var compactRevision = Math.max(loaded.finishedCompaction, loaded.scheduledCompaction);
        view = new View(this, index.snapshot(), tail.slice(), loaded.revision, compactRevision);
        oldIndex.release();
        retainedHistory.releaseBefore(Long.MAX_VALUE);
        replacedIndexes.add(oldIndex.maintenance());
        return resumeCompaction(loaded);
    }

    /// Accepts a resumed compaction. It computes no hash, because it may already have removed records.
    Compaction acceptCompaction(long revision) {
        return acceptCompaction(revision, null);
    }

    private Compaction acceptCompaction(long revision, @Nullable CompactionHasher hasher) {
        long indexRevision = index.freezeThrough(revision);
        view = new View(this, index.snapshot(), tail.slice(), view.revision(), revision);
        return new Compaction(this, backend, revision, indexRevision, hasher);
    }

    /// Frees the memory and files that commits and [#maintain] have made obsolete. Each write transaction does this
    /// too; call this method when the applier is idle.
    public void releaseObsolete() {
        if (!index.refresh(this::republish) && tail.trim(backend.committedRevision())) {
            republish();
        }
    }

    private void republish() {
        publish(view.revision());
    }

    /// Returns the store as the current transaction sees it. Valid until the transaction's next change.
    View peek(long revision, @Nullable WriteThrough uncommitted) {
        return new View(
                this,
                index.peek(),
                tail.slice(),
                revision,
                view.compactRevision(),
                generation(),
                uncommitted == null ? null : uncommitted::snapshot);
    }

    KeyIndex index() {
        return index;
    }

    /// Records one change, which is already in the index, in the backend and the tail.
    ///
    /// @param stored the backend record
    /// @param event the key-value for watch events, which differs from `stored` only for a tombstone
    void add(KeyVersion version, KeyValue stored, KeyValue event) {
        var revisionKey = version.tombstone()
                ? Revision.tombstoneKey(version.main(), version.sub())
                : Revision.putKey(version.main(), version.sub());
        backend.put(Bucket.KEY, revisionKey, stored.encoded());
        tail.add(version.main(), version.sub(), version.tombstone(), event);
    }

    void endTxn(long revision) {
        if (revision != view.revision()) {
            var _ = index.endRevision();
            publish(revision);
            var _ = index.refresh(this::republish);
        }
    }

    TxnSpill beginSpill() {
        return new TxnSpill(backend, index, maintenanceLock);
    }

    void setSpilling(boolean isSpilling) {
        spilling = isSpilling;
    }

    /// Empties the tail, after the current transaction has written all of it to the backend file.
    void onSpilled() {
        spillSteps.incrementAndGet();
        tail = new Tail();
    }

    /// Discards the changes of the current transaction.
    void rollBack(KeyIndex.Savepoint savepoint) throws IOException {
        backend.discardOpenEntry();
        tail.truncate(view.revision() + 1);
        index.rollBack(savepoint);
    }

    void publish(long revision) {
        tail.trim(backend.committedRevision());
        view = new View(this, index.snapshot(), tail.slice(), revision, view.compactRevision());
    }

    // Methods confined to the thread that runs compactions

    /// Does a bounded amount of work on the files of the index; see [IndexMaintenance#step].
    ///
    /// @return false if there was nothing to do
    /// @throws dev.cetera.disk.CorruptionException if any reader has found a damaged record or index block
    public boolean maintain() throws IOException {
        verifier.requireIntact();
        maintenanceLock.lock();
        try {
            for (var oldIndex = replacedIndexes.poll(); oldIndex != null; oldIndex = replacedIndexes.poll()) {
                oldIndex.discard();
            }
            return index.maintenance().step();
        } finally {
            maintenanceLock.unlock();
        }
    }

    Lock maintenanceLock() {
        return maintenanceLock;
    }

    /// Commits the backend and writes the recent entries of the index, which shortens the next start. The applier
    /// and the maintenance must have stopped.
    public void commitForClose() throws IOException {
        backend.commit();
        try {
            index.flushForClose();
            backend.commit();
        } catch (DiskFullException _) {
            // The next start adds these entries from the backend.
        }
    }

    /// Closes the files of the index without writing. The applier and the maintenance must have stopped.
    @Override
    public void close() throws IOException {
        closed = true;
        retainedHistory.retainFrom(Long.MAX_VALUE);
        index.close();
        for (var oldIndex : replacedIndexes) {
            oldIndex.close();
        }
    }

    // Thread-safe methods

    public ReadPins pins() {
        return pins;
    }

    public RetainedHistory retainedHistory() {
        return retainedHistory;
    }

    /// Returns the destination of index files that other members send.
    public IncomingRuns incomingRuns() {
        return incomingRuns;
    }

    /// Retains the index files that a snapshot of the backend names. Returns null if the index has moved on.
    public @Nullable OutgoingRuns outgoingRuns(Snapshot snapshot) {
        var annotation = snapshot.annotation();
        return annotation == null ? null : OutgoingRuns.retain(index.maintenance(), annotation.checkpoint());
    }

    /// See [KeyIndex#heapBytes].
    public long indexBytes() {
        return index.heapBytes();
    }

    /// See [KeyIndex#isBehind].
    public boolean isIndexBehind() {
        return index.isBehind();
    }

    /// Returns whether the applier is writing a transaction to disk, or waits to.
    public boolean isSpilling() {
        return spilling;
    }

    /// Returns a counter that grows while such a transaction makes progress.
    public long spillSteps() {
        return spillSteps.get();
    }

    /// See [KeyIndex#isFull].
    public boolean isIndexFull() {
        return index.isFull();
    }

    public StoreLimits limits() {
        return limits;
    }

    /// Returns the hashes of the last compactions of the current backend file.
    public CompactionHashes compactionHashes() {
        return compactionHashes;
    }

    /// Returns the latest view. It contains each transaction either completely or not at all.
    public View view() {
        return view;
    }

    /// Returns the number of readable revisions in the index, which equals that in the backend once all compactions
    /// and commits have finished. Looks up every one of them.
    public long countIndexedRevisions() throws IOException {
        return withView(currentView -> {
            long sum = 0;
            var keys = currentView.index().changedSince(IndexKeys.of(new byte[0]), IndexKeys.rangeEnd(null), 0);
            while (keys.next()) {
                var version = keys.version();
                for (; version != null && version.main() > currentView.compactRevision(); sum++) {
                    version = currentView.index().versionBefore(keys.key(), version.main(), version.sub());
                }
                sum += version != null && (!version.tombstone() || version.main() == currentView.compactRevision())
                        ? 1
                        : 0;
            }
            return sum;
        });
    }

    /// Returns the number of changes in the in-memory tail, which is 0 once all are committed and
    /// [#releaseObsolete] has run.
    public int tailSize() {
        return view.tail().size();
    }

    /// A read against one consistent view.
    ///
    /// @param <T> the result type
    @FunctionalInterface
    public interface Reader<T> {
        Outcome<T> read(View view) throws IOException;
    }

    @FunctionalInterface
    interface ViewFunction<T extends @Nullable Object> {
        T apply(View view) throws IOException;
    }

    /// Calls a function with the latest view, whose index files stay open until it returns.
    <T extends @Nullable Object> T withView(ViewFunction<T> function) throws IOException {
        var currentView = retainView();
        try {
            return function.apply(currentView);
        } finally {
            currentView.index().release();
        }
    }

    /// Returns the latest view. The caller must release its index.
    View retainView() throws IOException {
        var currentView = view;
        while (!currentView.index().retain()) {
            if (closed) {
                throw new IOException("the store is closed");
            }
            currentView = view;
        }
        return currentView;
    }

    /// Like [#withView], but repeats the call until it returns a result.
    private <T> T retryUntilResult(ViewFunction<@Nullable T> attempt) throws IOException {
        while (true) {
            var result = withView(attempt);
            if (result != null) {
                return result;
            }
        }
    }

    /// Reads from the latest view. Retries with a newer view if a concurrent compaction or snapshot installation
    /// removed data that the view needed.
    public <T> Outcome<T> read(Reader<T> reader) throws IOException {
        return retryUntilResult(currentView -> {
            var result = reader.read(currentView);
            boolean isCompacted = result instanceof Outcome.Refused<T>(var reason) && reason == Refusal.COMPACTED;
            return isCompacted && currentView.isStale() ? null : result;
        });
    }

    /// Like [#read], for a read that may take long and is therefore subject to [eviction][ReadPins].
    public <T> Outcome<T> scan(Reader<T> reader) throws IOException {
        return read(currentView -> withPin(ReadPin.Kind.TRANSACTION, currentView, reader::read));
    }

    private <T extends @Nullable Object> T withPin(ReadPin.Kind kind, View retainedView, ViewFunction<T> function)
            throws IOException {
        var snapshot = snapshot();
        var _ = retainedView.index().retain();
        try (var pin = pins.add(new ReadPin(this, kind, snapshot, retainedView, 0))) {
            return pin.read(() -> function.apply(pin.view()));
        }
    }

    /// Like [Backend#hash], but subject to [eviction][ReadPins].
    public int hashBackend() throws IOException {
        backend.commit();
        var snapshot = snapshot();
        try (var pin = pins.pin(ReadPin.Kind.HASH, snapshot)) {
            return pin.read(snapshot::hash);
        }
    }

    /// Returns the version of a key that precedes the given one, for an event's `prev_kv`. Returns null if there
    /// was none or it is compacted.
    public @Nullable KeyValue previousKv(KeyValue kv) throws IOException {
        Optional<KeyValue> result = retryUntilResult(currentView -> {
            var previous = currentView.previousKv(kv);
            return previous != null || currentView.isCurrent() ? Optional.ofNullable(previous) : null;
        });
        return result.orElse(null);
    }

    /// Returns the first revision at or after `fromRevision` that changes a key in the range, or the store's
    /// revision plus one if there is none. Uses only the index, which has all changes from the compact revision on,
    /// including deletions.
    ///
    /// @param end as in [RangeQuery]
    /// @param maxKeys the maximum number of keys to visit; if there are more, or `fromRevision` is compacted, the
    ///     result is `fromRevision`
    public long firstChange(byte[] key, byte[] end, long fromRevision, int maxKeys) throws IOException {
        return withView(currentView -> currentView.firstChange(key, end, fromRevision, maxKeys));
    }

    /// Like [View#range], on the latest view.
    public Outcome<RangeResult> range(RangeQuery query) throws IOException {
        return read(currentView -> currentView.range(query));
    }

    /// Returns the changes from a revision on, within limits. The cost is proportional to the result, however old
    /// it is. Fails as compacted below the compact revision, which itself is readable. A future revision gives an
    /// empty result.
    public Outcome<History> history(long fromRevision, History.Limits historyLimits) throws IOException {
        return retryUntilResult(currentView -> {
            var result = history(currentView, fromRevision, historyLimits);
            return currentView.isCurrent() ? result : null;
        });
    }

    /// Opens the changes that one revision of any size made to a range. The caller must close them.
    ///
    /// @param end as in [RangeQuery]
    public Outcome<RevisionChanges> changes(long revision, byte[] key, byte[] end) throws IOException {
        return read(currentView -> StoredRevision.open(
                this, currentView, revision, key, RangeQuery.exclusiveEnd(key, end), () -> view.compactRevision()));
    }

    /// Reads the history from one view. The result is invalid if the view is no longer current afterward.
    Outcome<History> history(View currentView, long fromRevision, History.Limits historyLimits) throws IOException {
        if (fromRevision < currentView.compactRevision()) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        var historyBuilder = new HistoryBuilder(currentView.revision(), historyLimits);
        try (var changes = new RevisionLog(currentView, this, fromRevision)) {
            // A compaction accepted after the view was taken may have removed records before the log was opened.
            if (fromRevision < view.compactRevision()) {
                return new Outcome.Refused<>(Refusal.COMPACTED);
            }
            while (changes.isOf(currentView) && changes.next() && historyBuilder.add(changes)) {}
        }
        return new Outcome.Success<>(historyBuilder.build());
    }

    /// Returns the hash of all changes up to a revision.
    ///
    /// @param revision 0 for the current revision. As in etcd, a negative one covers no changes.
    public Outcome<KvHash> hashKv(long revision) throws IOException {
        return hashKv(revision, false);
    }

    /// Like [#hashKv(long)], optionally by the rules of the releases that retain a tombstone at the compact
    /// revision.
    ///
    /// @param allowCompactRevision whether those rules apply; `revision` may then be the compact revision itself
    public Outcome<KvHash> hashKv(long revision, boolean allowCompactRevision) throws IOException {
        ViewFunction<@Nullable Outcome<KvHash>> hash = currentView -> {
            var hashRevision = revision == 0 ? currentView.revision() : revision;
            if (hashRevision > currentView.revision()) {
                return new Outcome.Refused<>(Refusal.FUTURE_REVISION);
            }
            if (revision > 0
                    && (allowCompactRevision
                            ? hashRevision < currentView.compactRevision()
                            : hashRevision <= currentView.compactRevision())) {
                return new Outcome.Refused<>(Refusal.COMPACTED);
            }
            // The pin keeps one backend snapshot. A compaction accepted before that was opened may have removed
            // records.
            try (var snapshot = currentView.openBackend()) {
                return currentView.isOf(snapshot) && view.compactRevision() == currentView.compactRevision()
                        ? new Outcome.Success<>(KvHash.compute(this, currentView, hashRevision, allowCompactRevision))
                        : null;
            }
        };
        return retryUntilResult(
                currentView -> this.<@Nullable Outcome<KvHash>>withPin(ReadPin.Kind.HASH, currentView, hash));
    }

    /// Returns the generation of the backend that the latest view belongs to.
    long generation() {
        return backend.generation();
    }

    Snapshot snapshot() {
        return backend.snapshot();
    }

    RecordVerifier verifier() {
        return verifier;
    }

    long irregularRevision() {
        return index.maintenance().irregularRevision();
    }
}
