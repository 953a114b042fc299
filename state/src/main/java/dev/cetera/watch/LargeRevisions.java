package dev.cetera.watch;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.TreeSet;

/// The revisions that were last found too large to be read for several watchers at once. All streams share the finding,
/// so only the first one pays for the attempt. Confined to the hub's thread.
final class LargeRevisions {
    private static final int CAPACITY = 1024;

    private final TreeSet<Long> sorted = new TreeSet<>();
    private final Queue<Long> byAge = new ArrayDeque<>();

    /// Adds a revision, unless it is [WatchStream#NO_REVISION].
    void add(long revision) {
        if (revision != WatchStream.NO_REVISION && sorted.add(revision)) {
            byAge.add(revision);
            if (byAge.size() > CAPACITY) {
                sorted.remove(byAge.remove());
            }
        }
    }

    /// Returns the first large revision at or after `from`, or [WatchStream#NO_REVISION].
    long firstAtOrAfter(long from) {
        var revision = sorted.ceiling(from);
        return revision == null ? WatchStream.NO_REVISION : revision;
    }
}
