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
    private long withheldPosition = RevisionChanges.END;

    /// The position of the first change that [#measure] has not examined.
    private long measuredPosition;

    private long measuredBytes;

    // The part that is being read
    private final List<EncodedEvent> part = new ArrayList<>();
    private long partBytes;
    private boolean isPartFull;

    RevisionEvents(RevisionChanges changes, EventFilter filter) {
        this.changes = changes;
        this.filter = filter;
    }

    /// Returns the next events: fewer than `maxBytes` unless there is only one, and possibly none. If there are any
    /// and [#isAtEnd] is false, at least one more follows, so the last fragment of a response is never empty.
    Events next(long maxBytes, int maxSteps) throws IOException {
        partBytes = 0;
        isPartFull = false;
        if (withheldPosition != RevisionChanges.END) {
            var _ = changes.scan(withheldPosition, 1, (eventPosition, event) -> add(eventPosition, event, maxBytes));
        }
        position = changes.scan(position, maxSteps, (eventPosition, event) -> add(eventPosition, event, maxBytes));
        if (isAtEnd() || isPartFull) {
            withheldPosition = RevisionChanges.END;
        } else if (!part.isEmpty()) {
            part.removeLast();
        }
        var events = part.isEmpty() ? Events.NONE : new Events(part);
        part.clear();
        return events;
    }

    private boolean add(long eventPosition, Event event, long maxBytes) throws IOException {
        if (!filter.accepts(event.type())) {
            return true;
        }
        var kv = event.kv();
        var encoded = EncodedEvent.of(event.type(), kv, hasPrevious(event) ? changes.previous(kv.key()) : null);
        isPartFull = !part.isEmpty() && partBytes + encoded.size() >= maxBytes;
        if (!isPartFull) {
            part.add(encoded);
            partBytes += encoded.size();
            withheldPosition = eventPosition;
        }
        return !isPartFull;
    }

    private boolean hasPrevious(Event event) {
        return filter.prevKv() && !Change.createsKey(event.type(), event.kv());
    }

    boolean isAtEnd() {
        return position == RevisionChanges.END;
    }

    /// Adds more events to [#measuredBytes], without reading previous values. Returns whether all are included.
    boolean measure(int maxSteps) throws IOException {
        measuredPosition = changes.scan(measuredPosition, maxSteps, (_, event) -> {
            if (filter.accepts(event.type())) {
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

    /// See [RevisionChanges#examinedCount].
    long examinedCount() {
        return changes.examinedCount();
    }

    @Override
    public void close() {
        changes.close();
    }
}
