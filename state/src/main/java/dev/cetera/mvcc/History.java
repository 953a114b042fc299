package dev.cetera.mvcc;

import java.util.List;

/// A batch of past changes: whole revisions in ascending order.
///
/// @param changes omits revisions that a compaction removed entirely
/// @param nextRevision the first revision that is not covered; `revision + 1` if there is nothing more to read
/// @param revision the store revision at the time of the read
public record History(List<Changes> changes, long nextRevision, long revision) {
    /// The size of a batch, in estimated heap bytes.
    ///
    /// @param maxBytes the size after which no further revision is added
    /// @param maxRevisionBytes the size of the largest revision that a batch may hold. A batch ends before a larger
    ///     one, and is empty if it would start there; [Store#changes] reads such a revision.
    public record Limits(int maxRevisions, long maxBytes, long maxRevisionBytes) {}
}
