package dev.cetera.wal;

import dev.cetera.disk.DiskFile;
import dev.cetera.raft.Entry;
import dev.cetera.raft.LogOutline;
import dev.cetera.raftpb.MalformedException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Finds the entries that precede the snapshot from which a WAL was opened, and makes them readable. A start does not
/// read them. Single-use and confined to one thread.
///
/// The result is the longest sequence of committed entries that ends at the snapshot. It never reaches across a
/// snapshot that was received from a leader, because the entries before that one may never have been committed. Such a
/// snapshot shows as a record that does not match the entries before it.
public final class HistoryScan {
    private final EntryReader reader;
    private final ArrayDeque<SegmentName> segments = new ArrayDeque<>();
    private final Wal.SnapshotMark start;
    private final EntryPositions scannedPositions;
    private final EntryPositions targetPositions;

    /// The entries up to this index are not part of the result.
    private long floor;

    private @Nullable LogOutline outline;
    private boolean reachedStart;

    HistoryScan(
            EntryReader reader,
            List<SegmentName> allSegments,
            long floor,
            Wal.SnapshotMark start,
            EntryPositions scannedPositions,
            EntryPositions targetPositions) {
        this.reader = reader;
        this.floor = floor;
        this.start = start;
        this.scannedPositions = scannedPositions;
        this.targetPositions = targetPositions;
        for (var segment : allSegments) {
            boolean followsGap = !segments.isEmpty() && segments.getLast().sequence() + 1 != segment.sequence();
            if (segment.index() <= floor || followsGap) {
                segments.clear();
            }
            segments.add(segment);
        }
    }

    /// Scans the next segment. Returns false if the scan is complete.
    ///
    /// @throws IOException if the segment is unreadable; the scan may continue without the entries up to there
    public boolean step() throws IOException {
        var segment = reachedStart ? null : segments.poll();
        if (segment == null) {
            return false;
        }
        try {
            reachedStart = reader.read(segment, file -> scan(segment, file));
        } catch (IOException e) {
            outline = null;
            throw e;
        }
        return true;
    }

    /// Returns whether the segment has the record of the start snapshot.
    private boolean scan(SegmentName segment, DiskFile file) throws IOException, WalFormatException {
        var records = new RecordReader(List.of(file));
        while (true) {
            long offset = records.offset();
            int crc = records.crc();
            var step = records.next();
            if (step == RecordReader.Step.END) {
                return false;
            } else if (step == RecordReader.Step.TORN) {
                throw records.error(RecordReader.TORN_TEXT);
            } else if (records.type() == RecordType.ENTRY) {
                var entry = EntryReader.decode(records);
                if (entry.index() <= start.index()) {
                    add(entry);
                    scannedPositions.add(entry.index(), segment, offset, crc);
                }
            } else if (records.type() == RecordType.SNAPSHOT && handleSnapshotRecord(records)) {
                return true;
            }
        }
    }

    private void add(Entry entry) {
        if (outline == null || entry.index() <= outline.base() || entry.index() > outline.lastIndex() + 1) {
            // The term of the preceding entry is unknown, so this one can only be the base.
            outline = new LogOutline(entry.index(), entry.term());
        } else {
            if (entry.index() <= outline.lastIndex()) {
                outline.truncateFrom(entry.index());
            }
            outline.append(entry);
        }
    }

    /// Processes a snapshot record, and returns whether it is that of the start snapshot.
    private boolean handleSnapshotRecord(RecordReader records) throws WalFormatException {
        Wal.SnapshotMark mark;
        try {
            mark = WalCodec.readSnapshotMark(records.data("Snapshot"));
        } catch (MalformedException e) {
            throw records.error(e.getMessage());
        }
        boolean matchesLog = outline != null
                && mark.index() >= outline.base()
                && mark.index() <= outline.lastIndex()
                && outline.termAt(mark.index()) == mark.term();
        if (!matchesLog) {
            floor = Math.max(floor, mark.index());
            if (outline == null || mark.index() >= outline.base()) {
                outline = new LogOutline(mark.index(), mark.term());
            }
        }
        return mark.equals(start);
    }

    /// Makes the entries that were found readable, and returns them, or null if there are none.
    public @Nullable LogOutline finish() {
        if (!reachedStart || outline == null || Math.max(floor, outline.base()) >= start.index()) {
            return null;
        }
        outline.compact(Math.max(floor, outline.base()));
        targetPositions.prepend(scannedPositions);
        return outline;
    }
}
