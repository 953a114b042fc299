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
    private final List<Changes> revisions = new ArrayList<>();
    private final Map<String, KeyValue> currentKvs = new HashMap<>();
    private long compactRevision = -1;

    /// The results of [#changes] that have not been closed.
    final AtomicInteger openReads = new AtomicInteger();

    synchronized long revision() {
        return revisions.size() + 1L;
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
        long nextRevision = revision() + 1;
        var events = new ArrayList<Event>();
        for (var op : ops) {
            var key = bytes(op.key);
            var previous = currentKvs.get(op.key);
            if (op.value == null) {
                currentKvs.remove(op.key);
                events.add(new Event(Event.Type.DELETE, KeyValue.deleteEvent(key, nextRevision)));
            } else {
                long createRevision = previous == null ? nextRevision : previous.createRevision();
                long version = previous == null ? 1 : previous.version() + 1;
                var kv = KeyValue.put(key, createRevision, nextRevision, version, bytes(op.value), 0);
                currentKvs.put(op.key, kv);
                events.add(new Event(Event.Type.PUT, kv));
            }
        }
        var changes = new Changes(nextRevision, List.copyOf(events));
        revisions.add(changes);
        return changes;
    }

    synchronized void compact(long revision) {
        compactRevision = revision;
    }

    @Override
    public synchronized long compactRevision() {
        return compactRevision;
    }

    @Override
    public synchronized Outcome<History> history(long fromRevision, History.Limits limits) {
        if (fromRevision < compactRevision) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        int from = (int) Math.max(0, fromRevision - 2);
        int to = Math.min(revisions.size(), from + limits.maxRevisions());
        return new Outcome.Success<>(new History(List.copyOf(revisions.subList(from, to)), to + 2L, revision()));
    }

    @Override
    public synchronized Outcome<RevisionChanges> changes(long revision, KeyRange range) {
        if (revision < compactRevision) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        openReads.incrementAndGet();
        return new Outcome.Success<>(new OpenRevision(revisions.get((int) revision - 2), range));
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
            for (long index = position; index < changes.events().size(); index++) {
                var event = changes.events().get((int) index);
                if (range.contains(event.kv().key()) && !visitor.visit(index, event)) {
                    return index;
                }
            }
            return END;
        }

        @Override
        public long examinedCount() {
            return 0;
        }

        @Override
        public @Nullable KeyValue previous(byte[] key) {
            return previousKv(KeyValue.deleteEvent(key, changes.revision()));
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
    public long firstChange(KeyRange range, long fromRevision, int maxKeys) {
        return fromRevision;
    }

    @Override
    public synchronized @Nullable KeyValue previousKv(KeyValue kv) {
        if (kv.modRevision() - 1 < compactRevision) {
            return null;
        }
        for (int i = (int) kv.modRevision() - 3; i >= 0; i--) {
            for (var event : revisions.get(i).events()) {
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
