package dev.cetera.mvcc;

import dev.cetera.api.Refusal;
import dev.cetera.disk.CorruptionException;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// The MVCC store: every key with its history. One applier writes to it, and any number of readers each see a
/// point-in-time view.
///
/// State is published through the volatile field [#view]. The applier, its only writer, replaces it when a transaction
/// ends, a compaction is accepted or memory is reclaimed. Everything else is confined to the applier.
public final class Store {
    /// A store restored from the backend.
    ///
    /// @param leases the attached keys by lease ID, in key order
    /// @param unfinished a compaction that had not finished when the member stopped, which the caller must resume;
    ///     or null
    public record Restored(
            Store store,
            SortedMap<Long, List<byte[]>> leases,
            @Nullable Compaction unfinished) {}

    private final Backend backend;
    private final StoreLimits limits;

    // State confined to the applier
    private KeyIndex index;
    private Tail tail = new Tail();
    private IndexCompaction indexCompaction;

    private volatile View view;
    private volatile long indexBytes;
    private volatile CompactionHashes compactionHashes = new CompactionHashes();

    @SuppressWarnings("this-escape") // the view only stores the reference
    Store(Backend backend, StoreLimits limits, KeyIndex index, long revision, long compactRevision) {
        this.backend = backend;
        this.limits = limits;
        this.index = index;
        indexCompaction = new IndexCompaction(index);
        indexBytes = index.bytes();
        view = new View(this, index.root(), tail.slice(), revision, compactRevision);
    }

    /// Like [#restore(Backend,StoreLimits)], with the default limits.
    public static Restored restore(Backend backend) throws IOException {
        return restore(backend, StoreLimits.DEFAULTS);
    }

    /// Restores the store from the backend. An empty backend gives revision 1 with nothing compacted.
    public static Restored restore(Backend backend, StoreLimits limits) throws IOException {
        LoadedIndex loadedIndex;
        try (var snapshot = backend.snapshot()) {
            loadedIndex = LoadedIndex.of(snapshot, backend.path(), limits);
        }
        var store = new Store(
                backend, limits, loadedIndex.index(), loadedIndex.revision(), loadedIndex.finishedCompaction());
        return new Restored(store, loadedIndex.leases(), store.unfinished(loadedIndex));
    }

    private @Nullable Compaction unfinished(LoadedIndex loadedIndex) {
        return loadedIndex.scheduledCompaction() > loadedIndex.finishedCompaction()
                ? accept(loadedIndex.scheduledCompaction())
                : null;
    }

    // Methods confined to the applier

