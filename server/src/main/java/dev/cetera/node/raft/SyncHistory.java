package dev.cetera.node.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// The latest WAL syncs that had entries, from which a [TimedProposal] takes its own. Guarded by its own lock.
public final class SyncHistory {
    private static final int CAPACITY = 128;

    record Sync(long lastIndex, long startNanos, long endNanos) {}

    @GuardedBy("this")
    private final ArrayDeque<Sync> syncs = new ArrayDeque<>();

    synchronized void add(Sync sync) {
        if (syncs.size() == CAPACITY) {
            syncs.removeFirst();
        }
        syncs.addLast(sync);
    }

    /// Returns the first sync since a time that covers an index. There may be none: a quorum of other members can
    /// commit an entry before this one has synced it.
    synchronized @Nullable Sync find(long index, long sinceNanos) {
        return syncs.stream()
                .filter(sync -> sync.lastIndex >= index && sync.startNanos - sinceNanos >= 0)
                .findFirst()
                .orElse(null);
    }
}
