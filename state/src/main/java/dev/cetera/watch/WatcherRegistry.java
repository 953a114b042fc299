package dev.cetera.watch;

import java.util.Objects;
import java.util.TreeMap;

/// Indexes the watchers by range, and keeps each in the state that its next revision requires: synced, unsynced or
/// waiting. Confined to the thread of its [WatchHub].
final class WatcherRegistry {
    /// All changes up to this revision have been sent to every synced watcher. Never above the ring's newest revision.
    long dispatchedRevision;

    final KeyMatcher<WatcherGroup> matcher = new KeyMatcher<>();
    /// The watchers of future revisions, by start revision. All keys are above `dispatchedRevision + 1`.
    final TreeMap<Long, WatcherList> futureWatchers = new TreeMap<>();

    private final WatchCounters counters;

    WatcherRegistry(long dispatchedRevision, WatchCounters counters) {
        this.dispatchedRevision = dispatchedRevision;
        this.counters = counters;
    }

    void add(WatchStream stream, WatchSpec spec, long id, long fromRevision) {
        var watcherGroup = groupOf(spec);
        watcherGroup.watcherCount++;
        var watcher = new Watcher(stream, id, watcherGroup, spec);
        watcher.resumeRevision = spec.startRevision() == 0 ? fromRevision - 1 : fromRevision;
        stream.watchers.put(id, watcher);
        counters.watchers.increment();
        addWatcherBytes(stream, spec.heapBytes());
        addToState(watcher, Math.max(1, fromRevision));
    }

    private WatcherGroup groupOf(WatchSpec spec) {
        for (var existing : matcher.get(spec.range())) {
            if (existing.filter().equals(spec.filter())) {
                return existing;
            }
        }
        var created = new WatcherGroup(spec.range(), spec.filter());
        matcher.add(spec.range(), created);
        return created;
    }

    private void addWatcherBytes(WatchStream stream, long bytes) {
        stream.watcherBytes += bytes;
        counters.watcherBytes.add(bytes);
    }

    /// Makes an unplaced watcher synced, unsynced or waiting, depending on its next revision.
    private void addToState(Watcher watcher, long nextRevision) {
        watcher.nextRevision = nextRevision;
        if (nextRevision <= dispatchedRevision) {
            watcher.state = Watcher.State.UNSYNCED;
            watcher.stream.unsynced.add(watcher);
            counters.slowWatchers.increment();
        } else if (nextRevision == dispatchedRevision + 1) {
            watcher.state = Watcher.State.SYNCED;
            watcher.watcherGroup.add(watcher);
        } else {
            watcher.state = Watcher.State.WAITING;
            watcher.stream.futureWatcherCount++;
            futureWatchers.computeIfAbsent(nextRevision, _ -> new WatcherList()).add(watcher);
        }
    }

    private void removeFromState(Watcher watcher) {
        switch (watcher.state) {
            case SYNCED -> watcher.watcherGroup.remove(watcher);
            case WAITING -> {
                futureWatchers.computeIfPresent(watcher.nextRevision, (_, sameRevision) -> {
                    sameRevision.remove(watcher);
                    return sameRevision.isEmpty() ? null : sameRevision;
                });
                watcher.stream.futureWatcherCount--;
            }
            case UNSYNCED -> {
                watcher.stream.unsynced.remove(watcher);
                counters.slowWatchers.decrement();
            }
            case CANCELED -> throw new IllegalStateException("watcher " + watcher.id + " is gone already");
        }
        watcher.state = Watcher.State.CANCELED;
    }

    void moveTo(Watcher watcher, long nextRevision) {
        removeFromState(watcher);
        addToState(watcher, nextRevision);
    }

    /// Removes a watcher permanently. The caller removes it from its stream.
    void detach(Watcher watcher) {
        removeFromState(watcher);
        counters.watchers.decrement();
        var watcherGroup = watcher.watcherGroup;
        addWatcherBytes(watcher.stream, -WatchSpec.heapBytes(watcherGroup.range()));
        if (--watcherGroup.watcherCount == 0) {
            matcher.remove(watcherGroup.range(), watcherGroup);
        }
    }

    void cancelWithResponse(Watcher watcher, Response finalResponse) {
        watcher.stream.watchers.remove(watcher.id);
        detach(watcher);
        watcher.stream.cancelWatch(finalResponse);
    }

    /// Syncs the waiting watchers whose start revision is next.
    void syncWaiting() {
        while (!futureWatchers.isEmpty() && futureWatchers.firstKey() <= dispatchedRevision + 1) {
            var watcher = Objects.requireNonNull(
                    futureWatchers.firstEntry().getValue().first());
            moveTo(watcher, watcher.nextRevision);
        }
    }
}
