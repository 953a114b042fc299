package dev.cetera.wal;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.OpenMode;
import dev.cetera.raft.Entry;
import dev.cetera.raft.HardState;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Creates, opens and reads WAL directories. Appending is left to [Wal].
final class WalDirectory {
    private static final int REWRITE_BYTES = 1 << 20;

    private static final RepairLogger NO_REPAIR_LOG = (_, _) -> {};

    /// The temporary name of the first segment while it is created in an existing directory.
    private static final String FIRST_SEGMENT_TEMP_NAME = "first.tmp";

    private static final int COPY_BYTES = 1 << 20;

    private WalDirectory() {}

    static boolean exists(Disk disk, Path dir) {
        try {
            return disk.isDirectory(dir) && containsWal(disk, dir);
        } catch (IOException e) {
            // Treat an unreadable directory as absent. Creating the WAL then fails and reports the cause.
            return false;
        }
    }

    /// Any file counts, as in etcd, except those that a new volume or an interrupted [#create] leaves.
    private static boolean containsWal(Disk disk, Path dir) throws IOException {
        return disk.list(dir).stream()
                .anyMatch(name -> !name.equals(SegmentName.LOST_AND_FOUND) && !name.equals(FIRST_SEGMENT_TEMP_NAME));
    }

    /// Writes and syncs the first segment under a temporary name, then renames it. An existing directory may be a
    /// mount point or a link, so it is kept and only the file is renamed. Otherwise a temporary directory is
    /// renamed, as in etcd.
    static Wal create(Disk disk, Path dir, Wal.Metadata metadata, WalOptions options) throws IOException {
        boolean inPlace = disk.isDirectory(dir);
        var temporary = dir.resolveSibling(dir.getFileName() + ".tmp");
        var first = new SegmentName(0, 0);
        if (inPlace) {
            requireNoWal(disk, dir);
        }
        deleteAll(disk, temporary);
        if (!inPlace) {
            disk.createDirectories(temporary);
        }
        var path = inPlace ? dir.resolve(FIRST_SEGMENT_TEMP_NAME) : temporary.resolve(first.toString());
        var file = Segment.openLocked(disk, path, inPlace ? OpenMode.CREATE : OpenMode.CREATE_NEW);
        try {
            if (inPlace) {
                // Another process may have created its WAL before this one acquired the lock.
                requireNoWal(disk, dir);
                file.truncate(0);
            }
            file.allocate(options.segmentBytes());
            var frames = new FrameBuffer(0);
            byte[] encoded = WalCodec.encode(metadata);
            frames.addSegmentHeader(encoded, HardState.NONE);
            frames.addSnapshotMark(Wal.SnapshotMark.NONE);
            int crc = frames.crc();
            int size = frames.drainTo(file, 0);
            file.sync();
            if (inPlace) {
                disk.rename(path, dir.resolve(first.toString()));
                disk.syncDirectory(dir);
            } else {
                disk.syncDirectory(temporary);
                deleteAll(disk, dir);
                disk.rename(temporary, dir);
            }
            syncParent(disk, dir);
            var resume = new Wal.ResumeState(encoded, HardState.NONE, 0, crc, size);
            return new Wal(disk, dir, options, List.of(new Segment(first, file)), resume, new EntryPositions(options));
        } catch (IOException | RuntimeException e) {
            try (file) {
                throw e;
            }
        }
    }

    static void move(Disk disk, Path from, Path to) throws IOException {
        var segments = SegmentName.list(disk, from, (_, _) -> {});
        if (segments.size() != 1) {
            throw new IOException("cannot move the WAL in " + from + ", which has " + segments.size() + " segments");
        }
        var name = segments.getFirst().toString();
        disk.createDirectories(to);
        syncParent(disk, to);
        var temporary = to.resolve(FIRST_SEGMENT_TEMP_NAME);
        try (var source = Segment.openLocked(disk, from.resolve(name), OpenMode.WRITE);
                var target = disk.open(temporary, OpenMode.CREATE)) {
            requireNoWal(disk, to);
            target.truncate(0);
            var buffer = ByteBuffer.allocate(COPY_BYTES);
            for (long position = 0; source.read(buffer.clear(), position) > 0; position += buffer.limit()) {
                target.write(buffer.flip(), position);
            }
            target.sync();
            disk.rename(temporary, to.resolve(name));
            disk.syncDirectory(to);
        }
        deleteAll(disk, from);
        syncParent(disk, from);
    }

    private static void requireNoWal(Disk disk, Path dir) throws IOException {
        if (containsWal(disk, dir)) {
            throw new IOException("file already exists (" + dir + ")");
        }
    }

