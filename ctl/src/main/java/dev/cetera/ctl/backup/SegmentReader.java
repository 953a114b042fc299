package dev.cetera.ctl.backup;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.DiskFile;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.zip.InflaterInputStream;
import java.util.zip.ZipException;

/// Reads the committed records of one log segment, one block at a time. Verifies the checksums, and that revisions are
/// consecutive and complete. Single-use, and confined to one thread.
final class SegmentReader {
    private final DiskFile file;
    private final SegmentHeader header;
    private final long afterRevision;
    private final LogVisitor visitor;
    private long offset = SegmentHeader.BYTES;
    /// The last complete revision.
    private long revision;
    /// The number of changes read so far in the next revision.
    private int subRevision;

    /// Creates a reader.
    ///
    /// @param afterRevision revisions up to this one are not visited, and blocks that contain no later revision are
    ///     skipped
    SegmentReader(DiskFile file, SegmentHeader header, long afterRevision, LogVisitor visitor) {
        this.file = file;
        this.header = header;
        this.afterRevision = afterRevision;
        this.visitor = visitor;
        this.revision = header.baseRevision();
    }

    /// Reads the segment. Returns false if the visitor stopped early.
    boolean read() throws IOException {
        while (offset < header.length()) {
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("interrupted");
            }
            if (!readBlock()) {
                return false;
            }
        }
        if (offset != header.length()
                || subRevision != 0
                || revision != header.end().revision()) {
            throw damageError("the records do not end at the committed revision");
        }
        return true;
    }

    private boolean readBlock() throws IOException {
        requireBytes(Records.BLOCK_HEADER_BYTES);
        var block = SegmentHeader.readSection(file, offset, Records.BLOCK_HEADER_BYTES);
        if (block == null) {
            throw damageError("wrong checksum of a block header");
        }
        int compressedLength = block.getInt();
        int rawLength = block.getInt();
        long lastRevision = block.getLong();
        if (Math.min(compressedLength, rawLength) <= 0
                || Math.max(compressedLength, rawLength) > Records.MAX_BLOCK_BYTES
                || compressedLength > header.length() - offset - Records.BLOCK_HEADER_BYTES
                || lastRevision < revision
                || lastRevision > header.end().revision()) {
            throw damageError("invalid block header");
        }
        if (lastRevision < afterRevision) {
            revision = lastRevision;
        } else if (!readRecords(inflate(compressedLength, rawLength, block.getInt()))) {
            return false;
        } else if (revision != lastRevision) {
            throw damageError("a block does not end at its revision");
        }
        offset += Records.BLOCK_HEADER_BYTES + compressedLength;
        return true;
    }

    private ByteBuffer inflate(int compressedLength, int rawLength, int checksum) throws IOException {
        requireBytes(Records.BLOCK_HEADER_BYTES + compressedLength);
        var data = new byte[compressedLength];
        var _ = file.read(ByteBuffer.wrap(data), offset + Records.BLOCK_HEADER_BYTES);
        if (SegmentHeader.checksum(ByteBuffer.wrap(data)) != checksum) {
            throw damageError("wrong checksum of a block");
        }
        try (var in = new InflaterInputStream(new ByteArrayInputStream(data))) {
            var records = in.readNBytes(rawLength);
            if (records.length != rawLength || in.read() >= 0) {
                throw damageError("wrong length of a block");
            }
            return ByteBuffer.wrap(records);
        } catch (ZipException | EOFException e) {
            throw damageError("invalid compressed data");
        }
    }

    private boolean readRecords(ByteBuffer records) throws IOException {
        try {
            while (records.hasRemaining()) {
                byte type = records.get();
                switch (type) {
                    case Records.PUT, Records.DELETE -> change(type == Records.DELETE, records);
                    case Records.END_OF_REVISION -> {
                        if (!endOfRevision(records.getLong(), records.getLong(), records.getLong())) {
                            return false;
                        }
                    }
                    case Records.LEASE -> visitor.lease(records.getLong(), records.getLong());
                    case Records.HASH ->
                        visitor.hash(new RecordedHash(records.getLong(), records.getLong(), records.getInt()));
                    default -> throw damageError("unknown record type " + type);
                }
            }
            return true;
        } catch (BufferUnderflowException e) {
            throw damageError("incomplete record");
        }
    }

    private void change(boolean delete, ByteBuffer records) throws IOException {
        int length = records.getInt();
        if (length <= 0
                || length > Math.min(records.remaining(), Records.MAX_ROW_BYTES)
                || subRevision > Revision.MAX_SUB) {
            throw damageError("invalid length of a change");
        }
        var row = new byte[length];
        records.get(row);
        var keyValue = KeyValue.of(row);
        if (!keyValue.isWellFormed() || keyValue.modRevision() != (delete ? 0 : revision + 1)) {
            throw damageError("invalid key-value record");
        }
        if (revision >= afterRevision) {
            visitor.change(revision + 1, subRevision, delete, row);
        }
        subRevision++;
    }

    private boolean endOfRevision(long endedRevision, long receivedMillis, long completeMillis) throws IOException {
        if (endedRevision != revision + 1
                || endedRevision > header.end().revision()
                || (subRevision == 0 && endedRevision > afterRevision)) {
            throw damageError("revision " + endedRevision + " is empty or does not follow revision " + revision);
        }
        revision = endedRevision;
        subRevision = 0;
        return endedRevision <= afterRevision || visitor.endOfRevision(endedRevision, receivedMillis, completeMillis);
    }

    private void requireBytes(int count) throws IOException {
        if (count > file.size() - offset) {
            throw damageError(Segment.truncationMessage(file.size(), header));
        }
    }

    private DamagedLogException damageError(String message) {
        var problem = new CorruptionException(file.path(), offset, message).getMessage();
        return new DamagedLogException(String.valueOf(problem), Math.max(afterRevision, revision));
    }
}
