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

/// Every key with its history. One applier changes it; any number of readers each see one moment.
///
/// Shared through one volatile field, [#view]: the applier, its only writer, replaces it when a transaction
/// has ended, a compaction is accepted or memory is tidied. All else is confined to the applier.
public final class Store {
    /// A store as the file had it.
    ///
    /// @param leases lease id to the keys attached to it, in key order
    /// @param unfinished a compaction that was accepted but not done when the member stopped; to be driven on
    public record Restored(
            Store store,
            SortedMap<Long, List<byte[]>> leases,
            @Nullable Compaction unfinished) {}

    private final Backend backend;
    private final StoreLimits limits;

    // ---- applier only ----
    private KeyIndex index;
    private Tail tail = new Tail();
    private IndexCompaction indexCompaction;

    private volatile View view;
    private volatile long indexBytes;
    private volatile CompactionHashes compactionHashes = new CompactionHashes();

    @SuppressWarnings("this-escape") // the view only keeps the reference
    Store(Backend backend, StoreLimits limits, KeyIndex index, long revision, long compactRevision) {
        this.backend = backend;
        this.limits = limits;
        this.index = index;
        indexCompaction = new IndexCompaction(index);
        indexBytes = index.bytes();
        view = new View(this, index.root(), tail.slice(), revision, compactRevision);
    }

    /// As [#restore(Backend,StoreLimits)], with the usual ones.
    public static Restored restore(Backend backend) throws IOException {
        return restore(backend, StoreLimits.DEFAULTS);
    }

