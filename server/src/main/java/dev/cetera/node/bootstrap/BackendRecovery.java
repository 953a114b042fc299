package dev.cetera.node.bootstrap;

import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.disk.Disk;
import dev.cetera.logs.Log;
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

    /// etcd's words for a snapshot without the backend that belongs to it, as a directory with v2 data alone
    /// has it.
    private static final String NO_BACKEND =
            "recovering backend from snapshot error: database snapshot file path error: snap: snapshot file doesn't exist";

    private final Disk disk;
    private final Path place;
    private final ShrinkPolicy shrinking;
    private final Snapshots snapshots;

    /// @param place of the member's backend
    BackendRecovery(Disk disk, Path place, ShrinkPolicy shrinking, Snapshots snapshots) {
        this.disk = disk;
        this.place = place;
        this.shrinking = shrinking;
        this.snapshots = snapshots;
    }

    /// @throws StartException when there is none; the directory is then as it was
    Backend open(@Nullable Snapshot snapshot) throws IOException {
        if (snapshot == null) {
            return Backend.open(disk, place, shrinking);
        }
        long index = snapshot.meta().index();
        if (!disk.exists(place)) {
            // Opening would make an empty file, and nobody would see any more that it was missing.
            return takeReceived(index, "is missing");
        }
        var old = Backend.open(disk, place, shrinking);
        if (old.consistentIndex() >= index) {
            return old;
        }
        // It is closed last, so that its lock keeps others out until the new one has its own.
        try (old) {
            return takeReceived(index, "holds entries up to index " + old.consistentIndex());
        }
    }

    /// @param state what is wrong with the file in its place
    private Backend takeReceived(long index, String state) throws IOException {
        var received = snapshots.database(index);
        if (!disk.exists(received)) {
            throw new StartException(
                    NO_BACKEND + " (" + place + " " + state + ", and the snapshot is of index " + index + ")");
        }
        requireAtLeast(index, received);
        disk.rename(received, place);
        disk.syncDirectory(place.resolveSibling(""));
        return Backend.open(disk, place, shrinking);
    }

    private void requireAtLeast(long index, Path received) throws IOException {
        long found;
        try (var file = dev.cetera.schema.Snapshot.of(disk, received)) {
            found = file.has(Bucket.META) ? file.consistentIndex() : 0;
        }
        if (found == 0) {
            LOG.warning("consistent index never saved (snapshot index=" + index + ")");
        } else if (found < index) {
            throw new StartException("database file (" + received + " index " + found
                    + ") does not match with snapshot (index " + index + ").");
        }
    }
}
