package dev.cetera.mvcc;

/// What is known of a range beside its key-values.
///
/// @param count keys in it, before any limit
/// @param revision of the store when it was read, whatever revision was asked for
public record RangeSummary(long count, long revision) {}
