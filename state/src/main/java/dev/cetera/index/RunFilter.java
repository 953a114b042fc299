package dev.cetera.index;

/// A Bloom filter over all keys of a [Run], which saves most searches of a run that lacks the key. A key's bits are in
/// one word, so a test touches one cache line.
///
/// It is filled while the run is written, and is not stored: a run that was opened from its file has none. Immutable
/// once the run is complete.
final class RunFilter {
    /// With four bits for each, the filter rejects about 99% of the other keys.
    private static final int KEYS_PER_WORD = 5;

    private final long[] words;

    RunFilter(long maxKeys) {
        words = new long[Math.toIntExact(bytesFor(maxKeys) / Long.BYTES)];
    }

    static long bytesFor(long maxKeys) {
        return (maxKeys / KEYS_PER_WORD + 1) * Long.BYTES;
    }

    long bytes() {
        return (long) words.length * Long.BYTES;
    }

    /// @param hash from [BloomFilter#hash]
    void add(int hash) {
        words[word(hash)] |= bits(hash);
    }

    boolean mayContain(int hash) {
        return (~words[word(hash)] & bits(hash)) == 0;
    }

    private int word(int hash) {
        return (int) ((((hash * BloomFilter.MIX) >>> 32) * words.length) >>> 32);
    }

    /// A shift uses only the low six bits of its distance.
    private static long bits(int hash) {
        return (1L << hash) | (1L << (hash >>> 6)) | (1L << (hash >>> 12)) | (1L << (hash >>> 18));
    }
}
