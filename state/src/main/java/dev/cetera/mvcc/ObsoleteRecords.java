package dev.cetera.mvcc;

import dev.cetera.bolt.Cursor;
import dev.cetera.index.KeyVersion;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The records that one round of a [Compaction] removes. They are collected in any order, and removed in the order of
/// their revisions. So each leaf is rewritten once, and no record goes before an older one of its key. Confined to its
/// compaction.
final class ObsoleteRecords {
    /// At 44 bytes of heap each, these take 12 of a compaction's 16 MiB. The rest is for the keys of a batch, whose
    /// values stay in the file.
    private static final int MAX_RECORDS = (12 << 20) / 44;

    /// What a rewritten leaf adds to the size of a batch, beyond its own bytes. By default a batch thus writes about a
    /// thousand scattered pages, whose sync delays the WAL's only briefly.
    private static final long REWRITE_BYTES = 12 << 10;

    private record Entry(long main, int sub, boolean tombstone, int checksum) implements Comparable<Entry> {
        @Override
        public int compareTo(Entry other) {
            return main != other.main ? Long.compare(main, other.main) : Integer.compare(sub, other.sub);
        }
    }

    /// The records of one bolt transaction.
    ///
    /// @param sums the index's checksums of those records
    /// @param leaves the number of leaves that hold them
    /// @param end the number of records that are done once the batch is committed
    record Batch(List<byte[]> revisionKeys, RecordSums sums, int leaves, int end) {}

    private final List<Entry> entries = new ArrayList<>();
    private boolean sealed;
    private int removedCount;

    /// Adds the record of a version, if there is one. It may have been added before.
    void add(@Nullable KeyVersion version) {
        if (version != null) {
            entries.add(new Entry(version.main(), version.sub(), version.tombstone(), version.checksum()));
        }
    }

    /// Returns the number of records that can still be added. It may be exceeded by a few.
    int capacity() {
        return MAX_RECORDS - entries.size();
    }

    /// Ends the collection.
    void seal() {
        entries.sort(null);
        sealed = true;
    }

    boolean isSealed() {
        return sealed;
    }

    /// Returns the oldest records that are left, without those that an earlier round or run has removed. The
    /// limit in bytes ends a batch only between two leaves.
    ///
    /// @param records a cursor over the backend's records
    Batch nextBatch(Cursor records, int maxRecords, long maxBytes, long maxLeaves) throws IOException {
        var keys = new ArrayList<byte[]>();
        var sums = RecordSums.EMPTY;
        long bytes = 0;
        Cursor.Leaf leaf = null;
        int leaves = 0;
        int survivors = 0;
        int end = removedCount;
        for (; end < entries.size() && keys.size() < maxRecords; end++) {
            var entry = entries.get(end);
            if (end + 1 < entries.size() && entry.compareTo(entries.get(end + 1)) == 0) {
                continue; // its duplicate follows
            }
            var key = entry.tombstone
                    ? Revision.tombstoneKey(entry.main, entry.sub)
                    : Revision.putKey(entry.main, entry.sub);
            if (!records.seek(key) || !Arrays.equals(records.key(), key)) {
                continue;
            }
            var recordLeaf = records.currentLeaf();
            if (leaf == null || recordLeaf.pageId() != leaf.pageId()) {
                if (bytes >= maxBytes || leaves >= maxLeaves) {
                    break;
                }
                leaf = recordLeaf;
                leaves++;
                survivors = leaf.keyCount();
                bytes += leaf.bytes() + REWRITE_BYTES;
            }
            if (--survivors == 0) {
                bytes -= REWRITE_BYTES; // an empty leaf is freed unwritten
            }
            keys.add(key);
            sums = sums.plus(entry.main, entry.sub, entry.tombstone, entry.checksum);
        }
        return new Batch(keys, sums, leaves, end);
    }

    /// Returns whether no record is left after a batch.
    boolean endsWith(Batch batch) {
        return batch.end == entries.size();
    }

    void onRemoved(Batch batch) {
        removedCount = batch.end;
    }

    /// Returns the fraction of the records that is done, from 0 to 1.
    double removedFraction() {
        return entries.isEmpty() ? 0 : (double) removedCount / entries.size();
    }
}
