package dev.cetera.schema;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.bolt.Cursor;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;

/// Copies a bolt file to a temporary sibling, then renames that over the original. Not thread-safe.
///
/// The new file is complete and synced before the rename, and the rename is synced before anything is committed to it.
/// A crash therefore leaves either the new file, or the old one and possibly a temporary file that the next start
/// removes.
final class Defragmentation {
    /// The marker of temporary files, which etcd also removes at startup.
    private static final String PREFIX = ".tmp";

    /// The maximum number of puts per transaction.
    private static final int BATCH = 10_000;

    /// The maximum value bytes per transaction. They stay in memory until the commit, and WAL syncs wait for that
    /// commit.
    private static final long BATCH_BYTES = 4 << 20;

    private static final double FILL = 0.9;

    private final Disk disk;
    private final Path path;
    private final Path temporary;
    private final BoltOptions options;

    Defragmentation(Disk disk, Path path, BoltOptions options) {
        this.disk = disk;
        this.path = path;
        this.options = options;
        temporary = path.resolveSibling(path.getFileName() + PREFIX + ".0");
    }

    static void removeLeftovers(Disk disk, Path path) throws IOException {
        var directory = path.resolveSibling("");
        for (var name : disk.list(directory)) {
            if (name.startsWith(path.getFileName() + PREFIX)) {
                disk.delete(directory.resolve(name));
            }
        }
    }

    /// Writes the temporary file, and removes it on failure.
    Bolt copy(Snapshot from, Annotation annotation) throws IOException {
        removeLeftovers(disk, path);
        try {
            return copyBuckets(Bolt.open(disk, temporary, options), from, annotation);
        } catch (IOException | RuntimeException e) {
            removeLeftovers(disk, path);
            throw e;
        }
    }

    private Bolt copyBuckets(Bolt fresh, Snapshot from, Annotation annotation) throws IOException {
        try {
            for (var name : from.bucketNames()) {
                copyBucket(from.cursor(name), name, fresh);
            }
            try (var tx = fresh.write()) {
                tx.annotate(annotation.encode());
                tx.commit();
            }
            return fresh;
        } catch (IOException | RuntimeException e) {
            fresh.close();
            throw e;
        }
    }

    private void copyBucket(Cursor from, byte[] name, Bolt fresh) throws IOException {
        var more = from.first();
        byte[] last = null;
        do {
            try (var tx = fresh.write()) {
                var bucket = tx.createBucket(name);
                bucket.setFillPercent(FILL);
                var bytes = 0L;
                for (var i = 0; more && i < BATCH && bytes < BATCH_BYTES; i++) {
                    var key = from.key();
                    if (last != null && Arrays.compareUnsigned(last, key) >= 0) {
                        // Copying would sort the keys and hide the corruption, and could drop one of two duplicates.
                        throw new CorruptionException(
                                path, -1, "keys out of order in bucket " + new String(name, ISO_8859_1));
                    }
                    last = key;
                    var value = from.value();
                    bytes += value.length;
                    bucket.put(key, value);
                    more = from.next();
                }
                tx.commit();
            }
        } while (more);
    }

    void exchange() throws IOException {
        disk.rename(temporary, path);
        disk.syncDirectory(path.resolveSibling(""));
    }
}
