package dev.cetera.rpc.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/// Visits the ranges, puts and deletes of a request, at any depth of a transaction. Stateless.
public final class Operations {
    private Operations() {}

    /// Returns the request of an operation, which is an empty transaction if it has none.
    public static Message request(RequestOp operation) {
        return switch (operation.getRequestCase()) {
            case REQUEST_RANGE -> operation.getRequestRange();
            case REQUEST_PUT -> operation.getRequestPut();
            case REQUEST_DELETE_RANGE -> operation.getRequestDeleteRange();
            case REQUEST_TXN, REQUEST_NOT_SET -> operation.getRequestTxn();
        };
    }

    /// Returns the key of a range, put or delete, and an empty one for anything else.
    public static ByteString key(Message request) {
        return switch (request) {
            case PutRequest put -> put.getKey();
            case RangeRequest range -> range.getKey();
            case DeleteRangeRequest delete -> delete.getKey();
            default -> ByteString.EMPTY;
        };
    }

    /// Tests a request that is no transaction, or else the operations in all branches, until one matches.
    public static boolean anyMatch(Message request, Predicate<Message> test) {
        return request instanceof TxnRequest txn
                ? anyMatch(txn.getSuccessList(), test) || anyMatch(txn.getFailureList(), test)
                : test.test(request);
    }

    private static boolean anyMatch(List<RequestOp> branch, Predicate<Message> test) {
        for (var operation : branch) {
            if (anyMatch(request(operation), test)) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether a request is or contains a put or a delete.
    public static boolean writesKeys(Message request) {
        return anyMatch(
                request, operation -> operation instanceof PutRequest || operation instanceof DeleteRangeRequest);
    }

    /// Visits the operations that a transaction has executed, with their responses.
    public static void forEachExecuted(TxnRequest txn, TxnResponse result, BiConsumer<Message, ResponseOp> visitor) {
        var branch = result.getSucceeded() ? txn.getSuccessList() : txn.getFailureList();
        for (int i = 0; i < Math.min(branch.size(), result.getResponsesCount()); i++) {
            var operation = request(branch.get(i));
            if (operation instanceof TxnRequest nested) {
                forEachExecuted(nested, result.getResponses(i).getResponseTxn(), visitor);
            } else {
                visitor.accept(operation, result.getResponses(i));
            }
        }
    }
}
