package dev.cetera.mvcc;

/// The portions in which a [Store] works. No answer depends on them. Immutable.
///
/// @param fanout             most keys of a leaf of the index, and most children of a branch; 6 at least, or sparse
///                            neighbours would never be joined
/// @param lookAhead          versions that a [RangeCursor] looks up in the index at a time
/// @param tidiedPerChange    keys that a changing transaction looks at on behalf of an accepted compaction
/// @param compactedRevisions that a [Compaction] looks at in one step: a few milliseconds, one bolt transaction
/// @param compactedBytes     of records, likewise: a transaction keeps the leaves that it changes in memory, values
///                            and all
/// @param listedBytes        up to which a list is answered from memory; a longer one is read again, piece by piece
public record StoreLimits(
        int fanout, int lookAhead, int tidiedPerChange, int compactedRevisions, long compactedBytes, long listedBytes) {
    /// The index copies a path per put, which is to be small, and has a million keys in five levels.
    public static final StoreLimits DEFAULTS = new StoreLimits(32, 64, 64, 10_000, 16 << 20, 256 << 10);

    public StoreLimits {
        if (fanout < 6
                || lookAhead < 1
                || tidiedPerChange < 1
                || compactedRevisions < 1
                || compactedBytes < 1
                || listedBytes < 0) {
            throw new IllegalArgumentException("store limits are too small");
        }
    }

    public StoreLimits withCompactedRevisions(int revisions) {
        return new StoreLimits(fanout, lookAhead, tidiedPerChange, revisions, compactedBytes, listedBytes);
    }
}
