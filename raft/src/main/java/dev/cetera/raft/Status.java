package dev.cetera.raft;

/// A point-in-time view of a member's raft state.
///
/// @param leader the leader of `term`, or 0 if none is known
public record Status(long id, long term, long leader, Role role, long commit, long applied, long lastIndex) {}
