package dev.cetera.watch;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Holds all watchers of a member and their positions. The package documentation states the invariant.
///
/// Confined to the thread that drives it ("watch"); the pages returned by [#nextCatchUp] may be read on other threads.
/// No call blocks, except to read previous values and short gaps from the store.
public final class WatchHub {
    private static final String REVISION_TOO_LARGE =
            "etcdserver: the events of one revision are too large to be sent at once";
    private static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";

    private final EventRing ring;
    private final HistorySource historySource;
    private final WatchLimits limits;
    private final WatchCounters counters;

    /// All changes up to this revision have been sent to every synced watcher. Never above the ring's newest revision.
    private long dispatched;

    private final Map<WatcherGroup.Key, WatcherGroup> watcherGroups = new HashMap<>();
    private final KeyMatcher<WatcherGroup> matcher = new KeyMatcher<>();
    /// The watchers of future revisions, by start revision. All keys are above `dispatched + 1`.
    private final TreeMap<Long, Set<Watcher>> waiting = new TreeMap<>();
    /// All open streams, ordered by when their next progress notification is due.
    private final LinkedHashSet<WatchStream> streams = new LinkedHashSet<>();
    /// The streams waiting for a catch-up page, served round-robin.
    private final Deque<WatchStream> catchUpQueue = new ArrayDeque<>();
    /// The streams with a pending progress request.
    private final Set<WatchStream> awaitingProgress = new LinkedHashSet<>();
    /// The groups with events in the current round.
    private final List<WatcherGroup> groupsWithEvents = new ArrayList<>();
    private final EventBudget eventBudget = new EventBudget(0);
    /// The streams that need a catch-up page because their events were too large for the current round.
    private final Set<WatchStream> postponed = new LinkedHashSet<>();

    public WatchHub(EventRing ring, HistorySource historySource, WatchLimits limits, WatchCounters counters) {
        this.ring = ring;
        this.historySource = historySource;
        this.limits = limits;
        this.counters = counters;
        this.dispatched = ring.newest();
    }

    // Stream requests

    public WatchStream open(WatchSink watchSink, long nowNanos) {
        var stream = new WatchStream(watchSink);
        stream.progressDueNanos = nowNanos + limits.progressIntervalNanos();
        streams.add(stream);
        counters.streams.increment();
        stream.requestOpen = true;
        flush(stream);
        return stream;
    }

    /// Creates or rejects a watch. The response precedes any of the watch's events.
    public void create(WatchStream stream, WatchSpec spec) throws IOException {
        if (stream.closed) {
            return;
        }
        stream.requestOpen = true;
        long revision = ring.newest();
        if (spec.range().isEmpty()) {
            stream.pendingResponses.add(Response.refused(revision, ""));
        } else if (isIdInUse(stream, spec.watchId())) {
            stream.pendingResponses.add(Response.refused(revision, DUPLICATE_ID));
        } else {
            start(stream, spec, spec.watchId() == 0 ? freeId(stream) : spec.watchId(), revision);
        }
        flush(stream);
        catchUp(stream);
    }

    /// Rejects a create request with the given reason.
    public void refuse(WatchStream stream, String reason) {
        if (stream.closed) {
            return;
        }
        stream.requestOpen = true;
        stream.pendingResponses.add(Response.refused(ring.newest(), reason));
        flush(stream);
    }

    /// Cancels a watch. An unknown ID gets no response; a watch that the member has already canceled gets one, once.
    public void cancel(WatchStream stream, long watchId) {
        if (stream.closed) {
            return;
        }
        stream.requestOpen = true;
        boolean hadEnded = stream.ended.remove(watchId);
        var watcher = stream.watchers.remove(watchId);
        if (watcher != null) {
            detach(watcher);
            stream.pendingResponses.add(Response.canceled(watchId, ring.newest()));
        } else if (hadEnded) {
            stream.pendingResponses.add(Response.canceled(watchId, ring.newest()));
        }
        flush(stream);
        respondToProgress(stream);
    }

    /// Cancels, with the given reason, the watches of a stream whose ranges are no longer permitted.
    public void revoke(WatchStream stream, Predicate<KeyRange> may, String reason) {
        if (stream.closed) {
            return;
        }
        for (var watcher : List.copyOf(stream.watchers.values())) {
            if (!may.test(watcher.spec.range())) {
                end(watcher, reason);
            }
        }
        flush(stream);
        respondToProgress(stream);
    }

