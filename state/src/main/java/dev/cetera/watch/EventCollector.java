package dev.cetera.watch;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Collects the events for one watch response. A revision is never split, and previous values add to its size, so the
/// events may exceed the memory limit; in that case none are kept. Confined to one thread.
final class EventCollector {
    /// The state of the collected events.
    enum Status {
        KEPT,
        /// Other watchers or earlier revisions used up the budget. The events can be retried separately.
        POSTPONED,
        /// A single revision exceeds the maximum response size.
        TOO_MUCH
    }

    private final List<EncodedEvent> events = new ArrayList<>();
    private Status status = Status.KEPT;
    private long firstRevision;
    private long lastRevision;
    private long bytes;
    /// The bytes reserved from the budget.
    private long reservedBytes;

    /// Adds a change in the encoding for the filter, as long as the total stays within the size limit and the
    /// budget.
    ///
    /// @return the bytes that the event uses in addition to the change itself
    long add(
            Change change, EventFilter eventFilter, HistorySource historySource, long maxBytes, EventBudget eventBudget)
            throws IOException {
        if (status != Status.KEPT) {
            return 0;
        }
        if (isEmpty()) {
            firstRevision = change.revision();
        }
        lastRevision = change.revision();
        var event = change.encoded(eventFilter, historySource);
        bytes += event.size();
        long unsharedBytes = eventFilter.previous() || event.size() < Events.SHARED_BYTES ? event.size() : 0;
        if (bytes > maxBytes) {
            drop(lastRevision == firstRevision ? Status.TOO_MUCH : Status.POSTPONED, eventBudget);
        } else if (eventBudget.tryReserve(unsharedBytes)) {
            reservedBytes += unsharedBytes;
            events.add(event);
        } else {
            drop(Status.POSTPONED, eventBudget);
        }
        return eventFilter.previous() ? event.size() : 0;
    }

    private void drop(Status newStatus, EventBudget eventBudget) {
        status = newStatus;
        events.clear();
        eventBudget.release(reservedBytes);
        reservedBytes = 0;
    }

    /// Returns whether nothing has been added.
    boolean isEmpty() {
        return bytes == 0;
    }

    Status status() {
        return status;
    }

    /// Returns the revision at which the events became too large, or [WatchStream#NO_REVISION] if they are kept.
    long tooLargeAt() {
        return status == Status.KEPT ? WatchStream.NO_REVISION : lastRevision;
    }

    /// Returns the collected events and resets the collector.
    Events take() {
        var all = events.isEmpty() ? Events.NONE : new Events(events);
        events.clear();
        status = Status.KEPT;
        bytes = 0;
        reservedBytes = 0;
        return all;
    }
}
