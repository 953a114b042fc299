package dev.cetera.schema;

import java.util.zip.CRC32C;

/// An order-independent checksum over a set of records of [Bucket#KEY]. If exactly one record differs between two sets,
/// the two sums identify its revision. Immutable.
///
/// @param plain the sum of the records' checksums
/// @param weighted the sum of the checksums, each multiplied by its main revision
public record RecordSums(long plain, long weighted) {
    public static final RecordSums EMPTY = new RecordSums(0, 0);

    /// Returns the checksum of one stored key-value: CRC-32C.
    public static int checksum(byte[] record) {
        var crc = new CRC32C();
        crc.update(record);
        return (int) crc.getValue();
    }

    /// Adds a record.
    ///
    /// @param checksum the record's [#checksum]
    public RecordSums plus(long main, long sub, boolean tombstone, int checksum) {
        long term = Integer.toUnsignedLong(checksum) + (sub << 33) + (tombstone ? 1L << 32 : 0);
        return new RecordSums(plain + term, weighted + term * main);
    }

    public RecordSums minus(RecordSums subset) {
        return new RecordSums(plain - subset.plain, weighted - subset.weighted);
    }

    /// Returns the main revision in `[first, last]` at which one changed record explains the difference between the two
    /// sums, or -1 if there is none.
    public long differingRevision(RecordSums other, long first, long last) {
        var difference = minus(other);
        for (long main = first; main <= last && difference.plain != 0; main++) {
            if (difference.plain * main == difference.weighted) {
                return main;
            }
        }
        return -1;
    }
}
