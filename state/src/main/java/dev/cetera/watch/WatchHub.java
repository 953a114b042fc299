package dev.cetera.watch;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Holds all watchers of a member and their positions. The package documentation states the invariant.
///
/// Confined to the thread that drives it ("watch"); the reads returned by [#nextCatchUp] may run on other threads.
/// No call blocks, except to read previous values and short gaps from the store.
public final class WatchHub {
    private static final String REVISION_TOO_LARGE =
            "etcdserver: the events of one revision exceed the maximum message size; watch with fragments";
    private static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";

    /// The maximum number of watchers in a page. A page may be able to deliver to only a few of them, so its cost must
    /// not depend on how many the stream has.
    private static final int MAX_PAGE_WATCHERS = 1024;

    private final EventRing ring;
    private final HistorySource historySource;
    private final WatchLimits limits;
    private final WatchCounters counters;

    /// All changes up to this revision have been sent to every synced watcher. Never above the ring's newest revision.
    private long dispatchedRevision;

    private final KeyMatcher<WatcherGroup> matcher = new KeyMatcher<>();
    /// The watchers of future revisions, by start revision. All keys are above `dispatched + 1`.
    private final TreeMap<Long, WatcherList> futureWatchers = new TreeMap<>();
    /// All open streams, ordered by when their next progress notification is due.
    private final LinkedHashSet<WatchStream> streams = new LinkedHashSet<>();
    /// The streams waiting for a catch-up page, served round-robin.
    private final Deque<WatchStream> catchUpQueue = new ArrayDeque<>();
    /// The streams with a pending progress request.
    private final Set<WatchStream> awaitingProgress = new LinkedHashSet<>();
    /// The groups with events in the current round.
    private final List<WatcherGroup> groupsWithEvents = new ArrayList<>();
    private final EventBudget eventBudget = new EventBudget(0);
    private final LargeRevisions largeRevisions = new LargeRevisions();
    /// The streams that need a catch-up page because their events were too large for the current round.
    private final Set<WatchStream> postponedStreams = new LinkedHashSet<>();

    public WatchHub(EventRing ring, HistorySource historySource, WatchLimits limits, WatchCounters counters) {
        this.ring = ring;
        this.historySource = historySource;
        this.limits = limits;
        this.counters = counters;
        this.dispatchedRevision = ring.newestRevision();
    }

    // Stream requests

    public WatchStream open(WatchSink watchSink, long nowNanos) {
        var stream = new WatchStream(watchSink);
        stream.progressDueNanos = nowNanos + limits.progressIntervalNanos();
        streams.add(stream);
        counters.streams.increment();
        stream.requestInProgress = true;
        flush(stream);
        return stream;
    }

    /// Creates or rejects a watch. The response precedes any of the watch's events.
    public void create(WatchStream stream, WatchSpec spec) throws IOException {
        if (stream.closed) {
            return;
        }
        stream.requestInProgress = true;
        long revision = ring.newestRevision();
        if (spec.range().isEmpty()) {
            stream.pendingResponses.add(Response.createRejected(revision, ""));
        } else if (isIdInUse(stream, spec.watchId())) {
            stream.pendingResponses.add(Response.createRejected(revision, DUPLICATE_ID));
        } else {
            startWatcher(stream, spec, spec.watchId() == 0 ? allocateWatchId(stream) : spec.watchId(), revision);
        }
        flush(stream);
        catchUp(stream);
    }

    /// Rejects a create request with the given reason.
    public void rejectCreate(WatchStream stream, String reason) {
        if (stream.closed) {
            return;
        }
        stream.requestInProgress = true;
        stream.pendingResponses.add(Response.createRejected(ring.newestRevision(), reason));
        flush(stream);
    }

    /// Cancels a watch. An unknown ID gets no response; a watch that the member has already canceled gets one, once.
    public void cancel(WatchStream stream, long watchId) {
        if (stream.closed) {
            return;
        }
        stream.requestInProgress = true;
        boolean wasCanceledByServer = stream.canceledIds.remove(watchId);
        var watcher = stream.watchers.remove(watchId);
        if (watcher != null) {
            detach(watcher);
            stream.pendingResponses.add(Response.canceled(watchId, ring.newestRevision()));
        } else if (wasCanceledByServer) {
            stream.pendingResponses.add(Response.canceled(watchId, ring.newestRevision()));
        }
        flush(stream);
        respondToProgress(stream);
    }

