package dev.cetera.raft;

/// The type of an entry's data, in the order of raftpb's enum values.
public enum EntryType {
    /// A request to the state machine, or an empty entry such as the first one of a leader's term.
    NORMAL,
    /// A [ConfChange].
    CONF_CHANGE,
    /// A [ConfChangeV2], which etcd 3.4 and later support.
    CONF_CHANGE_V2
}
