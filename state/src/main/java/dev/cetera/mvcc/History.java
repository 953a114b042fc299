package dev.cetera.mvcc;

import java.util.List;

/// A batch of past changes: whole revisions in ascending order.
///
/// @param changes omits revisions that a compaction removed entirely
/// @param next the first revision that is not covered; `revision + 1` if there is nothing more to read
/// @param revision the store revision at the time of the read
public record History(List<Changes> changes, long next, long revision) {}