    /// Cancels, with the given reason, the watches of a stream whose ranges are no longer permitted.
    public void revoke(WatchStream stream, Predicate<KeyRange> isPermitted, String reason) {
        if (stream.closed) {
            return;
        }
        for (var watcher : List.copyOf(stream.watchers.values())) {
            if (!isPermitted.test(watcher.watcherGroup.range())) {
                cancelWithResponse(watcher, Response.revoked(watcher.id, ring.newestRevision(), reason));
            }
        }
        flush(stream);
        respondToProgress(stream);
    }

    private void cancelWithResponse(Watcher watcher, Response finalResponse) {
        watcher.stream.watchers.remove(watcher.id);
        detach(watcher);
        watcher.stream.cancelWatch(finalResponse);
    }

    /// Requests the revision up to which all watchers of the stream have received all events. The response is sent
    /// once that reaches the current revision, and a second request before then shares it. Watchers of a future
    /// revision are excluded; if there are any, each of the others gets its own response.
    public void requestProgress(WatchStream stream) {
        if (stream.closed) {
            return;
        }
        stream.requestInProgress = true;
        stream.progressRevision = ring.newestRevision();
        awaitingProgress.add(stream);
        flush(stream);
        respondToProgress(stream);
    }

    /// Skips a request of an unknown type.
    public void skipRequest(WatchStream stream) {
        if (!stream.closed) {
            stream.requestInProgress = true;
            flush(stream);
        }
    }