    private void end(Watcher watcher, String reason) {
        watcher.stream.watchers.remove(watcher.id);
        detach(watcher);
        watcher.stream.end(Response.revoked(watcher.id, ring.newest(), reason));
    }

    /// Requests the revision up to which all watchers of the stream have received all events. The response is sent
    /// once that reaches the current revision, and a second request before then shares it. Watchers of a future
    /// revision are excluded; if there are any, each of the others gets its own response.
    public void progress(WatchStream stream) {
        if (stream.closed) {
            return;
        }
        stream.requestOpen = true;
        stream.progressAt = ring.newest();
        awaitingProgress.add(stream);
        flush(stream);
        respondToProgress(stream);
    }

    /// Skips a request of an unknown type.
    public void ignore(WatchStream stream) {
        if (!stream.closed) {
            stream.requestOpen = true;
            flush(stream);
        }
    }

    /// Called when the transport is writable again.
    public void ready(WatchStream stream) throws IOException {
        if (!stream.closed) {
            flush(stream);
            catchUp(stream);
        }
    }

    /// Closes a stream and removes its watchers. Idempotent.
    public void close(WatchStream stream) {
        if (stream.closed) {
            return;
        }
        stream.closed = true;
        stream.watchers.values().forEach(this::detach);
        stream.watchers.clear();
        stream.pendingResponses.clear();
        streams.remove(stream);
        awaitingProgress.remove(stream);
        counters.streams.decrement();
    }

    /// Returns the currently open streams.
    public List<WatchStream> streams() {
        return List.copyOf(streams);
    }

    private static boolean isIdInUse(WatchStream stream, long wanted) {
        return wanted != 0 && stream.watchers.containsKey(wanted);
    }

    private static long freeId(WatchStream stream) {
        while (stream.watchers.containsKey(stream.nextId)) {
            stream.nextId++;
        }
        return stream.nextId++;
    }

    private void start(WatchStream stream, WatchSpec spec, long id, long revision) {
        stream.pendingResponses.add(Response.created(id, revision));
        long from = spec.startRevision() == 0 ? revision + 1 : spec.startRevision();
        long compacted = historySource.compacted();
        // As in etcd, this includes a start below -1, the compact revision of a store that was never compacted.
        if (from < compacted) {
            stream.end(Response.compacted(id, compacted));
            return;
        }
        var key = new WatcherGroup.Key(spec.range(), spec.view());
        var watcherGroup = watcherGroups.computeIfAbsent(key, _ -> {
            var created = new WatcherGroup(key);
            matcher.add(key.range(), created);
            return created;
        });
        watcherGroup.watcherCount++;
        var watcher = new Watcher(stream, id, watcherGroup, spec);
        stream.watchers.put(id, watcher);
        counters.watchers.increment();
        account(stream, spec.heapBytes());
        place(watcher, Math.max(1, from));
    }

    private void account(WatchStream stream, long bytes) {
        stream.watcherBytes += bytes;
        counters.watcherBytes.add(bytes);
    }

    // Watcher states

    /// Makes an unplaced watcher synced, unsynced or waiting, depending on its next revision.
    private void place(Watcher watcher, long next) {
        watcher.next = next;
        if (next <= dispatched) {
            watcher.place = Watcher.Source.BEHIND;
            watcher.stream.unsynced.add(watcher);
            counters.slowWatchers.increment();
        } else if (next == dispatched + 1) {
            watcher.place = Watcher.Source.IN_STEP;
            watcher.watcherGroup.join(watcher);
        } else {
            watcher.place = Watcher.Source.WAITING;
            watcher.stream.waiting++;
            waiting.computeIfAbsent(next, _ -> new LinkedHashSet<>()).add(watcher);
        }
    }

    private void displace(Watcher watcher) {
        switch (watcher.place) {
            case IN_STEP -> watcher.watcherGroup.leave(watcher);
            case WAITING -> {
                waiting.computeIfPresent(watcher.next, (_, sameRevision) -> {
                    sameRevision.remove(watcher);
                    return sameRevision.isEmpty() ? null : sameRevision;
                });
                watcher.stream.waiting--;
            }
            case BEHIND -> {
                watcher.stream.removeUnsynced(watcher);
                counters.slowWatchers.decrement();
            }
            case GONE -> throw new IllegalStateException("watcher " + watcher.id + " is gone already");
        }
        watcher.place = Watcher.Source.GONE;
    }

