package dev.cetera.lab.check;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Helpers that inspect requests and responses.
final class Requests {
    private Requests() {}

    /// Returns whether the request belongs to the Auth service.
    static boolean isAuthRequest(Message request) {
        return request.getDescriptorForType().getName().startsWith("Auth");
    }

    /// Returns every put in a request, from all transaction branches.
    static List<PutRequest> puts(Message request) {
        var puts = new ArrayList<PutRequest>();
        if (request instanceof PutRequest put) {
            puts.add(put);
        } else if (request instanceof TxnRequest txn) {
            ops(txn).forEach(op -> {
                if (op.hasRequestPut()) {
                    puts.add(op.getRequestPut());
                } else if (op.hasRequestTxn()) {
                    puts.addAll(puts(op.getRequestTxn()));
                }
            });
        }
        return puts;
    }

    static Stream<RequestOp> ops(TxnRequest txn) {
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream());
    }

    /// Returns whether a transaction has only ranges and therefore bypasses the raft log.
    static boolean isReadOnly(TxnRequest txn) {
        return ops(txn).allMatch(RequestOp::hasRequestRange);
    }

    /// Returns whether a member may serve the request from its local, possibly stale state.
    static boolean isSerializable(Message request) {
        return switch (request) {
            case RangeRequest range -> range.getSerializable();
            case TxnRequest txn ->
                isReadOnly(txn)
                        && ops(txn).findAny().isPresent()
                        && ops(txn).allMatch(op -> op.getRequestRange().getSerializable());
            default -> false;
        };
    }

    /// Returns whether a response reports a write.
    static boolean reportsWrite(Message response) {
        return switch (response) {
            case PutResponse _ -> true;
            case DeleteRangeResponse delete -> delete.getDeleted() > 0;
            case TxnResponse txn -> txn.getResponsesList().stream().anyMatch(Requests::reportsWrite);
            default -> false;
        };
    }

    private static boolean reportsWrite(ResponseOp op) {
        return switch (op.getResponseCase()) {
            case RESPONSE_PUT -> true;
            case RESPONSE_DELETE_RANGE -> reportsWrite(op.getResponseDeleteRange());
            case RESPONSE_TXN -> reportsWrite(op.getResponseTxn());
            case RESPONSE_RANGE, RESPONSE_NOT_SET -> false;
        };
    }

    /// Returns the response's header, or the default header if it has none.
    static ResponseHeader header(Message response) {
        var field = response.getDescriptorForType().findFieldByName("header");
        return field != null && response.getField(field) instanceof ResponseHeader header
                ? header
                : ResponseHeader.getDefaultInstance();
    }

    /// Returns the response with only the revision in its header, for comparison with the model.
    static Message withRevisionOnlyHeader(Message response) {
        var field = response.getDescriptorForType().findFieldByName("header");
        if (field == null) {
            return response;
        }
        var header = ResponseHeader.newBuilder()
                .setRevision(header(response).getRevision())
                .build();
        return response.toBuilder().setField(field, header).build();
    }
}
