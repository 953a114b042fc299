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
/// @param rows the sum of the checksums of all rows outside [Bucket#KEY]
/// @param records the checksum of all records of [Bucket#KEY]; see [#hasRecordSums]
/// @param unindexed the checksum of the records that are newer than the index checkpoint
/// @param checkpoint the key index's description of its files; empty if it has none
public record Annotation(long rows, RecordSums records, RecordSums unindexed, ByteString checkpoint) {
    private static final byte VERSION = 3;
    private static final int HEADER_BYTES = 1 + 5 * Long.BYTES;

    /// Returns whether the records have checksums, which they get when they are first indexed.
    public boolean hasRecordSums() {
        return !checkpoint.isEmpty();
    }

    /// Returns the annotation with another index checkpoint.
    public Annotation withCheckpoint(ByteString newCheckpoint, RecordSums newUnindexed) {
        return new Annotation(rows, records, newUnindexed, newCheckpoint);
    }

    public Annotation withRecords(RecordSums newRecords) {
        return new Annotation(rows, newRecords, unindexed, checkpoint);
    }

    /// Accounts for a new record of [Bucket#KEY].
    Annotation withRecord(byte[] revisionKey, byte[] record) {
        var added = RecordSums.EMPTY.plus(revisionKey, record);
        return new Annotation(rows, records.plus(added), unindexed.plus(added), checkpoint);
    }

    /// Accounts for a change in another bucket. A null value is an absent row.
    Annotation withRow(Bucket bucket, byte[] key, byte @Nullable [] before, byte @Nullable [] after) {
        long sum = rows - rowChecksum(bucket, key, before) + rowChecksum(bucket, key, after);
        return new Annotation(sum, records, unindexed, checkpoint);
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
                .putLong(rows)
                .putLong(records.plain())
                .putLong(records.weighted())
                .putLong(unindexed.plain())
                .putLong(unindexed.weighted())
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
