package dev.cetera.ctl.snapshot;

import dev.cetera.api.Refusal;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.ReadTx;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;

/// Reads the key bucket of a snapshot or backend file. Unlike a store, it never writes to the file. Stateless.
public final class KeyHistory {
    private KeyHistory() {}

    /// Receives the rows of the key bucket in revision order.
    public interface RowVisitor {
        void accept(byte[] revisionKey, byte[] value) throws IOException;
    }

    /// Returns a digest of the keys that exist at the latest revision, with their values, revisions and leases. It does
    /// not depend on the history, so it is the same for all members of a cluster at one revision.
    ///
    /// @param scratch a directory for temporary files
    public static String liveDigest(ReadTx tx, Path scratch) throws IOException {
        var digest = SnapshotFile.sha256(tx.size());
        try (var live = new LiveRows(tx.path(), scratch)) {
            scan(tx, tx.path(), Long.MAX_VALUE, live::add);
            var rows = new AtomicLong();
            scan(tx, tx.path(), Long.MAX_VALUE, (_, value) -> {
                // An empty row is not a key. It only records the revision of an earlier restore.
                if (live.isLive(rows.incrementAndGet(), value) && value.length > 0) {
                    digest.update(ByteBuffer.allocate(Integer.BYTES)
                            .putInt(value.length)
                            .array());
                    digest.update(value);
                }
            });
        }
        return HexFormat.of().formatHex(digest.digest());
    }

    /// Returns the hash that a member would report after starting on the file.
    ///
    /// @param revision the revision to hash up to; 0 for the latest
    /// @param scratch a directory for temporary files
    public static Outcome<KvHash> hash(Disk disk, Path file, long revision, Path scratch) throws IOException {
        try (var tx = Bolt.view(disk, file)) {
            long compactRevision = compactRevision(tx);
            var newestRevision = new AtomicLong(Math.max(1, compactRevision));
            scan(
                    tx,
                    file,
                    Long.MAX_VALUE,
                    (key, _) -> newestRevision.accumulateAndGet(Revision.mainOf(key), Math::max));
            if (revision > newestRevision.get()) {
                return new Outcome.Refused<>(Refusal.FUTURE_REVISION);
            }
            if (revision > 0 && revision < compactRevision) {
                return new Outcome.Refused<>(Refusal.COMPACTED);
            }
            long maxRevision = revision > 0 ? revision : newestRevision.get();
            // As in KvHash, a compacted row is hashed only if it is its key's current one. If no key exists at the
            // revision, the rows that were current at the compaction count instead.
            try (var live = new LiveRows(file, scratch);
                    var liveAtCompaction = new LiveRows(file, scratch)) {
                scan(tx, file, maxRevision, live::add);
                if (live.liveKeys() == 0) {
                    scan(tx, file, compactRevision, liveAtCompaction::add);
                }
                int hash = checksum(tx, maxRevision, compactRevision, live.liveKeys() == 0 ? liveAtCompaction : live);
                return new Outcome.Success<>(new KvHash(hash, maxRevision, compactRevision));
            }
        }
    }

    private static int checksum(ReadTx tx, long maxRevision, long compactRevision, LiveRows liveRows)
            throws IOException {
        var crc = new CRC32C();
        crc.update(Bucket.KEY.bytes());
        var rows = new AtomicLong();
        scan(tx, tx.path(), maxRevision, (key, value) -> {
            long rowNumber = rows.incrementAndGet();
            if (Revision.mainOf(key) > compactRevision || liveRows.isLive(rowNumber, value)) {
                crc.update(key);
                crc.update(value);
            }
        });
        return (int) crc.getValue();
    }

    /// Passes the rows up to revision `maxRevision` to `rows`.
    public static void scan(ReadTx tx, Path file, long maxRevision, RowVisitor rows) throws IOException {
        var bucket = tx.bucket(Bucket.KEY.bytes());
        if (bucket == null) {
            return;
        }
        var cursor = bucket.cursor();
        for (boolean more = cursor.first(); more; more = cursor.next()) {
            var key = cursor.key();
            requireRevision(file, key);
            if (Revision.mainOf(key) > maxRevision) {
                return;
            }
            rows.accept(key, cursor.value());
        }
    }

    static void requireRevision(Path file, byte[] key) throws CorruptionException {
        if (!Revision.isKey(key)) {
            throw new CorruptionException(file, -1, "invalid revision in bucket key");
        }
    }

    /// Returns the revision that a member would have after starting on the file.
    public static long revision(ReadTx tx) throws IOException {
        // A compaction may have removed the newest rows.
        return Math.max(Math.max(1, compactRevision(tx)), newestRow(tx));
    }

    /// Returns the revision of the newest row, or 0 if there is none.
    public static long newestRow(ReadTx tx) throws IOException {
        var bucket = tx.bucket(Bucket.KEY.bytes());
        var cursor = bucket == null ? null : bucket.cursor();
        if (cursor == null || !cursor.last()) {
            return 0;
        }
        requireRevision(tx.path(), cursor.key());
        return Revision.mainOf(cursor.key());
    }

    /// Returns the revision of the last compaction, finished or not; -1 for none.
    public static long compactRevision(ReadTx tx) throws IOException {
        return Math.max(compaction(tx, MetaKey.SCHEDULED_COMPACTION), compaction(tx, MetaKey.FINISHED_COMPACTION));
    }

    /// Returns the revision of the scheduled or finished compaction, or -1 if there is none.
    private static long compaction(ReadTx tx, MetaKey metaKey) throws IOException {
        var meta = tx.bucket(Bucket.META.bytes());
        var stored = meta == null ? null : meta.get(metaKey.bytes());
        return stored == null ? -1 : Revision.mainOf(stored);
    }
}
