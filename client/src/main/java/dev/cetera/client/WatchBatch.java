package dev.cetera.client;

import java.util.List;

/// Watch events in revision order. The events of one revision are never split across batches. A batch without events is
/// a progress notification: all events up to the header's revision have been delivered.
public record WatchBatch(Header header, List<WatchEvent> events) {
    public WatchBatch {
        events = List.copyOf(events);
    }

    /// Returns whether this batch is a progress notification, which has no events.
    public boolean isProgress() {
        return events.isEmpty();
    }
}
