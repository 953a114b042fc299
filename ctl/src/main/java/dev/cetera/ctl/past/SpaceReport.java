package dev.cetera.ctl.past;

import com.google.protobuf.ByteString;
import java.util.List;

/// What fills a store, or one prefix of it. Sizes are those of keys and values. Immutable.
///
/// @param compactRevision 0 if the store was never compacted
/// @param fileBytes the size of the whole backend, with its free pages
/// @param total named by the prefix that was examined
/// @param prefixes the largest ones, live keys and history together
/// @param keys those with the most history
public record SpaceReport(
        long revision,
        long compactRevision,
        long fileBytes,
        Usage total,
        long prefixCount,
        List<Usage> prefixes,
        List<Usage> keys) {
    /// The space of a key or a prefix.
    ///
    /// @param historyVersions the superseded versions and the deletions, which a compaction would remove
    public record Usage(ByteString name, long liveKeys, long liveBytes, long historyVersions, long historyBytes) {}
}
