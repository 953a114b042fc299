package dev.cetera.lab.sim;

/// Bugs that can be injected into a cluster to verify that the checks detect them. The product is not modified: its
/// disk or network is altered to produce the bug's effect.
public enum InjectedBug {
    NONE,

    /// A vote is sent before it is durable: WAL syncs without new entries are skipped.
    VOTE_NOT_PERSISTED,

    /// A follower acknowledges entries before they are durable: WAL syncs with new entries are skipped.
    ENTRIES_NOT_PERSISTED,

    /// A leader serves ReadIndex without waiting for a quorum of heartbeat replies.
    READ_WITHOUT_QUORUM,

    /// A follower applies a configuration change on receipt, because the append marks it as committed.
    CONF_CHANGE_APPLIED_EARLY
}
