package dev.cetera.mvcc;

import dev.cetera.disk.DiskFullException;
import dev.cetera.index.IndexDirectory;
import dev.cetera.index.KeyIndex;
import dev.cetera.schema.Annotation;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.util.function.Consumer;

/// Brings a key index up to date with a backend file by adding, in revision order, the records that it lacks: the
/// recent ones after a restart, or all of them in a rebuild. Confined to one thread.
final class IndexLoader {
    private static final long RECORDS_PER_LOG_LINE = 1_000_000;

    private final Snapshot file;
    private final KeyIndex index;
    private final Consumer<String> log;

    /// Whether the index started empty, and is written to files as it grows.
    private final boolean rebuilding;

    private long fileRevision;
    private RecordSums sums = RecordSums.EMPTY;
    private long records;

    /// The revision of the previous record. Revision 1 has no changes.
    private Revision previous = new Revision(1, 0);

    /// The first revision that makes a record obsolete.
    private long firstSuperseding = Long.MAX_VALUE;

    private long irregularRevision = -1;

    private IndexLoader(Snapshot file, KeyIndex index, Consumer<String> log, boolean rebuilding) {
        this.file = file;
        this.index = index;
        this.log = log;
        this.rebuilding = rebuilding;
    }

    /// Opens the index that the file names, or rebuilds it.
    static LoadedIndex open(Snapshot file, IndexDirectory directory, Consumer<String> log) throws IOException {
        var annotation = file.verifyRows();
        var index = KeyIndex.open(directory, annotation.checkpoint());
        if (index != null) {
            return new IndexLoader(file, index, log, false).load(annotation, "");
        }
        var reason = annotation.hasRecordSums()
                ? "its files are missing, damaged or of another format"
                : "the backend was last written by another program";
        return new IndexLoader(file, KeyIndex.empty(directory), log, true).load(annotation, reason);
    }

    /// Builds an index for a file from another member, beside the current one.
    static LoadedIndex ofReceived(Snapshot file, IndexDirectory directory, Consumer<String> log) throws IOException {
        return new IndexLoader(file, KeyIndex.empty(directory), log, true)
                .load(file.verifyRows(), "a snapshot was received");
    }

    private LoadedIndex load(Annotation annotation, String reason) throws IOException {
        LoadedIndex loaded = null;
        try {
            long finished = file.compaction(MetaKey.FINISHED_COMPACTION);
            long scheduled = file.compaction(MetaKey.SCHEDULED_COMPACTION);
            fileRevision = file.lastRevision();
            if (rebuilding) {
                rebuild(finished, reason);
            } else {
                addRecords();
            }
            if (annotation.hasRecordSums()) {
                var expected = rebuilding ? annotation.records() : annotation.unindexed();
                RecordCheck.requireEqual(file, expected, sums, fileRevision);
            }
            // A scheduled compaction may already have removed the tombstones that were the newest revisions.
            long revision = Math.max(Math.max(1, fileRevision), Math.max(finished, scheduled));
            if (revision < index.maintenance().flushedRevision()) {
                throw file.corrupt("revision " + index.maintenance().flushedRevision() + " is missing");
            }
            loaded = new LoadedIndex(index, rebuilding ? sums : annotation.records(), revision, finished, scheduled);
            return loaded;
        } finally {
            if (loaded == null) {
                index.close();
            }
        }
    }

    private void rebuild(long finishedCompaction, String reason) throws IOException {
        if (fileRevision > 0) {
            log.accept("rebuilding the key index up to revision " + fileRevision + ": " + reason);
        }
        addRecords();
        // Another program's compaction may have left obsolete records, which the next one must find.
        index.maintenance().rebuilt(Math.min(finishedCompaction, firstSuperseding - 1), irregularRevision);
        if (fileRevision > 0) {
            log.accept("rebuilt the key index from " + records + " records");
        }
    }

    private void addRecords() throws IOException {
        var cursor = file.cursor(Bucket.KEY);
        var start = Revision.putKey(index.maintenance().flushedRevision() + 1, 0);
        for (var more = rebuilding ? cursor.first() : cursor.seek(start); more; more = cursor.next()) {
            var key = cursor.key();
            if (!Revision.isKey(key) || (records > 0 && Revision.of(key).compareTo(previous) <= 0)) {
                throw file.corrupt("invalid revision in bucket key after revision " + previous.main());
            }
            var revision = Revision.of(key);
            if (revision.main() != previous.main()) {
                endRevision();
            }
            add(revision, Revision.isTombstone(key), KeyValue.of(cursor.value()));
            if (++records % RECORDS_PER_LOG_LINE == 0) {
                log.accept(
                        "indexed " + records + " records, up to revision " + revision.main() + " of " + fileRevision);
            }
        }
        endRevision();
    }

    private void add(Revision revision, boolean tombstone, KeyValue record) throws IOException {
        if (!record.isSound()) {
            throw file.corrupt(
                    "invalid key-value record in bucket key at key revision " + revision.main() + "_" + revision.sub());
        }
        long main = revision.main();
        var key = IndexKeys.of(record.key());
        var old = index.peek().asOf(key, main);
        var live = IndexKeys.live(old);
        var version = IndexKeys.add(index, key, main, (int) revision.sub(), tombstone, record, live);
        sums = sums.plus(main, revision.sub(), tombstone, version.checksum());
        if (old != null || tombstone) {
            firstSuperseding = Math.min(firstSuperseding, main);
        }
        if (!tombstone && version.version() < 1 && record.encoded().length > 0) {
            irregularRevision = Long.MAX_VALUE; // the next put of this key may get version 1
        } else if (!revision.follows(previous) || (live != null && version.version() == 1)) {
            irregularRevision = Math.max(irregularRevision, main);
        }
        previous = revision;
        if (index.needsStaging()) {
            if (!index.isStaging()) {
                index.beginStaging();
            }
            index.stage();
        }
    }

    private void endRevision() throws IOException {
        if (index.isStaging()) {
            index.finishStaging();
            index.adoptStaged(() -> {});
        } else if (!index.endRevision()) {
            return;
        }
        if (rebuilding) {
            try {
                while (index.maintenance().step()) {
                    var _ = index.refresh();
                }
            } catch (DiskFullException full) {
                var _ = index.refresh();
                if (index.isBehind()) {
                    throw full;
                }
            }
        } else if (index.isFull()) {
            index.flush();
        }
    }
}
