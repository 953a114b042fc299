package dev.cetera.ctl.backup;

import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.OpenMode;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;

/// Appends records to one log segment in compressed blocks. Readers see only committed records, so a revision may span
/// any number of blocks while only one is in memory. After an exception the writer may only be closed. Confined to one
/// thread.
public final class SegmentWriter implements Closeable {
    private static final int LONGEST_FIXED_RECORD = 25;

    private final DiskFile file;
    private final byte[] fields = new byte[LONGEST_FIXED_RECORD];
    private ByteArrayOutputStream block = new ByteArrayOutputStream();
    private SegmentHeader header;
    private long length;
    private long revision;

    /// Appends to a file after the header's length.
    public SegmentWriter(DiskFile file, SegmentHeader header) {
        this.file = file;
        this.header = header;
        this.length = header.length();
        this.revision = header.end().revision();
    }

    /// Creates an empty segment, which gets its name only when its header is durable.
    static SegmentWriter create(Disk disk, Path directory, SegmentHeader header) throws IOException {
        var temporary = directory.resolve(FileNames.SEGMENT_IN_PROGRESS);
        try (var file = disk.open(temporary, OpenMode.CREATE_NEW)) {
            file.write(header.encode(), 0);
            file.sync();
        }
        var path = directory.resolve(FileNames.segment(header.chain(), header.baseRevision()));
        disk.rename(temporary, path);
        disk.syncDirectory(directory);
        return new SegmentWriter(disk.open(path, OpenMode.WRITE), header);
    }

    /// Opens a segment, drops its uncommitted tail, and makes both copies of its commit record equal.
    static SegmentWriter resume(Disk disk, Path path, SegmentHeader header) throws IOException {
        var file = disk.open(path, OpenMode.WRITE);
        try {
            file.sync();
            file.write(header.encodeCommit(), SegmentHeader.spareCommitOffset(file));
            file.sync();
            file.truncate(header.length());
            return new SegmentWriter(file, header);
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    /// Returns the header as of the last commit.
    public SegmentHeader header() {
        return header;
    }

    public void change(boolean delete, byte[] row) throws IOException {
        if (row.length > Records.MAX_ROW_BYTES) {
            throw new BackupException("a key-value of " + row.length + " bytes exceeds the limit of a backup");
        }
        var prefix = record(delete ? Records.DELETE : Records.PUT).putInt(row.length);
        block.write(fields, 0, prefix.position());
        append(row, row.length);
    }

    public void endRevision(long receivedMillis, long completeMillis) throws IOException {
        revision++;
        append(record(Records.END_OF_REVISION)
                .putLong(revision)
                .putLong(receivedMillis)
                .putLong(completeMillis));
    }

    public void lease(long id, long ttlSeconds) throws IOException {
        append(record(Records.LEASE).putLong(id).putLong(ttlSeconds));
    }

    public void hash(RecordedHash hash) throws IOException {
        append(record(Records.HASH)
                .putLong(hash.revision())
                .putLong(hash.compactRevision())
                .putInt(hash.hash()));
    }

    public boolean hasUncommitted() {
        return block.size() > 0 || length > header.length();
    }

    /// Makes all records durable and visible. Must not be called within a revision.
    public void commit(Position end, boolean continued) throws IOException {
        if (end.revision() != revision) {
            throw new IllegalStateException("commit of revision " + end.revision() + " at revision " + revision);
        }
        writeBlock();
        // This also makes the second copy of the previous commit durable before the first is overwritten.
        file.sync();
        var next = header.withCommit(length, continued, end);
        file.write(next.encodeCommit(), SegmentHeader.FIRST_COMMIT_OFFSET);
        file.sync();
        file.write(next.encodeCommit(), SegmentHeader.SECOND_COMMIT_OFFSET);
        header = next;
    }

    /// Drops all records since the last commit.
    public void rollBack() throws IOException {
        block.reset();
        length = header.length();
        revision = header.end().revision();
        file.truncate(length);
    }

    private ByteBuffer record(byte type) {
        return ByteBuffer.wrap(fields).put(type);
    }

    private void append(ByteBuffer record) throws IOException {
        append(fields, record.position());
    }

    private void append(byte[] bytes, int count) throws IOException {
        block.write(bytes, 0, count);
        if (block.size() >= Records.BLOCK_BYTES) {
            writeBlock();
        }
    }

    private void writeBlock() throws IOException {
        if (block.size() == 0) {
            return;
        }
        var compressed = new ByteArrayOutputStream();
        try (var deflater = new Deflater(Deflater.BEST_SPEED);
                var out = new DeflaterOutputStream(compressed, deflater, 1 << 14)) {
            block.writeTo(out);
        }
        var data = compressed.toByteArray();
        var blockHeader = ByteBuffer.allocate(Records.BLOCK_HEADER_BYTES)
                .putInt(data.length)
                .putInt(block.size())
                .putLong(revision)
                .putInt(SegmentHeader.checksum(ByteBuffer.wrap(data)));
        file.write(SegmentHeader.withChecksum(blockHeader), length);
        file.write(ByteBuffer.wrap(data), length + Records.BLOCK_HEADER_BYTES);
        length += Records.BLOCK_HEADER_BYTES + data.length;
        block = new ByteArrayOutputStream();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