    private void move(Watcher watcher, long next) {
        displace(watcher);
        place(watcher, next);
    }

    /// Removes a watcher permanently. The caller removes it from its stream.
    private void detach(Watcher watcher) {
        displace(watcher);
        counters.watchers.decrement();
        account(watcher.stream, -watcher.spec.heapBytes());
        var watcherGroup = watcher.watcherGroup;
        if (--watcherGroup.watcherCount == 0) {
            watcherGroups.remove(watcherGroup.key);
            matcher.remove(watcherGroup.range(), watcherGroup);
        }
    }

    // Synced watchers

    /// Sends the next revisions of the ring to the synced watchers: one revision if the hub is keeping up, or
    /// several per response if it is lagging.
    ///
    /// @param newest a recent value of [#newest]
    /// @param room see [#nextCatchUp]
    /// @return whether any work was done, in which case there may be more
    public boolean dispatch(long newest, long room) throws IOException {
        if (newest == dispatched) {
            return false;
        }
        eventBudget.renew(Math.min(room, limits.mostBytes()));
        long from = dispatched + 1;
        long last = Math.min(newest, dispatched + limits.pageRevisions());
        if (!waiting.isEmpty()) {
            last = Math.min(last, waiting.firstKey() - 1); // waiting watchers must be synced before their revision
        }
        long bytes = 0;
        long end = dispatched;
        while (end < last && bytes < limits.pageBytes()) {
            var batch = ring.get(end + 1);
            if (batch == null) {
                break;
            }
            bytes += batch.weight() + collectEvents(batch);
            end++;
        }
        if (end < from) {
            unsyncAll(newest);
        } else {
            dispatched = end;
            deliver(from);
            syncWaiting();
            for (var stream : postponed) {
                catchUp(stream);
            }
            postponed.clear();
        }
        List.copyOf(awaitingProgress).forEach(this::respondToProgress);
        return true;
    }

    /// Collects the events of a batch for the matching groups. Returns the bytes used in addition to the changes
    /// themselves.
    private long collectEvents(Batch batch) throws IOException {
        long more = 0;
        for (var change : batch.changes()) {
            var matched = new ArrayList<WatcherGroup>(2);
            matcher.match(change.key(), matched::add);
            for (var watcherGroup : matched) {
                if (watcherGroup.syncedCount() > 0 && watcherGroup.view().shows(change.type())) {
                    if (watcherGroup.collector.isEmpty()) {
                        groupsWithEvents.add(watcherGroup);
                    }
                    more += watcherGroup.collector.add(
                            change, watcherGroup.view(), historySource, limits.mostBytes(), eventBudget);
                }
            }
        }
        return more;
    }

    private void deliver(long from) {
        for (var watcherGroup : groupsWithEvents) {
            var status = watcherGroup.collector.status();
            long tooLargeAt = watcherGroup.collector.tooLargeAt();
            var events = watcherGroup.collector.take();
            // Iterate backward: a removed watcher is replaced by the last one, which has already been handled.
            for (int i = watcherGroup.syncedCount() - 1; i >= 0; i--) {
                var watcher = watcherGroup.synced(i);
                if (status == EventCollector.Status.TOO_MUCH) {
                    end(watcher, REVISION_TOO_LARGE);
                    flush(watcher.stream);
                } else if (status == EventCollector.Status.POSTPONED) {
                    move(watcher, from);
                    watcher.stream.tooLargeAt = Math.min(watcher.stream.tooLargeAt, tooLargeAt);
                    postponed.add(watcher.stream);
                } else if (watcher.stream.canSendEvents()) {
                    send(watcher, events, dispatched);
                } else {
                    move(watcher, from);
                }
            }
        }
        groupsWithEvents.clear();
    }

    /// Syncs the waiting watchers whose start revision is next.
    private void syncWaiting() {
        while (!waiting.isEmpty() && waiting.firstKey() <= dispatched + 1) {
            for (var watcher : List.copyOf(waiting.firstEntry().getValue())) {
                move(watcher, watcher.next);
            }
        }
    }

    /// Makes all synced watchers unsynced, because the ring no longer holds the next revision.
    private void unsyncAll(long newest) throws IOException {
        long next = dispatched + 1;
        dispatched = newest;
        for (var watcherGroup : watcherGroups.values()) {
            for (int i = watcherGroup.syncedCount() - 1; i >= 0; i--) {
                move(watcherGroup.synced(i), next);
            }
        }
        syncWaiting();
        for (var stream : streams) {
            catchUp(stream);
        }
    }