    /// Makes the directory's entry in its parent durable. A read-only parent, such as that of a mount point in a
    /// container, is skipped: this member did not create the entry, and the sync may fail.
    private static void syncParent(Disk disk, Path dir) throws IOException {
        if (disk.isWritable(parent(dir))) {
            disk.syncDirectory(parent(dir));
        }
    }

    static Wal.OpenResult open(
            Disk disk,
            Path dir,
            Wal.SnapshotMark start,
            RepairLogger log,
            WalOptions options,
            Wal.LoadPolicy loadPolicy)
            throws IOException {
        var opened = openOnce(disk, dir, start, log, options, loadPolicy);
        if (opened == null) {
            var tornError = new WalFormatException(dir, -1, RecordReader.TORN_TEXT);
            if (!TailRepair.repair(disk, dir, log)) {
                throw tornError.toCorruption("WAL error (%s) cannot be repaired");
            }
            log.log(Level.INFO, "repaired WAL error (" + RecordReader.TORN_TEXT + ")");
            opened = openOnce(disk, dir, start, NO_REPAIR_LOG, options, loadPolicy);
            if (opened == null) {
                // The torn record is not in the last segment.
                throw tornError.toCorruption("read wal error (%s) and cannot be repaired");
            }
        }
        return opened;
    }

    static Wal.Replay read(
            Disk disk, Path dir, Wal.SnapshotMark start, UnaryOperator<Entry> entryMapper, Wal.LoadPolicy loadPolicy)
            throws IOException {
        var names = SegmentName.neededFrom(start.index(), SegmentName.list(disk, dir, NO_REPAIR_LOG));
        var files = new ArrayList<DiskFile>();
        try {
            openForReading(disk, dir, names, files);
            var logReader = new LogReader(new RecordReader(files), start, entryMapper, loadPolicy);
            logReader.readAll();
            if (!logReader.startFound()) {
                throw new CorruptionException(dir, -1, "wal: snapshot not found");
            }
            return logReader.replay();
        } catch (WalFormatException e) {
            throw e.toCorruption("%s");
        } finally {
            closeAll(files);
        }
    }

    static boolean isValidSnapshot(Disk disk, Path dir, Wal.SnapshotMark mark) throws IOException {
        var segments = SegmentName.list(disk, dir, NO_REPAIR_LOG);
        int first = segments.size() - 1;
        while (first > 0 && Long.compareUnsigned(segments.get(first).index(), mark.index()) > 0) {
            first--;
        }
        return validSnapshots(disk, dir, segments.subList(first, segments.size()))
                        .contains(mark)
                || (first > 0 && validSnapshots(disk, dir, segments).contains(mark));
    }

    static Wal.Metadata readMetadata(Disk disk, Path dir) throws IOException {
        var files = new ArrayList<DiskFile>();
        try {
            openForReading(
                    disk,
                    dir,
                    List.of(SegmentName.list(disk, dir, NO_REPAIR_LOG).getLast()),
                    files);
            var records = new RecordReader(files);
            while (records.next() == RecordReader.Step.RECORD) {
                if (records.type() == RecordType.METADATA) {
                    return WalCodec.decodeMetadata(records.dataBytes());
                }
            }
            throw records.error("wal: no metadata found").toCorruption("%s");
        } catch (MalformedException e) {
            throw new CorruptionException(dir, -1, String.valueOf(e.getMessage()));
        } catch (WalFormatException e) {
            throw e.toCorruption("%s");
        } finally {
            closeAll(files);
        }
    }

    static List<Wal.SnapshotMark> validSnapshots(Disk disk, Path dir) throws IOException {
        return validSnapshots(disk, dir, SegmentName.list(disk, dir, NO_REPAIR_LOG));
    }

    private static List<Wal.SnapshotMark> validSnapshots(Disk disk, Path dir, List<SegmentName> segments)
            throws IOException {
        var files = new ArrayList<DiskFile>();
        var marks = new ArrayList<Wal.SnapshotMark>();
        var state = HardState.NONE;
        try {
            openForReading(disk, dir, segments, files);
            var records = new RecordReader(files);
            while (records.next() == RecordReader.Step.RECORD) {
                try {
                    if (records.type() == RecordType.SNAPSHOT) {
                        marks.add(WalCodec.readSnapshotMark(records.data("Snapshot")));
                    } else if (records.type() == RecordType.STATE) {
                        state = RaftCodec.readHardState(records.data("HardState"));
                    }
                } catch (MalformedException e) {
                    throw records.error(e.getMessage());
                }
            }
        } catch (WalFormatException e) {
            throw e.toCorruption("%s");
        } finally {
            closeAll(files);
        }
        long committed = state.commit();
        marks.removeIf(mark -> mark.index() > committed);
        return List.copyOf(marks);
    }

