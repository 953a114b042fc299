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

    /// Reads the whole bucket, once.
    ///
    /// @param path   for complaints
    /// @param limits of the store that is to have it
    public static LoadedIndex of(Snapshot file, Path path, StoreLimits limits) throws IOException {
        return new IndexRestorer(file, path, limits).read();
    }

    /// Lease id to the keys attached to it, in key order.
    public SortedMap<Long, List<byte[]>> leases() {
        return leases;
    }

    KeyIndex index() {
        return index;
    }

    long revision() {
        return revision;
    }

    /// -1 when there was none.
    long finishedCompaction() {
        return finishedCompaction;
    }

    /// Above [#finishedCompaction] when it was accepted and not done; -1 when there was none.
    long scheduledCompaction() {
        return scheduledCompaction;
    }
}
