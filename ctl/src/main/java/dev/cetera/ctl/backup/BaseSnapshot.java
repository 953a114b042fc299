package dev.cetera.ctl.backup;

import dev.cetera.bolt.Bolt;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;

/// A snapshot in a backup: a file as `snapshot save` writes it, on which the log can be replayed. Immutable.
///
/// @param time when both the snapshot and the log up to its revision were durable
public record BaseSnapshot(Path path, int chain, long revision, Instant time) {
    /// Verifies the file's checksum and that its revision matches the file name.
    ///
    /// @throws CorruptionException if either check fails
    void check(Disk disk) throws IOException {
        long actualRevision = checkedRevision(disk, path);
        if (actualRevision != revision) {
            throw new CorruptionException(
                    path, -1, "the snapshot has revision " + actualRevision + ", not that of its name");
        }
    }

    /// Verifies a snapshot's checksum and returns its revision.
    public static long checkedRevision(Disk disk, Path file) throws IOException {
        SnapshotFile.check(disk, file);
        try (var tx = Bolt.view(disk, file)) {
            return KeyHistory.revision(tx);
        }
    }
}
