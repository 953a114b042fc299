package dev.cetera.mvcc;

import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The hashes computed by this member's last compactions. They are kept in memory only, as in etcd. Guarded by its own
/// lock.
public final class CompactionHashes {
    /// As in etcd.
    private static final int MAX_HASHES = 10;

    private final TreeMap<Long, KvHash> byRevision = new TreeMap<>();

    CompactionHashes() {}

    /// Returns the hash of the compaction at a revision, or null.
    public synchronized @Nullable KvHash atRevision(long revision) {
        return byRevision.get(revision);
    }

    /// Returns the hashes of the compactions after a revision, newest first, without the ambiguous ones.
    public synchronized List<KvHash> newerThan(long revision) {
        return byRevision.tailMap(revision, false).descendingMap().values().stream()
                .filter(hash -> !hash.ambiguous())
                .toList();
    }

    synchronized void add(KvHash hash) {
        byRevision.put(hash.revision(), hash);
        if (byRevision.size() > MAX_HASHES) {
            byRevision.remove(byRevision.firstKey());
        }
    }
}
