package dev.cetera.watch;

import dev.cetera.mvcc.History;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RevisionChanges;
import dev.cetera.scan.ScanAbortedException;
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
        final long nextRevision;
        final List<Watcher> watchers = new ArrayList<>(1);
        private final EventCollector eventCollector = new EventCollector();

        /// Null if the page had no capacity for them.
        @Nullable
        Events events;

        /// Whether the events exceed a page even alone, so that each watcher needs a [Transfer].
        boolean needsTransfer;

        Group(WatcherGroup watcherGroup, long nextRevision) {
            this.watcherGroup = watcherGroup;
            this.nextRevision = nextRevision;
        }
    }

    private record GroupKey(WatcherGroup watcherGroup, long nextRevision) {}

    private final EventRing ring;
    private final HistorySource historySource;
    private final WatchLimits limits;
    private final EventBudget eventBudget;
    private final List<Group> groups;
    private final long fromRevision;
    /// The last revision that the page may cover.
    private final long maxRevision;
    /// The last revision that may be read for this page.
    private final long lastReadableRevision;

    private final boolean startsAtLargeRevision;

    // Results of read()
    private long endRevision;
    private long compactRevision;
    private long bytes;
    private long largeRevision = WatchStream.NO_REVISION;

    /// @param budgetBytes the page's [EventBudget], in bytes
    CatchUp(
            List<Watcher> watchers,
            LargeRevisions largeRevisions,
            EventRing ring,
            HistorySource historySource,
            WatchLimits limits,
            long maxRevision,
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
            earliest = Math.min(earliest, watcher.nextRevision);
            byKey.computeIfAbsent(
                            new GroupKey(watcher.watcherGroup, watcher.nextRevision),
                            groupKey -> new Group(groupKey.watcherGroup, groupKey.nextRevision))
                    .watchers
                    .add(watcher);
        }
        this.groups = List.copyOf(byKey.values());
        this.fromRevision = earliest;
        this.maxRevision = maxRevision;
        long firstLargeRevision = largeRevisions.firstAtOrAfter(earliest);
        this.startsAtLargeRevision = firstLargeRevision == earliest;
        this.lastReadableRevision = Math.min(
                Math.min(maxRevision, earliest + limits.pageRevisions() - 1),
                Math.max(earliest, firstLargeRevision - 1));
        this.endRevision = earliest - 1;
    }

    @Override
    public void read() throws IOException {
        if (ring.get(fromRevision) == null) {
            endRevision = lastSkippableRevision();
        }
        if (startsAtLargeRevision && endRevision < fromRevision) {
            readLargeRevision();
            return;
        }
        var matcher = new KeyMatcher<Group>();
        for (var group : groups) {
            if (group.nextRevision <= lastReadableRevision) {
                matcher.add(group.watcherGroup.range(), group);
            }
        }
        long skippedTo = endRevision;
        readRing(matcher);
        if (endRevision == skippedTo && endRevision < lastReadableRevision) {
            readHistory(matcher);
        }
        for (var group : groups) {
            long tooLargeAt = group.eventCollector.overflowRevision();
            group.events = tooLargeAt == WatchStream.NO_REVISION ? group.eventCollector.events() : null;
            largeRevision = Math.min(largeRevision, tooLargeAt);
        }
    }

    /// Reads the groups in turn until the page is full. The first one has the whole page, so it is either served or
    /// needs a transfer.
    private void readLargeRevision() throws IOException {
        endRevision = fromRevision;
        long examinedCount = 0;
        for (var group : groups) {
            if (group.nextRevision != fromRevision
                    || examinedCount >= limits.scanSteps()
                    || bytes >= limits.pageBytes()) {
                continue;
            }
            var range = group.watcherGroup.range();
            if (!(historySource.changes(fromRevision, range)
                    instanceof Outcome.Success<RevisionChanges>(var changes))) {
                compactRevision = historySource.compactRevision();
                return;
            }
            try (var events = new RevisionEvents(changes, group.watcherGroup.filter())) {
                var groupEvents = events.next(limits.pageBytes() - bytes, limits.scanSteps());
                if (!events.isAtEnd()) {
                    group.needsTransfer = examinedCount == 0;
                    return;
                }
                group.events = groupEvents;
                bytes += groupEvents.size();
                examinedCount += 1 + events.examinedCount();
            } catch (ScanAbortedException _) {
                return; // the next page tries again
            }
        }
    }

    /// Returns the last revision before the first one that may affect any group. Not worth calling for revisions in
    /// the ring, which are just as fast to read.
    private long lastSkippableRevision() throws IOException {
        int maxKeysPerGroup = limits.pageKeys() / groups.size();
        long firstChange = maxRevision + 1;
        for (var group : groups) {
            if (firstChange > fromRevision) {
                firstChange = Math.min(
                        firstChange,
                        historySource.firstChange(group.watcherGroup.range(), group.nextRevision, maxKeysPerGroup));
            }
        }
        return firstChange - 1;
    }

    private void readRing(KeyMatcher<Group> matcher) throws IOException {
        while (endRevision < lastReadableRevision && bytes < limits.pageBytes()) {
            var batch = ring.get(endRevision + 1);
            if (batch == null) {
                return;
            }
            collectEvents(batch, matcher);
            endRevision = batch.revision();
        }
    }

    private void readHistory(KeyMatcher<Group> matcher) throws IOException {
        var historyLimits = new History.Limits(
                (int) (lastReadableRevision - endRevision), limits.pageBytes(), limits.maxBufferedBytes() / 2);
        switch (historySource.history(endRevision + 1, historyLimits)) {
            case Outcome.Refused<History> _ -> compactRevision = historySource.compactRevision();
            case Outcome.Success<History>(var history) -> {
                if (history.changes().isEmpty() && history.nextRevision() <= history.revision()) {
                    largeRevision = history.nextRevision();
                }
                endRevision = Math.min(lastReadableRevision, history.nextRevision() - 1);
                for (var changes : history.changes()) {
                    if (changes.revision() > lastReadableRevision || bytes >= limits.pageBytes()) {
                        endRevision = changes.revision() - 1;
                        break;
                    }
                    collectEvents(new Batch(changes), matcher);
                }
            }
        }
    }

    private void collectEvents(Batch batch, KeyMatcher<Group> matcher) throws IOException {
        bytes += batch.heapBytes();
        for (var change : batch.changes()) {
            var matched = new ArrayList<Group>(0);
            matcher.match(change.key(), matched::add);
            for (var group : matched) {
                var eventFilter = group.watcherGroup.filter();
                if (batch.revision() >= group.nextRevision && eventFilter.accepts(change.type())) {
                    bytes += group.eventCollector.add(change, eventFilter, historySource, eventBudget);
                }
            }
        }
    }

    List<Group> groups() {
        return groups;
    }

    /// Returns the last revision that the page covers, or the one before its start if it covers none.
    long endRevision() {
        return endRevision;
    }

    /// Returns the compact revision if a compaction prevented reading the page, otherwise 0.
    long compactRevision() {
        return compactRevision;
    }

    /// Returns the first revision that turned out to be large, or [WatchStream#NO_REVISION].
    long largeRevision() {
        return largeRevision;
    }
}