    /// The store that the file holds. For an empty one: revision 1, nothing compacted.
    public static Restored restore(Backend backend, StoreLimits limits) throws IOException {
        LoadedIndex loadedIndex;
        try (var file = backend.snapshot()) {
            loadedIndex = LoadedIndex.of(file, backend.path(), limits);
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

    // ---- applier only ----

    public WriteTxn begin() {
        return new WriteTxn(this, view.revision());
    }

    /// Accepts a compaction: from here on reads before `revision` are refused. Its mark is a change of the
    /// current entry.
    ///
    /// @return what has to be driven, on another thread, to free the space; or the refusal
    public Outcome<Compaction> compact(long revision) {
        return compact(revision, false);
    }

    /// As above.
    ///
    /// @param hashed whether the compaction adds its hash to [#compactionHashes] when it is done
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

    /// Goes over to other contents, those of the file that takes the backend's place at this moment (see
    /// [Backend#replaceBy]). Views taken before notice it when they want to read that file.
    ///
    /// @return a compaction that is to be driven on
    public @Nullable Compaction replaceBy(LoadedIndex loadedIndex) {
        compactionHashes = new CompactionHashes();
        index = loadedIndex.index();
        indexBytes = index.bytes();
        tail = new Tail();
        indexCompaction = new IndexCompaction(index);
        // What a compaction has begun to take away may be missing already: nobody may see the index without that mark.
        var compacted = Math.max(loadedIndex.finishedCompaction(), loadedIndex.scheduledCompaction());
        view = new View(this, index.root(), tail.slice(), loadedIndex.revision(), compacted);
        return unfinished(loadedIndex);
    }

    /// For a resumed compaction, which has no hash: it may already have removed records.
    Compaction accept(long revision) {
        return accept(revision, null);
    }

    private Compaction accept(long revision, @Nullable CompactionHasher hasher) {
        var root = index.root();
        view = new View(this, root, tail.slice(), view.revision(), revision);
        indexCompaction.begin(revision);
        return new Compaction(backend, limits, revision, root, hasher);
    }

    /// Frees memory that compactions and commits have left behind, looking at no more than `keys` keys.
    /// Changing transactions do a little of it by themselves; this is for when the applier is idle.
    ///
    /// @return true while there is more to do
    public boolean tidy(int keys) {
        var changed = tail.trim(backend.committedRevision());
        changed |= indexCompaction.step(keys);
        if (changed) {
            publish(view.revision());
        }
        return !indexCompaction.isDone();
    }

    /// The store as this transaction sees it; valid until its next change.
    View peek(long revision) {
        return new View(this, index.peek(), tail.slice(), revision, view.compactRevision());
    }

    KeyIndex index() {
        return index;
    }

    /// @param stored what the file will hold
    /// @param told what a watcher will see; the same bytes unless it is a tombstone
    void add(byte[] key, KeyVersion version, KeyValue stored, KeyValue told) {
        var revisionKey = version.isTombstone()
                ? Revision.tombstoneKey(version.main, version.sub())
                : Revision.putKey(version.main, version.sub());
        backend.put(Bucket.KEY, revisionKey, stored.encoded());
        tail.add(version.main, version.sub(), version.isTombstone(), told);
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

    // ---- any thread ----

    /// Returns the estimated heap usage of the key index; see [IndexSize].
    public long indexBytes() {
        return indexBytes;
    }

    public StoreLimits limits() {
        return limits;
    }

    /// The hashes of the last compactions of the present backend file.
    public CompactionHashes compactionHashes() {
        return compactionHashes;
    }

    /// The newest moment. All of a transaction or nothing of it is in there.
    public View view() {
        return view;
    }

    /// Revisions in the index: as many as in the file, once compactions are done and all is committed. Costs a walk
    /// through all keys.
    public long indexed() {
        var sum = new long[1];
        view.root().walk(new byte[0], null, (_, newest) -> {
            sum[0] += newest.depth() + 1;
            return true;
        });
        return sum[0];
    }

    /// Changes that memory shows in the place of the file: none once all is committed and tidied.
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

    /// Reads from the newest view, and once more from a newer one if a compaction or other contents came in
    /// between and have taken away what the view showed.
    public <T> Outcome<T> read(Reader<T> reader) throws IOException {
        while (true) {
            var now = view;
            var answer = reader.from(now);
            boolean compacted = answer instanceof Outcome.Refused<T>(var why) && why == Refusal.COMPACTED;
            if (!compacted || !now.isOvertaken()) {
                return answer;
            }
        }
    }

    /// As [View#range], of the newest view.
    public Outcome<RangeResult> range(RangeQuery query) throws IOException {
        return read(now -> now.range(query));
    }

    /// A range to be read piece by piece, which the caller closes; else as [#range].
    ///
    /// @param keep bytes up to which it is read as a whole, at once
    public Outcome<RangeCursor> list(RangeQuery query, RangeCursor.Shape shape, long keep) throws IOException {
        return read(now -> RangeCursor.of(this, now, query, shape, keep));
    }

    /// The changes from a revision on, up to `maxRevisions` revisions or about `maxBytes` bytes of key-values,
    /// at least one revision if there is any. Costs a scan of what it returns, however far back that is.
    /// Refused as compacted below the compact revision (which itself is accepted); beyond the current one
    /// there is nothing.
    public Outcome<History> history(long fromRevision, int maxRevisions, long maxBytes) throws IOException {
        while (true) {
            var now = view;
            var answer = history(now, fromRevision, maxRevisions, maxBytes);
            if (now.isCurrent()) {
                return answer;
            }
        }
    }

    /// Means nothing when the view turns out not to be current afterwards.
    Outcome<History> history(View now, long fromRevision, int maxRevisions, long maxBytes) throws IOException {
        if (fromRevision < now.compactRevision()) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        var historyBuilder = new HistoryBuilder(now.revision(), maxRevisions, maxBytes);
        try (var log = new RevisionLog(now, this, fromRevision)) {
            // A compaction that was accepted since may have removed some of it before the log was opened.
            if (fromRevision < view.compactRevision()) {
                return new Outcome.Refused<>(Refusal.COMPACTED);
            }
            while (log.isOf(now) && log.next() && historyBuilder.add(log)) {}
        }
        return new Outcome.Done<>(historyBuilder.history());
    }

    /// The hash over all changes up to a revision.
    ///
    /// @param revision 0 for the current one. A negative one covers no change, as in etcd.
    public Outcome<KvHash> hashKv(long revision) throws IOException {
        return hashKv(revision, false);
    }

    /// As above.
    ///
    /// @param atCompacted whether `revision` may be the compacted revision itself
    public Outcome<KvHash> hashKv(long revision, boolean atCompacted) throws IOException {
        while (true) {
            var now = view;
            var at = revision == 0 ? now.revision() : revision;
            if (at > now.revision()) {
                return new Outcome.Refused<>(Refusal.FUTURE_REVISION);
            }
            if (revision > 0 && (atCompacted ? at < now.compactRevision() : at <= now.compactRevision())) {
                return new Outcome.Refused<>(Refusal.COMPACTED);
            }
            try (var log = new RevisionLog(now, this, 0)) {
                // A compaction that was accepted since may already have removed some of what is to be hashed.
                if (log.isOf(now) && view.compactRevision() == now.compactRevision()) {
                    return new Outcome.Done<>(KvHash.over(log, now, at));
                }
            }
        }
    }

    /// Of the file that the newest view goes with.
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
