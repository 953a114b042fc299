package dev.cetera.wal;

import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Replays WAL records into a member's initial state. Single-use and confined to one thread.
final class LogReader {
    private final RecordReader records;
    private final Wal.SnapshotMark start;
    private final UnaryOperator<Entry> retained;
    private final ArrayList<Entry> entries = new ArrayList<>();
    private byte @Nullable [] metadata;
    private HardState hardState = HardState.NONE;
    private long lastIndex;
    private boolean startFound;

    LogReader(RecordReader records, Wal.SnapshotMark start) {
        this(records, start, UnaryOperator.identity());
    }

    /// Creates a reader that keeps what `retained` returns for each entry.
    LogReader(RecordReader records, Wal.SnapshotMark start, UnaryOperator<Entry> retained) {
        this.records = records;
        this.retained = retained;
        this.start = start;
        this.lastIndex = start.index();
    }

    /// Reads all records.
    ///
    /// @return `END` or `TORN`
    RecordReader.Step readAll() throws IOException, BadLogException {
        while (true) {
            var step = records.next();
            if (step != RecordReader.Step.RECORD) {
                return step;
            }
            try {
                record();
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
    byte[] metadata() throws BadLogException {
        if (metadata == null) {
            throw records.error("wal: no metadata found");
        }
        return metadata;
    }

    Wal.Replay replay() throws BadLogException {
        long last = start.index() + entries.size();
        if (hardState.commit() > last) {
            throw records.error("wal: committed up to " + hardState.commit() + ", but the last entry is " + last);
        }
        try {
            return new Wal.Replay(WalCodec.decodeMetadata(metadata()), hardState, entries);
        } catch (MalformedException e) {
            throw records.error(e.getMessage());
        }
    }

    private void record() throws BadLogException, MalformedException {
        switch (records.type()) {
            case RecordType.METADATA -> {
                byte[] found = records.dataBytes();
                if (metadata != null && !Arrays.equals(metadata, found)) {
                    throw records.error("wal: conflicting metadata found");
                }
                metadata = found;
            }
            case RecordType.ENTRY -> entry(retained.apply(RaftCodec.readEntry(records.data("Entry"))));
            case RecordType.STATE -> state(RaftCodec.readHardState(records.data("HardState")));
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
    private void state(HardState state) throws BadLogException {
        if (state.term() < hardState.term()) {
            throw records.error("wal: term " + state.term() + " follows term " + hardState.term());
        }
        hardState = state;
    }

    /// Replays an entry, which replaces earlier entries from its index on, as when a new leader overwrites them.
    /// Its term must not be lower than that of its predecessor.
    ///
    /// The checksum does not cover the record type, so a corrupted hard state can be read as an entry, with its
    /// term as the entry type. The result is an entry that is out of sequence or an empty configuration change, and
    /// both are rejected.
    private void entry(Entry entry) throws BadLogException {
        if (entry.type() == EntryType.CONF_CHANGE && entry.data().length == 0) {
            throw records.error("wal: entry " + entry.index() + " of term " + entry.term()
                    + " is a configuration change without content");
        }
        long position = entry.index() - start.index() - 1;
        if (position > entries.size()) {
            throw records.error("wal: slice bounds out of range");
        }
        if (position > 0 && entry.term() < entries.get((int) position - 1).term()) {
            throw records.error("wal: entry " + entry.index() + " of term " + entry.term() + " follows one of term "
                    + entries.get((int) position - 1).term());
        }
        if (position >= 0) {
            if (position < entries.size()) {
                entries.subList((int) position, entries.size()).clear();
            }
            entries.add(entry);
            lastIndex = entry.index();
        }
    }
}
