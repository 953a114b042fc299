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
    private final Function<KeyValue, @Nullable KeyValue> before;
    private final Runnable onClose;
    private long examined;

    ListedChanges(List<Event> events, KeyRange range, Function<KeyValue, @Nullable KeyValue> before, Runnable onClose) {
        this.events = events;
        this.range = range;
        this.before = before;
        this.onClose = onClose;
    }

    @Override
    public long scan(long position, int steps, Visitor visitor) throws IOException {
        for (long at = position; at < events.size(); at++, examined++) {
            var event = events.get((int) at);
            if (at == position + steps || (range.contains(event.kv().key()) && !visitor.visit(at, event))) {
                return at;
            }
        }
        return END;
    }

    @Override
    public long examined() {
        return examined;
    }

    @Override
    public @Nullable KeyValue previous(byte[] key) {
        return before.apply(KeyValue.deleted(key, events.getFirst().kv().modRevision()));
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
