package dev.cetera.schema;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.bolt.WriteTx;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;

/// Copies a bolt file to a temporary sibling, then renames that over the original. Not thread-safe.
///
/// The original may receive commits during [#catchUp], if they change [Bucket#KEY] only by appending. Each batch comes
/// from a newer snapshot, so no snapshot pins pages for long. [#finish] copies the rest while commits wait.
///
/// The new file is complete and synced before the rename, and the rename is synced before anything is committed to it.
/// A crash therefore leaves either the new file, or the old one and possibly a temporary file that the next start
/// removes.
///
/// If commits waited for the whole copy, pending changes would pile up until writes are rejected. The member therefore
/// defers compactions, and copies in rounds until these stop getting shorter. A snapshot from the leader, a shutdown or
/// a full disk aborts the copy and removes it.
final class Defragmentation implements Closeable {
    /// The marker of temporary files, which etcd also removes at startup.
    private static final String TEMP_MARKER = ".tmp";

    /// The maximum number of puts per transaction.
    private static final int MAX_BATCH_ROWS = 10_000;

    /// The maximum value bytes per transaction. They stay in memory until the commit, and WAL syncs wait for that
    /// commit.
    private static final long BATCH_BYTES = 4 << 20;

    private static final double FILL_PERCENT = 0.9;

    /// Precedes all keys, because bolt has no empty key.
    private static final byte[] NO_KEY = {};

    /// A bucket and the last key that was copied from it.
    private static final class Progress {
        final byte[] bucket;
        byte[] lastKey = NO_KEY;

        Progress(byte[] bucket) {
            this.bucket = bucket;
        }
    }

    private final Disk disk;
    private final Path path;
    private final Bolt newBolt;
    private final Progress revisions = new Progress(Bucket.KEY.bytes());

    // The size of the open transaction
    private int batchRows;
    private long batchBytes;

    /// The newest revision when the current round began. A round copies what was committed during the one before.
    private byte[] roundEnd = NO_KEY;

    private long roundBatches;
    private long previousRoundBatches = Long.MAX_VALUE;
    private boolean renamed;

    private Defragmentation(Disk disk, Path path, Bolt newBolt) {
        this.disk = disk;
        this.path = path;
        this.newBolt = newBolt;
    }

    /// Creates the temporary file.
    static Defragmentation begin(Disk disk, Path path, BoltOptions options) throws IOException {
        deleteTempFiles(disk, path);
        try {
            var temporary = path.resolveSibling(path.getFileName() + TEMP_MARKER + ".0");
            return new Defragmentation(disk, path, Bolt.open(disk, temporary, options));
        } catch (IOException | RuntimeException e) {
            deleteTempFiles(disk, path);
            throw e;
        }
    }

    private static void deleteTempFiles(Disk disk, Path path) throws IOException {
        var directory = path.resolveSibling("");
        for (var name : disk.list(directory)) {
            if (name.startsWith(path.getFileName() + TEMP_MARKER)) {
                disk.delete(directory.resolve(name));
            }
        }
    }

    /// Copies the next batch of revisions.
    ///
    /// @return false if it is time to [#finish]: a round took a single batch, or no fewer than the round before, in
    ///     which case the copy catches up only if commits wait
    boolean catchUp(Snapshot source) throws IOException {
        if (roundBatches == 0) {
            var cursor = source.cursor(Bucket.KEY);
            roundEnd = cursor.last() ? cursor.key() : NO_KEY;
        }
        boolean hasMore;
        try (var tx = beginBatch()) {
            hasMore = copy(source, revisions, tx);
            tx.commit();
        }
        roundBatches++;
        if (hasMore && Arrays.compareUnsigned(revisions.lastKey, roundEnd) < 0) {
            return true;
        }
        boolean converging = roundBatches > 1 && roundBatches < previousRoundBatches;
        previousRoundBatches = roundBatches;
        roundBatches = 0;
        return converging;
    }

    /// Completes the copy from the original's final commit: the remaining revisions and all other buckets.
    void finish(Snapshot source, Annotation annotation) throws IOException {
        var remaining = new ArrayDeque<Progress>();
        for (var name : source.bucketNames()) {
            remaining.add(Arrays.equals(name, revisions.bucket) ? revisions : new Progress(name));
        }
        while (!remaining.isEmpty()) {
            try (var tx = beginBatch()) {
                while (!remaining.isEmpty() && !copy(source, remaining.getFirst(), tx)) {
                    remaining.removeFirst();
                }
                if (remaining.isEmpty()) {
                    tx.annotate(annotation.encode());
                }
                tx.commit();
            }
        }
    }

    private WriteTx beginBatch() throws IOException {
        batchRows = 0;
        batchBytes = 0;
        return newBolt.write();
    }

    /// Copies rows until the batch is full.
    ///
    /// @return whether the bucket has more
    private boolean copy(Snapshot source, Progress progress, WriteTx tx) throws IOException {
        var target = tx.createBucket(progress.bucket);
        target.setFillPercent(FILL_PERCENT);
        var cursor = source.cursor(progress.bucket);
        if (progress.lastKey.length > 0
                && !(cursor.seek(progress.lastKey) && Arrays.equals(cursor.key(), progress.lastKey))) {
            throw outOfOrder(progress);
        }
        while (cursor.next()) {
            var key = cursor.key();
            if (Arrays.compareUnsigned(progress.lastKey, key) >= 0) {
                throw outOfOrder(progress);
            }
            if (batchRows >= MAX_BATCH_ROWS || batchBytes >= BATCH_BYTES) {
                return true;
            }
            var value = cursor.value();
            target.put(key, value);
            progress.lastKey = key;
            batchRows++;
            batchBytes += value.length;
        }
        return false;
    }

    /// Copying would sort the keys and hide the corruption, and could drop rows.
    private CorruptionException outOfOrder(Progress progress) {
        return new CorruptionException(
                path, -1, "keys out of order in bucket " + new String(progress.bucket, ISO_8859_1));
    }

    /// Renames the finished copy over the original, and passes it to the caller. After an error, a restart could
    /// find either file.
    Bolt renameOverOriginal() throws IOException {
        renamed = true;
        try {
            disk.rename(newBolt.path(), path);
            disk.syncDirectory(path.resolveSibling(""));
            return newBolt;
        } catch (IOException e) {
            newBolt.close();
            throw e;
        }
    }

    /// Removes the temporary file, unless [#renameOverOriginal] was called.
    @Override
    public void close() throws IOException {
        if (!renamed) {
            // A file that is deleted while it is open has its space released gradually.
            try (newBolt) {
                deleteTempFiles(disk, path);
            }
        }
    }
}
