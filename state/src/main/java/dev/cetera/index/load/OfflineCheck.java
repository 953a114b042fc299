package dev.cetera.index.load;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.index.IndexDirectory;
import dev.cetera.index.IndexLimits;
import dev.cetera.index.KeyIndex;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Compares a stopped member's key index with its backend, and changes neither. Confined to one thread.
///
/// @param directory the directory of the index's files, which need not exist
public record OfflineCheck(Disk disk, Snapshot snapshot, Path directory) {
    /// Returns whether the backend names an index whose files are all present and intact.
    public boolean isIndexIntact() throws IOException {
        var index = inspect();
        if (index != null) {
            index.close();
        }
        return index != null;
    }

    /// Returns the revisions of the first records that differ from their index entries. It cannot judge the records
    /// that are newer than the index's files, and none if the index is not intact.
    public List<Revision> damagedRevisions(int limit) throws IOException {
        var index = inspect();
        if (index == null) {
            return List.of();
        }
        try {
            return damagedRevisions(index, limit);
        } finally {
            index.close();
        }
    }

    private List<Revision> damagedRevisions(KeyIndex index, int limit) throws IOException {
        var damaged = new ArrayList<Revision>();
        var indexSnapshot = index.peek();
        var verifier = new RecordVerifier(directory);
        long indexedRevision = index.maintenance().flushedRevision();
        var cursor = snapshot.cursor(Bucket.KEY);
        while (damaged.size() < limit && cursor.next()) {
            var key = cursor.key();
            if (Revision.isKey(key) && Revision.mainOf(key) <= indexedRevision) {
                var record = KeyValue.of(cursor.value());
                try {
                    var _ = verifier.verify(indexSnapshot, key, record);
                } catch (CorruptionException _) {
                    damaged.add(Revision.of(key));
                }
            }
        }
        return damaged;
    }

    private @Nullable KeyIndex inspect() throws IOException {
        var annotation = snapshot.annotation();
        return annotation == null
                ? null
                : KeyIndex.inspect(new IndexDirectory(disk, directory, IndexLimits.DEFAULTS), annotation.checkpoint());
    }
}
