package dev.cetera.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// Delivers the committed entries for applying, in order. Evicted entries are fetched first, one batch at a time.
/// Confined to its [Raft].
final class ApplyQueue {
    private final Log log;
    private final Outbox outbox;
    private final long batchBytes;
    private boolean paused;

    /// The fetch of the next entries, until they are delivered.
    private @Nullable Fetch fetch;

    /// The result of `fetch`; empty until it arrives.
    private List<Entry> fetchedEntries = List.of();

    ApplyQueue(Log log, Outbox outbox, long batchBytes) {
        this.log = log;
        this.outbox = outbox;
        this.batchBytes = batchBytes;
    }

    void setPaused(boolean paused) {
        this.paused = paused;
    }

    /// Requests the next entries up to index `limit`, if they are evicted.
    void flush(long limit) {
        long end = Math.min(log.evicted(), limit);
        if (fetch == null && !paused && log.applying() < end) {
            long to = Math.min(end, log.applying() + Log.MAX_APPLY_BATCH);
            fetch = new Fetch(Fetch.FOR_APPLY, log.applying() + 1, to, batchBytes);
            outbox.addFetch(fetch);
        }
    }

    boolean isAwaiting(Fetch request) {
        return request.equals(fetch);
    }

    void onFetched(List<Entry> entries) {
        fetchedEntries = entries;
    }

    /// Abandons the fetch, because a snapshot has replaced the log.
    void reset() {
        fetch = null;
        fetchedEntries = List.of();
    }

    /// Returns whether [#next] would return entries.
    boolean hasNext(long limit) {
        if (paused || limit <= log.applying()) {
            return false;
        }
        return log.applying() >= log.evicted()
                || (!fetchedEntries.isEmpty() && fetchedEntries.getLast().index() <= limit);
    }

    /// Returns the next batch, which ends at or before index `limit`.
    List<Entry> next(long limit) {
        if (!hasNext(limit)) {
            return List.of();
        }
        if (fetchedEntries.isEmpty()) {
            return log.nextCommittedEntries(limit, batchBytes);
        }
        var batch = fetchedEntries;
        reset();
        log.markDelivered(batch);
        return batch;
    }
}
