package dev.cetera.schema;

import dev.cetera.bolt.Cursor;
import dev.cetera.disk.CorruptionException;
import java.io.IOException;
import java.util.Arrays;

/// Verifies all records and rows of a [Snapshot] against the checksums in its [Annotation], in one sequential scan. It
/// also detects missing records. A file without checksums passes. Confined to one thread at a time.
public final class RecordCheck {
    private final Snapshot file;
    private final Cursor cursor;
    private RecordSums found = RecordSums.EMPTY;
    private long lastRevision;
    private byte[] lastKey = {};
    private long bytes;

    public RecordCheck(Snapshot file) throws IOException {
        this.file = file;
        this.cursor = file.cursor(Bucket.KEY);
    }

    /// Verifies a whole file, unless it has no checksums.
    public static void verify(Snapshot file) throws IOException {
        if (file.annotation() != null) {
            new RecordCheck(file).finish();
        }
    }

    /// Scans until the records read so far have `total` bytes, or there are no more.
    public void scanTo(long total) throws IOException {
        while (bytes < total && cursor.next()) {
            var key = cursor.key();
            if (!Revision.isKey(key) || Arrays.compareUnsigned(lastKey, key) >= 0) {
                throw file.corrupt("invalid revision in bucket key after revision " + lastRevision);
            }
            cursor.checkBranchKeys();
            var record = cursor.value();
            found = found.plus(key, record);
            lastKey = key;
            lastRevision = Revision.mainOf(key);
            bytes += key.length + record.length;
        }
    }

    /// Scans the remaining records and compares the checksums.
    public void finish() throws IOException {
        scanTo(Long.MAX_VALUE);
        var annotation = file.verifyRows();
        if (annotation.hasRecordSums()) {
            requireEqual(file, annotation.records(), found, lastRevision);
        }
    }

    /// Throws if two checksums of the same records differ.
    ///
    /// @param lastRevision the highest main revision of these records
    public static void requireEqual(Snapshot file, RecordSums expected, RecordSums found, long lastRevision)
            throws CorruptionException {
        if (!expected.equals(found)) {
            long main = expected.differingRevision(found, lastRevision);
            throw file.corrupt("checksum mismatch "
                    + (main < 0 ? "in several records up to key revision " + lastRevision : "at key revision " + main)
                    + ": expected the sum " + Long.toHexString(expected.plain()) + ", found "
                    + Long.toHexString(found.plain()));
        }
    }
}
