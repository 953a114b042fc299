package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Event;
import dev.cetera.mvcc.History;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RevisionChanges;
import dev.cetera.schema.KeyValue;
import dev.cetera.watch.HistorySource;
import dev.cetera.watch.KeyRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// A list-backed store history, with revision r at index r - 2. Guarded by its own lock.
final class WatchTestHistory implements HistorySource {
    private final List<Changes> all = new ArrayList<>();
    private final Map<String, KeyValue> current = new HashMap<>();
    private long compacted = -1;

    /// The results of [#changes] that have not been closed.
    final AtomicInteger openReads = new AtomicInteger();

    synchronized long revision() {
        return all.size() + 1L;
    }

    Changes put(String key, String value) {
        return apply(new Op(key, value));
    }

    Changes delete(String key) {
        return apply(new Op(key, null));
    }

    /// A null value deletes.
    record Op(String key, @Nullable String value) {}

    synchronized Changes apply(Op... ops) {
        long next = revision() + 1;
        var events = new ArrayList<Event>();
        for (var op : ops) {
            var key = bytes(op.key);
            var before = current.get(op.key);
            if (op.value == null) {
                current.remove(op.key);
                events.add(new Event(Event.Type.DELETE, KeyValue.deleted(key, next)));
            } else {
                long created = before == null ? next : before.createRevision();
                long version = before == null ? 1 : before.version() + 1;
                var kv = KeyValue.put(key, created, next, version, bytes(op.value), 0);
                current.put(op.key, kv);
                events.add(new Event(Event.Type.PUT, kv));
            }
        }
        var changes = new Changes(next, List.copyOf(events));
        all.add(changes);
        return changes;
    }

    synchronized void compact(long revision) {
        compacted = revision;
    }

    @Override
    public synchronized long compacted() {
        return compacted;
    }

    @Override
    public synchronized Outcome<History> history(long fromRevision, History.Limits limits) {
        if (fromRevision < compacted) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        int from = (int) Math.max(0, fromRevision - 2);
        int to = Math.min(all.size(), from + limits.revisions());
        return new Outcome.Done<>(new History(List.copyOf(all.subList(from, to)), to + 2L, revision()));
    }

    @Override
    public synchronized Outcome<RevisionChanges> changes(long revision, KeyRange range) {
        if (revision < compacted) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        openReads.incrementAndGet();
        return new Outcome.Done<>(new OpenRevision(all.get((int) revision - 2), range));
    }

    /// Scans without a limit on the steps.
    private final class OpenRevision implements RevisionChanges {
        private final Changes changes;
        private final KeyRange range;

        OpenRevision(Changes changes, KeyRange range) {
            this.changes = changes;
            this.range = range;
        }

        @Override
        public long scan(long position, int steps, Visitor visitor) throws IOException {
            for (long at = position; at < changes.events().size(); at++) {
                var event = changes.events().get((int) at);
                if (range.contains(event.kv().key()) && !visitor.visit(at, event)) {
                    return at;
                }
            }
            return END;
        }

        @Override
        public long examined() {
            return 0;
        }

        @Override
        public @Nullable KeyValue previous(byte[] key) {
            return before(KeyValue.deleted(key, changes.revision()));
        }

        @Override
        public int previousBytes(byte[] key) {
            var previous = previous(key);
            return previous == null ? 0 : previous.encoded().length;
        }

        @Override
        public void close() {
            openReads.decrementAndGet();
        }
    }

    /// Skips no revision, so that all history is read.
    @Override
    public long firstChange(KeyRange range, long fromRevision, int mostKeys) {
        return fromRevision;
    }

    @Override
    public synchronized @Nullable KeyValue before(KeyValue kv) {
        if (kv.modRevision() - 1 < compacted) {
            return null;
        }
        for (int i = (int) kv.modRevision() - 3; i >= 0; i--) {
            for (var event : all.get(i).events()) {
                if (java.util.Arrays.equals(event.kv().key(), kv.key())) {
                    return event.type() == Event.Type.PUT ? event.kv() : null;
                }
            }
        }
        return null;
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
