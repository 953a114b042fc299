package dev.cetera.schema;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.Cursor;
import dev.cetera.bolt.ReadTx;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.scan.ScanMeter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A read-only view of the bolt file as of one commit. Any thread may read it; the thread that closes it must ensure
/// that all reads have finished. The pages that it sees are not reused while it is open.
public final class Snapshot implements Closeable {
    /// The generation of a file that does not belong to a backend.
    static final long NO_GENERATION = -1;

    private static final List<MetaKey> UNHASHED_KEYS =
            List.of(MetaKey.CONSISTENT_INDEX, MetaKey.TERM, MetaKey.STORAGE_VERSION);

    private final ReadTx tx;
    private final long generation;

    Snapshot(ReadTx tx, long generation) {
        this.tx = tx;
        this.generation = generation;
    }

    /// Opens a snapshot of a file, which must not be open for writing.
    public static Snapshot of(Disk disk, Path path) throws IOException {
        return new Snapshot(Bolt.view(disk, path), NO_GENERATION);
    }

    /// Opens a snapshot of a transaction's commit, without mapping the file again. The caller must close both.
    public static Snapshot of(ReadTx tx) {
        return new Snapshot(tx.duplicate(), NO_GENERATION);
    }

    /// Opens another snapshot of the same commit. The caller must close it.
    public Snapshot duplicate() {
        return new Snapshot(tx.duplicate(), generation);
    }

    /// See [ReadTx#heldBytes].
    public long heldBytes() {
        return tx.heldBytes();
    }

    /// See [ReadTx#isDatabaseClosed].
    public boolean isDatabaseClosed() {
        return tx.isDatabaseClosed();
    }

    /// See [Backend#generation].
    public long generation() {
        return generation;
    }

    /// Checks the structure of the whole file. Returns the errors in the wording of bbolt's check, or an empty list.
    public List<String> check() throws IOException {
        return tx.check();
    }

    public boolean has(Bucket bucket) throws IOException {
        return tx.bucket(bucket.bytes()) != null;
    }

    /// Returns the index of the last entry that the file contains, or 0.
    ///
    /// @throws CorruptionException if the index is out of range
    public long consistentIndex() throws IOException {
        var bytes = get(Bucket.META, MetaKey.CONSISTENT_INDEX.bytes());
        if (bytes == null || bytes.length != Long.BYTES) {
            return 0;
        }
        long index = ByteBuffer.wrap(bytes).getLong();
        if (index < 0) {
            throw corruptionError("consistent index " + Long.toUnsignedString(index) + " is out of range");
        }
        return index;
    }

    /// Returns the main revision of the last record, or 0 if there is none.
    public long lastRevision() throws IOException {
        var cursor = cursor(Bucket.KEY);
        if (!cursor.last()) {
            return 0;
        }
        if (!Revision.isKey(cursor.key())) {
            throw corruptionError("invalid revision in bucket key");
        }
        return Revision.mainOf(cursor.key());
    }

    /// Returns the main revision stored under a compaction meta key, or -1 if there is none.
    ///
    /// @throws CorruptionException if the value is not a revision key
    public long compactRevision(MetaKey metaKey) throws IOException {
        var revision = get(Bucket.META, metaKey.bytes());
        if (revision == null) {
            return -1;
        }
        if (!Revision.isKey(revision)) {
            throw corruptionError(metaKey + " in bucket meta is not a revision");
        }
        return Revision.mainOf(revision);
    }

    /// Returns whether a compaction is scheduled but not finished.
    public boolean isCompacting() throws IOException {
        return compactRevision(MetaKey.SCHEDULED_COMPACTION) > compactRevision(MetaKey.FINISHED_COMPACTION);
    }

    /// Returns the ID of this commit, which every writer raises.
    public long txid() {
        return tx.txid();
    }

    /// Returns the annotation of this commit, or null if the file was last written by another program.
    public @Nullable Annotation annotation() {
        return Annotation.decode(tx.annotation());
    }

