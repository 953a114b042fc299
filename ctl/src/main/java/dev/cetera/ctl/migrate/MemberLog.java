package dev.cetera.ctl.migrate;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.entry.EntryPayload;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.snap.Snapshots;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The snapshot and WAL that a member would replay at its next start. Immutable.
///
/// @param snapshot the newest snapshot file that the WAL records; null if there is none
/// @param replay the WAL after that snapshot, including uncommitted entries
public record MemberLog(@Nullable Snapshot snapshot, Wal.Replay replay) {
    /// Reads both directories without changing them.
    public static MemberLog read(Disk disk, Path snapDirectory, Path walDirectory) throws IOException {
        return read(disk, snapDirectory, walDirectory, UnaryOperator.identity());
    }

    /// Reads both directories, and keeps what `entryMapper` returns for each entry.
    public static MemberLog read(Disk disk, Path snapDirectory, Path walDirectory, UnaryOperator<Entry> entryMapper)
            throws IOException {
        var snapshot = newestSnapshot(disk, snapDirectory, Wal.validSnapshots(disk, walDirectory));
        var start = snapshot == null
                ? Wal.SnapshotMark.NONE
                : new Wal.SnapshotMark(snapshot.meta().index(), snapshot.meta().term());
        return new MemberLog(snapshot, Wal.read(disk, walDirectory, start, entryMapper));
    }

    /// Skips damaged files without renaming them, because a running member may be writing one.
    private static @Nullable Snapshot newestSnapshot(Disk disk, Path directory, List<Wal.SnapshotMark> marks)
            throws IOException {
        var snapshots = new Snapshots(disk, directory, (_, _) -> {});
        for (var mark : marks.reversed()) {
            var file = snapshots.file(new SnapshotMeta(mark.index(), mark.term(), SnapshotMeta.NONE.conf()));
            try {
                return Snapshots.load(disk, file);
            } catch (NoSuchFileException | CorruptionException _) {
                // The WAL may still reach back to an older snapshot.
            }
        }
        return null;
    }

    /// Decodes the entries that are not configuration changes.
    List<EntryPayload> payloads() throws IOException {
        var payloads = new ArrayList<EntryPayload>();
        for (var entry : replay.entries()) {
            if (entry.type() == EntryType.NORMAL) {
                payloads.add(EntryPayload.decode(entry.data()));
            }
        }
        return payloads;
    }
}
