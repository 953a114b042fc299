package dev.cetera.mvcc;

import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import java.util.zip.CRC32C;

/// Hashes the records that a [Compaction] scans. The result equals the [KvHash] at the compaction's revision just
/// before the compaction was accepted, so its compact revision is that of the previous compaction. Confined to its
/// compaction.
final class CompactionHasher {
    private final CRC32C crc = new CRC32C();
    private final long revision;
    private final long previousCompactRevision;
    private final CompactionHashes hashes;

    private boolean hasLiveKey;

    /// @param previousCompactRevision the revision of the previous compaction; -1 for none
    CompactionHasher(long revision, long previousCompactRevision, CompactionHashes hashes) {
        this.revision = revision;
        this.previousCompactRevision = previousCompactRevision;
        this.hashes = hashes;
        crc.update(Bucket.KEY.bytes());
    }

    /// Adds the next record.
    ///
    /// @param retained whether the compaction keeps the record
    void add(byte[] revisionKey, byte[] record, boolean retained) {
        hasLiveKey |= retained && !Revision.isTombstone(revisionKey);
        if (retained || Revision.mainOf(revisionKey) > previousCompactRevision) {
            crc.update(revisionKey);
            crc.update(record);
        }
    }

    /// Publishes the hash. An [ambiguous][KvHash#ambiguous] one equals that of etcd 3.5.16 and later, which retain a
    /// tombstone at the compaction's revision. It is served to clients, but not compared with peers.
    void finish() {
        hashes.add(new KvHash(
                (int) crc.getValue(), revision, previousCompactRevision, !hasLiveKey && previousCompactRevision > 0));
    }
}
