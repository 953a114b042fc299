package dev.cetera.mvcc;

import dev.cetera.index.KeyIndex;
import dev.cetera.schema.RecordSums;

/// The key index of a backend file, up to date but not yet published to readers. Confined to its owner, and used once.
public final class LoadedIndex {
    final KeyIndex index;

    /// The checksum of all records of the file.
    final RecordSums records;

    final long revision;

    /// The revision of the last finished compaction, or -1.
    final long finishedCompaction;

    /// The revision of the last scheduled compaction, or -1. It exceeds the finished one while that is in progress.
    final long scheduledCompaction;

    LoadedIndex(KeyIndex index, RecordSums records, long revision, long finishedCompaction, long scheduledCompaction) {
        this.index = index;
        this.records = records;
        this.revision = revision;
        this.finishedCompaction = finishedCompaction;
        this.scheduledCompaction = scheduledCompaction;
    }
}
