package dev.cetera.mvcc;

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
final class IndexRebuild implements BulkLoad.Resolver {
    /// The scan's share of the time of a rebuild; the merge takes the rest.
    private static final double SCAN_SHARE = 0.6;

    /// The reported progress stays below this until the index is complete.
    private static final double MAX_ESTIMATE = 0.999;

    private static final long BYTES_PER_REPORT = 4 << 20;

    private final Snapshot file;
    private final BulkLoad load;
    private final DoubleConsumer progress;
    private final RecordSummary summary;
    private double reported;

    IndexRebuild(Snapshot file, BulkLoad load, DoubleConsumer progress) {
        this.file = file;
        this.load = load;
        this.progress = progress;
        this.summary = RecordSummary.decode(load.position());
    }

    /// Identifies one commit of one file. Every writer raises the transaction ID. A restore or a defragmentation starts
    /// it anew, so the file's size, its last record and the rows outside [Bucket#KEY] count too; those include the
    /// consistent index, the compact revisions and the members.
    static ByteString source(Snapshot file, Annotation annotation) throws IOException {
        var source = ByteBuffer.allocate(5 * Long.BYTES);
        source.putLong(file.txid()).putLong(file.size()).putLong(annotation.rows());
        var cursor = file.cursor(Bucket.KEY);
        if (cursor.last()) {
            source.putLong(file.lastRevision()).putLong(RecordSums.checksum(cursor.value()));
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
                double merged = (double) summary.merged / (summary.records + summary.leased);
                report(Math.min(MAX_ESTIMATE, SCAN_SHARE + (1 - SCAN_SHARE) * merged));
                index = load.merge(this);
            } while (index == null);
            progress.accept(1);
            return index;
        } catch (DiskFullException full) {
            load.discard();
            throw full;
        }
    }

    /// Reports a higher fraction each time, so that work which the estimate omits is not taken for a stall.
    private void report(double estimate) {
        reported = Math.max(estimate, Math.nextUp(reported));
        progress.accept(reported);
    }

    private void scan() throws IOException {
        var last = summary.last;
        var scan = new RecordScan(file, summary.records == 0 ? null : new Revision(last.main(), last.sub() + 1));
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
                report(SCAN_SHARE * scan.fraction());
                unreportedBytes = 0;
            }
        }
    }

    @Override
    public KeyVersion resolve(byte[] key, KeyVersion version, @Nullable KeyVersion older) {
        summary.merged++;
        if (IndexKeys.isAttachment(key)) {
            return version;
        }
        summary.addPredecessor(version, older);
        var live = IndexKeys.live(older);
        if (version.lease() != 0 || (live != null && live.lease() != 0)) {
            IndexKeys.addAttachments(IndexKeys.strip(key, IndexKeys.KEY_PREFIX_BYTES), version, live, load::add);
        }
        return live == null ? version : version.withWasLive(true);
    }

    @Override
    public ByteString position() {
        return summary.encode();
    }
}
