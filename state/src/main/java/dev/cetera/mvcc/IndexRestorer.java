package dev.cetera.mvcc;

import dev.cetera.disk.CorruptionException;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Rebuilds the index from the backend in one scan in revision order. Confined to one thread.
final class IndexRestorer {
    private final Snapshot snapshot;
    private final Path path;
    private final KeyIndex index;
    private final SortedMap<byte[], Long> leased = new TreeMap<>(Arrays::compareUnsigned);

    /// @param path the backend's path, for error messages
    /// @param limits the limits of the store that will use the index
    IndexRestorer(Snapshot snapshot, Path path, StoreLimits limits) {
        this.snapshot = snapshot;
        this.path = path;
        this.index = new KeyIndex(limits.fanout());
    }

    LoadedIndex read() throws IOException {
        long last = 0;
        long finished = snapshot.compaction(MetaKey.FINISHED_COMPACTION);
        long scheduled = snapshot.compaction(MetaKey.SCHEDULED_COMPACTION);
        var cursor = snapshot.cursor(Bucket.KEY);
        for (var more = cursor.first(); more; more = cursor.next()) {
            var key = cursor.key();
            if (!Revision.isKey(key)) {
                throw new CorruptionException(path, -1, "invalid revision in bucket key");
            }
            last = Revision.mainOf(key);
            restoreRecord(key, KeyValue.of(cursor.value()));
        }
        // A scheduled compaction may already have removed the tombstones that were the newest revisions.
        var revision = Math.max(Math.max(1, last), Math.max(finished, scheduled));
        return new LoadedIndex(index, revision, finished, scheduled, byLease());
    }

    private void restoreRecord(byte[] revisionKey, KeyValue kv) throws CorruptionException {
        if (!kv.isSound()) {
            throw new CorruptionException(path, -1, "invalid key-value record in bucket key");
        }
        var main = Revision.mainOf(revisionKey);
        var sub = Revision.subOf(revisionKey);
        var key = kv.key();
        if (Revision.isTombstone(revisionKey)) {
            index.compute(key, old -> KeyVersion.tombstone(main, sub, old));
            leased.remove(key);
            return;
        }
        var lease = kv.lease();
        var bytes = kv.encoded().length;
        index.compute(key, old -> KeyVersion.put(main, sub, kv.createRevision(), kv.version(), lease != 0, bytes, old));
        if (lease != 0) {
            leased.put(key, lease);
        } else if (!leased.isEmpty()) {
            leased.remove(key);
        }
    }

    private SortedMap<Long, List<byte[]>> byLease() {
        var keys = new TreeMap<Long, List<byte[]>>();
        leased.forEach((key, lease) ->
                keys.computeIfAbsent(lease, _ -> new ArrayList<>()).add(key));
        return keys;
    }
}
