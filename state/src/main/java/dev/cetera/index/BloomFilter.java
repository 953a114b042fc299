package dev.cetera.index;

import java.util.zip.CRC32C;

/// The Bloom filter over the keys of one leaf block, which rejects about 99% of the other keys. Stateless.
final class BloomFilter {
    private static final int BITS_PER_KEY = 10;
    private static final int PROBES = 6;

    /// An odd multiplier that mixes the low bits of a number into its high bits.
    static final long MIX = 0x9e3779b97f4a7c15L;

    private BloomFilter() {}

    static int hash(byte[] key) {
        var crc = new CRC32C();
        crc.update(key);
        return (int) crc.getValue();
    }

    /// Returns the filter for the first `count` hashes.
    static byte[] of(int[] hashes, int count) {
        var filter = new byte[Math.ceilDiv(count * BITS_PER_KEY, Byte.SIZE)];
        for (int i = 0; i < count; i++) {
            long state = hashes[i];
            for (int probe = 0; probe < PROBES; probe++) {
                state = (state + 1) * MIX;
                int bit = bit(state, filter.length);
                filter[bit >>> 3] |= (byte) (1 << (bit & 7));
            }
        }
        return filter;
    }

    static boolean mayContain(byte[] bytes, int offset, int length, int hash) {
        long state = hash;
        for (int probe = 0; probe < PROBES; probe++) {
            state = (state + 1) * MIX;
            int bit = bit(state, length);
            if ((bytes[offset + (bit >>> 3)] & (1 << (bit & 7))) == 0) {
                return false;
            }
        }
        return true;
    }

    private static int bit(long state, int filterBytes) {
        return (int) (((state >>> 32) * filterBytes * Byte.SIZE) >>> 32);
    }
}
