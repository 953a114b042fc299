package dev.cetera.schema;

import java.math.BigInteger;
import java.util.zip.CRC32C;

/// An order-independent checksum over a set of records of [Bucket#KEY]. If exactly one record differs between two sets,
/// the two sums identify its revision. Immutable.
///
/// @param plainSum the sum of one term per record, which covers its checksum, sub revision and tombstone mark
/// @param weightedSum the sum of the terms, each multiplied by its main revision
public record RecordSums(long plainSum, long weightedSum) {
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
        // The term is odd, so that every bit of the main revision changes the product. Every bit of the sub revision is
        // folded into the remaining 30 bits.
        long foldedSub = sub ^ (sub >>> 30) ^ (sub >>> 60);
        long term = 1 | Integer.toUnsignedLong(checksum) << 1 | (tombstone ? 1L << 33 : 0) | foldedSub << 34;
        return new RecordSums(plainSum + term, weightedSum + term * main);
    }

    public RecordSums plus(byte[] revisionKey, byte[] record) {
        return plus(
                Revision.mainOf(revisionKey),
                Revision.subOf(revisionKey),
                Revision.isTombstone(revisionKey),
                checksum(record));
    }

    public RecordSums plus(RecordSums other) {
        return new RecordSums(plainSum + other.plainSum, weightedSum + other.weightedSum);
    }

    public RecordSums minus(RecordSums subset) {
        return new RecordSums(plainSum - subset.plainSum, weightedSum - subset.weightedSum);
    }

    /// Returns the main revision up to `maxRevision` at which one changed record explains the difference between the
    /// two sums, or -1 if there is none.
    long differingRevision(RecordSums other, long maxRevision) {
        var difference = minus(other);
        if (difference.plainSum == 0) {
            return -1;
        }
        // Solves plain * main = weighted modulo 2^64.
        int trailingZeros = Long.numberOfTrailingZeros(difference.plainSum);
        var modulus = BigInteger.ONE.shiftLeft(Long.SIZE - trailingZeros);
        long main = BigInteger.valueOf(difference.plainSum >> trailingZeros)
                .modInverse(modulus)
                .multiply(BigInteger.valueOf(difference.weightedSum >> trailingZeros))
                .mod(modulus)
                .longValue();
        return main >= 0 && main <= maxRevision && difference.plainSum * main == difference.weightedSum ? main : -1;
    }
}
