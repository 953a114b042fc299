package dev.cetera.mvcc;

import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.zip.CRC32C;

/// Hashes the records that a [Compaction] scans. The result equals the [KvHash] of the compaction's revision just
/// before the compaction was accepted, so it names the previous compaction as its compact revision. Confined to its
/// compaction.
final class CompactionHasher {
    private final CRC32C crc = new CRC32C();
    private final long revision;
    private final long previous;
    private final CompactionHashes results;

    private byte[] lastKey = {};
    private boolean anyLives;

    /// @param previous the revision of the previous compaction; -1 for none
    CompactionHasher(long revision, long previous, CompactionHashes results) {
        this.revision = revision;
        this.previous = previous;
        this.results = results;
        crc.update(Bucket.KEY.bytes());
    }

    /// Adds a record, unless it was added before: a batch that found the disk full is scanned again.
    ///
    /// @param stays whether the compaction keeps the record
    void add(byte[] revisionKey, MemorySegment record, boolean stays) {
        if (Arrays.compareUnsigned(revisionKey, lastKey) <= 0) {
            return;
        }
        lastKey = revisionKey;
        anyLives |= stays && !Revision.isTombstone(revisionKey);
        if (stays || Revision.mainOf(revisionKey) > previous) {
            crc.update(revisionKey);
            crc.update(record.asByteBuffer());
        }
    }

    /// Publishes the hash, unless it is [ambiguous][KvHash#ambiguous].
    void finish() {
        if (anyLives || previous <= 0) {
            results.add(new KvHash((int) crc.getValue(), revision, previous));
        }
    }
}
