package dev.cetera.watch;

import dev.cetera.mvcc.Event;
import dev.cetera.mvcc.RevisionChanges;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The changes of one revision, from a list.
final class ListedChanges implements RevisionChanges {
    private final List<Event> events;
    private final KeyRange range;
    private final Function<KeyValue, @Nullable KeyValue> previousLookup;
    private final Runnable onClose;
    private long examinedCount;

    ListedChanges(
            List<Event> events,
            KeyRange range,
            Function<KeyValue, @Nullable KeyValue> previousLookup,
            Runnable onClose) {
        this.events = events;
        this.range = range;
        this.previousLookup = previousLookup;
        this.onClose = onClose;
    }

    @Override
    public long scan(long position, int maxSteps, Visitor visitor) throws IOException {
        for (long index = position; index < events.size(); index++, examinedCount++) {
            var event = events.get((int) index);
            if (index == position + maxSteps || (range.contains(event.kv().key()) && !visitor.visit(index, event))) {
                return index;
            }
        }
        return END;
    }

    @Override
    public long examinedCount() {
        return examinedCount;
    }

    @Override
    public @Nullable KeyValue previous(byte[] key) {
        return previousLookup.apply(
                KeyValue.deleteEvent(key, events.getFirst().kv().modRevision()));
    }

    @Override
    public int previousBytes(byte[] key) {
        var previous = previous(key);
        return previous == null ? 0 : previous.encoded().length;
    }

    @Override
    public void close() {
        onClose.run();
    }
}
