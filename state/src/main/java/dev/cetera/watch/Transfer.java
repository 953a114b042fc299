package dev.cetera.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RevisionChanges;
import dev.cetera.scan.ScanAbortedException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Sends one large revision to one watcher, while it is read from the store. Each [#read] yields at most one part. With
/// `fragment`, each part is a response of its own. Otherwise the first reads compute the size of the single response,
/// which gRPC sends ahead of a message.
///
/// From the first read until [#close], it holds the store's contents, so a compaction cannot truncate the revision.
/// Confined to one thread at a time, except that the hub may close it during a read.
///
/// The next part is read when the client has taken the previous one, and streams take turns after each part. Nothing
/// else is sent on the stream meanwhile: the parts are one message, or fragments, which Go's client joins without
/// regard to their watch.
///
/// If the response would be too large for gRPC, a watch without `fragment` ends with the next revision as its
/// `compact_revision`, because Go's client reports no other cancellation as an error. The member logs that, and counts
/// it as a refusal of the budget `events`.
final class Transfer extends StoreRead {
    final Watcher watcher;
    final long revision;

    private final HistorySource historySource;
    private final WatchLimits limits;
    private final long maxResponseBytes;

    private @Nullable RevisionEvents events;
    private boolean measured;
    private long sentBytes;

    // Results of read()
    private Events part = Events.NONE;
    private long compactRevision;
    private boolean evicted;

    @GuardedBy("this")
    private boolean reading;

    @GuardedBy("this")
    private boolean closed;

    Transfer(Watcher watcher, HistorySource historySource, WatchLimits limits) {
        super(watcher.stream);
        this.watcher = watcher;
        this.revision = watcher.nextRevision;
        this.historySource = historySource;
        this.limits = limits;
        this.maxResponseBytes = watcher.stream.sink.maxEventBytes();
        this.measured = watcher.fragment;
    }

    @Override
    public void read() throws IOException {
        synchronized (this) {
            if (closed) {
                return;
            }
            reading = true;
        }
        try {
            readPart();
        } catch (ScanAbortedException _) {
            evicted = true;
        } finally {
            synchronized (this) {
                reading = false;
                if (closed) {
                    close();
                }
            }
        }
    }

    private void readPart() throws IOException {
        if (events == null) {
            var group = watcher.watcherGroup;
            if (!(historySource.changes(revision, group.range())
                    instanceof Outcome.Success<RevisionChanges>(var changes))) {
                compactRevision = historySource.compactRevision();
                return;
            }
            events = new RevisionEvents(changes, group.filter());
        }
        if (measured) {
            part = events.next(limits.partBytes(), limits.scanSteps());
        } else {
            measured = events.measure(limits.scanSteps());
        }
    }

    /// Returns the compact revision if a compaction prevented the first read, otherwise 0.
    long compactRevision() {
        return compactRevision;
    }

    /// Returns whether the store has evicted this reader, so that no further part can be read.
    boolean isEvicted() {
        return evicted;
    }

    /// Returns whether the events exceed what the stream can send as one message.
    boolean isTooLarge() {
        return responseBytes() > maxResponseBytes;
    }

    /// Returns the size of all events, for a watcher without `fragment`.
    long responseBytes() {
        return events == null ? 0 : events.measuredBytes();
    }

    /// Returns the size of the parts that have been taken.
    long sentBytes() {
        return sentBytes;
    }

    /// Returns the events of the last read, which may be none.
    Events takePart() {
        var result = part;
        part = Events.NONE;
        sentBytes += result.size();
        return result;
    }

    /// Returns whether all parts have been taken.
    boolean isComplete() {
        return watcher.fragment ? events != null && events.isAtEnd() : measured && sentBytes == responseBytes();
    }

    /// Releases the store, or leaves that to the read in progress. Idempotent.
    synchronized void close() {
        closed = true;
        if (!reading && events != null) {
            events.close();
            events = null;
        }
    }
}
