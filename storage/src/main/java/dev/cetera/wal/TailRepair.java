package dev.cetera.wal;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.OpenMode;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/// Truncates a torn record at the end of the WAL.
final class TailRepair {
    private static final int COPY_BYTES = 1 << 20;

    private TailRepair() {}

    /// Repairs the last segment. If it ends in a torn record, copies it to `NAME.broken` and truncates it after the
    /// last valid record. Both changes are durable on return.
    ///
    /// @return false if the segment has an error other than a torn write
    static boolean repair(Disk disk, Path dir, RepairLogger log) throws IOException {
        var path =
                dir.resolve(SegmentName.list(disk, dir, (_, _) -> {}).getLast().toString());
        try (var file = Segment.openLocked(disk, path, OpenMode.WRITE)) {
            var records = new RecordReader(List.of(file));
            RecordReader.Step step;
            do {
                step = records.next();
            } while (step == RecordReader.Step.RECORD);
            if (step == RecordReader.Step.TORN) {
                log.log(Level.INFO, "repairing " + path);
                copy(disk, file, path.resolveSibling(path.getFileName() + ".broken"));
                disk.syncDirectory(dir);
                file.truncate(records.offset());
                file.sync();
            }
            return true;
        } catch (WalFormatException e) {
            log.log(Level.ERROR, "could not repair error (" + e.getMessage() + ")");
            return false;
        }
    }

    private static void copy(Disk disk, DiskFile from, Path to) throws IOException {
        try (var copy = disk.open(to, OpenMode.CREATE)) {
            copy.truncate(0);
            long size = from.size();
            var buffer = ByteBuffer.allocateDirect((int) Math.min(size, COPY_BYTES));
            for (long offset = 0; offset < size; ) {
                int read = from.read(buffer.clear(), offset);
                if (read <= 0) {
                    throw new IOException("file became shorter while it was copied: " + from.path());
                }
                copy.write(buffer.flip(), offset);
                offset += read;
            }
            copy.sync();
        }
    }
}
