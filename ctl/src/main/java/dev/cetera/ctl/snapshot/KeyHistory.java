package dev.cetera.ctl.snapshot;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.ReadTx;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;

/// Reads the key bucket of a snapshot or backend file. Unlike a store, it never writes to the file. Stateless.
public final class KeyHistory {
    private KeyHistory() {}

    /// Receives the rows of the key bucket in revision order.
    public interface Rows {
        void accept(byte[] revisionKey, byte[] value) throws IOException;
    }

    /// Counts the keys that exist at the latest revision.
    public static long liveKeys(Disk disk, Path file) throws IOException {
        try (var tx = Bolt.view(disk, file)) {
            return live(tx, file, Long.MAX_VALUE).size();
        }
    }

    /// Returns the hash that a member would report after starting on the file.
    ///
    /// @param revision the revision to hash up to; 0 for the latest
    public static Outcome<KvHash> hash(Disk disk, Path file, long revision) throws IOException {
        try (var tx = Bolt.view(disk, file)) {
            long compacted = compactRevision(tx);
            var newest = new AtomicLong(Math.max(1, compacted));
            scan(tx, file, Long.MAX_VALUE, (key, _) -> newest.accumulateAndGet(Revision.mainOf(key), Math::max));
            if (revision > newest.get()) {
                return new Outcome.Refused<>(Refusal.FUTURE_REVISION);
            }
            if (revision > 0 && revision < compacted) {
                return new Outcome.Refused<>(Refusal.COMPACTED);
            }
            long upTo = revision > 0 ? revision : newest.get();
            // As in KvHash, a compacted row is hashed only if it is its key's current one.
            var live = live(tx, file, upTo);
            var kept = Set.copyOf((live.isEmpty() ? live(tx, file, compacted) : live).values());
            var crc = new CRC32C();
            crc.update(Bucket.KEY.bytes());
            scan(tx, file, upTo, (key, value) -> {
                if (Revision.mainOf(key) > compacted || kept.contains(Revision.of(key))) {
                    crc.update(key);
                    crc.update(value);
                }
            });
            return new Outcome.Done<>(new KvHash((int) crc.getValue(), upTo, compacted));
        }
    }

    /// Returns each key that exists at a revision, with the revision of its row.
    private static Map<ByteString, Revision> live(ReadTx tx, Path file, long upTo) throws IOException {
        var live = new HashMap<ByteString, Revision>();
        scan(tx, file, upTo, (revisionKey, value) -> {
            var record = KeyValue.of(value);
            if (!record.isSound()) {
                throw new CorruptionException(file, -1, "invalid key-value record in bucket key");
            }
            var key = ByteString.copyFrom(record.key());
            if (Revision.isTombstone(revisionKey)) {
                live.remove(key);
            } else {
                live.put(key, Revision.of(revisionKey));
            }
        });
        return live;
    }

    /// Passes the rows up to revision `upTo` to `rows`.
    public static void scan(ReadTx tx, Path file, long upTo, Rows rows) throws IOException {
        var bucket = tx.bucket(Bucket.KEY.bytes());
        if (bucket == null) {
            return;
        }
        var cursor = bucket.cursor();
        for (boolean more = cursor.first(); more; more = cursor.next()) {
            var key = cursor.key();
            if (!Revision.isKey(key)) {
                throw new CorruptionException(file, -1, "invalid revision in bucket key");
            }
            if (Revision.mainOf(key) > upTo) {
                return;
            }
            rows.accept(key, cursor.value());
        }
    }

    /// Returns the revision that a member would have after starting on the file.
    public static long revision(ReadTx tx) throws IOException {
        // A compaction may have removed the newest rows.
        long revision = Math.max(1, compactRevision(tx));
        var bucket = tx.bucket(Bucket.KEY.bytes());
        var cursor = bucket == null ? null : bucket.cursor();
        if (cursor == null || !cursor.last()) {
            return revision;
        }
        if (!Revision.isKey(cursor.key())) {
            throw new CorruptionException(tx.path(), -1, "invalid revision in bucket key");
        }
        return Math.max(revision, Revision.mainOf(cursor.key()));
    }

    /// Returns the revision of the last compaction, finished or not; -1 for none.
    public static long compactRevision(ReadTx tx) throws IOException {
        return Math.max(compaction(tx, MetaKey.SCHEDULED_COMPACTION), compaction(tx, MetaKey.FINISHED_COMPACTION));
    }

    /// Returns the revision of the scheduled or finished compaction, or -1 if there is none.
    private static long compaction(ReadTx tx, MetaKey which) throws IOException {
        var meta = tx.bucket(Bucket.META.bytes());
        var stored = meta == null ? null : meta.get(which.bytes());
        return stored == null ? -1 : Revision.mainOf(stored);
    }
}