    /// Deletes a segment. Returns false instead if another process has locked it.
    static boolean deleteUnlocked(Disk disk, Path dir, SegmentName segment) throws IOException {
        var path = dir.resolve(segment.toString());
        try (var file = disk.open(path, OpenMode.WRITE)) {
            if (!file.tryLock(LockKind.RECORD)) {
                return false;
            }
            // Make the previous deletion durable first, so that a crash cannot leave a gap in the sequence numbers.
            disk.syncDirectory(dir);
            disk.delete(path);
            return true;
        }
    }

    /// Tries once to open the WAL for writing. Returns null if it has a torn record.
    private static Wal.@Nullable OpenResult openOnce(
            Disk disk,
            Path dir,
            Wal.SnapshotMark start,
            RepairLogger log,
            WalOptions options,
            Wal.LoadPolicy loadPolicy)
            throws IOException {
        var locked = new ArrayList<Segment>();
        boolean usable = false;
        try {
            lock(disk, dir, start, log, locked);
            var files = locked.stream().map(Segment::file).toList();
            var records = new RecordReader(files);
            var logReader = new LogReader(records, start, UnaryOperator.identity(), loadPolicy);
            var positions = new EntryPositions(options);
            logReader.onEntry((index, file, offset, crc) ->
                    positions.add(index, locked.get(file).name(), offset, crc));
            if (logReader.readAll() == RecordReader.Step.TORN) {
                return null;
            }
            var replay = logReader.replay();
            clearTail(files.getLast(), records.offset());
            // A killed process may have left unsynced records, and raft treats all replayed records as durable. Syncing
            // alone is not enough: after a failed sync, the kernel may have marked pages clean that never reached the
            // disk. They must be rewritten first.
            rewrite(files.getLast(), records.offset());
            files.getLast().sync();
            disk.syncDirectory(dir);
            if (replay.hardState().equals(HardState.NONE) && replay.entries().isEmpty()) {
                // The WAL is empty, so the process may have been killed before it synced the parent directory.
                syncParent(disk, dir);
            }
            var resume = new Wal.ResumeState(
                    logReader.metadata(), replay.hardState(), logReader.lastIndex(), records.crc(), records.offset());
            usable = true;
            return new Wal.OpenResult(
                    new Wal(disk, dir, options, locked, resume, positions),
                    replay,
                    logReader.evicted(),
                    logReader.selected());
        } catch (WalFormatException e) {
            throw e.toCorruption("read wal error (%s) and cannot be repaired");
        } finally {
            if (!usable) {
                closeAll(locked.stream().map(Segment::file).toList());
            }
        }
    }

    private static void lock(Disk disk, Path dir, Wal.SnapshotMark start, RepairLogger log, List<Segment> locked)
            throws IOException {
        try {
            for (var name : SegmentName.neededFrom(start.index(), SegmentName.list(disk, dir, log))) {
                locked.add(new Segment(name, Segment.openLocked(disk, dir.resolve(name.toString()), OpenMode.WRITE)));
            }
        } catch (IOException e) {
            throw new IOException("open wal error: " + e.getMessage(), e);
        }
    }

    /// Zeroes the segment after the last valid record, where fragments of unsynced records may remain. New records
    /// would overwrite only some of them, so they must be durably removed before anything is appended.
    private static void clearTail(DiskFile file, long end) throws IOException {
        long size = file.size();
        if (size > end) {
            file.truncate(end);
            file.allocate(size);
        }
    }

    private static void rewrite(DiskFile file, long end) throws IOException {
        var chunk = ByteBuffer.allocateDirect(REWRITE_BYTES);
        for (long offset = 0; offset < end; offset += chunk.capacity()) {
            chunk.clear().limit((int) Math.min(chunk.capacity(), end - offset));
            file.read(chunk, offset);
            file.write(chunk.flip(), offset);
        }
    }

    private static void openForReading(Disk disk, Path dir, List<SegmentName> names, List<DiskFile> files)
            throws IOException {
        for (var name : names) {
            files.add(disk.open(dir.resolve(name.toString()), OpenMode.READ));
        }
    }

    static void closeAll(List<DiskFile> files) throws IOException {
        IOException failure = null;
        for (var file : files) {
            try {
                file.close();
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private static void deleteAll(Disk disk, Path path) throws IOException {
        if (disk.isDirectory(path)) {
            for (var name : disk.list(path)) {
                deleteAll(disk, path.resolve(name));
            }
            disk.delete(path);
        } else if (disk.exists(path)) {
            disk.delete(path);
        }
    }

    private static Path parent(Path dir) {
        var parent = dir.getParent();
        return parent == null ? Objects.requireNonNull(dir.toAbsolutePath().getParent()) : parent;
    }
}
