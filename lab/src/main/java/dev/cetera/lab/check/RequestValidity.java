package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeRequest.SortOrder;
import dev.cetera.api.etcdserverpb.RangeRequest.SortTarget;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.model.KeyRange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Identifies the requests that a member rejects as invalid regardless of its state.
final class RequestValidity {
    private static final int MAX_TXN_OPS = 128;

    private RequestValidity() {}

    /// Returns why a request is invalid, or null if it is valid.
    static @Nullable Refusal validate(Message request) {
        return switch (request) {
            case RangeRequest range -> validateRange(range);
            case DeleteRangeRequest delete -> validateKey(delete.getKey());
            case PutRequest put -> validatePut(put);
            case TxnRequest txn -> {
                var error = validateTxn(txn, MAX_TXN_OPS);
                yield error != null || hasNoDuplicateKeys(txn) ? error : Refusal.DUPLICATE_KEY;
            }
            default -> null;
        };
    }

    private static @Nullable Refusal validateKey(ByteString key) {
        return key.isEmpty() ? Refusal.EMPTY_KEY : null;
    }

    private static @Nullable Refusal validateRange(RangeRequest range) {
        if (range.getKey().isEmpty()) {
            return Refusal.EMPTY_KEY;
        }
        boolean isUnrecognized =
                range.getSortTarget() == SortTarget.UNRECOGNIZED || range.getSortOrder() == SortOrder.UNRECOGNIZED;
        return isUnrecognized ? Refusal.INVALID_SORT_OPTION : null;
    }

    private static @Nullable Refusal validatePut(PutRequest put) {
        if (put.getKey().isEmpty()) {
            return Refusal.EMPTY_KEY;
        }
        if (put.getIgnoreValue() && !put.getValue().isEmpty()) {
            return Refusal.VALUE_PROVIDED;
        }
        return put.getIgnoreLease() && put.getLease() != 0 ? Refusal.LEASE_PROVIDED : null;
    }

    private static @Nullable Refusal validateTxn(TxnRequest txn, int maxOps) {
        int opCount = Math.max(txn.getCompareCount(), Math.max(txn.getSuccessCount(), txn.getFailureCount()));
        if (opCount > maxOps) {
            return Refusal.TOO_MANY_OPS;
        }
        if (txn.getCompareList().stream().map(Compare::getKey).anyMatch(ByteString::isEmpty)) {
            return Refusal.EMPTY_KEY;
        }
        for (var op : Requests.ops(txn).toList()) {
            var error = switch (op.getRequestCase()) {
                case REQUEST_RANGE -> validateRange(op.getRequestRange());
                case REQUEST_PUT -> validatePut(op.getRequestPut());
                case REQUEST_DELETE_RANGE ->
                    validateKey(op.getRequestDeleteRange().getKey());
                case REQUEST_TXN -> validateTxn(op.getRequestTxn(), maxOps - opCount);
                case REQUEST_NOT_SET -> Refusal.KEY_NOT_FOUND;
            };
            if (error != null) {
                return error;
            }
        }
        return null;
    }

    // Duplicate keys

    /// The keys that a transaction branch puts and the ranges that it deletes.
    private record WriteSet(Set<ByteString> puts, List<KeyRange> deletions) {}

    private static boolean hasNoDuplicateKeys(TxnRequest txn) {
        return collectWrites(txn.getSuccessList()) != null && collectWrites(txn.getFailureList()) != null;
    }

    /// Returns the writes of a branch, or null if a key is put twice or both put and deleted.
    private static @Nullable WriteSet collectWrites(List<RequestOp> ops) {
        var writes = new WriteSet(new HashSet<>(), new ArrayList<>());
        for (var op : ops) {
            if (op.hasRequestDeleteRange()) {
                var delete = op.getRequestDeleteRange();
                writes.deletions().add(literalRange(delete));
            }
        }
        for (var op : ops) {
            if (op.hasRequestTxn() && !addNested(writes, op.getRequestTxn())) {
                return null;
            }
        }
        for (var op : ops) {
            if (op.hasRequestPut()) {
                var key = op.getRequestPut().getKey();
                if (isDeleted(writes, key) || !writes.puts().add(key)) {
                    return null;
                }
            }
        }
        return writes;
    }

    /// Adds the writes of a nested transaction. Only one of its branches runs, so the two may write the same keys.
    private static boolean addNested(WriteSet writes, TxnRequest nested) {
        var successWrites = collectWrites(nested.getSuccessList());
        var failureWrites = collectWrites(nested.getFailureList());
        if (successWrites == null || failureWrites == null) {
            return false;
        }
        var puts = new HashSet<>(successWrites.puts());
        puts.addAll(failureWrites.puts());
        if (puts.stream()
                .anyMatch(key -> isDeleted(writes, key) || writes.puts().contains(key))) {
            return false;
        }
        writes.puts().addAll(puts);
        writes.deletions().addAll(successWrites.deletions());
        writes.deletions().addAll(failureWrites.deletions());
        return true;
    }

    /// Returns the deleted range as etcd's duplicate check sees it: a zero byte is a literal range end and does not
    /// mean "unbounded".
    private static KeyRange literalRange(DeleteRangeRequest delete) {
        return delete.getRangeEnd().isEmpty()
                ? KeyRange.of(delete.getKey(), delete.getRangeEnd())
                : new KeyRange(delete.getKey(), delete.getRangeEnd());
    }

    private static boolean isDeleted(WriteSet writes, ByteString key) {
        return writes.deletions().stream().anyMatch(range -> range.contains(key));
    }
}
