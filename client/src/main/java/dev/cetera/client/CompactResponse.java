package dev.cetera.client;

/// The response to a compaction: the history up to the requested revision has been removed, or will be.
public record CompactResponse(Header header) {}
