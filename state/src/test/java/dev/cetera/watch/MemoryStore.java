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
    private final TreeMap<Long, Changes> everything = new TreeMap<>();
    /// The changes that compactions have retained.
    private final TreeMap<Long, Changes> kept = new TreeMap<>();

    private final Map<String, KeyValue> current = new LinkedHashMap<>();
    private long revision = 1;
    private long compacted = -1;

    /// The results of [#changes] that have not been closed.
    int openReads;

    synchronized long revision() {
        return revision;
    }

    /// Applies one transaction, in which a null value deletes a key. Returns null if nothing changed.
    synchronized @Nullable Changes apply(Map<String, @Nullable String> ops) {
        long next = revision + 1;
        var events = new ArrayList<Event>();
        ops.forEach((key, value) -> {
            var before = current.get(key);
            var keyBytes = bytes(key);
            if (value != null) {
                long created = before == null ? next : before.createRevision();
                long version = before == null ? 1 : before.version() + 1;
                var kv = KeyValue.put(keyBytes, created, next, version, bytes(value), 0);
                current.put(key, kv);
                events.add(new Event(Event.Type.PUT, kv));
            } else if (before != null) {
                current.remove(key);
                events.add(new Event(Event.Type.DELETE, KeyValue.deleted(keyBytes, next)));
            }
        });
        if (events.isEmpty()) {
            return null;
        }
        revision = next;
        var changes = new Changes(next, List.copyOf(events));
        everything.put(next, changes);
        kept.put(next, changes);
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
    synchronized void compact(long at) {
        if (at <= compacted || at > revision) {
            throw new IllegalArgumentException("compaction at " + at);
        }
        compacted = at;
        var newest = new LinkedHashMap<String, Event>();
        for (var changes : kept.headMap(at, true).values()) {
            changes.events().forEach(event -> newest.put(text(event.kv().key()), event));
        }
        for (var changes : List.copyOf(kept.headMap(at, true).values())) {
            var left = changes.events().stream()
                    .filter(event -> event.equals(newest.get(text(event.kv().key()))))
                    .filter(event -> event.type() == Event.Type.PUT || changes.revision() == at)
                    .toList();
            if (left.isEmpty()) {
                kept.remove(changes.revision());
            } else {
                kept.put(changes.revision(), new Changes(changes.revision(), left));
            }
        }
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
        var page = new ArrayList<Changes>();
        long bytes = 0;
        long next = revision + 1;
        for (var changes : kept.tailMap(fromRevision, true).values()) {
            long size = changes.events().stream()
                    .mapToLong(event -> 128 + event.kv().encoded().length)
                    .sum();
            if (page.size() == limits.revisions() || bytes >= limits.bytes() || size > limits.revisionBytes()) {
                next = changes.revision();
                break;
            }
            page.add(changes);
            bytes += size;
        }
        return new Outcome.Done<>(new History(page, next, revision));
    }

    @Override
    public synchronized Outcome<RevisionChanges> changes(long at, KeyRange range) {
        if (at < compacted) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        openReads++;
        boolean hasPrevious = at > compacted;
        return new Outcome.Done<>(new ListedChanges(
                kept.getOrDefault(at, new Changes(at, List.of())).events(),
                range,
                kv -> hasPrevious ? trulyBefore(kv) : null,
                () -> openReads--));
    }

    @Override
    public synchronized long firstChange(KeyRange range, long fromRevision, int mostKeys) {
        if (fromRevision < compacted) {
            return fromRevision;
        }
        return kept.tailMap(fromRevision, true).values().stream()
                .filter(changes -> changes.events().stream()
                        .anyMatch(event -> range.contains(event.kv().key())))
                .mapToLong(Changes::revision)
                .findFirst()
                .orElse(revision + 1);
    }

    @Override
    public synchronized @Nullable KeyValue before(KeyValue kv) {
        return kv.modRevision() - 1 < compacted ? null : trulyBefore(kv);
    }

    /// Like [#before], but ignores compactions.
    synchronized @Nullable KeyValue trulyBefore(KeyValue kv) {
        var key = text(kv.key());
        for (var changes :
                everything.headMap(kv.modRevision(), false).descendingMap().values()) {
            for (var event : changes.events()) {
                if (text(event.kv().key()).equals(key)) {
                    return event.type() == Event.Type.PUT ? event.kv() : null;
                }
            }
        }
        return null;
    }

    /// Returns all events from a revision on that match a spec.
    synchronized List<Event> expected(WatchSpec spec, long from) {
        var list = new ArrayList<Event>();
        for (var changes : everything.tailMap(from, true).values()) {
            for (var event : changes.events()) {
                if (spec.range().contains(event.kv().key()) && spec.view().shows(event.type())) {
                    list.add(event);
                }
            }
        }
        return list;
    }

    static byte[] bytes(String text) {
        return text.isEmpty() ? NONE : text.getBytes(StandardCharsets.UTF_8);
    }

    static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
