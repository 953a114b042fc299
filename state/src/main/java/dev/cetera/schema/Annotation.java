package dev.cetera.schema;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// What each commit of a [Backend] records in its meta page, beyond etcd's format. Any other writer drops it, so its
/// presence proves that the checksums and the key index describe this exact commit. Immutable.
///
/// ```
/// version u8 | rows u64 | plain sum u64 | weighted sum u64 | index checkpoint
/// ```
///
/// @param rows the sum of the checksums of all rows outside [Bucket#KEY]
/// @param unindexed the checksum of the records that are newer than the index checkpoint
/// @param checkpoint the key index's description of its files; empty if it has none
public record Annotation(long rows, RecordSums unindexed, ByteString checkpoint) {
    private static final byte VERSION = 1;
    private static final int HEADER_BYTES = 1 + 3 * Long.BYTES;

    /// Returns the annotation with another index checkpoint.
    public Annotation withCheckpoint(ByteString newCheckpoint, RecordSums newUnindexed) {
        return new Annotation(rows, newUnindexed, newCheckpoint);
    }

    /// Accounts for a new record of [Bucket#KEY].
    Annotation withRecord(byte[] revisionKey, byte[] record) {
        var sums = unindexed.plus(
                Revision.mainOf(revisionKey),
                Revision.subOf(revisionKey),
                Revision.isTombstone(revisionKey),
                RecordSums.checksum(record));
        return new Annotation(rows, sums, checkpoint);
    }

    /// Accounts for a change in another bucket. A null value is an absent row.
    Annotation withRow(Bucket bucket, byte[] key, byte @Nullable [] before, byte @Nullable [] after) {
        return new Annotation(
                rows - rowChecksum(bucket, key, before) + rowChecksum(bucket, key, after), unindexed, checkpoint);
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
                bytes.getLong(), new RecordSums(bytes.getLong(), bytes.getLong()), ByteString.copyFrom(bytes));
    }
}
