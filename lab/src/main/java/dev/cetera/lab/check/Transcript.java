package dev.cetera.lab.check;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import java.util.List;
import java.util.Locale;

/// Formats a history as text in etcdctl-like syntax, with one line per operation and per watch response.
public final class Transcript {
    private static final int MAX_VALUE_BYTES = 24;

    private Transcript() {}

    public static String of(History history) {
        var text = new StringBuilder();
        history.operations()
                .forEach(operation -> text.append(formatOperation(operation)).append('\n'));
        for (var watch : history.watches()) {
            for (var watchStream : watch.streams()) {
                text.append("watch ")
                        .append(watch.number())
                        .append(' ')
                        .append(formatOperation(watchStream))
                        .append('\n');
                watchStream
                        .responses()
                        .forEach(timedResponse -> text.append("    ")
                                .append(formatMillis(timedResponse.receivedNanos()))
                                .append(' ')
                                .append(formatOperation(timedResponse.response()))
                                .append('\n'));
                text.append("    ").append(watchStream.end()).append('\n');
            }
        }
        return text.append(history.isSettled() ? "settled\n" : "").toString();
    }

    // Operations

    static String formatOperation(Operation operation) {
        return "#%d %s-%s client %d%s at %s: %s -> %s"
                .formatted(
                        operation.number(),
                        formatMillis(operation.startNanos()),
                        operation.endNanos() == Operation.NEVER ? "" : formatMillis(operation.endNanos()),
                        operation.client(),
                        formatUser(operation.user()),
                        operation.member(),
                        formatRequest(operation.request()),
                        formatOutcome(operation.outcome()));
    }

    private static String formatUser(String name) {
        return name.equals(Operation.ROOT) ? "" : name.isEmpty() ? " (nobody)" : " (" + name + ")";
    }

    private static String formatMillis(long nanos) {
        return String.format(Locale.ROOT, "%.3fms", nanos / 1e6);
    }

    private static String formatOutcome(Outcome outcome) {
        return switch (outcome) {
            case Outcome.Succeeded(var response) -> formatResponse(response);
            case Outcome.Rejected(var code, var text) -> "refused, " + code + ": " + text;
            case Outcome.Unknown(var reason) -> "unknown (" + reason + ")";
        };
    }

    /// Formats an outcome of the reference model.
    static String formatOutcome(dev.cetera.mvcc.Outcome<? extends Message> outcome) {
        return switch (outcome) {
            case dev.cetera.mvcc.Outcome.Success(var response) -> formatResponse(response);
            case dev.cetera.mvcc.Outcome.Refused(var reason) -> "refused: " + reason.text();
        };
    }

    private static String formatRequest(Message request) {
        return switch (request) {
            case PutRequest put ->
                "put " + text(put.getKey()) + (put.getIgnoreValue() ? " --ignore-value" : " " + text(put.getValue()))
                        + (put.getLease() != 0 ? " --lease=" + Long.toHexString(put.getLease()) : "")
                        + (put.getIgnoreLease() ? " --ignore-lease" : "")
                        + (put.getPrevKv() ? " --prev-kv" : "");
            case DeleteRangeRequest delete ->
                "del " + formatRange(delete.getKey(), delete.getRangeEnd()) + (delete.getPrevKv() ? " --prev-kv" : "");
            case RangeRequest range -> formatRange(range);
            case TxnRequest txn ->
                "txn if "
                        + txn.getCompareList().stream()
                                .map(Transcript::formatCompare)
                                .collect(joining(" && "))
                        + " then " + formatOps(txn.getSuccessList()) + " else " + formatOps(txn.getFailureList());
            case CompactionRequest compaction -> "compact " + compaction.getRevision();
            case LeaseGrantRequest grant ->
                "lease grant " + grant.getTTL() + "s --id=" + Long.toHexString(grant.getID());
            case LeaseRevokeRequest revoke -> "lease revoke " + Long.toHexString(revoke.getID());
            case LeaseKeepAliveRequest renewal -> "lease keep-alive " + Long.toHexString(renewal.getID());
            default -> request.getDescriptorForType().getName() + "{" + formatProto(request) + "}";
        };
    }

    private static String formatRange(RangeRequest request) {
        var text = new StringBuilder("get ").append(formatRange(request.getKey(), request.getRangeEnd()));
        var otherFields = request.toBuilder()
                .clearKey()
                .clearRangeEnd()
                .clearRevision()
                .clearSerializable()
                .build();
        if (request.getRevision() != 0) {
            text.append(" --rev=").append(request.getRevision());
        }
        if (request.getSerializable()) {
            text.append(" --consistency=s");
        }
        var options = formatProto(otherFields);
        return options.isEmpty()
                ? text.toString()
                : text.append(" {").append(options).append('}').toString();
    }

    private static String formatRange(ByteString key, ByteString end) {
        return end.isEmpty() ? text(key) : "[" + text(key) + ", " + text(end) + ")";
    }

