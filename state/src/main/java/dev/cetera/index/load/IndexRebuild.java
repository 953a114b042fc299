package dev.cetera.index.load;

import com.google.protobuf.ByteString;
import dev.cetera.disk.DiskFullException;
import dev.cetera.index.BulkLoad;
import dev.cetera.index.KeyIndex;
import dev.cetera.index.KeyVersion;
import dev.cetera.schema.Annotation;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.DoubleConsumer;
import org.jspecify.annotations.Nullable;

/// Builds the key index of a large backend file with a [BulkLoad], which it continues where that was interrupted.
/// Confined to one thread.
///
/// The scan looks nothing up. What an entry needs of its key's previous version is added in the merge, where the
/// versions of a key are adjacent. That includes the lease attachments, which are sorted in a second pass.
///
/// The file `rebuild` records the progress. It identifies one commit of the backend, so a commit by etcd discards the
/// progress. The sort takes 24 to 48 MiB of heap.
final class IndexRebuild implements BulkLoad.Resolver {
    /// The scan's share of the time of a rebuild; the merge takes the rest.
    private static final double SCAN_FRACTION = 0.6;

    /// The reported progress stays below this until the index is complete.
    private static final double MAX_ESTIMATE = 0.999;

    private static final long BYTES_PER_REPORT = 4 << 20;

    private final Snapshot snapshot;
    private final BulkLoad load;
    private final DoubleConsumer progress;
    private final RecordSummary summary;
    private double reportedFraction;

    IndexRebuild(Snapshot snapshot, BulkLoad load, DoubleConsumer progress) {
        this.snapshot = snapshot;
        this.load = load;
        this.progress = progress;
        this.summary = RecordSummary.decode(load.position());
    }

    /// Identifies one commit of one file. Every writer raises the transaction ID. A restore or a defragmentation starts
    /// it anew, so the file's size, its last record and the rows outside [Bucket#KEY] count too; those include the
    /// consistent index, the compact revisions and the members.
    static ByteString sourceId(Snapshot snapshot, Annotation annotation) throws IOException {
        var source = ByteBuffer.allocate(5 * Long.BYTES);
        source.putLong(snapshot.txid()).putLong(snapshot.size()).putLong(annotation.rowsChecksum());
        var cursor = snapshot.cursor(Bucket.KEY);
        if (cursor.last()) {
            source.putLong(snapshot.lastRevision()).putLong(RecordSums.checksum(cursor.value()));
        }
        return ByteString.copyFrom(source.flip());
    }

    RecordSummary summary() {
        return summary;
    }

    /// Returns the index. The file must have a record.
    KeyIndex run() throws IOException {
        try {
            scan();
            KeyIndex index;
            do {
                double mergedFraction = (double) summary.mergedCount / (summary.recordCount + summary.leasedCount);
                report(Math.min(MAX_ESTIMATE, SCAN_FRACTION + (1 - SCAN_FRACTION) * mergedFraction));
                index = load.merge(this);
            } while (index == null);
            progress.accept(1);
            return index;
        } catch (DiskFullException e) {
            load.discard();
            throw e;
        }
    }

    /// Reports a higher fraction each time, so that work which the estimate omits is not taken for a stall.
    private void report(double estimate) {
        reportedFraction = Math.max(estimate, Math.nextUp(reportedFraction));
        progress.accept(reportedFraction);
    }

    private void scan() throws IOException {
        var last = summary.lastRevision;
        var scan =
                new RecordScan(snapshot, summary.recordCount == 0 ? null : new Revision(last.main(), last.sub() + 1));
        long unreportedBytes = BYTES_PER_REPORT;
        for (var item = scan.next(); item != null; item = scan.next()) {
            var version = IndexKeys.version(item.main(), item.sub(), item.tombstone(), item.record(), false);
            summary.add(version);
            load.add(IndexKeys.of(item.record().key()), version);
            if (load.isFull() || !scan.hasNext()) {
                load.spill(summary.encode());
            }
            unreportedBytes += version.bytes();
            if (unreportedBytes >= BYTES_PER_REPORT) {
                report(SCAN_FRACTION * scan.fraction());
                unreportedBytes = 0;
            }
        }
    }

    @Override
    public KeyVersion resolve(byte[] key, KeyVersion version, @Nullable KeyVersion olderVersion) {
        summary.mergedCount++;
        if (IndexKeys.isAttachment(key)) {
            return version;
        }
        summary.addPredecessor(version, olderVersion);
        var previousLive = IndexKeys.liveOrNull(olderVersion);
        if (version.lease() != 0 || (previousLive != null && previousLive.lease() != 0)) {
            IndexKeys.addAttachments(
                    IndexKeys.stripPrefix(key, IndexKeys.KEY_PREFIX_BYTES), version, previousLive, load::add);
        }
        return previousLive == null ? version : version.withWasLive(true);
    }

    @Override
    public ByteString position() {
        return summary.encode();
    }
}
