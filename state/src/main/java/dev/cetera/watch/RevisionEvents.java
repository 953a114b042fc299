package dev.cetera.watch;

import dev.cetera.mvcc.Event;
import dev.cetera.mvcc.RevisionChanges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Encodes the events that one revision has for one [WatcherGroup], part by part. It keeps only positions between
/// calls, so a client that does not read costs no memory here. Confined to one thread at a time.
final class RevisionEvents implements AutoCloseable {
    private final RevisionChanges changes;
    private final EventFilter filter;

    /// The position of the first change that [#next] has not examined.
    private long position;

    /// The position of the last event that [#next] has found, while it is withheld.
    private long withheld = RevisionChanges.END;

    /// The position of the first change that [#measure] has not examined.
    private long measuredPosition;

    private long measuredBytes;

    // The part that is being read
    private final List<EncodedEvent> part = new ArrayList<>();
    private long partBytes;
    private boolean partIsFull;

    RevisionEvents(RevisionChanges changes, EventFilter filter) {
        this.changes = changes;
        this.filter = filter;
    }

    /// Returns the next events: fewer than `maxBytes` unless there is only one, and possibly none. If there are any
    /// and [#isAtEnd] is false, at least one more follows, so the last fragment of a response is never empty.
    Events next(long maxBytes, int steps) throws IOException {
        partBytes = 0;
        partIsFull = false;
        if (withheld != RevisionChanges.END) {
            var _ = changes.scan(withheld, 1, (at, event) -> add(at, event, maxBytes));
        }
        position = changes.scan(position, steps, (at, event) -> add(at, event, maxBytes));
        if (isAtEnd() || partIsFull) {
            withheld = RevisionChanges.END;
        } else if (!part.isEmpty()) {
            part.removeLast();
        }
        var events = part.isEmpty() ? Events.NONE : new Events(part);
        part.clear();
        return events;
    }

    private boolean add(long at, Event event, long maxBytes) throws IOException {
        if (!filter.shows(event.type())) {
            return true;
        }
        var kv = event.kv();
        var encoded = EncodedEvent.of(event.type(), kv, hasPrevious(event) ? changes.previous(kv.key()) : null);
        partIsFull = !part.isEmpty() && partBytes + encoded.size() >= maxBytes;
        if (!partIsFull) {
            part.add(encoded);
            partBytes += encoded.size();
            withheld = at;
        }
        return !partIsFull;
    }

    private boolean hasPrevious(Event event) {
        return filter.previous() && !Change.createsKey(event.type(), event.kv());
    }

    boolean isAtEnd() {
        return position == RevisionChanges.END;
    }

    /// Adds more events to [#measuredBytes], without reading previous values. Returns whether all are included.
    boolean measure(int steps) throws IOException {
        measuredPosition = changes.scan(measuredPosition, steps, (_, event) -> {
            if (filter.shows(event.type())) {
                var kv = event.kv();
                int previousBytes = hasPrevious(event) ? changes.previousBytes(kv.key()) : 0;
                measuredBytes += EncodedEvent.size(event.type(), kv.encoded().length, previousBytes);
            }
            return true;
        });
        return measuredPosition == RevisionChanges.END;
    }

    long measuredBytes() {
        return measuredBytes;
    }

    /// See [RevisionChanges#examined].
    long examined() {
        return changes.examined();
    }

    @Override
    public void close() {
        changes.close();
    }
}
