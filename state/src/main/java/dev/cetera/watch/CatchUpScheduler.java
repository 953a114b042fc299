package dev.cetera.watch;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Catches up unsynced watchers: schedules the reads of their streams, and delivers the results. Confined to the
/// thread of its [WatchHub].
final class CatchUpScheduler {
    private static final String REVISION_TOO_LARGE =
            "etcdserver: the events of one revision exceed the maximum message size; watch with fragments";

    /// The maximum number of watchers in a page. A page may be able to deliver to only a few of them, so its cost must
    /// not depend on how many the stream has.
    private static final int MAX_PAGE_WATCHERS = 1024;

    /// The streams waiting for a catch-up page, served round-robin.
    private final Deque<WatchStream> catchUpQueue = new ArrayDeque<>();

    private final WatcherRegistry registry;
    private final LargeRevisions largeRevisions;
    private final EventRing ring;
    private final DelayedStreams delayedStreams;
    private final WatchLimits limits;
    private final WatchCounters counters;

    CatchUpScheduler(
            WatcherRegistry registry,
            LargeRevisions largeRevisions,
            EventRing ring,
            DelayedStreams delayedStreams,
            WatchLimits limits,
            WatchCounters counters) {
        this.registry = registry;
        this.largeRevisions = largeRevisions;
        this.ring = ring;
        this.delayedStreams = delayedStreams;
        this.limits = limits;
        this.counters = counters;
    }

    /// Catches up a stream's unsynced watchers: inline for a short gap, or by queuing the stream for a read.
    void catchUp(WatchStream stream) throws IOException {
        while (!stream.queuedForCatchUp && stream.canRead()) {
            if (stream.transfer != null || !catchUpInline(nextUnsynced(stream))) {
                stream.queuedForCatchUp = true;
                catchUpQueue.add(stream);
            }
        }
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
        boolean isShort =
                registry.dispatchedRevision - earliest < limits.inlineRevisions() && ring.get(earliest) != null;
        if (!isShort || largeRevisions.firstAtOrAfter(earliest) == earliest) {
            return false;
        }
        var page = new CatchUp(
                watchers,
                largeRevisions,
                ring,
                delayedStreams.sourceFor(watchers.getFirst().stream),
                limits,
                registry.dispatchedRevision,
                limits.maxBufferedBytes() / 2);
        page.read();
        accept(page);
        return true;
    }

    @Nullable
    StoreRead nextCatchUp(long maxPageBytes, long budgetBytes) {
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
                nextUnsynced(stream),
                largeRevisions,
                ring,
                delayedStreams.sourceFor(stream),
                pageLimits,
                registry.dispatchedRevision,
                budget);
    }

    /// Delivers the result of a read to its stream, which must be open.
    void deliver(StoreRead read) throws IOException {
        switch (read) {
            case Transfer transfer -> accept(transfer);
            case CatchUp page -> {
                accept(page);
                closeGap(page);
            }
        }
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
                if (page.compactRevision() > group.nextRevision
                        && !delayedStreams.sourceFor(stream).retains(group.nextRevision)) {
                    registry.cancelWithResponse(watcher, Response.compacted(watcher.id, page.compactRevision()));
                } else if (group.needsTransfer && stream.canSendEvents()) {
                    stream.transfer = new Transfer(watcher, delayedStreams.sourceFor(stream), limits);
                } else if (events != null && group.nextRevision <= page.endRevision()) {
                    if (events.isEmpty()) {
                        registry.moveTo(watcher, page.endRevision() + 1);
                    } else {
                        send(watcher, events, page.endRevision());
                    }
                }
            }
        }
        stream.flush();
    }

    /// Sends as much of a page's events as the stream can take, and advances the watcher past that.
    private void send(Watcher watcher, Events events, long endRevision) {
        var unsent = events;
        for (var prefix = watcher.stream.sendablePrefix(unsent);
                !prefix.isEmpty();
                prefix = watcher.stream.sendablePrefix(unsent)) {
            boolean isLast = prefix.count() == unsent.count();
            long revision = isLast ? endRevision : prefix.lastRevision();
            watcher.send(prefix, revision, limits, counters);
            registry.moveTo(watcher, revision + 1);
            if (isLast) {
                return;
            }
            unsent = unsent.skip(prefix.count());
        }
    }

    /// Sends the part that a transfer has read. Once begun, a response is completed even if its watch is canceled.
    private void accept(Transfer transfer) {
        var watcher = transfer.watcher;
        long revision = transfer.revision;
        if (!isUnsyncedAt(watcher, revision) && transfer.sentBytes() == 0) {
            finishTransfer(transfer);
        } else if (transfer.isEvicted() && transfer.sentBytes() == 0) {
            finishTransfer(transfer); // the watcher starts again, unless the revision is compacted by now
        } else if (transfer.isEvicted()) {
            watcher.stream.sink.abort();
        } else if (transfer.compactRevision() > revision) {
            registry.cancelWithResponse(watcher, Response.compacted(watcher.id, transfer.compactRevision()));
            finishTransfer(transfer);
        } else if (transfer.isTooLarge()) {
            watcher.stream.sink.onRevisionTooLarge(revision);
            registry.cancelWithResponse(watcher, Response.canceledAtRevision(watcher.id, revision, REVISION_TOO_LARGE));
            finishTransfer(transfer);
        } else {
            sendPart(transfer);
            if (transfer.isComplete()) {
                finishTransfer(transfer);
                if (isUnsyncedAt(watcher, revision)) {
                    registry.moveTo(watcher, revision + 1);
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
        watcher.resumeRevision = transfer.revision;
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
        transfer.stream.flush();
    }

    /// Returns whether a watcher still needs the page. It may have been canceled while the page was being read.
    private static boolean isUnsyncedAt(Watcher watcher, long nextRevision) {
        return watcher.state == Watcher.State.UNSYNCED && watcher.nextRevision == nextRevision;
    }
}
