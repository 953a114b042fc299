package dev.cetera.watch;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Collects the events for one watch response. A revision is never split, and previous values add to its size, so the
/// events may exceed the budget; in that case none are kept. Confined to one thread.
final class EventCollector {
    private final List<EncodedEvent> events = new ArrayList<>();
    private long overflowRevision = WatchStream.NO_REVISION;

    /// Adds a change in the encoding for the filter, as long as the budget lasts. Dropped events do not return their
    /// bytes, so the budget also bounds how much is read from the store.
    ///
    /// @return the bytes that the event uses in addition to the change itself
    long add(Change change, EventFilter eventFilter, HistorySource historySource, EventBudget eventBudget)
            throws IOException {
        if (overflowRevision != WatchStream.NO_REVISION) {
            return 0;
        }
        var event = change.encoded(eventFilter, historySource);
        long unsharedBytes = eventFilter.prevKv() || event.size() < Events.SHARED_BYTES ? event.size() : 0;
        if (eventBudget.tryReserve(unsharedBytes)) {
            events.add(event);
        } else {
            overflowRevision = change.revision();
            events.clear();
        }
        return eventFilter.prevKv() ? event.size() : 0;
    }

    /// Returns the revision at which the events became too large, or [WatchStream#NO_REVISION] if they are kept.
    long overflowRevision() {
        return overflowRevision;
    }

    Events events() {
        return events.isEmpty() ? Events.NONE : new Events(events);
    }
}
