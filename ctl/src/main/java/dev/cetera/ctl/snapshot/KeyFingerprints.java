package dev.cetera.ctl.snapshot;

import java.util.SplittableRandom;

/// Gives keys fingerprints of 128 bits, which two different keys share with a probability of 2^-128 whatever they are.
/// SHA-256 would take ten times as long without C2, and a hash with fixed constants has known collisions.
///
/// Each quarter is a multilinear hash: the upper half of a sum of products of the key's 32-bit words with random 64-bit
/// numbers, which is strongly universal (Lemire and Kaser, 2014). Confined to one thread.
final class KeyFingerprints {
    /// A longer key is replaced by its SHA-256, which bounds the random numbers.
    private static final int MAX_KEY_BYTES = 1024;

    private static final int QUARTERS = 4;

    /// For each quarter: a constant, the factor of the length, and one factor for each word.
    private final long[] factors = new SplittableRandom()
            .longs(QUARTERS * (2L + MAX_KEY_BYTES / Integer.BYTES))
            .toArray();

    private long high;
    private long low;

    /// Computes the fingerprint that [#high] and [#low] then return.
    void compute(byte[] key) {
        var bytes = key.length > MAX_KEY_BYTES ? SnapshotFile.sha256().digest(key) : key;
        long a = factors[0] + factors[4] * key.length;
        long b = factors[1] + factors[5] * key.length;
        long c = factors[2] + factors[6] * key.length;
        long d = factors[3] + factors[7] * key.length;
        for (int start = 0, next = 2 * QUARTERS; start < bytes.length; start += Integer.BYTES, next += QUARTERS) {
            long word = 0;
            for (int i = Math.min(bytes.length, start + Integer.BYTES) - 1; i >= start; i--) {
                word = word << Byte.SIZE | (bytes[i] & 0xff);
            }
            a += factors[next] * word;
            b += factors[next + 1] * word;
            c += factors[next + 2] * word;
            d += factors[next + 3] * word;
        }
        high = (a & 0xffffffff00000000L) | b >>> Integer.SIZE;
        low = (c & 0xffffffff00000000L) | d >>> Integer.SIZE;
    }

    long high() {
        return high;
    }

    long low() {
        return low;
    }
}
