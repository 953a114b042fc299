package dev.cetera.watch;

import dev.cetera.mvcc.History;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RevisionChanges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// One page of history for some unsynced watchers of one stream, from the earliest revision that any of them needs, up
/// to the limits. Watchers with the same range, filter and next revision share a group, and thus one encoding.
/// Revisions before the first change that affects any of them are skipped, however many there are: after a restart,
/// thousands of streams resume watches on keys that rarely change.
///
/// A page ends before a large revision. One that starts there covers only that revision, and reads it for each group
/// separately, so that only the group's own events are in memory.
///
/// No watcher advances until the hub delivers the page, so it may be dropped at any time.
final class CatchUp extends StoreRead {
    /// The watchers of one stream that need the same events.
    static final class Group {
        final WatcherGroup watcherGroup;
        final long next;
        final List<Watcher> watchers = new ArrayList<>(1);
        private final EventCollector eventCollector = new EventCollector();

        /// Null if the page had no capacity for them.
        @Nullable
        Events events;

        /// Whether the events exceed a page even alone, so that each watcher needs a [Transfer].
        boolean needsTransfer;

        Group(WatcherGroup watcherGroup, long next) {
            this.watcherGroup = watcherGroup;
            this.next = next;
        }
    }

    private record GroupKey(WatcherGroup watcherGroup, long next) {}

    private final EventRing ring;
    private final HistorySource historySource;
    private final WatchLimits limits;
    private final EventBudget eventBudget;
    private final List<Group> groups;
    private final long from;
    /// The last revision that the page may cover.
    private final long to;
    /// The last revision that may be read for this page.
    private final long last;

    private final boolean startsAtLargeRevision;

    // Results of read()
    private long end;
    private long compacted;
    private long bytes;
    private long largeRevision = WatchStream.NO_REVISION;

    /// @param budgetBytes the page's [EventBudget], in bytes
    CatchUp(
            List<Watcher> watchers,
            LargeRevisions largeRevisions,
            EventRing ring,
            HistorySource historySource,
            WatchLimits limits,
            long to,
            long budgetBytes) {
        super(watchers.getFirst().stream);
        this.ring = ring;
        this.historySource = historySource;
        this.limits = limits;
        this.eventBudget = new EventBudget(budgetBytes);
        // Keeps the watchers' order, so that a simulation seed always produces the same order of responses.
        Map<GroupKey, Group> byKey = new LinkedHashMap<>();
        long earliest = Long.MAX_VALUE;
        for (var watcher : watchers) {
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
        long large = largeRevisions.firstFrom(earliest);
        this.startsAtLargeRevision = large == earliest;
        this.last = Math.min(Math.min(to, earliest + limits.pageRevisions() - 1), Math.max(earliest, large - 1));
        this.end = earliest - 1;
    }

    @Override
    public void read() throws IOException {
        if (ring.get(from) == null) {
            end = lastSkippableRevision();
        }
        if (startsAtLargeRevision && end < from) {
            readLargeRevision();
            return;
        }
        var matcher = new KeyMatcher<Group>();
        for (var group : groups) {
            if (group.next <= last) {
                matcher.add(group.watcherGroup.range(), group);
            }
        }
        long skippedTo = end;
        readRing(matcher);
        if (end == skippedTo && end < last) {
            readHistory(matcher);
        }
        for (var group : groups) {
            long tooLargeAt = group.eventCollector.tooLargeAt();
            group.events = tooLargeAt == WatchStream.NO_REVISION ? group.eventCollector.events() : null;
            largeRevision = Math.min(largeRevision, tooLargeAt);
        }
    }

    /// Reads the groups in turn until the page is full. The first one has the whole page, so it is either served or
    /// needs a transfer.
    private void readLargeRevision() throws IOException {
        end = from;
        long examined = 0;
        for (var group : groups) {
            if (group.next != from || examined >= limits.scanSteps() || bytes >= limits.pageBytes()) {
                continue;
            }
            var range = group.watcherGroup.range();
            if (!(historySource.changes(from, range) instanceof Outcome.Done<RevisionChanges>(var changes))) {
                compacted = historySource.compacted();
                return;
            }
            try (var events = new RevisionEvents(changes, group.watcherGroup.view())) {
                var found = events.next(limits.pageBytes() - bytes, limits.scanSteps());
                if (!events.isAtEnd()) {
                    group.needsTransfer = examined == 0;
                    return;
                }
                group.events = found;
                bytes += found.size();
                examined += 1 + events.examined();
            }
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
        var bounds = new History.Limits((int) (last - end), limits.pageBytes(), limits.mostBytes() / 2);
        switch (historySource.history(end + 1, bounds)) {
            case Outcome.Refused<History> _ -> compacted = historySource.compacted();
            case Outcome.Done<History>(var history) -> {
                if (history.changes().isEmpty() && history.next() <= history.revision()) {
                    largeRevision = history.next();
                }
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
                    bytes += group.eventCollector.add(change, eventFilter, historySource, eventBudget);
                }
            }
        }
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

    /// Returns the first revision that turned out to be large, or [WatchStream#NO_REVISION].
    long largeRevision() {
        return largeRevision;
    }
}
