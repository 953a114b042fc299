package dev.cetera.wal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A sparse index from raft indexes to WAL records. It divides the log into runs: entries with consecutive indexes
/// that follow each other in one segment. An entry that overwrites others ends the run before it, so no run includes
/// an overwritten record.
///
/// A position holds a record's offset and running checksum, so a read verifies what it returns. Index and term would
/// not identify the right record, because `--force-new-cluster` reuses both.
///
/// One thread at a time adds entries; any thread may look them up.
final class EntryPositions {
    /// The start of a record.
    ///
    /// @param crc the running checksum before the record
    record Position(SegmentName segment, long offset, int crc) {}

    /// A run, which starts at `position`.
    ///
    /// @param lastIndex the index before the next run, or `Long.MAX_VALUE` for the last run
    record Run(Position position, long lastIndex) {}

    /// The most that a read has to skip. Each run takes about 100 bytes of memory.
    private static final long MAX_RUN_BYTES = 256 << 10;

    private final long runBytes;

    /// The runs by their first index.
    @GuardedBy("this")
    private final TreeMap<Long, Position> runs = new TreeMap<>();

    /// The start of the last run, and the index that continues it. Confined to the adding thread.
    private @Nullable Position lastRun;

    private long nextIndex;

    EntryPositions(WalOptions options) {
        runBytes = Math.min(MAX_RUN_BYTES, options.segmentBytes() / 4);
    }

    /// Records the position of an entry, which replaces those from its index on.
    void add(long index, SegmentName segment, long offset, int crc) {
        boolean continuesRun = lastRun != null
                && index == nextIndex
                && segment.sequence() == lastRun.segment().sequence()
                && offset - lastRun.offset() < runBytes;
        nextIndex = index + 1;
        if (!continuesRun) {
            lastRun = new Position(segment, offset, crc);
            startRun(index, lastRun);
        }
    }

    private synchronized void startRun(long index, Position position) {
        runs.tailMap(index, true).clear();
        runs.put(index, position);
    }

    /// Forgets all entries, because a snapshot has replaced them.
    synchronized void clear() {
        runs.clear();
        lastRun = null;
    }

    /// Adds the runs of entries that precede all of these.
    void prepend(EntryPositions older) {
        var copy = older.copy();
        synchronized (this) {
            runs.putAll(copy);
        }
    }

    private synchronized Map<Long, Position> copy() {
        return new TreeMap<>(runs);
    }

    /// Forgets the entries in the segments before `sequence`.
    synchronized void dropBefore(long sequence) {
        while (!runs.isEmpty() && runs.firstEntry().getValue().segment().sequence() < sequence) {
            runs.pollFirstEntry();
        }
    }

    /// Returns the run that holds an entry, or null if the entry precedes all runs.
    synchronized @Nullable Run find(long index) {
        var run = runs.floorEntry(index);
        Long next = runs.higherKey(index);
        return run == null ? null : new Run(run.getValue(), next == null ? Long.MAX_VALUE : next - 1);
    }
}