    public WriteTxn begin() {
        return new WriteTxn(this, view.revision());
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
    /// @param hashed whether the compaction adds its hash to [#compactionHashes] when it finishes
    public Outcome<Compaction> compact(long revision, boolean hashed) {
        if (revision <= view.compactRevision()) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        if (revision > view.revision()) {
            return new Outcome.Refused<>(Refusal.FUTURE_REVISION);
        }
        backend.put(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes(), Revision.putKey(revision, 0));
        return new Outcome.Done<>(accept(
                revision, hashed ? new CompactionHasher(revision, view.compactRevision(), compactionHashes) : null));
    }

    /// Switches to the index of the file that is replacing the backend (see [Backend#replaceBy]). Older views
    /// detect the replacement when they read from the backend.
    ///
    /// @return a compaction that the caller must resume, or null
    public @Nullable Compaction replaceBy(LoadedIndex loadedIndex) {
        compactionHashes = new CompactionHashes();
        index = loadedIndex.index();
        indexBytes = index.bytes();
        tail = new Tail();
        indexCompaction = new IndexCompaction(index);
        // An unfinished compaction may already have removed records, so the index must never be visible without its
        // compact revision.
        var compacted = Math.max(loadedIndex.finishedCompaction(), loadedIndex.scheduledCompaction());
        view = new View(this, index.root(), tail.slice(), loadedIndex.revision(), compacted);
        return unfinished(loadedIndex);
    }

    /// Accepts a resumed compaction. It computes no hash, because it may already have removed records.
    Compaction accept(long revision) {
        return accept(revision, null);
    }

    private Compaction accept(long revision, @Nullable CompactionHasher hasher) {
        var root = index.root();
        view = new View(this, root, tail.slice(), view.revision(), revision);
        indexCompaction.begin(revision);
        return new Compaction(backend, limits, revision, root, hasher);
    }

    /// Frees memory made obsolete by compactions and commits, visiting at most `keys` keys. Each write transaction
    /// does a little of this work; call this method when the applier is idle.
    ///
    /// @return true if there is more to do
    public boolean tidy(int keys) {
        var changed = tail.trim(backend.committedRevision());
        changed |= indexCompaction.step(keys);
        if (changed) {
            publish(view.revision());
        }
        return !indexCompaction.isDone();
    }

    /// Returns the store as the current transaction sees it. Valid until the transaction's next change.
    View peek(long revision) {
        return new View(this, index.peek(), tail.slice(), revision, view.compactRevision());
    }

    KeyIndex index() {
        return index;
    }

    /// Records one change in the backend, the tail and the index.
    ///
    /// @param stored the backend record
    /// @param event the key-value for watch events, which differs from `stored` only for a tombstone
    void add(byte[] key, KeyVersion version, KeyValue stored, KeyValue event) {
        var revisionKey = version.isTombstone()
                ? Revision.tombstoneKey(version.main, version.sub())
                : Revision.putKey(version.main, version.sub());
        backend.put(Bucket.KEY, revisionKey, stored.encoded());
        tail.add(version.main, version.sub(), version.isTombstone(), event);
        index.put(key, version);
    }

    void end(long revision) {
        if (revision != view.revision()) {
            tail.trim(backend.committedRevision());
            indexCompaction.step(limits.tidiedPerChange());
            publish(revision);
        }
    }

    private void publish(long revision) {
        indexBytes = index.bytes();
        view = new View(this, index.root(), tail.slice(), revision, view.compactRevision());
    }

    // Thread-safe methods

    /// Returns the estimated heap usage of the key index; see [IndexSize].
    public long indexBytes() {
        return indexBytes;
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

    /// Returns the number of revisions in the index, which equals that in the backend once all compactions and
    /// commits have finished. Walks all keys.
    public long indexed() {
        var sum = new long[1];
        view.root().walk(new byte[0], null, (_, newest) -> {
            sum[0] += newest.depth() + 1;
            return true;
        });
        return sum[0];
    }

    /// Returns the number of changes in the in-memory tail, which is 0 once all are committed and [#tidy] has run.
    public int remembered() {
        return view.tail().size();
    }

    /// A read against one consistent view.
    ///
    /// @param <T> the result type
    @FunctionalInterface
    public interface Reader<T> {
        Outcome<T> from(View view) throws IOException;
    }

    /// Reads from the latest view. Retries with a newer view if a concurrent compaction or snapshot installation
    /// removed data that the view needed.
    public <T> Outcome<T> read(Reader<T> reader) throws IOException {
        while (true) {
            var current = view;
            var result = reader.from(current);
            boolean compacted = result instanceof Outcome.Refused<T>(var reason) && reason == Refusal.COMPACTED;
            if (!compacted || !current.isOvertaken()) {
                return result;
            }
        }
    }

    /// Like [View#range], on the latest view.
    public Outcome<RangeResult> range(RangeQuery query) throws IOException {
        return read(current -> current.range(query));
    }

    /// Like [#range], but returns a cursor that reads the result in chunks. The caller must close it.
    ///
    /// @param keep the size in bytes up to which the result is read at once
    public Outcome<RangeCursor> list(RangeQuery query, RangeCursor.Shape shape, long keep) throws IOException {
        return read(current -> RangeCursor.of(this, current, query, shape, keep));
    }

    /// Returns the changes from a revision on, limited to `maxRevisions` revisions or about `maxBytes` bytes of
    /// key-values, but at least one revision if there is any. The cost is proportional to the result, however old
    /// it is. Fails as compacted below the compact revision, which itself is readable. A future revision gives an
    /// empty result.
    public Outcome<History> history(long fromRevision, int maxRevisions, long maxBytes) throws IOException {
        while (true) {
            var current = view;
            var result = history(current, fromRevision, maxRevisions, maxBytes);
            if (current.isCurrent()) {
                return result;
            }
        }
    }

    /// Reads the history from one view. The result is invalid if the view is no longer current afterward.
    Outcome<History> history(View current, long fromRevision, int maxRevisions, long maxBytes) throws IOException {
        if (fromRevision < current.compactRevision()) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        var historyBuilder = new HistoryBuilder(current.revision(), maxRevisions, maxBytes);
        try (var log = new RevisionLog(current, this, fromRevision)) {
            // A compaction accepted after the view was taken may have removed records before the log was opened.
            if (fromRevision < view.compactRevision()) {
                return new Outcome.Refused<>(Refusal.COMPACTED);
            }
            while (log.isOf(current) && log.next() && historyBuilder.add(log)) {}
        }
        return new Outcome.Done<>(historyBuilder.history());
    }

    /// Returns the hash of all changes up to a revision.
    ///
    /// @param revision 0 for the current revision. As in etcd, a negative one covers no changes.
    public Outcome<KvHash> hashKv(long revision) throws IOException {
        return hashKv(revision, false);
    }

    /// Like [#hashKv(long)], optionally by the rules of the releases that retain a tombstone at the compact revision.
    ///
    /// @param atCompacted whether those rules apply; `revision` may then be the compact revision itself
    public Outcome<KvHash> hashKv(long revision, boolean atCompacted) throws IOException {
        while (true) {
            var current = view;
            var at = revision == 0 ? current.revision() : revision;
            if (at > current.revision()) {
                return new Outcome.Refused<>(Refusal.FUTURE_REVISION);
            }
            if (revision > 0 && (atCompacted ? at < current.compactRevision() : at <= current.compactRevision())) {
                return new Outcome.Refused<>(Refusal.COMPACTED);
            }
            try (var log = new RevisionLog(current, this, 0)) {
                // A compaction accepted after the view was taken may already have removed records that must be hashed.
                if (log.isOf(current) && view.compactRevision() == current.compactRevision()) {
                    return new Outcome.Done<>(KvHash.over(log, current, at, atCompacted));
                }
            }
        }
    }

    /// Returns the generation of the backend that the latest view belongs to.
    long generation() {
        return backend.generation();
    }

    Snapshot snapshot() {
        return backend.snapshot();
    }

    CorruptionException missing(long main, long sub) {
        return new CorruptionException(backend.path(), -1, "revision " + main + "_" + sub + " is missing");
    }
}