    /// Verifies the checksum of the rows outside [Bucket#KEY], if the file has one.
    ///
    /// @return the file's annotation, or a new one without an index checkpoint
    public Annotation verifyRows() throws IOException {
        long rowsChecksum = 0;
        for (var bucket : Bucket.values()) {
            if (bucket != Bucket.KEY && has(bucket)) {
                var cursor = cursor(bucket);
                while (cursor.next()) {
                    cursor.checkBranchKeys();
                    rowsChecksum += Annotation.rowChecksum(bucket, cursor.key(), cursor.value());
                }
            }
        }
        var storedAnnotation = annotation();
        if (storedAnnotation != null && storedAnnotation.rowsChecksum() != rowsChecksum) {
            throw corruptionError(
                    "checksum mismatch in the leases, users, roles, members, alarms or metadata: expected "
                            + Long.toHexString(storedAnnotation.rowsChecksum()) + ", found "
                            + Long.toHexString(rowsChecksum));
        }
        return storedAnnotation != null
                ? storedAnnotation
                : new Annotation(rowsChecksum, RecordSums.EMPTY, RecordSums.EMPTY, ByteString.EMPTY);
    }

    /// Returns an exception that names this file.
    public CorruptionException corruptionError(String message) {
        return new CorruptionException(tx.path(), -1, message);
    }

    /// Returns the value of a key, or null.
    public byte @Nullable [] get(Bucket bucket, byte[] key) throws IOException {
        return requireBucket(bucket.bytes()).get(key);
    }

    /// Returns a cursor positioned before the first key of a bucket.
    public Cursor cursor(Bucket bucket) throws IOException {
        return cursor(bucket.bytes());
    }

    /// Like [#cursor(Bucket)], for scattered reads instead of a scan.
    public Cursor lookupCursor(Bucket bucket) throws IOException {
        var boltBucket = tx.bucketForLookups(bucket.bytes());
        return boltBucket == null ? cursor(bucket) : boltBucket.cursor();
    }

    Cursor cursor(byte[] name) throws IOException {
        return requireBucket(name).cursor();
    }

    List<byte[]> bucketNames() throws IOException {
        return tx.buckets();
    }

    /// Returns the CRC-32C of each bucket's name, keys and values, in order. Skips the meta keys that can differ
    /// between members with the same data.
    public int hash() throws IOException {
        var crc = new CRC32C();
        for (var name : tx.buckets()) {
            crc.update(name);
            boolean isMeta = Arrays.equals(name, Bucket.META.bytes());
            var cursor = cursor(name);
            for (var hasNext = cursor.first(); hasNext; hasNext = cursor.next()) {
                ScanMeter.charge(1);
                var key = cursor.key();
                if (!isMeta || UNHASHED_KEYS.stream().noneMatch(skipped -> Arrays.equals(key, skipped.bytes()))) {
                    crc.update(key);
                    crc.update(cursor.value());
                }
            }
        }
        return (int) crc.getValue();
    }

    /// Returns the total size of the copy that [#readCopy] reads.
    public long size() {
        return tx.size();
    }

    /// Reads a chunk of the bolt file as of this snapshot, so that a sender can proceed at the receiver's pace.
    ///
    /// @return the number of bytes read, or -1 at the end
    public int readCopy(long position, byte[] buffer, int offset, int length) {
        return tx.readCopy(position, buffer, offset, length);
    }

    /// Like [#readCopy(long,byte\[\],int,int)], into the remaining space of a buffer.
    ///
    /// @param keepAnnotation whether the copy keeps the [#annotation], for a receiver that also gets the key index
    public int readCopy(long position, ByteBuffer buffer, boolean keepAnnotation) {
        return tx.readCopy(position, buffer, keepAnnotation);
    }

    @Override
    public void close() {
        tx.close();
    }

    private dev.cetera.bolt.Bucket requireBucket(byte[] name) throws IOException {
        var boltBucket = tx.bucket(name);
        if (boltBucket == null) {
            throw corruptionError("the backend has no bucket " + new String(name, ISO_8859_1));
        }
        return boltBucket;
    }
}
