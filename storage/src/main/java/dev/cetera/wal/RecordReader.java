package dev.cetera.wal;

import dev.cetera.disk.DiskFile;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.ProtoReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;

/// Reads the records of consecutive segments and verifies the checksum chain. See [FrameBuffer] for the format. A
/// record is buffered only if it lies entirely within the file, which bounds memory use. Confined to one thread.
final class RecordReader {
    /// The result of reading a record.
    enum Step {
        RECORD,
        /// The end of the last segment, or the start of its preallocated space.
        END,
        /// A partially written record, which etcd reports as an unexpected EOF.
        TORN
    }

    static final String TORN_TEXT = "unexpected EOF";

    /// The unit that a disk writes atomically.
    private static final int SECTOR_BYTES = 512;

    private static final int CHUNK_BYTES = 256 << 10;

    private final List<DiskFile> files;
    private final RunningCrc crc = new RunningCrc(0);
    private int fileIndex;
    private long fileSize;

    /// The offset of the next frame. Invariant: all earlier records in the current file are valid.
    private long offset;

    /// The number of records before `offset` in the current file.
    private long recordsBefore;

    private ByteBuffer chunk = ByteBuffer.allocate(0);
    private long chunkStart;

    private int type;
    private int recordCrc;
    private int dataOffset;
    private int dataLength;

    /// Creates a reader.
    ///
    /// @param files consecutive segments, at least one
    RecordReader(List<DiskFile> files) throws IOException {
        this.files = files;
        fileSize = files.getFirst().size();
    }

    /// Creates a reader that starts at a record after the head of a segment.
    ///
    /// @param crc the running checksum before that record
    RecordReader(DiskFile file, long offset, int crc) throws IOException {
        this(List.of(file));
        this.offset = offset;
        this.crc.restart(crc);
        recordsBefore = 2;
    }

    /// Returns the position of the current file in the list of segments.
    int fileIndex() {
        return fileIndex;
    }

    int type() {
        return type;
    }

    /// Returns a reader for the current record's data, which is valid until the next call to [#next].
    ProtoReader data(String message) {
        return new ProtoReader(message, chunk.array(), dataOffset, dataLength);
    }

    byte[] dataBytes() {
        return Arrays.copyOfRange(chunk.array(), dataOffset, dataOffset + dataLength);
    }

    /// Returns the end offset of the last valid record in the current file.
    long offset() {
        return offset;
    }

    /// Returns the running checksum of all records so far.
    int crc() {
        return crc.value();
    }

    WalFormatException error(String reason) {
        return new WalFormatException(files.get(fileIndex).path(), offset, reason);
    }

    Step next() throws IOException, WalFormatException {
        while (true) {
            long remaining = fileSize - offset;
            if (remaining > 0 && (remaining < 8 || !loadChunk(offset, 8))) {
                return Step.TORN;
            }
            long lengthField = remaining == 0 ? 0 : chunk.getLong((int) (offset - chunkStart));
            if (lengthField != 0) {
                return readFrame(lengthField, remaining - 8);
            }
            if (fileIndex == files.size() - 1) {
                return Step.END;
            }
            fileIndex++;
            fileSize = files.get(fileIndex).size();
            offset = 0;
            recordsBefore = 0;
            chunk.limit(0);
        }
    }

