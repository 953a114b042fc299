package dev.cetera.node.bootstrap;

import dev.cetera.raft.Entry;
import dev.cetera.raft.RecoveredState;
import dev.cetera.wal.EntryReader;
import java.io.IOException;
import java.util.Collections;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/// Iterates over all entries after the snapshot. Those that were left in the WAL are read in small batches. Confined
/// to one thread.
final class RecoveredEntries {
    private static final long BATCH_BYTES = 1 << 20;

    private final RecoveredState log;
    private final EntryReader reader;
    private Iterator<Entry> batch = Collections.emptyIterator();
    private long nextIndex;

    RecoveredEntries(RecoveredState log, EntryReader reader) {
        this.log = log;
        this.reader = reader;
        this.nextIndex = log.snapshot().index() + 1;
    }

    /// Returns the next entry, or null after the last one.
    @Nullable
    Entry next() throws IOException {
        if (nextIndex > log.lastIndex()) {
            return null;
        }
        if (!batch.hasNext()) {
            long evicted = log.evicted().lastIndex();
            batch = (nextIndex <= evicted ? reader.read(nextIndex, evicted, BATCH_BYTES) : log.entries()).iterator();
        }
        nextIndex++;
        return batch.next();
    }
}
