package dev.cetera.mvcc;

import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;

/// The key index of a backend file, loaded into memory but not yet published to readers. Confined to its owner, and
/// used once.
public final class LoadedIndex {
    private final KeyIndex index;
    private final long revision;
    private final long finishedCompaction;
    private final long scheduledCompaction;
    private final SortedMap<Long, List<byte[]>> leases;

    LoadedIndex(
            KeyIndex index,
            long revision,
            long finishedCompaction,
            long scheduledCompaction,
            SortedMap<Long, List<byte[]>> leases) {
        this.index = index;
        this.revision = revision;
        this.finishedCompaction = finishedCompaction;
        this.scheduledCompaction = scheduledCompaction;
        this.leases = leases;
    }

    /// Builds the index in one scan of the bucket `key`.
    ///
    /// @param path the backend's path, for error messages
    /// @param limits the limits of the store that will use the index
    public static LoadedIndex of(Snapshot file, Path path, StoreLimits limits) throws IOException {
        return new IndexRestorer(file, path, limits).read();
    }

    /// Returns the attached keys by lease ID, in key order.
    public SortedMap<Long, List<byte[]>> leases() {
        return leases;
    }

    KeyIndex index() {
        return index;
    }

    long revision() {
        return revision;
    }

    /// Returns the revision of the last finished compaction, or -1.
    long finishedCompaction() {
        return finishedCompaction;
    }

    /// Returns the revision of the last scheduled compaction, or -1. It exceeds [#finishedCompaction] if that
    /// compaction has not finished.
    long scheduledCompaction() {
        return scheduledCompaction;
    }
}
