package dev.cetera.rpc.service;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Checks that a branch of a transaction, including nested transactions, puts each key at most once and does not also
/// delete it. The two branches of a nested transaction are mutually exclusive, so they may put the same key. Deletions
/// may overlap.
///
/// ```
/// put a, put a                     refused
/// put b, delete [a, c)             refused
/// txn{ then: put a / else: put a } fine
/// put a, txn{ then: put a }        refused
/// put b, delete [a, \0)            fine, unless the put keeps value or lease
/// ```
///
/// As in etcd, the range end of a deletion is compared literally: `\0`, which means "all keys from this one on", covers
/// nothing here. The exception is a put that keeps the current value or lease: it needs the key to exist, and etcd
/// members crash if it does not. Confined to one check.
final class TxnKeyValidator {
    /// Keys are compared as arrays, because that comparison is vectorized. Clients may choose long keys with a
    /// common prefix, and each key is compared again at every nesting level.
    private static final Comparator<byte[]> ORDER = Arrays::compareUnsigned;

    private static final ByteString NO_END = ByteString.copyFrom(new byte[1]);

    private static final class DuplicateKeyException extends Exception {
        private static final long serialVersionUID = 1;

        DuplicateKeyException() {
            super(null, null, false, false); // used only for control flow, so no stack trace
        }
    }

    /// The keys that are put. A sorted set, because clients could choose keys with colliding hashes.
    private final SortedSet<byte[]> puts = new TreeSet<>(ORDER);
    /// The deleted key ranges, as disjoint intervals from start to end.
    private final TreeMap<byte[], byte[]> deletedRanges = new TreeMap<>(ORDER);
    /// The lowest start key of an open-ended deletion, or null if there is none.
    private byte @Nullable [] openDeleteStart;
    /// The highest key of a put that keeps the current value or lease, or null if there is none.
    private byte @Nullable [] maxPreservingPut;

    private TxnKeyValidator() {}

    static boolean areDistinct(TxnRequest request) {
        try {
            if (mayConflict(request.getSuccessList())) {
                collectBranch(request.getSuccessList());
            }
            if (mayConflict(request.getFailureList())) {
                collectBranch(request.getFailureList());
            }
            return true;
        } catch (DuplicateKeyException _) {
            return false;
        }
    }

    /// Returns whether a branch could modify a key more than once. Most branches have at most one write.
    private static boolean mayConflict(List<RequestOp> branch) {
        int writes = 0;
        for (var op : branch) {
            if (op.hasRequestTxn()) {
                return true;
            }
            writes += op.hasRequestRange() ? 0 : 1;
        }
        return writes > 1;
    }

    private static TxnKeyValidator collectBranch(List<RequestOp> ops) throws DuplicateKeyException {
        var keys = new TxnKeyValidator();
        for (var op : ops) {
            if (op.hasRequestDeleteRange()) {
                keys.delete(op.getRequestDeleteRange());
            }
        }
        for (var op : ops) {
            if (op.hasRequestTxn()) {
                keys.addNestedTxn(
                        collectBranch(op.getRequestTxn().getSuccessList()),
                        collectBranch(op.getRequestTxn().getFailureList()));
            }
        }
        for (var op : ops) {
            if (op.hasRequestPut()) {
                var put = op.getRequestPut();
                var key = put.getKey().toByteArray();
                keys.put(key);
                if (put.getIgnoreValue() || put.getIgnoreLease()) {
                    keys.addPreservingPut(key);
                }
            }
        }
        return keys;
    }

    private void addNestedTxn(TxnKeyValidator success, TxnKeyValidator failure) throws DuplicateKeyException {
        var eitherBranch = new TreeSet<>(success.puts);
        eitherBranch.addAll(failure.puts);
        for (var key : eitherBranch) {
            put(key);
        }
        addPreservingPut(success.maxPreservingPut);
        addPreservingPut(failure.maxPreservingPut);
        success.deletedRanges.forEach(this::addDeletedRange);
        failure.deletedRanges.forEach(this::addDeletedRange);
        addOpenEndedDelete(success.openDeleteStart);
        addOpenEndedDelete(failure.openDeleteStart);
    }

    private void put(byte[] key) throws DuplicateKeyException {
        var covering = deletedRanges.floorEntry(key);
        if ((covering != null && ORDER.compare(key, covering.getValue()) < 0) || !puts.add(key)) {
            throw new DuplicateKeyException();
        }
    }

    /// Records a put that keeps the current value or lease.
    ///
    /// @param key the key of the put, or null for none
    private void addPreservingPut(byte @Nullable [] key) throws DuplicateKeyException {
        if (key == null) {
            return;
        }
        if (openDeleteStart != null && ORDER.compare(key, openDeleteStart) >= 0) {
            throw new DuplicateKeyException();
        }
        if (maxPreservingPut == null || ORDER.compare(key, maxPreservingPut) > 0) {
            maxPreservingPut = key;
        }
    }

    /// Records an open-ended deletion.
    ///
    /// @param key the start key of the deletion, or null for none
    private void addOpenEndedDelete(byte @Nullable [] key) {
        if (key != null && (openDeleteStart == null || ORDER.compare(key, openDeleteStart) < 0)) {
            openDeleteStart = key;
        }
    }

    private void delete(DeleteRangeRequest request) {
        var key = request.getKey().toByteArray();
        var end = request.getRangeEnd();
        if (end.equals(NO_END)) {
            addOpenEndedDelete(key);
        }
        addDeletedRange(key, end.isEmpty() ? Arrays.copyOf(key, key.length + 1) : end.toByteArray());
    }

    /// Adds `[begin, end)`, and merges it with overlapping and adjacent intervals.
    private void addDeletedRange(byte[] begin, byte[] end) {
        if (ORDER.compare(begin, end) >= 0) {
            return;
        }
        var from = begin;
        var to = end;
        var preceding = deletedRanges.floorEntry(from);
        if (preceding != null && ORDER.compare(preceding.getValue(), from) >= 0) {
            from = preceding.getKey();
        }
        for (var next = deletedRanges.ceilingEntry(from);
                next != null && ORDER.compare(next.getKey(), to) <= 0;
                next = deletedRanges.ceilingEntry(from)) {
            if (ORDER.compare(next.getValue(), to) > 0) {
                to = next.getValue();
            }
            deletedRanges.remove(next.getKey());
        }
        deletedRanges.put(from, to);
    }
}
