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
    private static final String TOO_MUCH = "etcdserver: the events of one revision are too large to be sent at once";
    private static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";

    private final EventRing ring;
    private final HistorySource historySource;
    private final WatchLimits limits;
    private final WatchCounters counters;

    /// All changes up to this revision have been handed to every watcher in step. Never above the ring's
    /// newest.
    private long dispatched;

    private final Map<WatcherGroup.Key, WatcherGroup> interests = new HashMap<>();
    private final KeyMatcher<WatcherGroup> matcher = new KeyMatcher<>();
    /// Watchers by the revision they wait for; all keys are above dispatched + 1.
    private final TreeMap<Long, Set<Watcher>> waiting = new TreeMap<>();
    /// Every open stream, the one whose progress notifications are due first in front.
    private final LinkedHashSet<WatchStream> streams = new LinkedHashSet<>();
    /// Streams in line for a page, one page each in turn.
    private final Deque<WatchStream> line = new ArrayDeque<>();
    /// Streams with an open progress request.
    private final Set<WatchStream> asking = new LinkedHashSet<>();
    /// Interests with events in the round at hand.
    private final List<WatcherGroup> touched = new ArrayList<>();
    private final EventBudget eventBudget = new EventBudget(0);
    /// Streams that need a page for what was too long for that round.
    private final Set<WatchStream> postponed = new LinkedHashSet<>();

    public WatchHub(EventRing ring, HistorySource historySource, WatchLimits limits, WatchCounters counters) {
        this.ring = ring;
        this.historySource = historySource;
        this.limits = limits;
        this.counters = counters;
        this.dispatched = ring.newest();
    }

    // ---- requests of a stream ----

    public WatchStream open(WatchSink watchSink, long nowNanos) {
        var stream = new WatchStream(watchSink);
        stream.progressDueNanos = nowNanos + limits.progressIntervalNanos();
        streams.add(stream);
        counters.streams.increment();
        stream.requestOpen = true;
        flush(stream);
        return stream;
    }

    /// Starts a watch, or refuses it. Either is answered before any of its events.
    public void create(WatchStream stream, WatchSpec spec) throws IOException {
        if (stream.closed) {
            return;
        }
        stream.requestOpen = true;
        long revision = ring.newest();
        if (spec.range().isEmpty()) {
            stream.answers.add(Response.refused(revision, ""));
        } else if (isTaken(stream, spec.watchId())) {
            stream.answers.add(Response.refused(revision, DUPLICATE_ID));
        } else {
            start(stream, spec, spec.watchId() == 0 ? freeId(stream) : spec.watchId(), revision);
        }
        flush(stream);
        feed(stream);
    }

    /// Refuses to start a watch, with the reason given.
    public void refuse(WatchStream stream, String reason) {
        if (stream.closed) {
            return;
        }
        stream.requestOpen = true;
        stream.answers.add(Response.refused(ring.newest(), reason));
        flush(stream);
    }

    /// Ends a watch. An unknown id has no answer; that of a watch which had ended by itself has one, once.
    public void cancel(WatchStream stream, long watchId) {
        if (stream.closed) {
            return;
        }
        stream.requestOpen = true;
        boolean hadEnded = stream.ended.remove(watchId);
        var watcher = stream.watchers.remove(watchId);
        if (watcher != null) {
            detach(watcher);
            stream.answers.add(Response.canceled(watchId, ring.newest()));
        } else if (hadEnded) {
            stream.answers.add(Response.canceled(watchId, ring.newest()));
        }
        flush(stream);
        answerProgress(stream);
    }

    /// Ends those watches of a stream that it may not have any more, with the reason given.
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
        answerProgress(stream);
    }

    private void end(Watcher watcher, String reason) {
        watcher.stream.watchers.remove(watcher.id);
        detach(watcher);
        watcher.stream.end(Response.revoked(watcher.id, ring.newest(), reason));
    }

    /// Asks for the revision up to which all watchers of the stream have been given everything. It is answered
    /// when that has reached what is the current revision now; a second request before that shares the answer.
    /// Whoever waits for a later revision has no part in it: then each of the others is answered by itself.
    public void progress(WatchStream stream) {
        if (stream.closed) {
            return;
        }
        stream.requestOpen = true;
        stream.progressAt = ring.newest();
        asking.add(stream);
        flush(stream);
        answerProgress(stream);
    }

    /// Passes over a request that asks for nothing known.
    public void ignore(WatchStream stream) {
        if (!stream.closed) {
            stream.requestOpen = true;
            flush(stream);
        }
    }

    /// The transport has room again.
    public void ready(WatchStream stream) throws IOException {
        if (!stream.closed) {
            flush(stream);
            feed(stream);
        }
    }

    /// The stream is gone. Idempotent.
    public void close(WatchStream stream) {
        if (stream.closed) {
            return;
        }
        stream.closed = true;
        stream.watchers.values().forEach(this::detach);
        stream.watchers.clear();
        stream.answers.clear();
        streams.remove(stream);
        asking.remove(stream);
        counters.streams.decrement();
    }

    /// The streams that are open now.
    public List<WatchStream> streams() {
        return List.copyOf(streams);
    }

    private static boolean isTaken(WatchStream stream, long wanted) {
        return wanted != 0 && stream.watchers.containsKey(wanted);
    }

    private static long freeId(WatchStream stream) {
        while (stream.watchers.containsKey(stream.nextId)) {
            stream.nextId++;
        }
        return stream.nextId++;
    }

    private void start(WatchStream stream, WatchSpec spec, long id, long revision) {
        stream.answers.add(Response.created(id, revision));
        long from = spec.startRevision() == 0 ? revision + 1 : spec.startRevision();
        long compacted = historySource.compacted();
        if (compacted > 0 && from < compacted) {
            stream.end(Response.compacted(id, compacted));
            return;
        }
        var key = new WatcherGroup.Key(spec.range(), spec.view());
        var interest = interests.computeIfAbsent(key, _ -> {
            var made = new WatcherGroup(key);
            matcher.add(key.range(), made);
            return made;
        });
        interest.users++;
        var watcher = new Watcher(stream, id, interest, spec);
        stream.watchers.put(id, watcher);
        counters.watchers.increment();
        account(stream, spec.heapBytes());
        place(watcher, Math.max(1, from));
    }

    private void account(WatchStream stream, long bytes) {
        stream.watcherBytes += bytes;
        counters.watcherBytes.add(bytes);
    }

    // ---- where watchers stand ----

    /// Gives a watcher that stands nowhere the place that its next revision calls for.
    private void place(Watcher watcher, long next) {
        watcher.next = next;
        if (next <= dispatched) {
            watcher.place = Watcher.Source.BEHIND;
            watcher.stream.behind.add(watcher);
            counters.slowWatchers.increment();
        } else if (next == dispatched + 1) {
            watcher.place = Watcher.Source.IN_STEP;
            watcher.interest.join(watcher);
        } else {
            watcher.place = Watcher.Source.WAITING;
            watcher.stream.waiting++;
            waiting.computeIfAbsent(next, _ -> new LinkedHashSet<>()).add(watcher);
        }
    }

    private void displace(Watcher watcher) {
        switch (watcher.place) {
            case IN_STEP -> watcher.interest.leave(watcher);
            case WAITING -> {
                waiting.computeIfPresent(watcher.next, (_, those) -> {
                    those.remove(watcher);
                    return those.isEmpty() ? null : those;
                });
                watcher.stream.waiting--;
            }
            case BEHIND -> {
                watcher.stream.leftBehind(watcher);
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

    /// Takes a watcher out for good; the caller removes it from its stream.
    private void detach(Watcher watcher) {
        displace(watcher);
        counters.watchers.decrement();
        account(watcher.stream, -watcher.spec.heapBytes());
        var interest = watcher.interest;
        if (--interest.users == 0) {
            interests.remove(interest.key);
            matcher.remove(interest.range(), interest);
        }
    }

    // ---- in step ----

    /// Hands the next revisions of the ring to the watchers in step: one revision when the hub keeps up,
    /// several in one response when it lags.
    ///
    /// @param newest as [#newest] was a moment ago
    /// @param room   as of [#nextCatchUp]
    /// @return whether anything was done, so that there may be more
    public boolean dispatch(long newest, long room) throws IOException {
        if (newest == dispatched) {
            return false;
        }
        eventBudget.renew(Math.min(room, limits.mostBytes()));
        long from = dispatched + 1;
        long last = Math.min(newest, dispatched + limits.pageRevisions());
        if (!waiting.isEmpty()) {
            last = Math.min(last, waiting.firstKey() - 1); // those who wait for a revision must be in step before it
        }
        long bytes = 0;
        long end = dispatched;
        while (end < last && bytes < limits.pageBytes()) {
            var batch = ring.get(end + 1);
            if (batch == null) {
                break;
            }
            bytes += batch.weight() + gather(batch);
            end++;
        }
        if (end < from) {
            fallBehind(newest);
        } else {
            dispatched = end;
            deliver(from);
            awaken();
            for (var stream : postponed) {
                feed(stream);
            }
            postponed.clear();
        }
        List.copyOf(asking).forEach(this::answerProgress);
        return true;
    }

    /// @return bytes that are held beside the changes themselves
    private long gather(Batch batch) throws IOException {
        long more = 0;
        for (var change : batch.changes()) {
            var takers = new ArrayList<WatcherGroup>(2);
            matcher.match(change.key(), takers::add);
            for (var interest : takers) {
                if (interest.inStepCount() > 0 && interest.view().shows(change.type())) {
                    if (interest.gathered.isEmpty()) {
                        touched.add(interest);
                    }
                    more += interest.gathered.add(
                            change, interest.view(), historySource, limits.mostBytes(), eventBudget);
                }
            }
        }
        return more;
    }

    private void deliver(long from) {
        for (var interest : touched) {
            var status = interest.gathered.fate();
            long tooLongAt = interest.gathered.tooLongAt();
            var events = interest.gathered.take();
            // Backwards, because one that leaves is replaced by the last, which has had its turn.
            for (int i = interest.inStepCount() - 1; i >= 0; i--) {
                var watcher = interest.inStep(i);
                if (status == EventCollector.Status.TOO_MUCH) {
                    end(watcher, TOO_MUCH);
                    flush(watcher.stream);
                } else if (status == EventCollector.Status.POSTPONED) {
                    move(watcher, from);
                    watcher.stream.tooLongAt = Math.min(watcher.stream.tooLongAt, tooLongAt);
                    postponed.add(watcher.stream);
                } else if (watcher.stream.takesEvents()) {
                    send(watcher, events, dispatched);
                } else {
                    move(watcher, from);
                }
            }
        }
        touched.clear();
    }

    /// Puts those in step whose revision comes next.
    private void awaken() {
        while (!waiting.isEmpty() && waiting.firstKey() <= dispatched + 1) {
            for (var watcher : List.copyOf(waiting.firstEntry().getValue())) {
                move(watcher, watcher.next);
            }
        }
    }

    /// The ring no longer holds what comes next: everybody reads past instead.
    private void fallBehind(long newest) throws IOException {
        long next = dispatched + 1;
        dispatched = newest;
        for (var interest : interests.values()) {
            for (int i = interest.inStepCount() - 1; i >= 0; i--) {
                move(interest.inStep(i), next);
            }
        }
        awaken();
        for (var stream : streams) {
            feed(stream);
        }
    }

    // ---- behind ----

    /// Brings the watchers of a stream nearer: a short gap at once, a long one by getting in line for a page.
    private void feed(WatchStream stream) throws IOException {
        while (!stream.reading && !stream.behind.isEmpty() && stream.takesEvents()) {
            long earliest = Long.MAX_VALUE;
            for (var watcher : stream.behind) {
                earliest = Math.min(earliest, watcher.next);
            }
            boolean isShort = dispatched - earliest < limits.inlineRevisions() && ring.get(earliest) != null;
            if (isShort && stream.tooLongAt == WatchStream.NOWHERE) {
                long room = Math.min(limits.pageBytes(), limits.mostBytes());
                var page = new CatchUp(stream, ring, historySource, limits, dispatched, room);
                page.read();
                accept(page);
            } else {
                if (!stream.inLine) {
                    stream.inLine = true;
                    line.add(stream);
                }
                return;
            }
        }
        answerProgress(stream);
    }

    /// The next page to read for someone, or null. At most one page of a stream is out at a time; the caller
    /// bounds how many are out in all.
    ///
    /// @param bytes as [WatchLimits#pageBytes], when less is to be read at once than usually
    /// @param room  as [WatchLimits#mostBytes], but for all that [EventBudget] counts
    public @Nullable CatchUp nextCatchUp(long bytes, long room) {
        for (int i = line.size(); i > 0; i--) {
            var stream = line.remove();
            if (!stream.closed && room < stream.roomNeeded) {
                line.add(stream);
                continue;
            }
            stream.inLine = false;
            if (!stream.closed && !stream.reading && !stream.behind.isEmpty() && stream.takesEvents()) {
                stream.reading = true;
                var less = limits.withPageBytes(Math.min(bytes, limits.pageBytes()));
                return new CatchUp(stream, ring, historySource, less, dispatched, Math.min(room, limits.mostBytes()));
            }
        }
        return null;
    }

    /// Takes back a page of [#nextCatchUp] that has been read.
    public void caughtUp(CatchUp page) throws IOException {
        var stream = page.stream();
        stream.reading = false;
        if (!stream.closed) {
            accept(page);
            feed(stream);
        }
    }

    private void accept(CatchUp page) {
        var stream = page.stream();
        long tooLongAt = tooLongAt(page);
        if (tooLongAt != WatchStream.NOWHERE || page.end() >= stream.tooLongAt) {
            stream.tooLongAt = tooLongAt;
        }
        // With all the room that there can be, the page has served somebody.
        boolean mayHelp = tooLongAt != WatchStream.NOWHERE && page.room() < limits.mostBytes();
        stream.roomNeeded = mayHelp ? Math.min(2 * page.room(), limits.mostBytes()) : 0;
        for (var group : page.groups()) {
            if (page.compacted() > group.next) {
                group.watchers.forEach(watcher -> endCompacted(watcher, group.next, page.compacted()));
            } else if (group.fate() == EventCollector.Status.TOO_MUCH) {
                group.watchers.stream()
                        .filter(watcher -> stillAt(watcher, group.next))
                        .forEach(watcher -> end(watcher, TOO_MUCH));
            } else if (group.fate() == EventCollector.Status.KEPT && group.next <= page.end()) {
                for (var watcher : group.watchers) {
                    if (!stillAt(watcher, group.next)) {
                        continue;
                    }
                    if (group.events().isEmpty()) {
                        move(watcher, page.end() + 1);
                    } else if (stream.takesEvents()) {
                        send(watcher, group.events(), page.end());
                        move(watcher, page.end() + 1);
                    }
                }
            }
        }
        flush(stream);
    }

    /// The first revision that was too long for somebody who still wants it.
    private static long tooLongAt(CatchUp page) {
        long first = WatchStream.NOWHERE;
        for (var group : page.groups()) {
            if (group.fate() == EventCollector.Status.POSTPONED
                    && group.watchers.stream().anyMatch(watcher -> stillAt(watcher, group.next))) {
                first = Math.min(first, group.tooLongAt());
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

    /// A page may come back late: the watcher may have been cancelled since.
    private static boolean stillAt(Watcher watcher, long next) {
        return watcher.place == Watcher.Source.BEHIND && watcher.next == next;
    }

    // ---- handing over ----

    private void send(Watcher watcher, Events events, long revision) {
        watcher.quiet = false;
        counters.events.add(events.count());
        var watchSink = watcher.stream.outlet;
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
        while (!stream.answers.isEmpty() && stream.outlet.ready()) {
            stream.outlet.send(stream.answers.remove());
        }
        if (stream.answers.isEmpty() && stream.requestOpen) {
            stream.requestOpen = false;
            stream.outlet.nextRequest();
        }
    }

    // ---- progress ----

    /// One that waits for the future is not told: its client would take up again from too early a revision.
    private void answerProgress(WatchStream stream) {
        boolean isDue = dispatched >= stream.progressAt && stream.behind.isEmpty() && stream.takesEvents();
        boolean allWait = stream.waiting > 0 && stream.waiting == stream.watchers.size();
        if (!isDue || allWait) {
            return;
        }
        stream.progressAt = WatchStream.NO_PROGRESS;
        asking.remove(stream);
        if (stream.waiting == 0) {
            stream.outlet.send(Response.progress(Response.NO_WATCH, dispatched));
            return;
        }
        for (var watcher : stream.watchers.values()) {
            if (watcher.place == Watcher.Source.IN_STEP) {
                stream.answers.add(Response.progress(watcher.id, dispatched));
            }
        }
        flush(stream);
    }

    /// Tells watchers that asked for it, and have been quiet for a whole interval, how far they are; none that
    /// waits for the future, as above.
    public void tick(long nowNanos) {
        while (!streams.isEmpty() && nowNanos - streams.getFirst().progressDueNanos >= 0) {
            var stream = streams.removeFirst();
            stream.progressDueNanos = nowNanos + limits.progressIntervalNanos();
            streams.add(stream);
            for (var watcher : stream.watchers.values()) {
                if (watcher.spec.progressNotify()
                        && watcher.quiet
                        && watcher.place == Watcher.Source.IN_STEP
                        && stream.takesEvents()) {
                    stream.outlet.send(Response.progress(watcher.id, dispatched));
                }
                watcher.quiet = true;
            }
        }
    }

    // ---- for the loop around it ----

    /// Highest revision that there is to be handed out.
    public long newest() {
        return ring.newest();
    }

    /// Highest revision handed to all watchers in step.
    public long dispatched() {
        return dispatched;
    }

    /// The first revision of the ring that may still be asked for; 0 while anybody is behind.
    public long needed() {
        return counters.slowWatchers() > 0 ? 0 : dispatched + 1;
    }

    /// With how many ranges each change is compared. Watchers who are to be sent the same share one, so there are
    /// never more of them than watchers.
    public int ranges() {
        return matcher.size();
    }

    /// How many streams are still to be told how far they are. Each of them is looked at with every revision; there
    /// are never more than are open.
    public int asking() {
        return asking.size();
    }

    /// Whether anybody is to be told of what is dispatched.
    public boolean isWatched() {
        return !interests.isEmpty() || !asking.isEmpty();
    }
}
