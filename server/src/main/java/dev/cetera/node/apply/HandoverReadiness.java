package dev.cetera.node.apply;

import dev.cetera.version.Version;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Tracks when etcd of the cluster version can take over this member's directory, or join with this member as leader.
/// That holds once a saved snapshot covers every entry that etcd cannot read, and raft has dropped those entries.
///
/// Thread-safe: the applier publishes the requirement as one value.
public final class HandoverReadiness {
    private static final long RETRY_NANOS = 5_000_000_000L;

    /// The snapshot that a cluster version requires.
    ///
    /// @param index the last entry that must not be replayed; 0 for none
    private record Requirement(@Nullable Version version, long index) {}

    private final AtomicBoolean snapshotFailed = new AtomicBoolean();
    private volatile Requirement requirement = new Requirement(null, 0);
    private volatile long failedNanos;

    /// Records the cluster version after a batch of entries that needs no new snapshot.
    @SuppressWarnings({"ReferenceEquality", "NonAtomicVolatileUpdate"}) // a cheap check; only the applier writes
    void onApplied(@Nullable Version version) {
        if (version != requirement.version()) {
            requirement = new Requirement(version, requirement.index());
        }
    }

    void requireSnapshot(@Nullable Version version, long index) {
        requirement = new Requirement(version, index);
    }

    /// Returns the cluster version for which the member is ready, or null if it is not ready.
    ///
    /// @param snapshotIndex the index of the newest snapshot that the WAL records
    /// @param firstIndex the first index of the raft log
    public @Nullable Version readyVersion(long snapshotIndex, long firstIndex) {
        var current = requirement;
        return snapshotIndex >= current.index() && firstIndex > current.index() ? current.version() : null;
    }

    /// Returns the index of the last snapshot that was required, or 0.
    public long requiredIndex() {
        return requirement.index();
    }

    /// Records that the disk had no space for a snapshot.
    public void snapshotFailed(long nowNanos) {
        failedNanos = nowNanos;
        snapshotFailed.set(true);
    }

    /// Returns true once for each failure of a required snapshot. A retry is needed because the next regular
    /// snapshot may be days away.
    public boolean takeRetry(long snapshotIndex, long nowNanos) {
        return snapshotFailed.get()
                && nowNanos - failedNanos >= RETRY_NANOS
                && snapshotFailed.getAndSet(false)
                && snapshotIndex < requirement.index();
    }
}
