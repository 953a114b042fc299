package dev.cetera.watch;

import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RevisionChanges;
import dev.cetera.scan.ScanAbortedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Holds all watchers of a member and their positions. The package documentation states the invariant.
///
/// Confined to the thread that drives it ("watch"); the reads returned by [#nextCatchUp] may run on other threads.
/// No call blocks, except to read previous values and short gaps from the store.
public final class WatchHub {
    private static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";

    /// A revision of which more keys would have to be examined is assumed to contain an event.
    private static final int MAX_REPEAT_CHECK_STEPS = 256;

    private final EventRing ring;
    private final HistorySource historySource;
    private final WatchLimits limits;
    private final WatchCounters counters;
    private final WatcherRegistry registry;
    private final CatchUpScheduler catchUpScheduler;
    private final DelayedStreams delayedStreams;

    /// All open streams, ordered by when their next progress notification is due.
    private final LinkedHashSet<WatchStream> streams = new LinkedHashSet<>();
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
        this.registry = new WatcherRegistry(ring.newestRevision(), counters);
        this.delayedStreams = new DelayedStreams(historySource);
        this.catchUpScheduler = new CatchUpScheduler(registry, largeRevisions, ring, delayedStreams, limits, counters);
    }

    // Stream requests

    public WatchStream open(WatchSink watchSink, long nowNanos) {
        var stream = new WatchStream(watchSink);
        stream.progressDueNanos = nowNanos + limits.progressIntervalNanos();
        streams.add(stream);
        counters.streams.increment();
        stream.requestInProgress = true;
        stream.flush();
        return stream;
    }

    /// Creates or rejects a watch. The response precedes any of the watch's events.
    public void create(WatchStream stream, WatchSpec spec) throws IOException {
        if (stream.closed) {
            return;
        }
        stream.requestInProgress = true;
        delayedStreams.retainFrom(registry.dispatchedRevision + 1);
        long revision = ring.newestRevision();
        if (spec.range().isEmpty()) {
            stream.pendingResponses.add(Response.createRejected(revision, ""));
        } else if (isIdInUse(stream, spec.watchId())) {
            stream.pendingResponses.add(Response.createRejected(revision, DUPLICATE_ID));
        } else {
            startWatcher(stream, spec, spec.watchId() == 0 ? allocateWatchId(stream) : spec.watchId(), revision);
        }
        stream.flush();
        catchUp(stream);
    }

    /// Rejects a create request with the given reason.
    public void rejectCreate(WatchStream stream, String reason) {
        if (stream.closed) {
            return;
        }
        stream.requestInProgress = true;
        stream.pendingResponses.add(Response.createRejected(ring.newestRevision(), reason));
        stream.flush();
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
            registry.detach(watcher);
            stream.pendingResponses.add(Response.canceled(watchId, ring.newestRevision()));
        } else if (wasCanceledByServer) {
            stream.pendingResponses.add(Response.canceled(watchId, ring.newestRevision()));
        }
        stream.flush();
        respondToProgress(stream);
    }

    /// Cancels, with the given reason, the watches of a stream whose ranges are no longer permitted.
    public void revoke(WatchStream stream, Predicate<KeyRange> isPermitted, String reason) {
        if (stream.closed) {
            return;
        }
        for (var watcher : List.copyOf(stream.watchers.values())) {
            if (!isPermitted.test(watcher.watcherGroup.range())) {
                registry.cancelWithResponse(
                        watcher, Response.permissionRevoked(watcher.id, ring.newestRevision(), reason));
            }
        }
        stream.flush();
        respondToProgress(stream);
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
        stream.flush();
        respondToProgress(stream);
    }

    /// Skips a request of an unknown type.
    public void skipRequest(WatchStream stream) {
        if (!stream.closed) {
            stream.requestInProgress = true;
            stream.flush();
        }
    }

    /// Called when the transport is writable again.
    public void onWritable(WatchStream stream) throws IOException {
        if (!stream.closed) {
            delayedStreams.onWritable(stream);
            stream.flush();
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
        stream.watchers.values().forEach(registry::detach);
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

    /// Returns whether a stream has been sent all events, and its client could resume every watch despite compactions.
    public boolean isResumable(WatchStream stream) {
        long compactRevision = historySource.compactRevision();
        return stream.unsynced.isEmpty()
                && stream.canSendEvents()
                && stream.watchers.values().stream().allMatch(watcher -> watcher.resumeRevision >= compactRevision);
    }

    /// Returns whether resuming could deliver an event that the client has had, or one from before its watch. etcd's
    /// clients resume at the revision of the creation, and older ones at that of a progress notification.
    public boolean mayRepeatEvent(WatchStream stream) throws IOException {
        for (var watcher : stream.watchers.values()) {
            if (watcher.resumeRevision <= ring.newestRevision() && mayHaveEvent(watcher, watcher.resumeRevision)) {
                return true;
            }
        }
        return false;
    }

    private boolean mayHaveEvent(Watcher watcher, long revision) throws IOException {
        if (!(historySource.changes(revision, watcher.watcherGroup.range())
                instanceof Outcome.Success<RevisionChanges>(var changes))) {
            return true;
        }
        try (changes) {
            return changes.scan(0, MAX_REPEAT_CHECK_STEPS, (_, _) -> false) != RevisionChanges.END;
        } catch (ScanAbortedException _) {
            return true;
        }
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
        registry.add(stream, spec, id, fromRevision);
    }

    // Synced watchers

    /// Sends the next revisions of the ring to the synced watchers: one revision if the hub is keeping up, or
    /// several per response if it is lagging.
    ///
    /// @param newestRevision a recent value of [#newestRevision]
    /// @param budgetBytes see [#nextCatchUp]
    /// @return whether any work was done, in which case there may be more
    public boolean dispatch(long newestRevision, long budgetBytes) throws IOException {
        if (newestRevision == registry.dispatchedRevision) {
            return false;
        }
        eventBudget.reset(Math.min(budgetBytes, limits.maxBufferedBytes()));
        long fromRevision = registry.dispatchedRevision + 1;
        long lastRevision = Math.min(newestRevision, registry.dispatchedRevision + limits.pageRevisions());
        if (!registry.futureWatchers.isEmpty()) {
            lastRevision = Math.min(
                    lastRevision,
                    registry.futureWatchers.firstKey() - 1); // waiting watchers must be synced before their revision
        }
        long bytes = 0;
        long endRevision = registry.dispatchedRevision;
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
            registry.dispatchedRevision = endRevision;
            deliver(fromRevision);
            registry.syncWaiting();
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
            registry.matcher.match(change.key(), matched::add);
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
                if (collector.overflowRevision() != WatchStream.NO_REVISION || events.size() >= limits.pageBytes()) {
                    delayedStreams.add(watcher.stream);
                }
                if (collector.overflowRevision() != WatchStream.NO_REVISION) {
                    registry.moveTo(watcher, fromRevision);
                    postponedStreams.add(watcher.stream);
                } else if (watcher.stream.canSend(events)) {
                    watcher.send(events, registry.dispatchedRevision, limits, counters);
                } else {
                    registry.moveTo(watcher, fromRevision);
                }
            }
        }
        groupsWithEvents.clear();
    }

    /// Makes all synced watchers unsynced, because the ring no longer holds the next revision.
    private void unsyncAll(long newestRevision) throws IOException {
        long nextRevision = registry.dispatchedRevision + 1;
        registry.dispatchedRevision = newestRevision;
        for (var openStream : streams) {
            for (var watcher : openStream.watchers.values()) {
                if (watcher.state != Watcher.State.UNSYNCED
                        || watcher.nextRevision >= nextRevision - limits.inlineRevisions()) {
                    delayedStreams.add(openStream);
                }
                if (watcher.state == Watcher.State.SYNCED) {
                    registry.moveTo(watcher, nextRevision);
                }
            }
        }
        registry.syncWaiting();
        for (var stream : streams) {
            catchUp(stream);
        }
    }

    // Unsynced watchers

    private void catchUp(WatchStream stream) throws IOException {
        catchUpScheduler.catchUp(stream);
        respondToProgress(stream);
    }

    /// Returns the next read for unsynced watchers, or null. Streams take turns, and each has at most one read in
    /// flight; the caller bounds the total.
    ///
    /// @param maxPageBytes lowers [WatchLimits#pageBytes] for this page
    /// @param budgetBytes the [EventBudget] in bytes, capped at [WatchLimits#maxBufferedBytes]
    public @Nullable StoreRead nextCatchUp(long maxPageBytes, long budgetBytes) {
        return catchUpScheduler.nextCatchUp(maxPageBytes, budgetBytes);
    }

    /// Delivers the result of [#nextCatchUp] after it has been read.
    public void onCatchUpRead(StoreRead read) throws IOException {
        var stream = read.stream;
        stream.readInFlight = false;
        if (stream.closed) {
            return;
        }
        catchUpScheduler.deliver(read);
        catchUp(stream);
    }

    // Progress

    /// Responds to a pending progress request if it is due. A watcher of a future revision gets no response,
    /// because its client would then resume from too early a revision.
    private void respondToProgress(WatchStream stream) {
        boolean isDue = registry.dispatchedRevision >= stream.progressRevision
                && stream.unsynced.isEmpty()
                && stream.canSendEvents();
        boolean allWaiting = stream.futureWatcherCount > 0 && stream.futureWatcherCount == stream.watchers.size();
        if (!isDue || allWaiting) {
            return;
        }
        stream.progressRevision = WatchStream.NO_PROGRESS;
        awaitingProgress.remove(stream);
        if (stream.futureWatcherCount == 0) {
            stream.watchers.values().forEach(watcher -> watcher.resumeRevision = registry.dispatchedRevision);
            stream.sink.send(Response.progress(Response.NO_WATCH, registry.dispatchedRevision));
            return;
        }
        for (var watcher : stream.watchers.values()) {
            if (watcher.state == Watcher.State.SYNCED) {
                stream.pendingResponses.add(Response.progress(watcher.id, registry.dispatchedRevision));
            }
        }
        stream.flush();
    }

    /// Sends progress notifications to the watchers that requested them and have been idle for a whole interval.
    /// Skips watchers of a future revision, whose clients would resume too early.
    /// Also releases the retained history that no watcher needs any more.
    public void tick(long nowNanos) {
        delayedStreams.tick(nowNanos, isWatched() ? registry.dispatchedRevision + 1 : WatchStream.NO_REVISION);
        while (!streams.isEmpty() && nowNanos - streams.getFirst().progressDueNanos >= 0) {
            var stream = streams.removeFirst();
            stream.progressDueNanos = nowNanos + limits.progressIntervalNanos();
            streams.add(stream);
            for (var watcher : stream.watchers.values()) {
                if (watcher.progressNotify
                        && watcher.idle
                        && watcher.state == Watcher.State.SYNCED
                        && stream.canSendEvents()) {
                    stream.sink.send(Response.progress(watcher.id, registry.dispatchedRevision));
                    watcher.resumeRevision = registry.dispatchedRevision;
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
        return registry.dispatchedRevision;
    }

    /// Returns the first revision of the ring that may still be needed; 0 while any watcher is unsynced.
    public long firstNeededRevision() {
        return counters.slowWatchers() > 0 ? 0 : registry.dispatchedRevision + 1;
    }

    /// Returns the number of ranges that each change is matched against. Watchers with the same range and filter
    /// share one, so this never exceeds the number of watchers.
    public int rangeCount() {
        return registry.matcher.size();
    }

    /// Returns the number of streams with a pending progress request. Each is checked on every dispatch, and the
    /// number never exceeds that of the open streams.
    public int pendingProgressRequests() {
        return awaitingProgress.size();
    }

    /// Returns whether any watcher or progress request depends on dispatched revisions.
    public boolean isWatched() {
        return registry.matcher.size() > 0 || !awaitingProgress.isEmpty();
    }
}
