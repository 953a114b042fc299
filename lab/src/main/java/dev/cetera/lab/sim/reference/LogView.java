package dev.cetera.lab.sim.reference;

import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.disk.FakeDisk;
import dev.cetera.entry.EntryPayload;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.ProtoReader;
import dev.cetera.raftpb.RaftCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Tails a member's WAL segments on disk, independently of the member's in-memory state. A new view is created at each
/// start and begins with what the member recovers: the entries after the newest snapshot that were not overwritten.
/// Earlier entries are ignored, because a member verifies only their checksums, which do not cover every byte. Confined
/// to the simulation thread.
public final class LogView {
    /// Notified of each record, in order. Of the entries present at startup, only the surviving ones are reported.
    public interface Listener {
        Listener NONE = new Listener() {
            @Override
            public void onAppended(Entry entry, long previousTerm) {}

            @Override
            public void onHardState(HardState previous, HardState current) {}
        };

        /// Called when an entry becomes the last one in the log.
        ///
        /// @param previousTerm the term of the preceding entry, or -1 if it is no longer known
        void onAppended(Entry entry, long previousTerm);

        void onHardState(HardState previous, HardState current);
    }

    /// A consumer of a segment's records.
    private interface RecordConsumer {
        void accept(int type, byte[] data) throws MalformedException;
    }

    private record SnapshotMarker(long index, long term) {}

    private static final int ENTRY = 2;
    private static final int STATE = 3;
    private static final int SNAPSHOT = 5;
    private static final long UNKNOWN_TERM = -1;

    private final FakeDisk disk;
    private final Path dir;
    private final Listener listener;
    private final TreeMap<Long, Entry> entries = new TreeMap<>();
    private HardState hardState = HardState.NONE;
    private long startIndex;
    private long baseIndex;
    private long baseTerm;

    /// The index of the newest snapshot recorded since the member started, or 0 if there is none.
    private long newSnapshotIndex;

    private long seenOperations = -1;
    private boolean initialized;
    private @Nullable String segment;
    private int offset;

    public LogView(FakeDisk disk, Path dir, Listener listener) {
        this.disk = disk;
        this.dir = dir;
        this.listener = listener;
    }

    public @Nullable Entry entry(long index) {
        return entries.get(index);
    }

    /// Returns the put in the entry at `index`, or null if there is none.
    public @Nullable PutRequest putAt(long index) throws IOException {
        var entry = entry(index);
        return entry != null
                        && entry.type() == EntryType.NORMAL
                        && EntryPayload.decode(entry.data()) instanceof EntryPayload.V3(var request)
                        && request.hasPut()
                ? request.getPut()
                : null;
    }

    public HardState hardState() {
        return hardState;
    }

    /// Returns the last index covered by a snapshot.
    public long baseIndex() {
        return baseIndex;
    }

    public long lastIndex() {
        return entries.isEmpty() ? baseIndex : entries.lastKey();
    }

    /// Returns the payload size of the entries after the snapshot.
    public long bytesAfterSnapshot() {
        return entries.tailMap(baseIndex, false).values().stream()
                .mapToLong(entry -> entry.data().length)
                .sum();
    }

    /// Returns the number of segments that begin before the newest snapshot since startup. Only the last of them
    /// can still be needed.
    public long oldSegments() throws IOException {
        return disk.list(dir).stream()
                .filter(name -> name.endsWith(".wal") && firstIndex(name) < newSnapshotIndex)
                .count();
    }

    /// Parses a segment name, which consists of the sequence number and the first index, each as 16 hex digits.
    private static long firstIndex(String segment) {
        return Long.parseLong(segment, 17, 33, 16);
    }

    /// Reads any records written since the last call.
    public void readNewRecords() throws IOException, MalformedException {
        if (seenOperations == disk.operations()) {
            return;
        }
        boolean isFirstRead = seenOperations < 0;
        if (isFirstRead) {
            findSnapshot();
        }
        seenOperations = disk.operations();
        var next = segment == null ? segmentAfter("") : segment;
        while (next != null) {
            if (!next.equals(segment)) {
                segment = next;
                offset = 0;
            }
            var path = dir.resolve(next);
            if (disk.exists(path)) {
                offset = read(disk.bytes(path), offset, this::onRecord);
            }
            next = segmentAfter(next);
        }
        if (isFirstRead) {
            initialized = true;
            dropEntriesOlderThanSnapshot();
            entries.values().forEach(this::notifyAppended);
        }
    }

