package dev.cetera.watch;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;

/// One client's stream and its watchers. A handle for its owner; confined to the hub's thread.
public final class WatchStream {
    /// No progress request is open.
    static final long NO_PROGRESS = Long.MAX_VALUE;

    static final long NOWHERE = Long.MAX_VALUE;

    private static final int MOST_ENDED = 1_000;

    final WatchSink outlet;
    final Map<Long, Watcher> watchers = new HashMap<>();
    final Set<Watcher> behind = new LinkedHashSet<>();
    /// How many of [#watchers] wait for a revision that is still to come.
    int waiting;
    /// Answers that wait for the transport; they go before any events. Bounded: the next request is taken only
    /// when it is empty, each watcher ends at most once, and how far they are is told only when it is empty.
    final Deque<Response> answers = new ArrayDeque<>();

    /// The last watches that the member has ended by itself and the client has not cancelled. As with etcd it may
    /// do so all the same, and wait for the answer.
    final SequencedSet<Long> ended = new LinkedHashSet<>();

    long nextId;

    long watcherBytes;
    /// A request is being answered; the next one is asked for when [#answers] is empty.
    boolean requestOpen;
    /// The revision that must have been dispatched before the open progress request is answered.
    long progressAt = NO_PROGRESS;
    long progressDueNanos;
    /// A page is being read for it.
    boolean reading;
    /// A revision with which the events for somebody became too long: it is read by itself. [#NOWHERE] when there
    /// is none.
    long tooLongAt = NOWHERE;
    /// There must be so much room before another page is read: with less, the last one was too long.
    long roomNeeded;
    /// Stands in the hub's line for a page.
    boolean inLine;
    boolean closed;

    WatchStream(WatchSink watchSink) {
        this.outlet = watchSink;
    }

    /// Returns the estimated heap usage of this stream's watchers.
    public long watcherBytes() {
        return watcherBytes;
    }

    /// The member ends one of its watches.
    ///
    /// @param last that it is told
    void end(Response last) {
        answers.add(last);
        ended.add(last.watchId());
        if (ended.size() > MOST_ENDED) {
            ended.removeFirst();
        }
    }

    /// It is behind no longer. What was too long for it may fit for the others.
    void leftBehind(Watcher watcher) {
        behind.remove(watcher);
        roomNeeded = 0;
        if (behind.isEmpty()) {
            tooLongAt = NOWHERE;
        }
    }

    /// The last revision that a page from here on may have.
    long endOfPage(long from) {
        return Math.max(from, tooLongAt - 1);
    }

    /// Whether events may be handed over now.
    boolean takesEvents() {
        return answers.isEmpty() && outlet.ready();
    }
}
