package dev.cetera.watch;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// The streams that are behind because of a revision's size and not because of their clients. The store retains the
/// history that they need, so that no compaction cancels their watchers. It also retains what is not dispatched yet,
/// because a compaction can follow a large revision before the hub has seen either.
///
/// A stream stays here until it has caught up, or its client turns out to be slow. Confined to the hub's thread.
final class DelayedStreams {
    /// How long a client may read nothing.
    static final long MAX_STALL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// How long a stream may wait for its client in total.
    private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(10);

    /// The most that one tick counts, because a pause of this process is not the client's delay.
    private static final long MAX_TICK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final class Wait {
        long stalledNanos;
        long totalNanos;
    }

    private final Map<WatchStream, Wait> streams = new LinkedHashMap<>();
    private final HistorySource historySource;
    private long firstRetainedRevision = WatchStream.NO_REVISION;
    private long lastTickNanos;

    DelayedStreams(HistorySource historySource) {
        this.historySource = historySource;
    }

    void add(WatchStream stream) {
        streams.computeIfAbsent(stream, _ -> new Wait());
    }

    /// Records that a stream's client has read.
    void onWritable(WatchStream stream) {
        var wait = streams.get(stream);
        if (wait != null) {
            wait.stalledNanos = 0;
        }
    }

    /// Returns the source from which a stream catches up.
    HistorySource sourceFor(WatchStream stream) {
        return streams.containsKey(stream) ? historySource.withRetained() : historySource;
    }

    /// Retains at least the revisions from this one on, until the next tick.
    void retainFrom(long revision) {
        if (revision < firstRetainedRevision) {
            firstRetainedRevision = revision;
            historySource.retainFrom(revision);
        }
    }

    /// Drops the streams that have caught up or are slow, and releases the history that the others do not need.
    ///
    /// @param nextRevision the next revision of the synced watchers, or [WatchStream#NO_REVISION] without watchers
    void tick(long nowNanos, long nextRevision) {
        long elapsedNanos = Math.clamp(nowNanos - lastTickNanos, 0, MAX_TICK_NANOS);
        lastTickNanos = nowNanos;
        streams.entrySet().removeIf(entry -> !staysDelayed(entry.getKey(), entry.getValue(), elapsedNanos));
        firstRetainedRevision = nextRevision;
        for (var stream : streams.keySet()) {
            for (var watcher = stream.unsynced.first(); watcher != null; watcher = watcher.nextInList) {
                firstRetainedRevision = Math.min(firstRetainedRevision, watcher.nextRevision);
            }
        }
        historySource.retainFrom(firstRetainedRevision);
    }

    private static boolean staysDelayed(WatchStream stream, Wait wait, long elapsedNanos) {
        if (stream.closed) {
            return false;
        }
        if (stream.sink.isReady()) {
            wait.stalledNanos = 0;
            return !stream.unsynced.isEmpty();
        }
        wait.stalledNanos += elapsedNanos;
        wait.totalNanos += elapsedNanos;
        return wait.stalledNanos <= MAX_STALL_NANOS && wait.totalNanos <= MAX_WAIT_NANOS;
    }
}
