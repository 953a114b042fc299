package dev.cetera.node;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import java.util.List;

/// Formats requests for the log. Keys are included; values, passwords and tokens are not.
public final class RequestFormatter {
    /// Limits the logged text, because a request can be as large as a megabyte.
    private static final int MAX_CHARS = 1_024;

    private RequestFormatter() {}

    /// Formats a key-value request. Returns an empty string for any other request.
    public static String formatKvRequest(Message request) {
        return truncate(
                switch (request) {
                    case RangeRequest range -> of(range);
                    case PutRequest put -> of(put);
                    case DeleteRangeRequest delete -> of(delete);
                    case TxnRequest txn -> of(txn);
                    default -> "";
                });
    }

    public static String of(InternalRaftRequest request) {
        var header = "header:<ID:" + Long.toUnsignedString(request.getHeader().getID()) + " > ";
        if (request.hasPut()) {
            return header + "put:<" + of(request.getPut()) + ">";
        }
        if (request.hasTxn()) {
            return header + "txn:<" + of(request.getTxn()) + ">";
        }
        // Everything else carries no values.
        return header + oneLine(withoutSecrets(request.toBuilder().clearHeader()));
    }

    @SuppressWarnings({"deprecation", "InlineMeInliner"}) // an embedded member may run on protobuf 3.25
    private static String oneLine(InternalRaftRequest request) {
        return TextFormat.printer().shortDebugString(request);
    }

    private static InternalRaftRequest withoutSecrets(InternalRaftRequest.Builder request) {
        if (request.hasAuthenticate()) {
            request.getAuthenticateBuilder().clearPassword().clearSimpleToken();
        }
        if (request.hasAuthUserAdd()) {
            request.getAuthUserAddBuilder().clearPassword().clearHashedPassword();
        }
        if (request.hasAuthUserChangePassword()) {
            request.getAuthUserChangePasswordBuilder().clearPassword().clearHashedPassword();
        }
        return request.build();
    }

    private static String of(PutRequest put) {
        return formatField("key", put.getKey()) + "value_size:" + put.getValue().size() + " "
                + (put.getLease() == 0 ? "" : "lease:" + put.getLease() + " ");
    }

    public static String of(RangeRequest range) {
        return formatField("key", range.getKey())
                + formatField("range_end", range.getRangeEnd())
                + (range.getLimit() == 0 ? "" : "limit:" + range.getLimit() + " ")
                + (range.getRevision() == 0 ? "" : "revision:" + range.getRevision() + " ");
    }

    private static String of(DeleteRangeRequest delete) {
        return formatField("key", delete.getKey()) + formatField("range_end", delete.getRangeEnd());
    }

    public static String of(TxnRequest txn) {
        var text = new StringBuilder();
        for (var compare : txn.getCompareList()) {
            text.append("compare:<target:")
                    .append(compare.getTarget())
                    .append(' ')
                    .append(formatField("key", compare.getKey()))
                    .append("> ");
        }
        appendOps("success", txn.getSuccessList(), text);
        appendOps("failure", txn.getFailureList(), text);
        return text.toString();
    }

    private static void appendOps(String branch, List<RequestOp> ops, StringBuilder text) {
        for (var op : ops) {
            text.append(branch).append(":<");
            switch (op.getRequestCase()) {
                case REQUEST_PUT ->
                    text.append("request_put:<").append(of(op.getRequestPut())).append("> ");
                case REQUEST_RANGE ->
                    text.append("request_range:<")
                            .append(of(op.getRequestRange()))
                            .append("> ");
                case REQUEST_DELETE_RANGE ->
                    text.append("request_delete_range:<")
                            .append(of(op.getRequestDeleteRange()))
                            .append("> ");
                case REQUEST_TXN ->
                    text.append("request_txn:<").append(of(op.getRequestTxn())).append("> ");
                case REQUEST_NOT_SET -> {}
            }
            text.append("> ");
        }
    }

    private static String formatField(String name, ByteString bytes) {
        return bytes.isEmpty() ? "" : name + ":\"" + TextFormat.escapeBytes(bytes) + "\" ";
    }

    /// Truncates text that is too long for the log.
    public static String truncate(String text) {
        return text.length() <= MAX_CHARS ? text : text.substring(0, MAX_CHARS) + "...";
    }
}