    /// Drops entries with a term below the snapshot's. They are left over from before the snapshot and do not
    /// follow it.
    private void dropEntriesOlderThanSnapshot() {
        for (var entry : entries.values()) {
            if (entry.term() < baseTerm) {
                entries.tailMap(entry.index(), true).clear();
                return;
            }
        }
    }

    private void findSnapshot() throws IOException, MalformedException {
        for (var next = segmentAfter(""); next != null; next = segmentAfter(next)) {
            read(disk.bytes(dir.resolve(next)), 0, (type, data) -> {
                if (type == SNAPSHOT && parseMarker(data).index() > startIndex) {
                    startIndex = parseMarker(data).index();
                    baseIndex = startIndex;
                    baseTerm = parseMarker(data).term();
                }
            });
        }
    }

    private @Nullable String segmentAfter(String name) throws IOException {
        return disk.list(dir).stream()
                .filter(other -> other.endsWith(".wal") && other.compareTo(name) > 0)
                .sorted()
                .findFirst()
                .orElse(null);
    }

    /// Reads frames. Each has an 8-byte length, a record and padding; if the length is negative, its top byte holds
    /// the padding size.
    ///
    /// @return the offset of the first incomplete frame
    private static int read(byte[] bytes, int from, RecordConsumer consumer) throws MalformedException {
        var buffer = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        int offset = from;
        while (offset + 8 <= bytes.length) {
            long lengthField = buffer.getLong(offset);
            long length = lengthField & 0xffffffffffffffL;
            int padding = lengthField < 0 ? (int) (lengthField >>> 56) & 7 : 0;
            if (length == 0 || offset + 8 + length + padding > bytes.length) {
                break;
            }
            read(new ProtoReader("Record", bytes, offset + 8, (int) length), consumer);
            offset += 8 + (int) length + padding;
        }
        return offset;
    }

    /// Reads a record, a protobuf message with type, checksum and data.
    private static void read(ProtoReader in, RecordConsumer consumer) throws MalformedException {
        int type = 0;
        byte[] data = Entry.NO_DATA;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> type = (int) in.varint("type");
                case 3 -> data = in.bytes("data");
                default -> in.skip();
            }
        }
        consumer.accept(type, data);
    }

    private void onRecord(int type, byte[] data) throws MalformedException {
        switch (type) {
            case ENTRY -> append(RaftCodec.decodeEntry(data));
            case STATE -> {
                var previous = hardState;
                hardState = RaftCodec.decodeHardState(data);
                listener.onHardState(previous, hardState);
            }
            case SNAPSHOT -> onSnapshot(parseMarker(data));
            default -> {}
        }
    }

    private void append(Entry entry) {
        if (entry.index() <= startIndex) {
            return;
        }
        entries.tailMap(entry.index(), true).clear();
        if (entries.isEmpty() && entry.index() > baseIndex + 1) {
            // Earlier segments have been purged.
            baseIndex = entry.index() - 1;
            baseTerm = UNKNOWN_TERM;
        }
        if (entry.index() > lastIndex() + 1) {
            throw ReferenceLog.violation("a WAL has a gap: " + entry + " follows " + lastIndex());
        }
        entries.put(entry.index(), entry);
        if (initialized) {
            notifyAppended(entry);
        }
    }

    private void notifyAppended(Entry entry) {
        var previous = entries.get(entry.index() - 1);
        long previousTerm =
                previous != null ? previous.term() : entry.index() - 1 == baseIndex ? baseTerm : UNKNOWN_TERM;
        listener.onAppended(entry, previousTerm);
    }

    private static SnapshotMarker parseMarker(byte[] data) throws MalformedException {
        var in = new ProtoReader("Snapshot", data, 0, data.length);
        long index = 0;
        long term = 0;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> index = in.varint("index");
                case 2 -> term = in.varint("term");
                default -> in.skip();
            }
        }
        return new SnapshotMarker(index, term);
    }

    private void onSnapshot(SnapshotMarker marker) {
        if (marker.index() <= baseIndex) {
            return;
        }
        var existing = entries.get(marker.index());
        if (existing == null || existing.term() != marker.term()) {
            entries.clear(); // a snapshot from the leader replaces the whole log
        }
        baseIndex = marker.index();
        baseTerm = marker.term();
        newSnapshotIndex = initialized ? baseIndex : 0;
    }
}
