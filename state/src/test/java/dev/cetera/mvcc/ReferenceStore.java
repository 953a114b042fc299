package dev.cetera.mvcc;

import dev.cetera.api.Refusal;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A reference store: a list of all changes, scanned from the start for every query.
final class ReferenceStore {
    /// @param kv null for a tombstone
    record Change(long main, int sub, byte[] key, @Nullable KeyValue kv) {}

    final List<Change> log = new ArrayList<>();
    long revision = 1;
    long compactRevision = -1;

    /// Applies the operations of one transaction.
    void txn(List<Operation> operations) {
        var sub = 0;
        var main = revision + 1;
        for (var operation : operations) {
            switch (operation) {
                case Operation.Put(var key, var value, var lease) -> {
                    var previous = liveKeysAt(revision + 1).get(key);
                    log.add(new Change(
                            main,
                            sub++,
                            key,
                            KeyValue.put(
                                    key,
                                    previous == null ? main : previous.createRevision(),
                                    main,
                                    previous == null ? 1 : previous.version() + 1,
                                    value,
                                    lease)));
                }
                case Operation.Delete(var key, var end) -> {
                    for (var kv : inRange(liveKeysAt(revision + 1), key, end)) {
                        log.add(new Change(main, sub++, kv.key(), null));
                    }
                }
            }
        }
        revision = sub > 0 ? main : revision;
    }

    @Nullable
    Refusal compact(long atRevision) {
        if (atRevision <= compactRevision) {
            return Refusal.COMPACTED;
        }
        if (atRevision > revision) {
            return Refusal.FUTURE_REVISION;
        }
        compactRevision = atRevision;
        return null;
    }

    /// Returns the keys that are live at a revision.
    Map<byte[], KeyValue> liveKeysAt(long atRevision) {
        var liveKeys = new TreeMap<byte[], KeyValue>(Arrays::compareUnsigned);
        for (var change : log) {
            if (change.main <= atRevision && change.kv != null) {
                liveKeys.put(change.key, change.kv);
            } else if (change.main <= atRevision) {
                liveKeys.remove(change.key);
            }
        }
        return liveKeys;
    }

    Outcome<RangeResult> range(RangeQuery query) {
        var atRevision = query.revision() <= 0 ? revision : query.revision();
        if (atRevision > revision) {
            return new Outcome.Refused<>(Refusal.FUTURE_REVISION);
        }
        if (atRevision < compactRevision) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        var kvs = inRange(liveKeysAt(atRevision), query.key(), query.end());
        var maxKvs =
                query.projection() == RangeQuery.Projection.COUNT ? 0 : query.limit() <= 0 ? kvs.size() : query.limit();
        var projected = kvs.stream()
                .limit(maxKvs)
                .map(kv -> query.projection() == RangeQuery.Projection.NUMBERS ? revisionsOnly(kv) : kv);
        return new Outcome.Success<>(new RangeResult(projected.toList(), kvs.size(), revision));
    }

    private static KeyValue revisionsOnly(KeyValue kv) {
        return KeyValue.put(new byte[0], kv.createRevision(), kv.modRevision(), kv.version(), new byte[0], 0);
    }

    /// Returns all changes from a revision on, as watch events.
    List<Changes> history(long fromRevision) {
        var byMain = new TreeMap<Long, List<Event>>();
        for (var change : log) {
            if (change.main >= fromRevision) {
                byMain.computeIfAbsent(change.main, _ -> new ArrayList<>()).add(toEvent(change));
            }
        }
        var history = new ArrayList<Changes>();
        byMain.forEach((main, events) -> history.add(new Changes(main, events)));
        return history;
    }

    /// Returns the first revision at or after `fromRevision` that changes a key of a range, or the next revision if
    /// none does.
    long firstChange(byte[] key, byte[] end, long fromRevision) {
        for (var change : log) {
            if (change.main >= fromRevision && isInRange(change.key, key, end)) {
                return change.main;
            }
        }
        return revision + 1;
    }

    private static Event toEvent(Change change) {
        return change.kv == null
                ? new Event(Event.Type.DELETE, KeyValue.deleteEvent(change.key, change.main))
                : new Event(Event.Type.PUT, change.kv);
    }

    /// Returns null if no key is live at the revision, because etcd's hash then depends on its compaction's progress.
    @Nullable
    Integer hash(long atRevision) {
        var liveKeys = liveKeysAt(atRevision);
        if (liveKeys.isEmpty()) {
            return null;
        }
        var crc = new CRC32C();
        crc.update("key".getBytes(java.nio.charset.StandardCharsets.US_ASCII));
        for (var change : log) {
            var skipped = change.main <= compactRevision
                    && (change.kv == null || !Objects.equals(change.kv, liveKeys.get(change.key)));
            if (change.main <= atRevision && !skipped) {
                var revision = new Revision(change.main, change.sub);
                crc.update(change.kv == null ? Revision.tombstoneKey(change.main, change.sub) : revision.key());
                crc.update((change.kv == null ? KeyValue.tombstone(change.key) : change.kv).encoded());
            }
        }
        return (int) crc.getValue();
    }

    private static List<KeyValue> inRange(Map<byte[], KeyValue> liveKeys, byte[] key, byte[] end) {
        var matches = new ArrayList<KeyValue>();
        liveKeys.forEach((candidate, kv) -> {
            if (isInRange(candidate, key, end)) {
                matches.add(kv);
            }
        });
        return matches;
    }

    private static boolean isInRange(byte[] candidate, byte[] key, byte[] end) {
        return end.length == 0
                ? Arrays.equals(candidate, key)
                : Arrays.compareUnsigned(candidate, key) >= 0
                        && (Arrays.equals(end, new byte[1]) || Arrays.compareUnsigned(candidate, end) < 0);
    }
}
