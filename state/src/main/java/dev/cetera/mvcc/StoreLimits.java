package dev.cetera.mvcc;

import dev.cetera.index.IndexLimits;

/// The batch and node sizes of a [Store]. Immutable.
///
/// @param compactedRevisions the number of revisions that a [Compaction] scans in one step, which is one bolt
///     transaction of a few milliseconds
/// @param compactedBytes the bytes that one step scans and rewrites, since a bolt transaction keeps modified leaves in
///     memory, including their values
/// @param listedBytes the size up to which a range is served from memory; a larger one is read again in chunks
/// @param hashedBytes the backend size up to which a compaction computes etcd's hash, which scans the whole backend
public record StoreLimits(
        IndexLimits index, int compactedRevisions, long compactedBytes, long listedBytes, long hashedBytes) {
    public static final StoreLimits DEFAULTS =
            new StoreLimits(IndexLimits.DEFAULTS, 10_000, 16 << 20, 256 << 10, 16 << 20);

    public StoreLimits {
        if (compactedRevisions < 1 || compactedBytes < 1 || listedBytes < 0) {
            throw new IllegalArgumentException("store limits are too small");
        }
    }

    public StoreLimits withIndex(IndexLimits other) {
        return new StoreLimits(other, compactedRevisions, compactedBytes, listedBytes, hashedBytes);
    }

    public StoreLimits withCompactedRevisions(int revisions) {
        return new StoreLimits(index, revisions, compactedBytes, listedBytes, hashedBytes);
    }

    public StoreLimits withHashedBytes(long bytes) {
        return new StoreLimits(index, compactedRevisions, compactedBytes, listedBytes, bytes);
    }
}
