package dev.cetera.raft;

/// The state that a member must persist across restarts (§5.2, §5.4).
///
/// @param term the latest term seen
/// @param vote the candidate voted for in that term, or 0 if none
/// @param commit the highest index known to be committed; it may be stale, but is never too high
public record HardState(long term, long vote, long commit) {
    public static final HardState NONE = new HardState(0, 0, 0);
}
