package dev.cetera.node.snapshot;

import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;

/// Records which entries before the newest snapshot a restarted member may send to peers. A forced snapshot withdraws
/// the entries that it covers, and the WAL does not show which snapshots were forced.
///
/// The file `member/wal-history` holds a format version, the range's floor (exclusive) and end, and a CRC-32C, all
/// big-endian. It is derived and never synced. Without a range that reaches the newest snapshot, as after etcd has
/// taken one, no earlier entry is sent.
///
/// Confined to the "bolt" loop, except [#floorAtStart].
public final class WalHistoryFile {
    private static final int VERSION = 1;
    private static final int CHECKED_BYTES = 20;
    private static final int BYTES = CHECKED_BYTES + 4;

    private final Disk disk;
    private final Path path;
    private final LongSupplier withdrawnIndex;
    private final long floorAtStart;

    /// Reads the file, if there is one.
    ///
    /// @param snapshotIndex the snapshot from which the member starts
    /// @param withdrawnIndex returns the index of the last snapshot that was forced since then, or 0
    public WalHistoryFile(Disk disk, Path memberDir, long snapshotIndex, LongSupplier withdrawnIndex) {
        this.disk = disk;
        this.path = memberDir.resolve("wal-history");
        this.withdrawnIndex = withdrawnIndex;
        this.floorAtStart = readFloor(snapshotIndex);
    }

    private long readFloor(long snapshotIndex) {
        if (snapshotIndex == 0 || !disk.exists(path)) {
            return snapshotIndex;
        }
        var content = ByteBuffer.allocate(BYTES);
        try (var file = disk.open(path, OpenMode.READ)) {
            boolean valid = file.read(content, 0) == BYTES
                    && content.getInt(0) == VERSION
                    && content.getInt(CHECKED_BYTES) == checksum(content);
            return valid && content.getLong(12) >= snapshotIndex
                    ? Math.min(content.getLong(4), snapshotIndex)
                    : snapshotIndex;
        } catch (IOException _) {
            return snapshotIndex;
        }
    }

    /// Returns the index after which the entries up to the start snapshot may be sent.
    public long floorAtStart() {
        return floorAtStart;
    }

    /// Extends the range to a snapshot that was just saved.
    void extendTo(long snapshotIndex) {
        var content = ByteBuffer.allocate(BYTES)
                .putInt(VERSION)
                .putLong(Math.max(floorAtStart, withdrawnIndex.getAsLong()))
                .putLong(snapshotIndex);
        content.putInt(checksum(content));
        try (var file = disk.open(path, OpenMode.CREATE)) {
            file.write(content.flip(), 0);
        } catch (IOException _) {
            // The old range does not reach this snapshot, so a restart ignores it.
        }
    }

    private static int checksum(ByteBuffer content) {
        var crc = new CRC32C();
        crc.update(content.slice(0, CHECKED_BYTES));
        return (int) crc.getValue();
    }
}
