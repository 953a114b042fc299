package dev.cetera.index.load;

import dev.cetera.index.KeyIndex;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Snapshot;
import java.io.IOException;

/// The key index of a backend file, up to date but not yet published to readers. Confined to its owner, and used once.
public final class LoadedIndex {
    public final KeyIndex index;

    /// The checksum of all records of the file.
    public final RecordSums recordSums;

    public final long revision;

    /// The revision of the last finished compaction, or -1.
    public final long finishedCompaction;

    /// The revision of the last scheduled compaction, or -1. It exceeds the finished one while that is in progress.
    public final long scheduledCompaction;

    private LoadedIndex(
            KeyIndex index, RecordSums recordSums, long revision, long finishedCompaction, long scheduledCompaction) {
        this.index = index;
        this.recordSums = recordSums;
        this.revision = revision;
        this.finishedCompaction = finishedCompaction;
        this.scheduledCompaction = scheduledCompaction;
    }

    /// Describes an index that has all records of a file.
    static LoadedIndex of(Snapshot snapshot, KeyIndex index, RecordSums recordSums) throws IOException {
        long finished = snapshot.compactRevision(MetaKey.FINISHED_COMPACTION);
        long scheduled = snapshot.compactRevision(MetaKey.SCHEDULED_COMPACTION);
        // A scheduled compaction may already have removed the tombstones that were the newest revisions.
        long revision = Math.max(Math.max(1, snapshot.lastRevision()), Math.max(finished, scheduled));
        if (revision < index.maintenance().flushedRevision()) {
            throw snapshot.corruptionError("revision " + index.maintenance().flushedRevision() + " is missing");
        }
        return new LoadedIndex(index, recordSums, revision, finished, scheduled);
    }
}
