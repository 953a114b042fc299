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
                    var old = at(revision + 1).get(key);
                    log.add(new Change(
                            main,
                            sub++,
                            key,
                            KeyValue.put(
                                    key,
                                    old == null ? main : old.createRevision(),
                                    main,
                                    old == null ? 1 : old.version() + 1,
                                    value,
                                    lease)));
                }
                case Operation.Delete(var key, var end) -> {
                    for (var each : inRange(at(revision + 1), key, end)) {
                        log.add(new Change(main, sub++, each.key(), null));
                    }
                }
            }
        }
        revision = sub > 0 ? main : revision;
    }

    @Nullable
    Refusal compact(long at) {
        if (at <= compactRevision) {
            return Refusal.COMPACTED;
        }
        if (at > revision) {
            return Refusal.FUTURE_REVISION;
        }
        compactRevision = at;
        return null;
    }

    /// Returns the keys that are live at a revision.
    Map<byte[], KeyValue> at(long at) {
        var living = new TreeMap<byte[], KeyValue>(Arrays::compareUnsigned);
        for (var change : log) {
            if (change.main <= at && change.kv != null) {
                living.put(change.key, change.kv);
            } else if (change.main <= at) {
                living.remove(change.key);
            }
        }
        return living;
    }

    Outcome<RangeResult> range(RangeQuery query) {
        var at = query.revision() <= 0 ? revision : query.revision();
        if (at > revision) {
            return new Outcome.Refused<>(Refusal.FUTURE_REVISION);
        }
        if (at < compactRevision) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        var kvs = inRange(at(at), query.key(), query.end());
        var most = query.want() == RangeQuery.Projection.COUNT ? 0 : query.limit() <= 0 ? kvs.size() : query.limit();
        var wanted =
                kvs.stream().limit(most).map(kv -> query.want() == RangeQuery.Projection.NUMBERS ? numbers(kv) : kv);
        return new Outcome.Done<>(new RangeResult(wanted.toList(), kvs.size(), revision));
    }

    private static KeyValue numbers(KeyValue kv) {
        return KeyValue.put(new byte[0], kv.createRevision(), kv.modRevision(), kv.version(), new byte[0], 0);
    }

    /// Returns all changes from a revision on, as watch events.
    List<Changes> history(long from) {
        var byMain = new TreeMap<Long, List<Event>>();
        for (var change : log) {
            if (change.main >= from) {
                byMain.computeIfAbsent(change.main, _ -> new ArrayList<>()).add(told(change));
            }
        }
        var all = new ArrayList<Changes>();
        byMain.forEach((main, events) -> all.add(new Changes(main, events)));
        return all;
    }

    /// Returns the first revision at or after `from` that changes a key of a range, or the next revision if none does.
    long firstChange(byte[] key, byte[] end, long from) {
        for (var change : log) {
            if (change.main >= from && isInRange(change.key, key, end)) {
                return change.main;
            }
        }
        return revision + 1;
    }

    private static Event told(Change change) {
        return change.kv == null
                ? new Event(Event.Type.DELETE, KeyValue.deleted(change.key, change.main))
                : new Event(Event.Type.PUT, change.kv);
    }

    /// Returns null if no key is live at the revision, because etcd's hash then depends on its compaction's progress.
    @Nullable
    Integer hash(long at) {
        var living = at(at);
        if (living.isEmpty()) {
            return null;
        }
        var crc = new CRC32C();
        crc.update("key".getBytes(java.nio.charset.StandardCharsets.US_ASCII));
        for (var change : log) {
            var skipped = change.main <= compactRevision
                    && (change.kv == null || !Objects.equals(change.kv, living.get(change.key)));
            if (change.main <= at && !skipped) {
                var revision = new Revision(change.main, change.sub);
                crc.update(change.kv == null ? Revision.tombstoneKey(change.main, change.sub) : revision.key());
                crc.update((change.kv == null ? KeyValue.tombstone(change.key) : change.kv).encoded());
            }
        }
        return (int) crc.getValue();
    }

    private static List<KeyValue> inRange(Map<byte[], KeyValue> living, byte[] key, byte[] end) {
        var found = new ArrayList<KeyValue>();
        living.forEach((each, kv) -> {
            if (isInRange(each, key, end)) {
                found.add(kv);
            }
        });
        return found;
    }

    private static boolean isInRange(byte[] each, byte[] key, byte[] end) {
        return end.length == 0
                ? Arrays.equals(each, key)
                : Arrays.compareUnsigned(each, key) >= 0
                        && (Arrays.equals(end, new byte[1]) || Arrays.compareUnsigned(each, end) < 0);
    }
}
