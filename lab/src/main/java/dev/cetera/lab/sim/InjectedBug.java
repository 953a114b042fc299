package dev.cetera.lab.sim;

/// Bugs that can be injected into a cluster to verify that the checks detect them. The product is not modified: its
/// disk or network is altered to produce the bug's effect.
enum InjectedBug {
    NONE,

    /// A vote leaves before it is on the disk: syncs of the log do nothing where no entry is to be synced.
    VOTE_NOT_PERSISTED,

    /// A follower acknowledges entries before they are on the disk: syncs of the log do nothing where they
    /// are.
    ENTRIES_NOT_PERSISTED,

    /// A leader takes the answers of the others for given when it is asked for an index to read at.
    READ_WITHOUT_QUORUM,

    /// A follower applies a change of the members when it gets it: with it comes word that it is committed.
    CONFIGURATION_EARLY
}
