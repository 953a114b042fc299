package dev.cetera.node;

/// A member's applied index, and the revisions that the entries up to it have produced.
///
/// @param authRevision 0 if the member does not report it
public record Progress(long index, long revision, long authRevision) {}
