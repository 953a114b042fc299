package dev.cetera.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The work that [Raft] requires of its caller. Any list may be empty. The lists are immutable, so they can be passed
/// to other threads.
///
/// @param messages messages that can be sent immediately, before `write` is durable
/// @param write the state to persist, if any; writes must be performed in the order in which they were returned
/// @param committedEntries the entries to apply, in order; each is returned once. They are committed, and locally
///     durable except as [Raft#allowEarlyApply] permits
/// @param readStates the results of [Raft#readIndex]
/// @param fetches the evicted entries to read from disk
public record Ready(
        List<Message> messages,
        @Nullable Write write,
        List<Entry> committedEntries,
        List<ReadState> readStates,
        List<Fetch> fetches) {
    /// State to persist, with the votes and acknowledgments that depend on it. The messages in `messagesAfterWrite`
    /// must not be sent until this write *and all earlier ones* are durable. The caller then calls
    /// [Raft#onPersisted].
    ///
    /// @param hardState the current hard state, changed or not; it must not survive a crash that loses the entries
    /// @param entries the entries to append; they replace any existing entries from their first index on
    /// @param snapshot replaces the state machine and the log before `entries`; its index must then be reported to
    ///     [Raft#appliedTo], like that of an entry
    /// @param messagesAfterWrite the messages to send once the write is durable
    /// @param token the token to pass to [Raft#onPersisted]
    /// @param sync whether the write needs an fsync; false if it is safe to lose because only `commit` changed
    public record Write(
            HardState hardState,
            List<Entry> entries,
            @Nullable Snapshot snapshot,
            List<Message> messagesAfterWrite,
            Persisted token,
            boolean sync) {}
}
