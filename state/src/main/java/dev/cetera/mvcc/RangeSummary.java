package dev.cetera.mvcc;

/// The metadata of a range result.
///
/// @param count the number of keys in the range, before any limit
/// @param revision the store's revision at the time of the read, regardless of the requested revision
public record RangeSummary(long count, long revision) {}
