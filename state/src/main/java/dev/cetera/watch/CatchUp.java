package dev.cetera.watch;

import dev.cetera.mvcc.History;
import dev.cetera.mvcc.Outcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// One page of history for the unsynced watchers of one stream, from the earliest revision that any of them needs, up
/// to the limits. Watchers with the same range, filter and next revision share a group, and thus one encoding.
/// Revisions before the first change that affects any of them are skipped, however many there are: after a restart,
/// thousands of streams resume watches on keys that rarely change.
///
/// Ownership passes between threads: the hub creates the page, any one thread calls [#read], and the hub takes it back
/// in [WatchHub#caughtUp]. No watcher advances until the hub delivers the page, so it may be dropped at any time.
public final class CatchUp {
    /// The watchers of one stream that need the same events.
    static final class Group {
        final WatcherGroup watcherGroup;
        final long next;
        final List<Watcher> watchers = new ArrayList<>(1);
        private final EventCollector eventCollector = new EventCollector();
        private Events events = Events.NONE;
        private EventCollector.Status status = EventCollector.Status.KEPT;
        private long tooLargeAt = WatchStream.NO_REVISION;

        Group(WatcherGroup watcherGroup, long next) {
            this.watcherGroup = watcherGroup;
            this.next = next;
        }

        Events events() {
            return events;
        }

        EventCollector.Status status() {
            return status;
        }

        /// See [EventCollector#tooLargeAt].
        long tooLargeAt() {
            return tooLargeAt;
        }
    }

    private record GroupKey(WatcherGroup watcherGroup, long next) {}

    private final WatchStream stream;
    private final EventRing ring;
    private final HistorySource historySource;
    private final WatchLimits limits;
    private final long budgetBytes;
    private final EventBudget eventBudget;
    private final List<Group> groups;
    private final long from;
    /// The last revision that the page may cover.
    private final long to;
    /// The last revision that may be read for this page.
    private final long last;

    // Results of read()
    private long end;
    private long compacted;
    private long bytes;

    /// @param budgetBytes the page's [EventBudget], in bytes
    CatchUp(
            WatchStream stream,
            EventRing ring,
            HistorySource historySource,
            WatchLimits limits,
            long to,
            long budgetBytes) {
        this.stream = stream;
        this.ring = ring;
        this.historySource = historySource;
        this.limits = limits;
        this.budgetBytes = budgetBytes;
        this.eventBudget = new EventBudget(budgetBytes);
        // Keeps the watchers' order, so that a simulation seed always produces the same order of responses.
        Map<GroupKey, Group> byKey = new LinkedHashMap<>();
        long earliest = Long.MAX_VALUE;
        for (var watcher : stream.unsynced) {
            earliest = Math.min(earliest, watcher.next);
            byKey.computeIfAbsent(
                            new GroupKey(watcher.watcherGroup, watcher.next),
                            need -> new Group(need.watcherGroup, need.next))
                    .watchers
                    .add(watcher);
        }
        this.groups = List.copyOf(byKey.values());
        this.from = earliest;
        this.to = to;
        this.last = Math.min(Math.min(to, earliest + limits.pageRevisions() - 1), stream.endOfPage(earliest));
        this.end = earliest - 1;
    }

    /// Reads the page. May block on disk I/O.
    public void read() throws IOException {
        var matcher = new KeyMatcher<Group>();
        for (var group : groups) {
            if (group.next <= last) {
                matcher.add(group.watcherGroup.range(), group);
            }
        }
        if (ring.get(from) == null) {
            end = lastSkippableRevision();
        }
        long skippedTo = end;
        readRing(matcher);
        if (end == skippedTo && end < last) {
            readHistory(matcher);
        }
        for (var group : groups) {
            group.status = group.eventCollector.status();
            group.tooLargeAt = group.eventCollector.tooLargeAt();
            group.events = group.eventCollector.take();
        }
    }

    /// Returns the last revision before the first one that may affect any group. Not worth calling for revisions in
    /// the ring, which are just as fast to read.
    private long lastSkippableRevision() throws IOException {
        int keys = limits.pageKeys() / groups.size();
        long change = to + 1;
        for (var group : groups) {
            if (change > from) {
                change = Math.min(change, historySource.firstChange(group.watcherGroup.range(), group.next, keys));
            }
        }
        return change - 1;
    }

    private void readRing(KeyMatcher<Group> matcher) throws IOException {
        while (end < last && bytes < limits.pageBytes()) {
            var batch = ring.get(end + 1);
            if (batch == null) {
                return;
            }
            collectEvents(batch, matcher);
            end = batch.revision();
        }
    }

    private void readHistory(KeyMatcher<Group> matcher) throws IOException {
        switch (historySource.history(end + 1, (int) (last - end), limits.pageBytes())) {
            case Outcome.Refused<History> _ -> compacted = historySource.compacted();
            case Outcome.Done<History>(var history) -> {
                end = Math.min(last, history.next() - 1);
                for (var changes : history.changes()) {
                    if (changes.revision() > last || bytes >= limits.pageBytes()) {
                        end = changes.revision() - 1;
                        break;
                    }
                    collectEvents(new Batch(changes), matcher);
                }
            }
        }
    }

    private void collectEvents(Batch batch, KeyMatcher<Group> matcher) throws IOException {
        bytes += batch.weight();
        for (var change : batch.changes()) {
            var matched = new ArrayList<Group>(0);
            matcher.match(change.key(), matched::add);
            for (var group : matched) {
                var eventFilter = group.watcherGroup.view();
                if (batch.revision() >= group.next && eventFilter.shows(change.type())) {
                    bytes += group.eventCollector.add(
                            change, eventFilter, historySource, limits.mostBytes(), eventBudget);
                }
            }
        }
    }

    WatchStream stream() {
        return stream;
    }

    long budgetBytes() {
        return budgetBytes;
    }

    List<Group> groups() {
        return groups;
    }

    /// Returns the last revision that the page covers, or the one before its start if it covers none.
    long end() {
        return end;
    }

    /// Returns the compact revision if a compaction prevented reading the page, otherwise 0.
    long compacted() {
        return compacted;
    }
}
