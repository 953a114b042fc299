package dev.cetera.bolt;

/// The durations of a commit's phases, under bbolt's names.
///
/// @param rebalanceNanos merging underfilled nodes
/// @param spillNanos     splitting nodes and allocating their pages
/// @param writeNanos     writing and syncing the pages and the meta page
public record CommitPhases(long rebalanceNanos, long spillNanos, long writeNanos) {}
