package dev.cetera.mvcc;

import dev.cetera.schema.Bucket;
import java.io.IOException;
import java.util.zip.CRC32C;

/// etcd's `HashKV`, which is equal on all members with the same history and compact revision.
///
/// @param hash CRC-32C, as an unsigned 32-bit number
/// @param revision the last revision that is hashed
/// @param compactRevision -1 if the store was never compacted
/// @param ambiguous whether the store is compacted and has no live key at `revision`. etcd's hash then depends on the
///     progress of its compaction, and differs from the one that it computes during the next compaction.
public record KvHash(int hash, long revision, long compactRevision, boolean ambiguous) {
    /// Creates an unambiguous hash.
    public KvHash(int hash, long revision, long compactRevision) {
        this(hash, revision, compactRevision, false);
    }

    /// Hashes a view whose reads all use one backend snapshot. The sum of all checksums verifies the records without
    /// a lookup for each. If it differs, a second pass finds the damaged record.
    static KvHash compute(Store store, View view, long revision, boolean tombstoneFirst) throws IOException {
        try (var log = RevisionLog.summing(view, store)) {
            var hash = compute(log, view, revision, tombstoneFirst);
            if (log.sumsMatch()) {
                return hash;
            }
        }
        try (var log = new RevisionLog(view, store, 0)) {
            return compute(log, view, revision, tombstoneFirst);
        }
    }

    /// Hashes a revision log from its start. Records that the compaction has removed or will remove are skipped: at
    /// or below the compact revision, only each key's newest revision as of `revision` counts, and no tombstone
    /// does. If no key is live at `revision`, etcd hashes everything that the compaction left in its backend. To
    /// match it while compacted records may still be present, this method then hashes the keys that were live at
    /// the compact revision.
    ///
    /// @param tombstoneFirst see [#hasLiveKey]
    private static KvHash compute(RevisionLog log, View view, long revision, boolean tombstoneFirst)
            throws IOException {
        var crc = new CRC32C();
        crc.update(Bucket.KEY.bytes());
        boolean anyLiveKey = hasLiveKey(view, revision, tombstoneFirst);
        var liveAtRevision = anyLiveKey ? revision : view.compactRevision();
        while (log.next() && log.main() <= revision) {
            if (log.isTombstone() && log.main() == view.compactRevision()) {
                continue; // releases before 3.4.34 remove it from their backends
            }
            var stored = log.storedKv();
            if (log.main() <= view.compactRevision()) {
                var newest = view.liveAt(stored.key(), liveAtRevision);
                if (newest == null || !newest.isAt(log.main(), log.sub())) {
                    continue;
                }
            }
            crc.update(log.revisionKey());
            crc.update(stored.encoded());
        }
        return new KvHash(
                (int) crc.getValue(), revision, view.compactRevision(), !anyLiveKey && view.compactRevision() > 0);
    }

    /// Returns whether etcd's index finds a live key at a revision.
    ///
    /// @param tombstoneFirst whether a key that the revision deletes and then creates again counts as deleted, as
    ///     from etcd 3.4.34 and 3.5.16 on
    private static boolean hasLiveKey(View view, long revision, boolean tombstoneFirst) throws IOException {
        var live = view.liveKeys(new byte[0], null, revision);
        while (live.next()) {
            var version = live.version();
            boolean mayBeRecreated = tombstoneFirst && version.main() == revision && revision > view.compactRevision();
            var older = mayBeRecreated ? view.index().versionBefore(live.key(), revision, version.sub()) : null;
            if (older == null || older.main() != revision) {
                return true;
            }
        }
        return false;
    }
}
