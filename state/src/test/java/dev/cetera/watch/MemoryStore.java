package dev.cetera.watch;

import dev.cetera.api.Refusal;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Event;
import dev.cetera.mvcc.History;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RevisionChanges;
import dev.cetera.schema.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A reference store that keeps its complete history in memory. Guarded by its own lock.
final class MemoryStore implements HistorySource {
    private static final byte[] NONE = {};

    /// All changes, never compacted.
    private final TreeMap<Long, Changes> fullHistory = new TreeMap<>();
    /// The changes that compactions have retained.
    private final TreeMap<Long, Changes> retainedHistory = new TreeMap<>();

    private final Map<String, KeyValue> liveKeys = new LinkedHashMap<>();
    private long revision = 1;
    private long compactRevision = -1;

    /// The results of [#changes] that have not been closed.
    int openReads;

    synchronized long revision() {
        return revision;
    }

    /// Applies one transaction, in which a null value deletes a key. Returns null if nothing changed.
    synchronized @Nullable Changes apply(Map<String, @Nullable String> ops) {
        long nextRevision = revision + 1;
        var events = new ArrayList<Event>();
        ops.forEach((key, value) -> {
            var previous = liveKeys.get(key);
            var keyBytes = bytes(key);
            if (value != null) {
                long createRevision = previous == null ? nextRevision : previous.createRevision();
                long version = previous == null ? 1 : previous.version() + 1;
                var kv = KeyValue.put(keyBytes, createRevision, nextRevision, version, bytes(value), 0);
                liveKeys.put(key, kv);
                events.add(new Event(Event.Type.PUT, kv));
            } else if (previous != null) {
                liveKeys.remove(key);
                events.add(new Event(Event.Type.DELETE, KeyValue.deleteEvent(keyBytes, nextRevision)));
            }
        });
        if (events.isEmpty()) {
            return null;
        }
        revision = nextRevision;
        var changes = new Changes(nextRevision, List.copyOf(events));
        fullHistory.put(nextRevision, changes);
        retainedHistory.put(nextRevision, changes);
        return changes;
    }

    Changes put(String key, String value) {
        var changes = apply(Map.of(key, value));
        if (changes == null) {
            throw new AssertionError("a put always changes something");
        }
        return changes;
    }

    /// Keeps each key's newest change up to the revision. A deletion is kept only if it is exactly at that revision.
    synchronized void compact(long atRevision) {
        if (atRevision <= compactRevision || atRevision > revision) {
            throw new IllegalArgumentException("compaction at " + atRevision);
        }
        compactRevision = atRevision;
        var newestByKey = new LinkedHashMap<String, Event>();
        for (var changes : retainedHistory.headMap(atRevision, true).values()) {
            changes.events().forEach(event -> newestByKey.put(text(event.kv().key()), event));
        }
        for (var changes : List.copyOf(retainedHistory.headMap(atRevision, true).values())) {
            var retainedEvents = changes.events().stream()
                    .filter(event ->
                            event.equals(newestByKey.get(text(event.kv().key()))))
                    .filter(event -> event.type() == Event.Type.PUT || changes.revision() == atRevision)
                    .toList();
            if (retainedEvents.isEmpty()) {
                retainedHistory.remove(changes.revision());
            } else {
                retainedHistory.put(changes.revision(), new Changes(changes.revision(), retainedEvents));
            }
        }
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
        var page = new ArrayList<Changes>();
        long bytes = 0;
        long nextRevision = revision + 1;
        for (var changes : retainedHistory.tailMap(fromRevision, true).values()) {
            long size = changes.events().stream()
                    .mapToLong(event -> 128 + event.kv().encoded().length)
                    .sum();
            if (page.size() == limits.maxRevisions()
                    || bytes >= limits.maxBytes()
                    || size > limits.maxRevisionBytes()) {
                nextRevision = changes.revision();
                break;
            }
            page.add(changes);
            bytes += size;
        }
        return new Outcome.Success<>(new History(page, nextRevision, revision));
    }

    @Override
    public synchronized Outcome<RevisionChanges> changes(long atRevision, KeyRange range) {
        if (atRevision < compactRevision) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        openReads++;
        boolean hasPrevious = atRevision > compactRevision;
        return new Outcome.Success<>(new ListedChanges(
                retainedHistory
                        .getOrDefault(atRevision, new Changes(atRevision, List.of()))
                        .events(),
                range,
                kv -> hasPrevious ? previousKvIgnoringCompaction(kv) : null,
                () -> openReads--));
    }

    @Override
    public synchronized long firstChange(KeyRange range, long fromRevision, int maxKeys) {
        if (fromRevision < compactRevision) {
            return fromRevision;
        }
        return retainedHistory.tailMap(fromRevision, true).values().stream()
                .filter(changes -> changes.events().stream()
                        .anyMatch(event -> range.contains(event.kv().key())))
                .mapToLong(Changes::revision)
                .findFirst()
                .orElse(revision + 1);
    }

    @Override
    public synchronized @Nullable KeyValue previousKv(KeyValue kv) {
        return kv.modRevision() - 1 < compactRevision ? null : previousKvIgnoringCompaction(kv);
    }

    /// Like [#previousKv], but ignores compactions.
    synchronized @Nullable KeyValue previousKvIgnoringCompaction(KeyValue kv) {
        var key = text(kv.key());
        for (var changes :
                fullHistory.headMap(kv.modRevision(), false).descendingMap().values()) {
            for (var event : changes.events()) {
                if (text(event.kv().key()).equals(key)) {
                    return event.type() == Event.Type.PUT ? event.kv() : null;
                }
            }
        }
        return null;
    }

    /// Returns all events from a revision on that match a spec.
    synchronized List<Event> expectedEvents(WatchSpec spec, long fromRevision) {
        var events = new ArrayList<Event>();
        for (var changes : fullHistory.tailMap(fromRevision, true).values()) {
            for (var event : changes.events()) {
                if (spec.range().contains(event.kv().key()) && spec.filter().accepts(event.type())) {
                    events.add(event);
                }
            }
        }
        return events;
    }

    static byte[] bytes(String text) {
        return text.isEmpty() ? NONE : text.getBytes(StandardCharsets.UTF_8);
    }

    static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
