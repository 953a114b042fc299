package dev.cetera.index.load;

import com.google.protobuf.ByteString;
import dev.cetera.index.KeyVersion;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// What is known of the records that were added to an index so far. It is the saved position of an [IndexRebuild].
/// Confined to one thread.
final class RecordSummary {
    RecordSums sums = RecordSums.EMPTY;
    long recordCount;

    /// The number of records with a lease.
    long leasedCount;

    /// The number of entries that the merge of a rebuild has written.
    long mergedCount;

    /// The revision of the last record. Revision 1 has no changes.
    Revision lastRevision = new Revision(1, 0);

    /// The first revision that makes a record obsolete.
    long firstSupersedingRevision = Long.MAX_VALUE;

    /// See [dev.cetera.index.IndexMaintenance#irregularRevision].
    long irregularRevision = -1;

    /// Accounts for the next record in revision order.
    void add(KeyVersion version) {
        var revision = new Revision(version.main(), version.sub());
        sums = sums.plus(version.main(), version.sub(), version.tombstone(), version.checksum());
        recordCount++;
        leasedCount += version.lease() != 0 ? 1 : 0;
        if (!version.tombstone() && version.version() < 1 && version.bytes() > 0) {
            irregularRevision = Long.MAX_VALUE; // the next put of this key may get version 1
        } else if (!revision.follows(lastRevision)) {
            irregularRevision = Math.max(irregularRevision, version.main());
        }
        lastRevision = revision;
    }

    /// Accounts for a record's predecessor, in any order.
    ///
    /// @param olderVersion the preceding version of the record's key, or null
    void addPredecessor(KeyVersion version, @Nullable KeyVersion olderVersion) {
        if (olderVersion != null || version.tombstone()) {
            firstSupersedingRevision = Math.min(firstSupersedingRevision, version.main());
        }
        if (IndexKeys.liveOrNull(olderVersion) != null && version.version() == 1) {
            irregularRevision = Math.max(irregularRevision, version.main());
        }
    }

    ByteString encode() {
        long[] fields = {
            sums.plainSum(),
            sums.weightedSum(),
            recordCount,
            leasedCount,
            mergedCount,
            lastRevision.main(),
            lastRevision.sub(),
            firstSupersedingRevision,
            irregularRevision
        };
        var out = ByteBuffer.allocate(fields.length * Long.BYTES);
        LongStream.of(fields).forEach(out::putLong);
        return ByteString.copyFrom(out.flip());
    }

    /// Returns the summary of no records if the bytes are empty.
    static RecordSummary decode(ByteString bytes) {
        var summary = new RecordSummary();
        if (!bytes.isEmpty()) {
            var in = bytes.asReadOnlyByteBuffer();
            summary.sums = new RecordSums(in.getLong(), in.getLong());
            summary.recordCount = in.getLong();
            summary.leasedCount = in.getLong();
            summary.mergedCount = in.getLong();
            summary.lastRevision = new Revision(in.getLong(), in.getLong());
            summary.firstSupersedingRevision = in.getLong();
            summary.irregularRevision = in.getLong();
        }
        return summary;
    }
}
