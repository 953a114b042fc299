package dev.cetera.mvcc;

import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.zip.CRC32C;

/// Hashes the records that a [Compaction] scans. The result equals the [KvHash] at the compaction's revision just
/// before the compaction was accepted, so its compact revision is that of the previous compaction. Confined to its
/// compaction.
final class CompactionHasher {
    private final CRC32C crc = new CRC32C();
    private final long revision;
    private final long previous;
    private final CompactionHashes results;

    private byte[] lastKey = {};
    private boolean anyLiveKey;
    /// Whether a record was omitted that etcd would hash if its compaction kept no records.
    private boolean anyOmitted;

    /// @param previous the revision of the previous compaction; -1 for none
    CompactionHasher(long revision, long previous, CompactionHashes results) {
        this.revision = revision;
        this.previous = previous;
        this.results = results;
        crc.update(Bucket.KEY.bytes());
    }

    /// Adds a record unless it was already added, which happens when a batch is rescanned after the disk was full.
    ///
    /// @param retained whether the compaction keeps the record
    void add(byte[] revisionKey, MemorySegment record, boolean retained) {
        if (Arrays.compareUnsigned(revisionKey, lastKey) <= 0) {
            return;
        }
        lastKey = revisionKey;
        anyLiveKey |= retained && !Revision.isTombstone(revisionKey);
        if (retained || Revision.mainOf(revisionKey) > previous) {
            crc.update(revisionKey);
            crc.update(record.asByteBuffer());
        } else if (Revision.mainOf(revisionKey) != previous || !Revision.isTombstone(revisionKey)) {
            anyOmitted = true;
        }
    }

    /// Publishes the hash. An [ambiguous][KvHash#ambiguous] hash is published only if no record was omitted,
    /// because only then does every etcd release compute the same value during its compaction.
    void finish() {
        boolean ambiguous = !anyLiveKey && previous > 0;
        if (!ambiguous || !anyOmitted) {
            results.add(new KvHash((int) crc.getValue(), revision, previous, ambiguous));
        }
    }
}
