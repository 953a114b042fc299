package dev.cetera.index.load;

import dev.cetera.index.BulkLoad;
import dev.cetera.index.IndexDirectory;
import dev.cetera.index.KeyIndex;
import dev.cetera.schema.Annotation;
import dev.cetera.schema.Backend;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;

/// Provides the key index of a backend file: it adds the recent records to the stored index, or rebuilds the index.
/// Confined to one thread.
///
/// A start opens the named runs, deletes all others, and adds the newer records: at most three memtables. The index is
/// rebuilt if there is no annotation, or if a run is missing, damaged or of another format version. Cetera's own
/// defragmentation keeps the index, because entries name revisions and not pages.
///
/// A start verifies up to 16 MiB of the newest runs. Damage that shows later stops the member and deletes that run, so
/// the next start rebuilds. Rebuilding in place would have to abandon a half-applied entry.
public final class IndexLoader {
    private final Snapshot snapshot;
    private final Annotation annotation;
    private final IndexDirectory directory;
    private final IndexSettings settings;

    private IndexLoader(Snapshot snapshot, Annotation annotation, IndexDirectory directory, IndexSettings settings) {
        this.snapshot = snapshot;
        this.annotation = annotation;
        this.directory = directory;
        this.settings = settings;
    }

    /// Opens the index that the backend names, continues an interrupted rebuild, or starts one.
    public static LoadedIndex open(Backend backend, IndexDirectory directory, IndexSettings settings)
            throws IOException {
        Annotation annotation;
        try (var snapshot = backend.snapshot()) {
            annotation = snapshot.verifyRows();
            var loader = new IndexLoader(snapshot, annotation, directory, settings);
            var index = KeyIndex.open(directory, annotation.checkpoint());
            if (index != null) {
                return loader.update(index);
            }
            try (var load =
                    BulkLoad.resume(directory, IndexRebuild.sourceId(snapshot, annotation), settings.threads())) {
                if (load != null) {
                    settings.log()
                            .accept("resuming the rebuild of the key index up to revision " + snapshot.lastRevision());
                    return loader.rebuild(load);
                }
            }
        }
        // Otherwise each interrupted start would walk the whole file again before it continues the rebuild.
        backend.storePageMap();
        try (var snapshot = backend.snapshot()) {
            return new IndexLoader(snapshot, annotation, directory, settings)
                    .rebuild(
                            annotation.hasRecordSums()
                                    ? "its files are missing, damaged or of another format"
                                    : "the backend was last written by another program");
        }
    }

    /// Completes the index that another member has sent with its file.
    public static LoadedIndex completeReceived(
            Snapshot snapshot, KeyIndex index, IndexDirectory directory, IndexSettings settings) throws IOException {
        return new IndexLoader(snapshot, snapshot.verifyRows(), directory, settings).update(index);
    }

    /// Builds an index for a file from another member, beside the current one.
    public static LoadedIndex rebuildForReceived(Snapshot snapshot, IndexDirectory directory, IndexSettings settings)
            throws IOException {
        return new IndexLoader(snapshot, snapshot.verifyRows(), directory, settings).rebuild("a snapshot was received");
    }

    /// Adds the records that are newer than the runs of an index.
    private LoadedIndex update(KeyIndex index) throws IOException {
        LoadedIndex loaded = null;
        try {
            var summary = new RecordSummary();
            var scan = new RecordScan(snapshot, new Revision(index.maintenance().flushedRevision() + 1, 0));
            for (var item = scan.next(); item != null; item = scan.next()) {
                if (item.main() != summary.lastRevision.main()) {
                    endRevision(index);
                }
                add(index, item, summary);
                if (index.needsStaging()) {
                    if (!index.isStaging()) {
                        index.beginStaging();
                    }
                    index.stage();
                }
            }
            endRevision(index);
            RecordCheck.requireEqual(snapshot, annotation.unindexedSums(), summary.sums, snapshot.lastRevision());
            loaded = LoadedIndex.of(snapshot, index, annotation.recordSums());
            return loaded;
        } finally {
            if (loaded == null) {
                index.close();
            }
        }
    }

    private static void add(KeyIndex index, RecordScan.Item item, RecordSummary summary) throws IOException {
        var key = IndexKeys.of(item.record().key());
        var olderVersion = index.peek().versionAsOf(key, item.main());
        var previousLive = IndexKeys.liveOrNull(olderVersion);
        var version = IndexKeys.add(index, key, item.main(), item.sub(), item.tombstone(), item.record(), previousLive);
        summary.add(version);
        summary.addPredecessor(version, olderVersion);
    }

    private static void endRevision(KeyIndex index) throws IOException {
        if (index.isStaging()) {
            index.finishStaging();
            index.adoptStaged(() -> {});
        } else if (index.endRevision() && index.isFull()) {
            index.flush();
        }
    }

    /// Rebuilds in memtables if they suffice, which works on a full disk too.
    private LoadedIndex rebuild(String reason) throws IOException {
        if (snapshot.lastRevision() > 0) {
            settings.log().accept("rebuilding the key index up to revision " + snapshot.lastRevision() + ": " + reason);
        }
        var index = KeyIndex.empty(directory);
        var summary = new RecordSummary();
        var scan = new RecordScan(snapshot, null);
        for (var item = scan.next(); item != null; item = scan.next()) {
            if (item.main() != summary.lastRevision.main()) {
                var _ = index.endRevision();
            }
            add(index, item, summary);
            if (index.isBehind() || index.needsStaging()) {
                break;
            }
        }
        if (!scan.hasNext()) {
            var _ = index.endRevision();
            return finishRebuild(index, summary);
        }
        index.close();
        try (var load = new BulkLoad(directory, IndexRebuild.sourceId(snapshot, annotation), settings.threads())) {
            return rebuild(load);
        }
    }

    private LoadedIndex rebuild(BulkLoad load) throws IOException {
        var rebuild = new IndexRebuild(snapshot, load, settings.progress());
        return finishRebuild(rebuild.run(), rebuild.summary());
    }

    private LoadedIndex finishRebuild(KeyIndex index, RecordSummary summary) throws IOException {
        LoadedIndex loaded = null;
        try {
            if (annotation.hasRecordSums()) {
                RecordCheck.requireEqual(snapshot, annotation.recordSums(), summary.sums, snapshot.lastRevision());
            }
            // Another program's compaction may have left obsolete records, which the next one must find.
            long purgedRevision = Math.min(
                    snapshot.compactRevision(MetaKey.FINISHED_COMPACTION), summary.firstSupersedingRevision - 1);
            index.maintenance().onRebuilt(purgedRevision, summary.irregularRevision);
            if (summary.recordCount > 0) {
                settings.log().accept("rebuilt the key index from " + summary.recordCount + " records");
            }
            loaded = LoadedIndex.of(snapshot, index, summary.sums);
            return loaded;
        } finally {
            if (loaded == null) {
                index.close();
            }
        }
    }
}
