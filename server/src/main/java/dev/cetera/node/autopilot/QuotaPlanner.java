package dev.cetera.node.autopilot;

import org.jspecify.annotations.Nullable;

/// Decides how a member keeps its own backend below the quota. Stateless.
///
/// Each member watches its own backend, which works under any leader. Followers have a higher threshold, so the leader
/// normally acts alone. After a compaction, a quarter of the remaining space must fill up before the next, so that
/// watchers keep some history in a full store.
final class QuotaPlanner {
    /// The headroom that a small quota needs, because writes continue while a compaction runs.
    private static final long MIN_HEADROOM_BYTES = 64L << 20;

    /// The state of a backend in which no compaction is running.
    ///
    /// @param lowestBytesInUse the minimum of `bytesInUse` since the last compaction
    /// @param compactRevision the revision of the last compaction, or 0
    /// @param defragmented whether autopilot has defragmented it since the last compaction
    record Usage(
            long quotaBytes,
            long fileBytes,
            long bytesInUse,
            long lowestBytesInUse,
            long revision,
            long compactRevision,
            boolean defragmented,
            boolean hasNoSpaceAlarm,
            boolean isLeader) {}

    /// What to do about a backend.
    sealed interface Step {}

    record Compact(long revision) implements Step {}

    record Defragment() implements Step {}

    /// The live keys fill the quota, so only an operator can help.
    record Full() implements Step {}

    private QuotaPlanner() {}

    /// Returns whether at least a twentieth of the quota is free. An unknown quota of 0 has no space.
    static boolean hasSpace(long bytes, long quotaBytes) {
        return bytes < quotaBytes - quotaBytes / 20;
    }

    /// Returns the next step, or null if none is needed.
    static @Nullable Step plan(Usage usage) {
        long quota = usage.quotaBytes();
        boolean hasSpace = hasSpace(usage.fileBytes(), quota);
        long historyRevisions = usage.revision() - usage.compactRevision();
        if (historyRevisions > 0
                && usage.bytesInUse() >= compactionThreshold(usage, usage.hasNoSpaceAlarm() && !hasSpace)) {
            return new Compact(usage.compactRevision() + (historyRevisions + 1) / 2);
        }
        if (hasSpace) {
            return null;
        }
        boolean mayShrink = usage.fileBytes() - usage.bytesInUse() >= quota / 20
                || (usage.hasNoSpaceAlarm() && historyRevisions == 0);
        if (mayShrink && !usage.defragmented()) {
            return new Defragment();
        }
        return usage.hasNoSpaceAlarm() ? new Full() : null;
    }

    /// Returns the bytes in use at which history is compacted.
    ///
    /// @param writesBlocked whether writes are refused, in which case waiting for more of them is pointless
    private static long compactionThreshold(Usage usage, boolean writesBlocked) {
        long quota = usage.quotaBytes();
        long baseThreshold = quota - Math.max(quota / 4, Math.min(quota / 2, MIN_HEADROOM_BYTES));
        if (writesBlocked) {
            return baseThreshold;
        }
        long threshold = Math.max(baseThreshold, usage.lowestBytesInUse() + (quota - usage.lowestBytesInUse()) / 4);
        return usage.isLeader() ? threshold : threshold + (quota - threshold) / 4;
    }
}
