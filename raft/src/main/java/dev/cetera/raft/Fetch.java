package dev.cetera.raft;

/// A request to read evicted entries from disk. They are committed and durable, so they never change. The caller
/// responds with [Raft#onFetched] or [Raft#onFetchFailed], at any later time.
///
/// @param peer the member that needs the entries, or [#FOR_APPLY]
/// @param from the index of the first entry
/// @param to the highest index to return
/// @param maxBytes the size limit, counting [#ENTRY_OVERHEAD] for each entry; the first entry is always returned
public record Fetch(long peer, long from, long to, long maxBytes) {
    /// The `peer` of entries that this member is to apply.
    public static final long FOR_APPLY = 0;

    public static final int ENTRY_OVERHEAD = Log.ENTRY_OVERHEAD;
}
