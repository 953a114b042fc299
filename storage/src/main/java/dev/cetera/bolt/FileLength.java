package dev.cetera.bolt;

import dev.cetera.disk.DiskFile;
import java.io.IOException;

/// Manages the file's length on disk. The length covers the high-water marks of both meta pages, so that either can
/// serve as the fallback for the other, and of every version that still has readers. The file grows and is truncated to
/// the same rounded sizes. Guarded by the write lock of [Bolt].
final class FileLength {
    private static final long MIN_FILE_BYTES = 32 << 10;

    /// The size up to which the file grows by doubling.
    private static final long MAX_DOUBLING_BYTES = 16 << 20;

    /// The cap on the growth step of a larger file, which is about an eighth of its size. Steps are large because
    /// each needs a new mapping, into which all pages in use must be faulted again.
    private static final long MAX_GROWTH_BYTES = 1 << 30;

    private final DiskFile file;
    private final ShrinkPolicy policy;

    /// The length that the older meta page requires. That page is not inspected at open, so this starts at the file
    /// size.
    private long olderMetaBytes;

    /// Whether the last truncation stopped before reaching the rounded target size.
    private boolean truncating;

    FileLength(DiskFile file, ShrinkPolicy policy) throws IOException {
        this.file = file;
        this.policy = policy;
        olderMetaBytes = file.size();
    }

    /// Grows the file to at least `bytes`.
    ///
    /// @return the file size
    long growTo(long bytes) throws IOException {
        long size = file.size();
        if (size < bytes) {
            size = roundUp(bytes);
            file.truncate(size);
        }
        return size;
    }

    /// Returns whether the file is worth truncating, given the length that its readers need.
    boolean isOversized(long visibleBytes) throws IOException {
        return file.size() - roundUp(visibleBytes) >= (truncating ? 1 : Math.max(1, policy.minFreeBytes()));
    }

    /// Truncates one step of the excess that no reader or meta page references, if there is enough of it. Both meta
    /// pages are durable at this point, so a crash cannot bring back an earlier commit.
    void truncateExcess(long visibleBytes) throws IOException {
        long requiredBytes = Math.max(visibleBytes, olderMetaBytes);
        if (policy.truncateStepBytes() > 0 && isOversized(requiredBytes)) {
            file.truncate(Math.max(roundUp(requiredBytes), file.size() - policy.truncateStepBytes()));
            truncating = file.size() > roundUp(requiredBytes);
        }
    }

    /// Records a durable commit. `previous` is now the older meta page.
    void onCommitted(Meta previous) {
        olderMetaBytes = previous.bytes();
    }

    private static long roundUp(long requiredBytes) {
        if (requiredBytes <= MAX_DOUBLING_BYTES) {
            return Math.max(MIN_FILE_BYTES, Long.highestOneBit(requiredBytes - 1) << 1);
        }
        long step = Math.clamp(Long.highestOneBit(requiredBytes) >> 3, MAX_DOUBLING_BYTES, MAX_GROWTH_BYTES);
        return (requiredBytes / step + 1) * step;
    }
}
