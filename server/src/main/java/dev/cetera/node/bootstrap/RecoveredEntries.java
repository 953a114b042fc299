package dev.cetera.node.bootstrap;

import dev.cetera.apply.ApplyResult;
import dev.cetera.apply.StateMachine;
import dev.cetera.loop.TimeSource;
import dev.cetera.raft.ConfState;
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

    private final RecoveredState recovered;
    private final EntryReader reader;
    private Iterator<Entry> batch = Collections.emptyIterator();
    private long nextIndex;

    RecoveredEntries(RecoveredState recovered, EntryReader reader) {
        this.recovered = recovered;
        this.reader = reader;
        this.nextIndex = recovered.snapshot().index() + 1;
    }

    /// Returns the next entry, or null after the last one.
    @Nullable
    Entry next() throws IOException {
        if (nextIndex > recovered.lastIndex()) {
            return null;
        }
        if (!batch.hasNext()) {
            long lastEvictedIndex = recovered.evicted().lastIndex();
            batch = (nextIndex <= lastEvictedIndex
                            ? reader.read(nextIndex, lastEvictedIndex, BATCH_BYTES)
                            : recovered.entries())
                    .iterator();
        }
        nextIndex++;
        return batch.next();
    }

    /// Applies all entries, and returns raft's configuration after them.
    ConfState applyTo(StateMachine machine, TimeSource time) throws IOException {
        var conf = recovered.snapshot().conf();
        for (var entry = next(); entry != null; entry = next()) {
            switch (machine.apply(entry, time.nanos(), time.unixNanos())) {
                case ApplyResult.ConfChangeApplied(var change, var _) -> conf = conf.with(change);
                case ApplyResult.ConfChangeV2Applied(var change) -> conf = conf.with(change);
                case ApplyResult.DiskFull(var cause) -> throw new IOException(cause);
                default -> {}
            }
        }
        return conf;
    }
}
