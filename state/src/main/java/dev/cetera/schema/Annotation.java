package dev.cetera.schema;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// What each commit of a [Backend] records in its meta page, beyond etcd's format. Any other writer drops it, so its
/// presence proves that the checksums and the key index describe this exact commit. Immutable.
///
/// ```
/// version u8 | rows u64 | records 2 x u64 | unindexed 2 x u64 | index checkpoint
/// ```
///
/// @param rowsChecksum the sum of the checksums of all rows outside [Bucket#KEY]
/// @param recordSums the checksum of all records of [Bucket#KEY]; see [#hasRecordSums]
/// @param unindexedSums the checksum of the records that are newer than the index checkpoint
/// @param checkpoint the key index's description of its files; empty if it has none
public record Annotation(long rowsChecksum, RecordSums recordSums, RecordSums unindexedSums, ByteString checkpoint) {
    private static final byte VERSION = 3;
    private static final int HEADER_BYTES = 1 + 5 * Long.BYTES;

    /// Returns whether the records have checksums, which they get when they are first indexed.
    public boolean hasRecordSums() {
        return !checkpoint.isEmpty();
    }

    /// Returns the annotation with another index checkpoint.
    public Annotation withCheckpoint(ByteString newCheckpoint, RecordSums newUnindexed) {
        return new Annotation(rowsChecksum, recordSums, newUnindexed, newCheckpoint);
    }

    public Annotation withRecordSums(RecordSums newRecordSums) {
        return new Annotation(rowsChecksum, newRecordSums, unindexedSums, checkpoint);
    }

    /// Accounts for a new record of [Bucket#KEY].
    Annotation withRecord(byte[] revisionKey, byte[] record) {
        var added = RecordSums.EMPTY.plus(revisionKey, record);
        return new Annotation(rowsChecksum, recordSums.plus(added), unindexedSums.plus(added), checkpoint);
    }

    /// Accounts for a change in another bucket. A null value is an absent row.
    Annotation withRow(Bucket bucket, byte[] key, byte @Nullable [] oldValue, byte @Nullable [] newValue) {
        long sum = rowsChecksum - rowChecksum(bucket, key, oldValue) + rowChecksum(bucket, key, newValue);
        return new Annotation(sum, recordSums, unindexedSums, checkpoint);
    }

    static long rowChecksum(Bucket bucket, byte[] key, byte @Nullable [] value) {
        if (value == null) {
            return 0;
        }
        var crc = new CRC32C();
        crc.update(bucket.bytes());
        crc.update(key);
        crc.update(value);
        return crc.getValue() + ((long) key.length << 32);
    }

    ByteBuffer encode() {
        return ByteBuffer.allocate(HEADER_BYTES + checkpoint.size())
                .put(VERSION)
                .putLong(rowsChecksum)
                .putLong(recordSums.plainSum())
                .putLong(recordSums.weightedSum())
                .putLong(unindexedSums.plainSum())
                .putLong(unindexedSums.weightedSum())
                .put(checkpoint.asReadOnlyByteBuffer())
                .flip();
    }

    /// Returns null if the bytes are empty or of another version.
    static @Nullable Annotation decode(ByteBuffer bytes) {
        if (bytes.remaining() < HEADER_BYTES || bytes.get() != VERSION) {
            return null;
        }
        return new Annotation(
                bytes.getLong(),
                new RecordSums(bytes.getLong(), bytes.getLong()),
                new RecordSums(bytes.getLong(), bytes.getLong()),
                ByteString.copyFrom(bytes));
    }
}