    private Step readFrame(long lengthField, long remaining) throws IOException, WalFormatException {
        long length = lengthField & 0x00ff_ffff_ffff_ffffL;
        int padding = lengthField < 0 ? (int) (lengthField >>> 56) & 7 : 0;
        if (length >= FrameBuffer.MAX_RECORD_BYTES - padding) {
            throw error("wal: max entry size limit exceeded");
        }
        int bodyLength = (int) length + padding;
        if (bodyLength > remaining || !loadChunk(offset + 8, bodyLength)) {
            return Step.TORN;
        }
        int chunkOffset = (int) (offset + 8 - chunkStart);
        try {
            parse(chunkOffset, (int) length);
        } catch (MalformedException e) {
            if (isTorn(chunkOffset, bodyLength)) {
                return Step.TORN;
            }
            throw error(e.getMessage());
        }
        if (type == RecordType.CRC) {
            // A reader that starts at a later segment has no running checksum yet, and adopts this one unverified.
            if (crc.value() != 0 && crc.value() != recordCrc) {
                throw error("wal: crc mismatch");
            }
            crc.restart(recordCrc);
        } else {
            crc.update(chunk.array(), dataOffset, dataLength);
            if (crc.value() != recordCrc) {
                if (isTorn(chunkOffset, bodyLength)) {
                    return Step.TORN;
                }
                throw error("walpb: crc mismatch");
            }
        }
        if (!isTypeValidHere()) {
            throw error("wal: record " + (recordsBefore + 1) + " of the segment can't be of type " + type);
        }
        recordsBefore++;
        offset += 8 + bodyLength;
        return Step.RECORD;
    }

    /// Returns whether the record's type is valid at its position in the segment. The checksum does not cover the
    /// type. Without this check, a corrupted type in the first record would go unnoticed until the earlier
    /// segments, which supply the running checksum, are purged; and a lost snapshot record would make the WAL
    /// appear to start too late.
    private boolean isTypeValidHere() {
        return switch (type) {
            case RecordType.CRC -> recordsBefore == 0;
            case RecordType.METADATA -> recordsBefore == 1;
            case RecordType.ENTRY, RecordType.STATE, RecordType.SNAPSHOT -> recordsBefore > 1;
            default -> false;
        };
    }

    private void parse(int chunkOffset, int length) throws MalformedException {
        var in = new ProtoReader("Record", chunk.array(), chunkOffset, length);
        long rawType = 0;
        long rawCrc = 0;
        dataOffset = chunkOffset;
        dataLength = 0;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> rawType = in.varint("Type");
                case 2 -> rawCrc = in.varint("Crc");
                case 3 -> {
                    dataLength = in.skipBytes("Data");
                    dataOffset = in.position() - dataLength;
                }
                default -> in.skip();
            }
        }
        // Do not let truncation to 32 bits turn an invalid type into a valid one.
        type = rawType == (int) rawType ? (int) rawType : -1;
        recordCrc = (int) rawCrc;
    }

    /// Returns whether an invalid record in the last segment is a torn write. It is if its part in any one sector
    /// is all zeros, which means that the sector still holds preallocated space.
    private boolean isTorn(int chunkOffset, int bodyLength) {
        if (fileIndex != files.size() - 1) {
            return false;
        }
        long from = offset + 8;
        long end = from + bodyLength;
        while (from < end) {
            long sectorEnd = Math.min(end, (from / SECTOR_BYTES + 1) * SECTOR_BYTES);
            boolean allZero = true;
            for (long i = from; i < sectorEnd && allZero; i++) {
                allZero = chunk.array()[(int) (chunkOffset + i - offset - 8)] == 0;
            }
            if (allZero) {
                return true;
            }
            from = sectorEnd;
        }
        return false;
    }

    /// Loads a range of the current file into `chunk`. Returns false if the file ends first.
    private boolean loadChunk(long from, int length) throws IOException {
        if (from >= chunkStart && from + length <= chunkStart + chunk.limit()) {
            return true;
        }
        int readLength = (int) Math.min(fileSize - from, Math.max(length, CHUNK_BYTES));
        if (chunk.capacity() < readLength) {
            chunk = ByteBuffer.allocate(readLength).order(ByteOrder.LITTLE_ENDIAN);
        }
        chunk.clear().limit(readLength);
        int bytesRead = files.get(fileIndex).read(chunk, from);
        chunk.position(0).limit(Math.max(bytesRead, 0));
        chunkStart = from;
        return bytesRead >= length;
    }
}
