package dev.cetera.node.bootstrap;

import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.disk.Disk;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.node.StartException;
import dev.cetera.raft.Snapshot;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.snap.Snapshots;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Finds the backend that matches the snapshot from which a member restarts. It must contain at least what the snapshot
/// covers, because the log starts there. If a database arrived with the snapshot but was not yet installed, it is
/// installed now.
final class BackendRecovery {
    private static final Log LOG = Log.of("etcdserver");

    /// etcd's error for a snapshot without a matching backend, as in a directory that has only v2 data.
    private static final String NO_BACKEND =
            "recovering backend from snapshot error: database snapshot file path error: snap: snapshot file doesn't exist";

    private final Disk disk;
    private final Path backendFile;
    private final ShrinkPolicy shrinkPolicy;
    private final Snapshots snapshots;

    /// Creates a recovery for one backend file.
    ///
    /// @param backendFile the path of the member's backend
    BackendRecovery(Disk disk, Path backendFile, ShrinkPolicy shrinkPolicy, Snapshots snapshots) {
        this.disk = disk;
        this.backendFile = backendFile;
        this.shrinkPolicy = shrinkPolicy;
        this.snapshots = snapshots;
    }

    /// Opens the backend that matches `snapshot`.
    ///
    /// @throws StartException if there is none, in which case the directory is unchanged
    Backend open(@Nullable Snapshot snapshot) throws IOException {
        if (snapshot == null) {
            return Backend.open(disk, backendFile, shrinkPolicy);
        }
        long index = snapshot.meta().index();
        if (!disk.exists(backendFile)) {
            // Opening would create an empty file and hide that the backend was missing.
            return installReceived(index, "is missing");
        }
        var existing = Backend.open(disk, backendFile, shrinkPolicy);
        if (existing.consistentIndex() >= index) {
            return existing;
        }
        // Close the old backend last, so that its lock excludes other processes until the new one is locked.
        try (existing) {
            return installReceived(index, "holds entries up to index " + existing.consistentIndex());
        }
    }

    /// Replaces the backend with the database received with the snapshot at `index`.
    ///
    /// @param problem what is wrong with the current backend, for the error message
    private Backend installReceived(long index, String problem) throws IOException {
        var receivedFile = snapshots.database(index);
        LOG.info(
                "Recovering from snapshot backend, because " + backendFile + " " + problem,
                LogEvent.of("Recovering from snapshot backend").with("snapshot-index", index));
        if (!disk.exists(receivedFile)) {
            LOG.error("failed to find database snapshot file (snap: snapshot file doesn't exist)");
            throw StartException.damaged(
                    NO_BACKEND + " (" + backendFile + " " + problem + ", and the snapshot is of index " + index + ")");
        }
        requireConsistentIndex(index, receivedFile);
        disk.rename(receivedFile, backendFile);
        disk.syncDirectory(backendFile.resolveSibling(""));
        return Backend.open(disk, backendFile, shrinkPolicy);
    }

    private void requireConsistentIndex(long index, Path receivedFile) throws IOException {
        long consistentIndex;
        try (var file = dev.cetera.schema.Snapshot.of(disk, receivedFile)) {
            consistentIndex = file.has(Bucket.META) ? file.consistentIndex() : 0;
        }
        if (consistentIndex == 0) {
            LOG.warning("consistent index never saved (snapshot index=" + index + ")");
        } else if (consistentIndex < index) {
            throw StartException.damaged("database file (" + receivedFile + " index " + consistentIndex
                    + ") does not match with snapshot (index " + index + ").");
        }
    }
}
