package dev.cetera.raft;

/// The result of a ReadIndex request: the reads for `requestId` can be served once `index` is applied.
public record ReadState(long requestId, long index) {}
