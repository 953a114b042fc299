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
        final WatcherGroup interest;
        final long next;
        final List<Watcher> watchers = new ArrayList<>(1);
        private final EventCollector eventCollector = new EventCollector();
        private Events events = Events.NONE;
        private EventCollector.Status status = EventCollector.Status.KEPT;
        private long tooLongAt = WatchStream.NOWHERE;

        Group(WatcherGroup interest, long next) {
            this.interest = interest;
            this.next = next;
        }

        Events events() {
            return events;
        }

        EventCollector.Status fate() {
            return status;
        }

        /// See [EventCollector#tooLongAt].
        long tooLongAt() {
            return tooLongAt;
        }
    }

    private record GroupKey(WatcherGroup interest, long next) {}

    private final WatchStream stream;
    private final EventRing ring;
    private final HistorySource historySource;
    private final WatchLimits limits;
    private final long room;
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

    /// @param room the page's [EventBudget], in bytes
    CatchUp(WatchStream stream, EventRing ring, HistorySource historySource, WatchLimits limits, long to, long room) {
        this.stream = stream;
        this.ring = ring;
        this.historySource = historySource;
        this.limits = limits;
        this.room = room;
        this.eventBudget = new EventBudget(room);
        // Keeps the watchers' order, so that a simulation seed always produces the same order of responses.
        Map<GroupKey, Group> byNeed = new LinkedHashMap<>();
        long earliest = Long.MAX_VALUE;
        for (var watcher : stream.behind) {
            earliest = Math.min(earliest, watcher.next);
            byNeed.computeIfAbsent(
                            new GroupKey(watcher.interest, watcher.next), need -> new Group(need.interest, need.next))
                    .watchers
                    .add(watcher);
        }
        this.groups = List.copyOf(byNeed.values());
        this.from = earliest;
        this.to = to;
        this.last = Math.min(Math.min(to, earliest + limits.pageRevisions() - 1), stream.endOfPage(earliest));
        this.end = earliest - 1;
    }

    /// Reads the page. May block on disk I/O.
    public void read() throws IOException {
        var wanting = new KeyMatcher<Group>();
        for (var group : groups) {
            if (group.next <= last) {
                wanting.add(group.interest.range(), group);
            }
        }
        if (ring.get(from) == null) {
            end = quietUntil();
        }
        long quiet = end;
        readRing(wanting);
        if (end == quiet && end < last) {
            readPast(wanting);
        }
        for (var group : groups) {
            group.status = group.eventCollector.fate();
            group.tooLongAt = group.eventCollector.tooLongAt();
            group.events = group.eventCollector.take();
        }
    }

    /// Returns the last revision before the first one that may affect any group. Not worth calling for revisions in
    /// the ring, which are just as fast to read.
    private long quietUntil() {
        int keys = limits.pageKeys() / groups.size();
        long change = to + 1;
        for (var group : groups) {
            if (change > from) {
                change = Math.min(change, historySource.firstChange(group.interest.range(), group.next, keys));
            }
        }
        return change - 1;
    }

    private void readRing(KeyMatcher<Group> wanting) throws IOException {
        while (end < last && bytes < limits.pageBytes()) {
            var batch = ring.get(end + 1);
            if (batch == null) {
                return;
            }
            take(batch, wanting);
            end = batch.revision();
        }
    }

    private void readPast(KeyMatcher<Group> wanting) throws IOException {
        switch (historySource.history(end + 1, (int) (last - end), limits.pageBytes())) {
            case Outcome.Refused<History> _ -> compacted = historySource.compacted();
            case Outcome.Done<History>(var history) -> {
                end = Math.min(last, history.next() - 1);
                for (var changes : history.changes()) {
                    if (changes.revision() > last || bytes >= limits.pageBytes()) {
                        end = changes.revision() - 1;
                        break;
                    }
                    take(new Batch(changes), wanting);
                }
            }
        }
    }

    private void take(Batch batch, KeyMatcher<Group> wanting) throws IOException {
        bytes += batch.weight();
        for (var change : batch.changes()) {
            var takers = new ArrayList<Group>(0);
            wanting.match(change.key(), takers::add);
            for (var group : takers) {
                var eventFilter = group.interest.view();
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

    long room() {
        return room;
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
