package dev.cetera.wal;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.OpenMode;
import dev.cetera.raft.Entry;
import dev.cetera.raft.Fetch;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;

/// Reads committed, durable entries from a WAL that is open for writing, and verifies their checksums. It neither
/// blocks the writer nor keeps a segment from being purged. Thread-safe.
public final class EntryReader {
    /// Reads from an open segment. May be called again after a failure.
    @FunctionalInterface
    interface SegmentRead<T> {
        T readFrom(DiskFile file) throws IOException, WalFormatException;
    }

    private final Disk disk;
    private final Path dir;
    private final WalOptions options;
    private final EntryPositions positions;

    /// The writer's files by sequence number. They must be shared, because closing a second descriptor could drop
    /// the lock.
    private final ConcurrentHashMap<Long, DiskFile> lockedFiles = new ConcurrentHashMap<>();

    EntryReader(Disk disk, Path dir, WalOptions options, EntryPositions positions) {
        this.disk = disk;
        this.dir = dir;
        this.options = options;
        this.positions = positions;
    }

    void addLockedFile(Segment segment) {
        lockedFiles.put(segment.name().sequence(), segment.file());
    }

    /// Must be called before the writer closes a segment.
    void removeLockedFile(Segment segment) {
        lockedFiles.remove(segment.name().sequence());
    }

    /// Returns the entries from `from` up to `to` that fit in `maxBytes`, as a [Fetch] counts them, but at least one.
    ///
    /// @throws IOException if they were purged, replaced by a snapshot, or are corrupt
    public List<Entry> read(long from, long to, long maxBytes) throws IOException {
        var entries = new ArrayList<Entry>();
        long remaining = maxBytes;
        for (long next = from; next <= to && remaining > 0; next = from + entries.size()) {
            var run = positions.find(next);
            if (run == null) {
                throw new IOException("wal: entry " + next + " is no longer in " + dir);
            }
            long first = next;
            long last = Math.min(to, run.lastIndex());
            long limit = remaining;
            var runEntries = read(run.position().segment(), file -> readRun(file, run.position(), first, last, limit));
            for (var entry : runEntries) {
                remaining -= size(entry);
                if (remaining >= 0 || entries.isEmpty()) {
                    entries.add(entry);
                }
            }
        }
        return List.copyOf(entries);
    }

    /// Returns the entries from `first` to `last` of one run. Stops after the entry that uses up `maxBytes`.
    private static List<Entry> readRun(
            DiskFile file, EntryPositions.Position start, long first, long last, long maxBytes)
            throws IOException, WalFormatException {
        var records = new RecordReader(file, start.offset(), start.crc());
        var entries = new ArrayList<Entry>();
        long remaining = maxBytes;
        while (first + entries.size() <= last && remaining > 0) {
            if (records.next() != RecordReader.Step.RECORD) {
                throw records.error("wal: entry " + (first + entries.size()) + " is missing");
            }
            var entry = records.type() == RecordType.ENTRY ? decode(records) : null;
            if (entry != null && entry.index() >= first) {
                if (entry.index() != first + entries.size()) {
                    throw records.error("wal: found entry " + entry.index() + " for " + (first + entries.size()));
                }
                entries.add(entry);
                remaining -= size(entry);
            }
        }
        return entries;
    }

    private static long size(Entry entry) {
        return (long) entry.data().length + Fetch.ENTRY_OVERHEAD;
    }

    static Entry decode(RecordReader records) throws WalFormatException {
        try {
            return RaftCodec.readEntry(records.data("Entry"));
        } catch (MalformedException e) {
            throw records.error(e.getMessage());
        }
    }

    /// Starts a scan for the entries after `floor`, up to the snapshot from which the WAL was opened.
    public HistoryScan scan(long floor, Wal.SnapshotMark start) throws IOException {
        var segments = SegmentName.list(disk, dir, (_, _) -> {});
        return new HistoryScan(this, segments, floor, start, new EntryPositions(options), positions);
    }

    <T> T read(SegmentName segment, SegmentRead<T> read) throws IOException {
        try {
            var shared = lockedFiles.get(segment.sequence());
            if (shared != null) {
                try {
                    return read.readFrom(shared);
                } catch (IOException e) {
                    if (lockedFiles.containsKey(segment.sequence())) {
                        throw e;
                    }
                    // The writer has released the segment and closed the file.
                }
            }
            try (var file = disk.open(dir.resolve(segment.toString()), OpenMode.READ)) {
                return read.readFrom(file);
            }
        } catch (WalFormatException e) {
            throw e.withPath(dir.resolve(segment.toString())).toCorruption("%s");
        }
    }
}
