package dev.cetera.client.leasing;

import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import java.util.LinkedHashSet;
import java.util.Set;

/// The keys and ranges that an operation may write; for a transaction, those of all its branches.
record WriteSet(Set<Key> keys, Set<KeyRange> ranges) {
    static WriteSet of(Op op) {
        var writeSet = new WriteSet(new LinkedHashSet<>(), new LinkedHashSet<>());
        writeSet.add(op);
        return writeSet;
    }

    private void add(Op op) {
        if (op instanceof Op.Put put) {
            keys.add(put.key());
        } else if (op instanceof Op.Delete delete) {
            if (delete.keys().isSingle()) {
                keys.add(delete.keys().key());
            } else {
                ranges.add(delete.keys());
            }
        } else if (op instanceof Txn txn) {
            txn.success().forEach(this::add);
            txn.failure().forEach(this::add);
        }
    }

    boolean isEmpty() {
        return keys.isEmpty() && ranges.isEmpty();
    }

    /// Returns whether this set overlaps the given range.
    boolean overlaps(KeyRange otherRange) {
        return keys.stream().anyMatch(otherRange::contains)
                || ranges.stream()
                        .anyMatch(range -> beginsBeforeEnd(range, otherRange) && beginsBeforeEnd(otherRange, range));
    }

    private static boolean beginsBeforeEnd(KeyRange range, KeyRange other) {
        return other.isOpen() || range.key().compareTo(other.end()) < 0;
    }
}
