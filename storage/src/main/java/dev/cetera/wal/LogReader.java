package dev.cetera.wal;

import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.LogOutline;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Replays WAL records into a member's initial state. Committed entries beyond a limit stay on disk.
/// Single-use and confined to one thread.
final class LogReader {
    /// Receives the position of each entry after the start snapshot.
    @FunctionalInterface
    interface EntryListener {
        /// Reports where an entry starts.
        ///
        /// @param fileIndex see [RecordReader#fileIndex]
        /// @param crc the running checksum before the record
        void accept(long index, int fileIndex, long offset, int crc);
    }

    /// The memory of an entry in addition to its data.
    private static final int ENTRY_OVERHEAD = 64;

    private final RecordReader records;
    private final Wal.SnapshotMark start;
    private final UnaryOperator<Entry> entryMapper;
    private final Wal.LoadPolicy loadPolicy;
    private final LogOutline evicted;
    private final ArrayList<Entry> selected = new ArrayList<>();

    /// The entries after those in `evicted`, and their size.
    private final ArrayDeque<Entry> entries = new ArrayDeque<>();

    private long bytes;
    private EntryListener listener = (_, _, _, _) -> {};
    private byte @Nullable [] metadata;
    private HardState hardState = HardState.NONE;
    private long lastIndex;
    private boolean startFound;

    LogReader(RecordReader records, Wal.SnapshotMark start) {
        this(records, start, UnaryOperator.identity(), Wal.LoadPolicy.ALL);
    }

    /// Creates a reader that keeps what `entryMapper` returns for each entry.
    LogReader(
            RecordReader records, Wal.SnapshotMark start, UnaryOperator<Entry> entryMapper, Wal.LoadPolicy loadPolicy) {
        this.loadPolicy = loadPolicy;
        this.evicted = new LogOutline(start.index(), start.term());
        this.records = records;
        this.entryMapper = entryMapper;
        this.start = start;
        this.lastIndex = start.index();
    }

    void onEntry(EntryListener listener) {
        this.listener = listener;
    }

    /// Reads all records.
    ///
    /// @return `END` or `TORN`
    RecordReader.Step readAll() throws IOException, WalFormatException {
        while (true) {
            long offset = records.offset();
            int crc = records.crc();
            var step = records.next();
            if (step != RecordReader.Step.RECORD) {
                return step;
            }
            try {
                replayRecord(offset, crc);
            } catch (MalformedException e) {
                throw records.error(e.getMessage());
            }
        }
    }

    /// Returns whether the WAL has a record for the start snapshot.
    boolean startFound() {
        return startFound;
    }

    /// Returns the index of the last entry or of a later snapshot, and at least that of the start snapshot.
    long lastIndex() {
        return lastIndex;
    }

    /// Returns the raw metadata, including unknown fields.
    byte[] metadata() throws WalFormatException {
        if (metadata == null) {
            throw records.error("wal: no metadata found");
        }
        return metadata;
    }

    LogOutline evicted() {
        return evicted;
    }

    List<Entry> selected() {
        return List.copyOf(selected);
    }

    private long lastEntryIndex() {
        return evicted.lastIndex() + entries.size();
    }

    Wal.Replay replay() throws WalFormatException {
        long last = lastEntryIndex();
        if (hardState.commit() > last) {
            throw records.error("wal: committed up to " + hardState.commit() + ", but the last entry is " + last);
        }
        try {
            return new Wal.Replay(WalCodec.decodeMetadata(metadata()), hardState, List.copyOf(entries));
        } catch (MalformedException e) {
            throw records.error(e.getMessage());
        }
    }

    private void replayRecord(long offset, int crc) throws WalFormatException, MalformedException {
        switch (records.type()) {
            case RecordType.METADATA -> {
                byte[] recordMetadata = records.dataBytes();
                if (metadata != null && !Arrays.equals(metadata, recordMetadata)) {
                    throw records.error("wal: conflicting metadata found");
                }
                metadata = recordMetadata;
            }
            case RecordType.ENTRY -> {
                var entry = entryMapper.apply(RaftCodec.readEntry(records.data("Entry")));
                replayEntry(entry);
                if (entry.index() > start.index()) {
                    // A segment starts with other records, so the offset is in the same file.
                    listener.accept(entry.index(), records.fileIndex(), offset, crc);
                }
            }
            case RecordType.STATE -> replayHardState(RaftCodec.readHardState(records.data("HardState")));
            case RecordType.SNAPSHOT -> {
                var mark = WalCodec.readSnapshotMark(records.data("Snapshot"));
                if (mark.index() == start.index()) {
                    if (mark.term() != start.term()) {
                        throw records.error("wal: snapshot mismatch");
                    }
                    startFound = true;
                }
                lastIndex = Math.max(lastIndex, mark.index());
            }
            default -> {} // a CRC record, which RecordReader has verified
        }
    }

    /// Replays a hard state. Terms never decrease. This check catches an entry whose record type was corrupted into
    /// a hard state, because its entry type, which is at most 2, is then read as the term.
    private void replayHardState(HardState state) throws WalFormatException {
        if (state.term() < hardState.term()) {
            throw records.error("wal: term " + state.term() + " follows term " + hardState.term());
        }
        hardState = state;
        evict();
    }

    /// Drops the oldest entries beyond the memory limit, as far as they are committed.
    private void evict() {
        while (bytes > loadPolicy.maxBytes() && entries.getFirst().index() <= hardState.commit()) {
            var entry = entries.removeFirst();
            bytes -= size(entry);
            evicted.append(entry);
            if (loadPolicy.selector().test(entry)) {
                selected.add(entry);
            }
        }
    }

    private static long size(Entry entry) {
        return (long) entry.data().length + ENTRY_OVERHEAD;
    }

    /// Replays an entry, which replaces earlier entries from its index on, as when a new leader overwrites them.
    /// Its term must not be lower than that of its predecessor.
    ///
    /// The checksum does not cover the record type, so a corrupted hard state can be read as an entry, with its
    /// term as the entry type. The result is an entry that is out of sequence or an empty configuration change, and
    /// both are rejected.
    private void replayEntry(Entry entry) throws WalFormatException {
        if (entry.type() == EntryType.CONF_CHANGE && entry.data().length == 0) {
            throw records.error("wal: entry " + entry.index() + " of term " + entry.term()
                    + " is a configuration change without content");
        }
        if (entry.index() > lastEntryIndex() + 1) {
            throw records.error("wal: slice bounds out of range");
        }
        if (entry.index() <= start.index()) {
            return;
        }
        truncateFrom(entry.index());
        long previousTerm = entries.isEmpty()
                ? evicted.termAt(entry.index() - 1)
                : entries.getLast().term();
        if (entry.index() > start.index() + 1 && entry.term() < previousTerm) {
            throw records.error("wal: entry " + entry.index() + " of term " + entry.term() + " follows one of term "
                    + previousTerm);
        }
        entries.add(entry);
        bytes += size(entry);
        lastIndex = entry.index();
        evict();
    }

    private void truncateFrom(long index) {
        while (!entries.isEmpty() && entries.getLast().index() >= index) {
            bytes -= size(entries.removeLast());
        }
        if (index <= evicted.lastIndex()) {
            evicted.truncateFrom(index);
            selected.removeIf(entry -> entry.index() >= index);
        }
    }
}
