package dev.cetera.index;

import java.util.Arrays;

/// A hash table from the keys of a [Run] to their newest entries, which saves most searches of the run's tree. It holds
/// only a tag of each key's hash, so a location is a hint that the caller must verify. [#ABSENT] is certain.
///
/// ```
/// slot: tag 8 bits | number of the leaf 15 bits | element 9 bits       0 if empty
/// ```
///
/// It is filled while the run is written, and is not stored: a run that was opened from its file has none. Immutable
/// once the run is complete.
final class HashIndex {
    private static final int ELEMENT_BITS = 9;
    private static final int LOCATION_BITS = 24;
    private static final int MAX_LEAVES = 1 << (LOCATION_BITS - ELEMENT_BITS);

    /// The run lacks the key.
    static final int ABSENT = -1;

    /// The run must be searched. This is also the mask of a location.
    static final int UNKNOWN = (1 << LOCATION_BITS) - 1;

    /// Clients choose the keys, and with them the collisions.
    private static final int MAX_PROBES = 64;

    private final int[] slots;
    private long[] leafOffsets = new long[16];
    private int leafCount;
    private long keyCount;

    HashIndex(long maxKeys) {
        slots = new int[Math.toIntExact(bytesFor(maxKeys) / Integer.BYTES)];
    }

    /// Returns the size of a table that stays a quarter empty. The offsets of the leaves add at most 256 KiB.
    static long bytesFor(long maxKeys) {
        return (maxKeys + maxKeys / 3 + 1) * Integer.BYTES;
    }

    long bytes() {
        return (long) slots.length * Integer.BYTES;
    }

    long keyCount() {
        return keyCount;
    }

    /// Adds a key whose newest entry is an element of the open leaf.
    ///
    /// @param hash from [BloomFilter#hash]
    void add(int hash, int element) {
        keyCount++;
        int i = probe(hash);
        if (i >= 0 && slots[i] == 0) {
            boolean fits = leafCount < MAX_LEAVES && element < 1 << ELEMENT_BITS;
            slots[i] = (tag(hash) << LOCATION_BITS) | (fits ? (leafCount << ELEMENT_BITS) | element : UNKNOWN);
        }
    }

    /// Closes the open leaf, which was written at an offset of the file.
    void finishLeaf(long offset) {
        if (leafCount < MAX_LEAVES) {
            if (leafCount == leafOffsets.length) {
                leafOffsets = Arrays.copyOf(leafOffsets, 2 * leafCount);
            }
            leafOffsets[leafCount++] = offset;
        }
    }

    /// Returns [#ABSENT], [#UNKNOWN], or the location of the newest entry of this or another key.
    int find(int hash) {
        int i = probe(hash);
        if (i < 0) {
            return UNKNOWN;
        }
        return slots[i] == 0 ? ABSENT : slots[i] & UNKNOWN;
    }

    long leafOffset(int location) {
        return leafOffsets[location >>> ELEMENT_BITS];
    }

    static int element(int location) {
        return location & ((1 << ELEMENT_BITS) - 1);
    }

    /// Returns the first slot that is empty or has the tag of a hash, or -1.
    private int probe(int hash) {
        int tag = tag(hash);
        int i = (int) ((((hash * BloomFilter.MIX) >>> 32) * slots.length) >>> 32);
        for (int probes = 0; probes < MAX_PROBES; probes++) {
            if (slots[i] == 0 || slots[i] >>> LOCATION_BITS == tag) {
                return i;
            }
            i = i + 1 == slots.length ? 0 : i + 1;
        }
        return -1;
    }

    private static int tag(int hash) {
        return Math.max(1, hash & 0xff);
    }
}
