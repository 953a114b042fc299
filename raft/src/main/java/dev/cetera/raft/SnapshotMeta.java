package dev.cetera.raft;

/// A snapshot's log position and configuration. The snapshot covers all entries up to and including `index`.
public record SnapshotMeta(long index, long term, ConfState conf) {
    public static final SnapshotMeta NONE = new SnapshotMeta(0, 0, ConfState.NONE);
}
