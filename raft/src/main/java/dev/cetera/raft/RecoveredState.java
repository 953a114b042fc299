package dev.cetera.raft;

import java.util.List;

/// The durable state from which a member starts.
///
/// @param snapshot the newest snapshot, or [SnapshotMeta#NONE]; it supplies the initial configuration
/// @param entries the log after `snapshot.index`, without gaps; entries after `hardState.commit` are uncommitted
/// @param applied entries up to this index (or `snapshot.index`, if higher) are not delivered again; the configuration
///     changes among them must be passed to [Raft#confChanged] before any other call
public record RecoveredState(HardState hardState, SnapshotMeta snapshot, List<Entry> entries, long applied) {
    /// The state of a member without data, such as one that joins an existing cluster.
    public static final RecoveredState NOTHING = new RecoveredState(HardState.NONE, SnapshotMeta.NONE, List.of(), 0);

    public RecoveredState {
        entries = List.copyOf(entries);
    }
}