    // Unsynced watchers

    /// Catches up a stream's unsynced watchers: inline for a short gap, or by queuing the stream for a page.
    private void catchUp(WatchStream stream) throws IOException {
        while (!stream.reading && !stream.unsynced.isEmpty() && stream.canSendEvents()) {
            long earliest = Long.MAX_VALUE;
            for (var watcher : stream.unsynced) {
                earliest = Math.min(earliest, watcher.next);
            }
            boolean isShort = dispatched - earliest < limits.inlineRevisions() && ring.get(earliest) != null;
            if (isShort && stream.tooLargeAt == WatchStream.NO_REVISION) {
                long room = Math.min(limits.pageBytes(), limits.mostBytes());
                var page = new CatchUp(stream, ring, historySource, limits, dispatched, room);
                page.read();
                accept(page);
            } else {
                if (!stream.queuedForCatchUp) {
                    stream.queuedForCatchUp = true;
                    catchUpQueue.add(stream);
                }
                return;
            }
        }
        respondToProgress(stream);
    }

    /// Returns the next catch-up page to read, or null. Each stream has at most one page in flight; the caller
    /// bounds the total.
    ///
    /// @param bytes lowers [WatchLimits#pageBytes] for this page
    /// @param room the [EventBudget] in bytes, capped at [WatchLimits#mostBytes]
    public @Nullable CatchUp nextCatchUp(long bytes, long room) {
        for (int i = catchUpQueue.size(); i > 0; i--) {
            var stream = catchUpQueue.remove();
            if (!stream.closed && room < stream.requiredBudget) {
                catchUpQueue.add(stream);
                continue;
            }
            stream.queuedForCatchUp = false;
            if (!stream.closed && !stream.reading && !stream.unsynced.isEmpty() && stream.canSendEvents()) {
                stream.reading = true;
                var pageLimits = limits.withPageBytes(Math.min(bytes, limits.pageBytes()));
                return new CatchUp(
                        stream, ring, historySource, pageLimits, dispatched, Math.min(room, limits.mostBytes()));
            }
        }
        return null;
    }

    /// Delivers a page from [#nextCatchUp] after it has been read.
    public void caughtUp(CatchUp page) throws IOException {
        var stream = page.stream();
        stream.reading = false;
        if (!stream.closed) {
            accept(page);
            catchUp(stream);
        }
    }

    private void accept(CatchUp page) {
        var stream = page.stream();
        long tooLargeAt = tooLargeAt(page);
        if (tooLargeAt != WatchStream.NO_REVISION || page.end() >= stream.tooLargeAt) {
            stream.tooLargeAt = tooLargeAt;
        }
        // With the maximum budget, the page has served at least one watcher.
        boolean largerBudgetMayHelp = tooLargeAt != WatchStream.NO_REVISION && page.budgetBytes() < limits.mostBytes();
        stream.requiredBudget = largerBudgetMayHelp ? Math.min(2 * page.budgetBytes(), limits.mostBytes()) : 0;
        for (var group : page.groups()) {
            if (page.compacted() > group.next) {
                group.watchers.forEach(watcher -> endCompacted(watcher, group.next, page.compacted()));
            } else if (group.status() == EventCollector.Status.TOO_MUCH) {
                group.watchers.stream()
                        .filter(watcher -> stillAt(watcher, group.next))
                        .forEach(watcher -> end(watcher, REVISION_TOO_LARGE));
            } else if (group.status() == EventCollector.Status.KEPT && group.next <= page.end()) {
                for (var watcher : group.watchers) {
                    if (!stillAt(watcher, group.next)) {
                        continue;
                    }
                    if (group.events().isEmpty()) {
                        move(watcher, page.end() + 1);
                    } else if (stream.canSendEvents()) {
                        send(watcher, group.events(), page.end());
                        move(watcher, page.end() + 1);
                    }
                }
            }
        }
        flush(stream);
    }

    /// Returns the first revision that was too large for a watcher that still needs it.
    private static long tooLargeAt(CatchUp page) {
        long first = WatchStream.NO_REVISION;
        for (var group : page.groups()) {
            if (group.status() == EventCollector.Status.POSTPONED
                    && group.watchers.stream().anyMatch(watcher -> stillAt(watcher, group.next))) {
                first = Math.min(first, group.tooLargeAt());
            }
        }
        return first;
    }