    /// Called when the transport is writable again.
    public void onWritable(WatchStream stream) throws IOException {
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
        if (stream.transfer != null) {
            stream.transfer.close();
        }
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

    private static boolean isIdInUse(WatchStream stream, long watchId) {
        return watchId != 0 && stream.watchers.containsKey(watchId);
    }

    private static long allocateWatchId(WatchStream stream) {
        while (stream.watchers.containsKey(stream.nextId)) {
            stream.nextId++;
        }
        return stream.nextId++;
    }

    private void startWatcher(WatchStream stream, WatchSpec spec, long id, long revision) {
        stream.pendingResponses.add(Response.created(id, revision));
        long fromRevision = spec.startRevision() == 0 ? revision + 1 : spec.startRevision();
        long compactRevision = historySource.compactRevision();
        // As in etcd, this includes a start below -1, the compact revision of a store that was never compacted.
        if (fromRevision < compactRevision) {
            stream.cancelWatch(Response.compacted(id, compactRevision));
            return;
        }
        var watcherGroup = groupOf(spec);
        watcherGroup.watcherCount++;
        var watcher = new Watcher(stream, id, watcherGroup, spec);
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

    // Watcher states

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

    private void moveTo(Watcher watcher, long nextRevision) {
        removeFromState(watcher);
        addToState(watcher, nextRevision);
    }

    /// Removes a watcher permanently. The caller removes it from its stream.
    private void detach(Watcher watcher) {
        removeFromState(watcher);
        counters.watchers.decrement();
        var watcherGroup = watcher.watcherGroup;
        addWatcherBytes(watcher.stream, -WatchSpec.heapBytes(watcherGroup.range()));
        if (--watcherGroup.watcherCount == 0) {
            matcher.remove(watcherGroup.range(), watcherGroup);
        }
    }

    // Synced watchers

    /// Sends the next revisions of the ring to the synced watchers: one revision if the hub is keeping up, or
    /// several per response if it is lagging.
    ///
    /// @param newestRevision a recent value of [#newestRevision]
    /// @param budgetBytes see [#nextCatchUp]
    /// @return whether any work was done, in which case there may be more
    public boolean dispatch(long newestRevision, long budgetBytes) throws IOException {
        if (newestRevision == dispatchedRevision) {
            return false;
        }
        eventBudget.reset(Math.min(budgetBytes, limits.maxBufferedBytes()));
        long fromRevision = dispatchedRevision + 1;
        long lastRevision = Math.min(newestRevision, dispatchedRevision + limits.pageRevisions());
        if (!futureWatchers.isEmpty()) {
            lastRevision = Math.min(
                    lastRevision,
                    futureWatchers.firstKey() - 1); // waiting watchers must be synced before their revision
        }
        long bytes = 0;
        long endRevision = dispatchedRevision;
        while (endRevision < lastRevision && bytes < limits.pageBytes()) {
            var batch = ring.get(endRevision + 1);
            if (batch == null) {
                break;
            }
            bytes += batch.heapBytes() + collectEvents(batch);
            endRevision++;
        }
        if (endRevision < fromRevision) {
            unsyncAll(newestRevision);
        } else {
            dispatchedRevision = endRevision;
            deliver(fromRevision);
            syncWaiting();
            for (var stream : postponedStreams) {
                catchUp(stream);
            }
            postponedStreams.clear();
        }
        List.copyOf(awaitingProgress).forEach(this::respondToProgress);
        return true;
    }

    /// Collects the events of a batch for the matching groups. Returns the bytes used in addition to the changes
    /// themselves.
    private long collectEvents(Batch batch) throws IOException {
        long extraBytes = 0;
        for (var change : batch.changes()) {
            var matched = new ArrayList<WatcherGroup>(2);
            matcher.match(change.key(), matched::add);
            for (var watcherGroup : matched) {
                if (!watcherGroup.isEmpty() && watcherGroup.filter().accepts(change.type())) {
                    if (watcherGroup.collector == null) {
                        watcherGroup.collector = new EventCollector();
                        groupsWithEvents.add(watcherGroup);
                    }
                    extraBytes += watcherGroup.collector.add(change, watcherGroup.filter(), historySource, eventBudget);
                }
            }
        }
        return extraBytes;
    }

    private void deliver(long fromRevision) {
        for (var watcherGroup : groupsWithEvents) {
            var collector = Objects.requireNonNull(watcherGroup.collector);
            watcherGroup.collector = null;
            largeRevisions.add(collector.overflowRevision());
            var events = collector.events();
            for (var next = watcherGroup.first(); next != null; ) {
                var watcher = next;
                next = watcher.nextInList;
                if (collector.overflowRevision() != WatchStream.NO_REVISION) {
                    moveTo(watcher, fromRevision);
                    postponedStreams.add(watcher.stream);
                } else if (watcher.stream.canSendEvents()) {
                    send(watcher, events, dispatchedRevision);
                } else {
                    moveTo(watcher, fromRevision);
                }
            }
        }
        groupsWithEvents.clear();
    }

    /// Syncs the waiting watchers whose start revision is next.
    private void syncWaiting() {
        while (!futureWatchers.isEmpty() && futureWatchers.firstKey() <= dispatchedRevision + 1) {
            var watcher = Objects.requireNonNull(
                    futureWatchers.firstEntry().getValue().first());
            moveTo(watcher, watcher.nextRevision);
        }
    }

    /// Makes all synced watchers unsynced, because the ring no longer holds the next revision.
    private void unsyncAll(long newestRevision) throws IOException {
        long nextRevision = dispatchedRevision + 1;
        dispatchedRevision = newestRevision;
        for (var openStream : streams) {
            for (var watcher : openStream.watchers.values()) {
                if (watcher.state == Watcher.State.SYNCED) {
                    moveTo(watcher, nextRevision);
                }
            }
        }
        syncWaiting();
        for (var stream : streams) {
            catchUp(stream);
        }
    }

    // Unsynced watchers

    /// Catches up a stream's unsynced watchers: inline for a short gap, or by queuing the stream for a read.
    private void catchUp(WatchStream stream) throws IOException {
        while (!stream.queuedForCatchUp && stream.canRead()) {
            if (stream.transfer != null || !catchUpInline(nextUnsynced(stream))) {
                stream.queuedForCatchUp = true;
                catchUpQueue.add(stream);
            }
        }
        respondToProgress(stream);
    }

    /// Returns the watchers for a stream's next page. Those that a page has advanced go to the end of the list.
    private static List<Watcher> nextUnsynced(WatchStream stream) {
        var watchers = new ArrayList<Watcher>();
        for (var next = stream.unsynced.first();
                next != null && watchers.size() < MAX_PAGE_WATCHERS;
                next = next.nextInList) {
            watchers.add(next);
        }
        return watchers;
    }

    /// Delivers one page from the ring if the gap is short. Returns whether it was.
    private boolean catchUpInline(List<Watcher> watchers) throws IOException {
        long earliest = Long.MAX_VALUE;
        for (var watcher : watchers) {
            earliest = Math.min(earliest, watcher.nextRevision);
        }
        boolean isShort = dispatchedRevision - earliest < limits.inlineRevisions() && ring.get(earliest) != null;
        if (!isShort || largeRevisions.firstAtOrAfter(earliest) == earliest) {
            return false;
        }
        var page = new CatchUp(
                watchers,
                largeRevisions,
                ring,
                historySource,
                limits,
                dispatchedRevision,
                limits.maxBufferedBytes() / 2);
        page.read();
        accept(page);
        return true;
    }

    /// Returns the next read for unsynced watchers, or null. Streams take turns, and each has at most one read in
    /// flight; the caller bounds the total.
    ///
    /// @param maxPageBytes lowers [WatchLimits#pageBytes] for this page
    /// @param budgetBytes the [EventBudget] in bytes, capped at [WatchLimits#maxBufferedBytes]
    public @Nullable StoreRead nextCatchUp(long maxPageBytes, long budgetBytes) {
        while (!catchUpQueue.isEmpty()) {
            var stream = catchUpQueue.remove();
            stream.queuedForCatchUp = false;
            if (stream.canRead()) {
                stream.readInFlight = true;
                return stream.transfer != null ? stream.transfer : nextPage(stream, maxPageBytes, budgetBytes);
            }
        }
        return null;
    }

    private CatchUp nextPage(WatchStream stream, long maxPageBytes, long budgetBytes) {
        var pageLimits = limits.withPageBytes(Math.min(maxPageBytes, limits.pageBytes()));
        long budget = Math.min(budgetBytes, limits.maxBufferedBytes());
        return new CatchUp(
                nextUnsynced(stream), largeRevisions, ring, historySource, pageLimits, dispatchedRevision, budget);
    }

    /// Delivers the result of [#nextCatchUp] after it has been read.
    public void onCatchUpRead(StoreRead read) throws IOException {
        var stream = read.stream;
        stream.readInFlight = false;
        if (stream.closed) {
            return;
        }
        switch (read) {
            case Transfer transfer -> accept(transfer);
            case CatchUp page -> {
                accept(page);
                closeGap(page);
            }
        }
        catchUp(stream);
    }

    /// Syncs the watchers of a page if they are nearly there. At their next turn they would be far behind again.
    private void closeGap(CatchUp page) throws IOException {
        var unsynced = page.groups().stream()
                .flatMap(group -> group.watchers.stream())
                .filter(watcher -> isUnsyncedAt(watcher, page.endRevision() + 1))
                .toList();
        if (!unsynced.isEmpty() && page.stream.canSendEvents()) {
            var _ = catchUpInline(unsynced);
        }
    }

    private void accept(CatchUp page) {
        var stream = page.stream;
        largeRevisions.add(page.largeRevision());
        for (var group : page.groups()) {
            var events = group.events;
            for (var watcher : group.watchers) {
                if (!isUnsyncedAt(watcher, group.nextRevision)) {
                    continue;
                }
                if (page.compactRevision() > group.nextRevision) {
                    cancelWithResponse(watcher, Response.compacted(watcher.id, page.compactRevision()));
                } else if (group.needsTransfer && stream.canSendEvents()) {
                    stream.transfer = new Transfer(watcher, historySource, limits);
                } else if (events != null && group.nextRevision <= page.endRevision()) {
                    if (events.isEmpty()) {
                        moveTo(watcher, page.endRevision() + 1);
                    } else if (stream.canSendEvents()) {
                        send(watcher, events, page.endRevision());
                        moveTo(watcher, page.endRevision() + 1);
                    }
                }
            }
        }
        flush(stream);
    }

    /// Sends the part that a transfer has read. Once begun, a response is completed even if its watch is canceled.
    private void accept(Transfer transfer) {
        var watcher = transfer.watcher;
        long revision = transfer.revision;
        if (!isUnsyncedAt(watcher, revision) && transfer.sentBytes() == 0) {
            finishTransfer(transfer);
        } else if (transfer.compactRevision() > revision) {
            cancelWithResponse(watcher, Response.compacted(watcher.id, transfer.compactRevision()));
            finishTransfer(transfer);
        } else if (transfer.isTooLarge()) {
            watcher.stream.sink.onRevisionTooLarge(revision);
            cancelWithResponse(watcher, Response.skipped(watcher.id, revision, REVISION_TOO_LARGE));
            finishTransfer(transfer);
        } else {
            sendPart(transfer);
            if (transfer.isComplete()) {
                finishTransfer(transfer);
                if (isUnsyncedAt(watcher, revision)) {
                    moveTo(watcher, revision + 1);
                }
            }
        }
    }

    private void sendPart(Transfer transfer) {
        var watcher = transfer.watcher;
        long offset = transfer.sentBytes();
        var part = transfer.takePart();
        if (part.isEmpty()) {
            return;
        }
        watcher.idle = false;
        counters.events.add(part.count());
        var sink = watcher.stream.sink;
        if (!watcher.fragment) {
            sink.sendPart(Response.events(watcher.id, transfer.revision, part), offset, transfer.responseBytes());
        } else if (transfer.isComplete()) {
            sink.send(Response.events(watcher.id, transfer.revision, part));
        } else {
            sink.send(Response.fragment(watcher.id, transfer.revision, part));
        }
    }

    private static void finishTransfer(Transfer transfer) {
        transfer.close();
        transfer.stream.transfer = null;
        flush(transfer.stream);
    }

    /// Returns whether a watcher still needs the page. It may have been canceled while the page was being read.
    private static boolean isUnsyncedAt(Watcher watcher, long nextRevision) {
        return watcher.state == Watcher.State.UNSYNCED && watcher.nextRevision == nextRevision;
    }

    // Delivery

    private void send(Watcher watcher, Events events, long revision) {
        watcher.idle = false;
        counters.events.add(events.count());
        var watchSink = watcher.stream.sink;
        if (!watcher.fragment || events.size() < limits.eventBytes()) {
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
        while (!stream.pendingResponses.isEmpty() && stream.transfer == null && stream.sink.isReady()) {
            stream.sink.send(stream.pendingResponses.remove());
        }
        if (stream.pendingResponses.isEmpty() && stream.requestInProgress) {
            stream.requestInProgress = false;
            stream.sink.requestNext();
        }
    }

    // Progress

    /// Responds to a pending progress request if it is due. A watcher of a future revision gets no response,
    /// because its client would then resume from too early a revision.
    private void respondToProgress(WatchStream stream) {
        boolean isDue =
                dispatchedRevision >= stream.progressRevision && stream.unsynced.isEmpty() && stream.canSendEvents();
        boolean allWaiting = stream.futureWatcherCount > 0 && stream.futureWatcherCount == stream.watchers.size();
        if (!isDue || allWaiting) {
            return;
        }
        stream.progressRevision = WatchStream.NO_PROGRESS;
        awaitingProgress.remove(stream);
        if (stream.futureWatcherCount == 0) {
            stream.sink.send(Response.progress(Response.NO_WATCH, dispatchedRevision));
            return;
        }
        for (var watcher : stream.watchers.values()) {
            if (watcher.state == Watcher.State.SYNCED) {
                stream.pendingResponses.add(Response.progress(watcher.id, dispatchedRevision));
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
                if (watcher.progressNotify
                        && watcher.idle
                        && watcher.state == Watcher.State.SYNCED
                        && stream.canSendEvents()) {
                    stream.sink.send(Response.progress(watcher.id, dispatchedRevision));
                }
                watcher.idle = true;
            }
        }
    }

    // Methods for the driving thread

    /// Returns the highest revision available for dispatch.
    public long newestRevision() {
        return ring.newestRevision();
    }

    /// Returns the highest revision sent to all synced watchers.
    public long dispatchedRevision() {
        return dispatchedRevision;
    }

    /// Returns the first revision of the ring that may still be needed; 0 while any watcher is unsynced.
    public long firstNeededRevision() {
        return counters.slowWatchers() > 0 ? 0 : dispatchedRevision + 1;
    }

    /// Returns the number of ranges that each change is matched against. Watchers with the same range and filter
    /// share one, so this never exceeds the number of watchers.
    public int rangeCount() {
        return matcher.size();
    }

    /// Returns the number of streams with a pending progress request. Each is checked on every dispatch, and the
    /// number never exceeds that of the open streams.
    public int pendingProgressRequests() {
        return awaitingProgress.size();
    }

    /// Returns whether any watcher or progress request depends on dispatched revisions.
    public boolean isWatched() {
        return matcher.size() > 0 || !awaitingProgress.isEmpty();
    }
}
