package dev.cetera.raft;

import java.util.List;
import java.util.stream.Stream;

/// The durable state from which a member starts.
///
/// @param snapshot the newest snapshot, or [SnapshotMeta#NONE]; it supplies the initial configuration
/// @param evicted the entries after `snapshot.index` that were left on disk, all committed; must not be modified
/// @param entries the rest of the log, without gaps; entries after `hardState.commit` are uncommitted
/// @param applied entries up to this index (or `snapshot.index`, if higher) are not delivered again; the configuration
///     changes among them must be passed to [Raft#applyConfChange] before any other call
public record RecoveredState(
        HardState hardState, SnapshotMeta snapshot, LogOutline evicted, List<Entry> entries, long applied) {
    /// The state of a member without data, such as one that joins an existing cluster.
    public static final RecoveredState EMPTY = new RecoveredState(HardState.NONE, SnapshotMeta.NONE, List.of(), 0);

    public RecoveredState {
        entries = List.copyOf(entries);
    }

    /// Creates a state whose entries are all in memory.
    public RecoveredState(HardState hardState, SnapshotMeta snapshot, List<Entry> entries, long applied) {
        this(hardState, snapshot, new LogOutline(snapshot.index(), snapshot.term()), entries, applied);
    }

    /// Returns the index of the last entry, or of the snapshot if no entries follow it.
    public long lastIndex() {
        return evicted.lastIndex() + entries.size();
    }

    /// Returns the term at [#lastIndex].
    public long lastTerm() {
        return entries.isEmpty()
                ? evicted.termAt(evicted.lastIndex())
                : entries.getLast().term();
    }

    /// Returns the configuration changes after the snapshot, in order.
    public List<Entry> confChanges() {
        return Stream.concat(evicted.confChanges().stream(), entries.stream())
                .filter(entry -> entry.type() != EntryType.NORMAL)
                .toList();
    }
}