    private void endCompacted(Watcher watcher, long next, long compacted) {
        if (stillAt(watcher, next)) {
            watcher.stream.watchers.remove(watcher.id);
            detach(watcher);
            watcher.stream.end(Response.compacted(watcher.id, compacted));
        }
    }

    /// Returns whether a watcher still needs the page. It may have been canceled while the page was being read.
    private static boolean stillAt(Watcher watcher, long next) {
        return watcher.place == Watcher.Source.BEHIND && watcher.next == next;
    }

    // Delivery

    private void send(Watcher watcher, Events events, long revision) {
        watcher.quiet = false;
        counters.events.add(events.count());
        var watchSink = watcher.stream.sink;
        if (!watcher.spec.fragment() || events.size() < limits.eventBytes()) {
            watchSink.send(Response.events(watcher.id, revision, events));
            return;
        }
        var parts = events.split(limits.eventBytes());
        for (var part : parts.subList(0, parts.size() - 1)) {
            watchSink.send(Response.fragment(watcher.id, revision, part));
        }
        watchSink.send(Response.events(watcher.id, revision, parts.getLast()));
    }

    private static void flush(WatchStream stream) {
        while (!stream.pendingResponses.isEmpty() && stream.sink.ready()) {
            stream.sink.send(stream.pendingResponses.remove());
        }
        if (stream.pendingResponses.isEmpty() && stream.requestOpen) {
            stream.requestOpen = false;
            stream.sink.nextRequest();
        }
    }

    // Progress

    /// Responds to a pending progress request if it is due. A watcher of a future revision gets no response,
    /// because its client would then resume from too early a revision.
    private void respondToProgress(WatchStream stream) {
        boolean isDue = dispatched >= stream.progressAt && stream.unsynced.isEmpty() && stream.canSendEvents();
        boolean allWait = stream.waiting > 0 && stream.waiting == stream.watchers.size();
        if (!isDue || allWait) {
            return;
        }
        stream.progressAt = WatchStream.NO_PROGRESS;
        awaitingProgress.remove(stream);
        if (stream.waiting == 0) {
            stream.sink.send(Response.progress(Response.NO_WATCH, dispatched));
            return;
        }
        for (var watcher : stream.watchers.values()) {
            if (watcher.place == Watcher.Source.IN_STEP) {
                stream.pendingResponses.add(Response.progress(watcher.id, dispatched));
            }
        }
        flush(stream);
    }

    /// Sends progress notifications to the watchers that requested them and have been idle for a whole interval.
    /// Skips watchers of a future revision, whose clients would resume too early.
    public void tick(long nowNanos) {
        while (!streams.isEmpty() && nowNanos - streams.getFirst().progressDueNanos >= 0) {
            var stream = streams.removeFirst();
            stream.progressDueNanos = nowNanos + limits.progressIntervalNanos();
            streams.add(stream);
            for (var watcher : stream.watchers.values()) {
                if (watcher.spec.progressNotify()
                        && watcher.quiet
                        && watcher.place == Watcher.Source.IN_STEP
                        && stream.canSendEvents()) {
                    stream.sink.send(Response.progress(watcher.id, dispatched));
                }
                watcher.quiet = true;
            }
        }
    }

    // Methods for the driving thread

    /// Returns the highest revision available for dispatch.
    public long newest() {
        return ring.newest();
    }

    /// Returns the highest revision sent to all synced watchers.
    public long dispatched() {
        return dispatched;
    }

    /// Returns the first revision of the ring that may still be needed; 0 while any watcher is unsynced.
    public long needed() {
        return counters.slowWatchers() > 0 ? 0 : dispatched + 1;
    }

    /// Returns the number of ranges that each change is matched against. Watchers with the same range and filter
    /// share one, so this never exceeds the number of watchers.
    public int ranges() {
        return matcher.size();
    }

    /// Returns the number of streams with a pending progress request. Each is checked on every dispatch, and the
    /// number never exceeds that of the open streams.
    public int asking() {
        return awaitingProgress.size();
    }

    /// Returns whether any watcher or progress request depends on dispatched revisions.
    public boolean isWatched() {
        return !watcherGroups.isEmpty() || !awaitingProgress.isEmpty();
    }
}
