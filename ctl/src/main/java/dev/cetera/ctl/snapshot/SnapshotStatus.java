package dev.cetera.ctl.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.ReadTx;
import dev.cetera.disk.CorruptionException;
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

/// The status of a snapshot file.
///
/// @param hash the checksum of the names, keys and values of all buckets
/// @param revision the revision of the last change
/// @param totalKeys the number of entries in all buckets
/// @param totalSize the size of all pages, in bytes
/// @param storageVersion such as `3.6.0`; empty for files of older releases
public record SnapshotStatus(long hash, long revision, long totalKeys, long totalSize, String storageVersion) {
    private static final byte[] KEY_BUCKET = "key".getBytes(UTF_8);

    /// Computes the status. Checks all pages, and the checksums of a file from a data directory.
    ///
    /// @throws IOException if the file cannot be read or is corrupt
    public static SnapshotStatus of(Disk disk, Path file) throws IOException {
        SnapshotStatus status;
        try (var tx = Bolt.view(disk, file)) {
            var errors = tx.check();
            if (!errors.isEmpty()) {
                throw new IOException("snapshot file integrity check failed. " + errors.size() + " errors found.\n"
                        + String.join("\n", errors));
            }
            status = read(tx);
        }
        try (var backend = Snapshot.of(disk, file)) {
            RecordCheck.verify(backend);
        }
        return status;
    }

    private static SnapshotStatus read(ReadTx tx) throws CorruptionException {
        var crc = new CRC32C();
        long revision = 0;
        long keys = 0;
        for (var name : tx.buckets()) {
            crc.update(name);
            var bucket = tx.bucket(name);
            if (bucket == null) {
                continue;
            }
            var cursor = bucket.cursor();
            for (boolean more = cursor.first(); more; more = cursor.next()) {
                var key = cursor.key();
                crc.update(key);
                crc.update(cursor.value());
                keys++;
                if (Arrays.equals(name, KEY_BUCKET)) {
                    revision = ByteBuffer.wrap(key).getLong();
                }
            }
        }
        var meta = tx.bucket(Bucket.META.bytes());
        var version = meta == null ? null : meta.get(MetaKey.STORAGE_VERSION.bytes());
        return new SnapshotStatus(
                crc.getValue(), revision, keys, tx.size(), version == null ? "" : new String(version, UTF_8));
    }
}
