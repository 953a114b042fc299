package dev.cetera.bolt;

/// Determines when and how fast an open file releases unused space. Immutable.
///
/// Shrinking starts when both thresholds are reached and continues until the file is about the size of its contents.
/// Each byte moved shortens the file by at least one byte, so the share bounds the write amplification: the extra
/// writes are at most (1 - `minFreeFraction`) of the data that is written and later freed.
///
/// @param minFreeBytes the minimum free space at which shrinking starts; also the allowed excess length of the file
///     on disk
/// @param minFreeFraction the minimum free fraction of the file at which shrinking starts, from 0 to 1
/// @param bytesPerCommit the bytes moved per commit, or one page and its overflow pages if that is more
/// @param truncateStepBytes the bytes by which one commit truncates the file
public record ShrinkPolicy(long minFreeBytes, double minFreeFraction, long bytesPerCommit, long truncateStepBytes) {
    /// Never shrinks the file.
    public static final ShrinkPolicy NEVER = new ShrinkPolicy(Long.MAX_VALUE, 1, 0, 0);

    /// Starts at 40% free space, just before etcd's usual fragmentation alert at 50%, and at no less than one
    /// growth step. Moves 1 MiB per commit, which a busy commit writes anyway. At ten commits per second, it
    /// truncates about as fast as [dev.cetera.disk.Reclaimer], so that syncs are not stalled.
    public static final ShrinkPolicy DEFAULTS = new ShrinkPolicy(16 << 20, 0.4, 1 << 20, 2 << 20);

    public ShrinkPolicy {
        if (minFreeBytes < 0 || !(minFreeFraction >= 0 && minFreeFraction <= 1)) {
            throw new IllegalArgumentException(
                    "invalid shrink thresholds: " + minFreeBytes + " bytes, " + minFreeFraction);
        }
    }
}
