package dev.cetera.schema;

import dev.cetera.bolt.Cursor;
import dev.cetera.disk.CorruptionException;
import java.io.IOException;
import java.util.Arrays;

/// Verifies all records and rows of a [Snapshot] against the checksums in its [Annotation], in one sequential scan. It
/// also detects missing records. A file without checksums passes. Confined to one thread at a time.
public final class RecordCheck {
    private final Snapshot snapshot;
    private final Cursor cursor;
    private RecordSums actualSums = RecordSums.EMPTY;
    private long lastRevision;
    private byte[] lastKey = {};
    private long scannedBytes;

    public RecordCheck(Snapshot snapshot) throws IOException {
        this.snapshot = snapshot;
        this.cursor = snapshot.cursor(Bucket.KEY);
    }

    /// Verifies a whole file, unless it has no checksums.
    public static void verify(Snapshot snapshot) throws IOException {
        if (snapshot.annotation() != null) {
            new RecordCheck(snapshot).finish();
        }
    }

    /// Scans until the records read so far have `totalBytes` bytes, or there are no more.
    public void scanTo(long totalBytes) throws IOException {
        while (scannedBytes < totalBytes && cursor.next()) {
            var key = cursor.key();
            if (!Revision.isKey(key) || Arrays.compareUnsigned(lastKey, key) >= 0) {
                throw snapshot.corruptionError("invalid revision in bucket key after revision " + lastRevision);
            }
            cursor.checkBranchKeys();
            var record = cursor.value();
            actualSums = actualSums.plus(key, record);
            lastKey = key;
            lastRevision = Revision.mainOf(key);
            scannedBytes += key.length + record.length;
        }
    }

    /// Scans the remaining records and compares the checksums.
    public void finish() throws IOException {
        scanTo(Long.MAX_VALUE);
        var annotation = snapshot.verifyRows();
        if (annotation.hasRecordSums()) {
            requireEqual(snapshot, annotation.recordSums(), actualSums, lastRevision);
        }
    }

    /// Throws if two checksums of the same records differ.
    ///
    /// @param lastRevision the highest main revision of these records
    public static void requireEqual(
            Snapshot snapshot, RecordSums expectedSums, RecordSums actualSums, long lastRevision)
            throws CorruptionException {
        if (!expectedSums.equals(actualSums)) {
            long main = expectedSums.differingRevision(actualSums, lastRevision);
            throw snapshot.corruptionError("checksum mismatch "
                    + (main < 0 ? "in several records up to key revision " + lastRevision : "at key revision " + main)
                    + ": expected the sum " + Long.toHexString(expectedSums.plainSum()) + ", found "
                    + Long.toHexString(actualSums.plainSum()));
        }
    }
}
