package dev.cetera.ctl.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.ReadTx;
import dev.cetera.disk.Disk;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The status of a snapshot file.
///
/// @param hash the checksum of the names, keys and values of all buckets
/// @param revision the revision of the last change
/// @param totalKeys see [Count]
/// @param totalSize the size of all pages, in bytes
/// @param storageVersion such as `3.6.0`; empty for files of older releases
public record SnapshotStatus(long hash, long revision, long totalKeys, long totalSize, String storageVersion) {
    private static final byte[] KEY_BUCKET = "key".getBytes(UTF_8);

    /// What `totalKeys` counts.
    public enum Count {
        /// The entries of all buckets.
        ENTRIES,
        /// The keys that exist at the latest revision.
        LIVE_KEYS
    }

    /// Computes the status. Checks all pages, and the checksums of a file from a data directory.
    ///
    /// @param scratch a directory for temporary files
    /// @throws IOException if the file cannot be read or is corrupt
    public static SnapshotStatus of(Disk disk, Path file, Count count, Path scratch) throws IOException {
        try (var tx = Bolt.view(disk, file)) {
            // If a check fails, closing the transaction unmaps the file, which ends the reader.
            var reader = Background.start("status", () -> {
                try (var rows = count == Count.LIVE_KEYS ? new LiveRows(file, scratch) : null) {
                    return read(tx, rows);
                }
            });
            var errors = tx.check();
            if (!errors.isEmpty()) {
                throw new IOException("snapshot file integrity check failed. " + errors.size() + " errors found.\n"
                        + String.join("\n", errors));
            }
            try (var backend = Snapshot.of(tx)) {
                RecordCheck.verify(backend);
            }
            return reader.await();
        }
    }

    private static SnapshotStatus read(ReadTx tx, @Nullable LiveRows rows) throws IOException {
        var crc = new CRC32C();
        long revision = 0;
        long keys = 0;
        for (var name : tx.buckets()) {
            crc.update(name);
            var bucket = tx.bucket(name);
            if (bucket == null) {
                continue;
            }
            boolean isKeyBucket = Arrays.equals(name, KEY_BUCKET);
            var cursor = bucket.cursor();
            for (boolean more = cursor.first(); more; more = cursor.next()) {
                var key = cursor.key();
                var value = cursor.value();
                crc.update(key);
                crc.update(value);
                keys++;
                if (isKeyBucket) {
                    if (rows != null) {
                        KeyHistory.requireRevision(tx.path(), key);
                        rows.add(key, value);
                    }
                    revision = ByteBuffer.wrap(key).getLong();
                }
            }
        }
        var meta = tx.bucket(Bucket.META.bytes());
        var version = meta == null ? null : meta.get(MetaKey.STORAGE_VERSION.bytes());
        return new SnapshotStatus(
                crc.getValue(),
                revision,
                rows == null ? keys : rows.liveKeys(),
                tx.size(),
                version == null ? "" : new String(version, UTF_8));
    }
}
