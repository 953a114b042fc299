package dev.cetera.wal;

import dev.cetera.disk.DiskFile;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.HardState;
import dev.cetera.raftpb.ProtoWriter;
import dev.cetera.raftpb.RaftCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Encodes WAL records as frames, and buffers them until they are written to a segment:
///
/// ```
/// 8 bytes  little-endian: bits 0..55 length L of the record, bits 56..63 = 0x80 | pad if there is padding, else 0
/// L bytes  walpb.Record: 08 type 10 crc [1a length data]
/// pad      zeros up to a multiple of 8, so that a length field never spans two sectors
/// ```
///
/// `crc` is the running checksum of the data of all records up to and including this one. Confined to one thread.
final class FrameBuffer {
    /// Readers reject a record of this size or larger, including its padding.
    static final int MAX_RECORD_BYTES = 10 * 1024 * 1024;

    private static final int FRAME_OVERHEAD = 8 + 2 + 6 + 6 + 7;
    private static final int INITIAL_BYTES = 16 << 10;

    /// A dropped buffer stays in memory until a garbage collection, so a few large entries must not cause that.
    private static final int MAX_RETAINED_BYTES = 8 << 20;

    private final RunningCrc crc;
    private final ProtoWriter header = new ProtoWriter(64);
    /// A direct buffer, so that writing it needs no further copy.
    private ByteBuffer buffer = allocate(INITIAL_BYTES);

    /// Creates an empty buffer.
    ///
    /// @param seed the running checksum of the records already in the WAL
    FrameBuffer(int seed) {
        crc = new RunningCrc(seed);
    }

    /// Adds the records that start every segment: the running checksum, the metadata, and the hard state if there
    /// is one.
    void addSegmentHeader(byte[] metadata, HardState state) {
        addFrame(RecordType.CRC, 0, Entry.NO_DATA);
        header.clear();
        addFrame(RecordType.METADATA, metadata.length, metadata);
        if (!state.equals(HardState.NONE)) {
            addHardState(state);
        }
    }

    void addEntry(Entry entry) {
        RaftCodec.writeEntryHeader(header.clear(), entry);
        addFrame(RecordType.ENTRY, header.size() + entry.data().length, entry.data());
    }

    void addHardState(HardState state) {
        RaftCodec.write(header.clear(), state);
        addFrame(RecordType.STATE, header.size(), Entry.NO_DATA);
    }

    void addSnapshotMark(Wal.SnapshotMark mark) {
        WalCodec.write(header.clear(), mark);
        addFrame(RecordType.SNAPSHOT, header.size(), Entry.NO_DATA);
    }

    void addSnapshotMark(Wal.SnapshotMark mark, ConfState configuration) {
        WalCodec.write(header.clear(), mark);
        header.bytes(3, RaftCodec.encode(configuration));
        addFrame(RecordType.SNAPSHOT, header.size(), Entry.NO_DATA);
    }

    /// Returns the running checksum of all records so far.
    int crc() {
        return crc.value();
    }

    int size() {
        return buffer.position();
    }

    /// Writes the buffered frames and clears the buffer.
    ///
    /// @return the number of bytes written
    int drainTo(DiskFile file, long position) throws IOException {
        buffer.flip();
        int size = buffer.remaining();
        file.write(buffer, position);
        if (buffer.capacity() > MAX_RETAINED_BYTES) {
            buffer = allocate(INITIAL_BYTES);
        }
        buffer.clear();
        return size;
    }

    /// Adds a record whose data is the content of `header` followed by `payload`. `dataLength` is their total length.
    private void addFrame(int type, int dataLength, byte[] payload) {
        boolean hasData = type != RecordType.CRC;
        if (hasData) {
            crc.update(header.buffer(), 0, header.size());
            crc.update(payload, 0, payload.length);
        }
        int checksum = crc.value();
        int length = 2 + 1 + varintSize(checksum) + (hasData ? 1 + varintSize(dataLength) + dataLength : 0);
        int padding = -length & 7;
        if (length >= MAX_RECORD_BYTES - padding) {
            throw new IllegalArgumentException("a record of " + length + " bytes could not be read back");
        }
        ensureCapacity(FRAME_OVERHEAD + dataLength);
        buffer.putLong(padding == 0 ? length : length | (0x80L | padding) << 56);
        buffer.put((byte) 0x08).put((byte) type).put((byte) 0x10);
        putVarint(checksum);
        if (hasData) {
            buffer.put((byte) 0x1a);
            putVarint(dataLength);
            buffer.put(header.buffer(), 0, header.size()).put(payload);
        }
        for (int i = 0; i < padding; i++) {
            buffer.put((byte) 0);
        }
    }

    private void ensureCapacity(int extraBytes) {
        if (buffer.remaining() < extraBytes) {
            var larger = allocate(Math.max(buffer.position() + extraBytes, 2 * buffer.capacity()));
            buffer = larger.put(buffer.flip());
        }
    }

    private static ByteBuffer allocate(int size) {
        return ByteBuffer.allocateDirect(size).order(ByteOrder.LITTLE_ENDIAN);
    }

    /// Returns the varint size of an unsigned value.
    private static int varintSize(int value) {
        return Math.max(1, (38 - Integer.numberOfLeadingZeros(value)) / 7);
    }

    private void putVarint(int value) {
        int remaining = value;
        while ((remaining & ~0x7f) != 0) {
            buffer.put((byte) (remaining | 0x80));
            remaining >>>= 7;
        }
        buffer.put((byte) remaining);
    }
}
