package dev.cetera.wal;

import dev.cetera.disk.DiskFile;
import dev.cetera.disk.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;

/// Writes zeros ahead of a segment's tail. The first write to a preallocated block changes the file's metadata, so its
/// sync needs a journal commit; an overwrite does not. Readers see zeros either way. Confined to the writing thread.
final class TailZeroer {
    private static final int MAX_STEP_BYTES = 256 << 10;

    /// Above this size, writing a batch's blocks twice costs more than the journal commit.
    private static final int MAX_BATCH_BYTES = 16 << 10;

    private static final ByteBuffer ZEROS =
            ByteBuffer.allocateDirect(MAX_STEP_BYTES).asReadOnlyBuffer();

    private final long segmentBytes;
    private final long stepBytes;
    private long zeroedEnd;
    private long syncedEnd;

    TailZeroer(long segmentBytes, long position) {
        this.segmentBytes = segmentBytes;
        this.stepBytes = Math.min(MAX_STEP_BYTES, segmentBytes / 8);
        this.syncedEnd = position;
    }

    /// Extends the zeros if they are running out. The sync that follows makes them durable with the records.
    ///
    /// @param position the end of the records, which have all been written
    void beforeSync(DiskFile segment, long position) throws IOException {
        long batchBytes = position - syncedEnd;
        syncedEnd = position;
        long start = Math.max(position, zeroedEnd);
        long end = Math.min(start + stepBytes, segmentBytes);
        if (batchBytes > MAX_BATCH_BYTES || start - position > stepBytes / 16 || start >= end) {
            return;
        }
        zeroedEnd = end;
        try {
            segment.write(ZEROS.duplicate().limit((int) (end - start)), start);
        } catch (DiskFullException _) {
            // The blocks were not preallocated. The records may still fit.
        }
    }
}
