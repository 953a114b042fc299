package dev.cetera.mvcc;

/// The batch and node sizes of a [Store]. They do not affect results. Immutable.
///
/// @param fanout the maximum number of keys in an index leaf and of children in a branch; at least 6, or sparse
///     siblings would never be merged
/// @param lookAhead the number of versions that a [RangeCursor] fetches from the index at a time
/// @param tidiedPerChange the number of index keys that each write transaction compacts
/// @param compactedRevisions the number of revisions that a [Compaction] scans in one step, which is one bolt
///     transaction of a few milliseconds
/// @param compactedBytes the record bytes that one step scans, since a bolt transaction keeps modified leaves in
///     memory, including their values
/// @param listedBytes the size up to which a range is served from memory; a larger one is read again in chunks
public record StoreLimits(
        int fanout, int lookAhead, int tidiedPerChange, int compactedRevisions, long compactedBytes, long listedBytes) {
    /// The fanout keeps the path that each put copies small, and still fits a million keys in five levels.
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
