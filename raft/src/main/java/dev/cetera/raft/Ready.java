package dev.cetera.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The work that [Raft] requires of its caller. Any list may be empty. The lists are immutable, so they can be passed
/// to other threads.
///
/// @param send messages that can be sent immediately, before `write` is durable
/// @param write the state to persist, if any; writes must be performed in the order in which they were returned
/// @param apply the entries to apply, in order; they are committed and locally durable, and each is returned once
/// @param reads the results of [Raft#readIndex]
/// @param fetches the evicted entries to read from disk
public record Ready(
        List<Message> send, @Nullable Write write, List<Entry> apply, List<ReadState> reads, List<Fetch> fetches) {
    /// State to persist, with the votes and acknowledgments that depend on it. The messages in `then` must not be
    /// sent until this write *and all earlier ones* are durable. The caller then calls [Raft#persisted].
    ///
    /// @param hardState the current hard state, changed or not; it must not survive a crash that loses the entries
    /// @param entries the entries to append; they replace any existing entries from their first index on
    /// @param snapshot replaces the state machine and the log before `entries`; its index must then be reported to
    ///     [Raft#applied], like that of an entry
    /// @param then the messages to send once the write is durable
    /// @param done the token to pass to [Raft#persisted]
    /// @param sync whether the write needs an fsync; false if it is safe to lose because only `commit` changed
    public record Write(
            HardState hardState,
            List<Entry> entries,
            @Nullable Snapshot snapshot,
            List<Message> then,
            Persisted done,
            boolean sync) {}
}