    private static String formatCompare(Compare compare) {
        var operand = switch (compare.getTargetUnionCase()) {
            case VERSION -> Long.toString(compare.getVersion());
            case CREATE_REVISION -> Long.toString(compare.getCreateRevision());
            case MOD_REVISION -> Long.toString(compare.getModRevision());
            case VALUE -> text(compare.getValue());
            case LEASE -> Long.toHexString(compare.getLease());
            case TARGETUNION_NOT_SET -> "0";
        };
        return compare.getTarget() + "(" + formatRange(compare.getKey(), compare.getRangeEnd()) + ") "
                + compare.getResult() + " " + operand;
    }

    private static String formatOps(List<RequestOp> ops) {
        return ops.stream()
                .map(op -> switch (op.getRequestCase()) {
                    case REQUEST_RANGE -> formatRequest(op.getRequestRange());
                    case REQUEST_PUT -> formatRequest(op.getRequestPut());
                    case REQUEST_DELETE_RANGE -> formatRequest(op.getRequestDeleteRange());
                    case REQUEST_TXN -> formatRequest(op.getRequestTxn());
                    case REQUEST_NOT_SET -> "nothing";
                })
                .collect(joining("; ", "{", "}"));
    }

    private static String formatResponse(Message response) {
        var header = Requests.header(response);
        return (header.getRevision() == 0 ? "" : "rev " + header.getRevision() + ", ") + formatBody(response);
    }

    private static String formatBody(Message response) {
        return switch (response) {
            case PutResponse put -> put.hasPrevKv() ? "prev " + formatKv(put.getPrevKv()) : "OK";
            case DeleteRangeResponse delete -> "deleted " + delete.getDeleted() + formatKvs(delete.getPrevKvsList());
            case RangeResponse range ->
                "count " + range.getCount() + formatKvs(range.getKvsList()) + (range.getMore() ? " and more" : "");
            case TxnResponse txn ->
                (txn.getSucceeded() ? "then " : "else ")
                        + txn.getResponsesList().stream()
                                .map(Transcript::formatOp)
                                .collect(joining("; ", "{", "}"));
            default -> response.getDescriptorForType().getName() + "{" + formatProto(withoutHeader(response)) + "}";
        };
    }

    private static Message withoutHeader(Message response) {
        var field = response.getDescriptorForType().findFieldByName("header");
        return field == null ? response : response.toBuilder().clearField(field).build();
    }

    private static String formatOp(ResponseOp op) {
        return switch (op.getResponseCase()) {
            case RESPONSE_RANGE -> formatBody(op.getResponseRange());
            case RESPONSE_PUT -> formatBody(op.getResponsePut());
            case RESPONSE_DELETE_RANGE -> formatBody(op.getResponseDeleteRange());
            case RESPONSE_TXN -> formatBody(op.getResponseTxn());
            case RESPONSE_NOT_SET -> "nothing";
        };
    }

    private static String formatKvs(List<KeyValue> kvs) {
        return kvs.isEmpty() ? "" : kvs.stream().map(Transcript::formatKv).collect(joining(", ", ": ", ""));
    }

    static String formatKv(KeyValue kv) {
        return text(kv.getKey()) + "=" + text(kv.getValue()) + " (mod " + kv.getModRevision() + " create "
                + kv.getCreateRevision() + " version " + kv.getVersion()
                + (kv.getLease() == 0 ? "" : " lease " + Long.toHexString(kv.getLease())) + ")";
    }

    /// Formats bytes, abbreviating a long value to its prefix and length.
    static String text(ByteString bytes) {
        var text = TextFormat.escapeBytes(bytes.substring(0, Math.min(bytes.size(), MAX_VALUE_BYTES)));
        return bytes.size() <= MAX_VALUE_BYTES ? text : text + "...(" + bytes.size() + ")";
    }

    private static String formatProto(Message message) {
        return message.toString().replace("\n", " ").strip();
    }

    // Watches

    static String formatOperation(Watch.WatchStream watchStream) {
        return "%s at %s: %s"
                .formatted(
                        formatMillis(watchStream.sentNanos()),
                        watchStream.member(),
                        formatRequest(watchStream.request()));
    }

    private static String formatRequest(WatchCreateRequest request) {
        return "watch " + formatRange(request.getKey(), request.getRangeEnd()) + " --rev=" + request.getStartRevision()
                + (request.getPrevKv() ? " --prev-kv" : "")
                + (request.getProgressNotify() ? " --progress-notify" : "")
                + (request.getFiltersCount() == 0 ? "" : " " + request.getFiltersList())
                + (request.getFragment() ? " --fragment" : "");
    }

    static String formatOperation(WatchResponse response) {
        return "rev " + response.getHeader().getRevision()
                + (response.getCreated() ? " created" : "")
                + (response.getCanceled() ? " canceled " + response.getCancelReason() : "")
                + (response.getCompactRevision() == 0 ? "" : " compacted " + response.getCompactRevision())
                + (response.getFragment() ? " fragment" : "")
                + response.getEventsList().stream()
                        .map(event -> " " + formatEvent(event))
                        .collect(joining());
    }

    static String formatEvent(Event event) {
        return event.getType() + " " + formatKv(event.getKv())
                + (event.hasPrevKv() ? " before " + formatKv(event.getPrevKv()) : "");
    }
}
