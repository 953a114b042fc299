package dev.cetera.rpc.call;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.logs.WarningLimit;
import dev.cetera.node.Callback;
import dev.cetera.node.RequestFormatter;
import io.grpc.Grpc;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Objects;

/// A callback that logs the request before passing on the response, as etcd does at debug level and for
/// slow requests. Immutable.
///
/// @param clientRequest the request, which has completed when this callback is called
/// @param slowNanos the duration above which the line is a warning
/// @param delegate the callback that receives the response
record LoggingCallback<A>(ClientRequest clientRequest, long slowNanos, Callback<A> delegate) implements Callback<A> {
    private static final Log LOG = Log.of("etcdserver/api/v3rpc");
    private static final DateTimeFormatter START_TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSSSSSSSS xx zzz", Locale.ROOT);
    private static final DateTimeFormatter TIMESTAMP =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSXX", Locale.ROOT);
    private static final WarningLimit WARNINGS = new WarningLimit(100, 1);

    /// Returns the callback itself if nothing can be logged.
    static <A> Callback<A> of(ClientRequest request, long slowNanos, Callback<A> callback) {
        return slowNanos != Long.MAX_VALUE || LOG.isDebug()
                ? new LoggingCallback<>(request, slowNanos, callback)
                : callback;
    }

    @Override
    public void onSuccess(A value) {
        log(value);
        delegate.onSuccess(value);
    }

    @Override
    public void onError(Refusal error) {
        log(error);
        delegate.onError(error);
    }

    private void log(Object response) {
        long elapsedNanos = clientRequest.elapsedNanos();
        boolean isSlow = elapsedNanos > slowNanos && WARNINGS.admit(System.nanoTime());
        if (!isSlow && !LOG.isDebug()) {
            return;
        }
        var call = clientRequest.call();
        var client = Log.sanitize(clientRequest.client().name());
        var start = ZonedDateTime.now(ZoneId.systemDefault()).minusNanos(elapsedNanos);
        var address =
                Objects.toString(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), "No remote client info.");
        var remote = address.substring(address.indexOf('/') + 1);
        var method = "/" + call.getMethodDescriptor().getFullMethodName();
        var stats = requestStats(response);
        var content = RequestFormatter.formatKvRequest(clientRequest.message());
        LOG.log(
                isSlow ? LogLevel.WARNING : LogLevel.DEBUG,
                "start time = " + START_TIME.format(start)
                        + ", time spent = " + GoDuration.format(elapsedNanos)
                        + ", remote = " + remote
                        + ", response type = " + method
                        + ", " + stats.text()
                        + ", request content = " + content
                        + ", client = " + client,
                LogEvent.of("request stats")
                        .with("start time", TIMESTAMP.format(start))
                        .withDuration("time spent", elapsedNanos)
                        .with("remote", remote)
                        .with("response type", method)
                        .with("request count", stats.requests())
                        .with("request size", stats.requestBytes())
                        .with("response count", stats.responses())
                        .with("response size", stats.responseBytes())
                        .with("request content", content)
                        .with("client", client));
    }

    /// Returns the counts and sizes that etcd logs, which are -1 for requests other than KV reads and writes.
    private RequestStats requestStats(Object response) {
        var request = clientRequest.message();
        long requestSize = request.getSerializedSize();
        long responseSize = clientRequest.responseBytes();
        return switch (request) {
            case RangeRequest _ ->
                new RequestStats(
                        0,
                        requestSize,
                        response instanceof RangeEncoder typedResponse
                                ? typedResponse.response().count()
                                : 0,
                        responseSize);
            case PutRequest _ -> new RequestStats(1, requestSize, 0, responseSize);
            case DeleteRangeRequest _ ->
                new RequestStats(
                        0,
                        requestSize,
                        response instanceof DeleteRangeResponse typedResponse ? typedResponse.getDeleted() : 0,
                        responseSize);
            case TxnRequest txn -> {
                boolean succeeded = response instanceof TxnResponse typedResponse && typedResponse.getSucceeded();
                var executedOps = succeeded ? txn.getSuccessList() : txn.getFailureList();
                long size = executedOps.stream()
                        .mapToLong(RequestOp::getSerializedSize)
                        .sum();
                yield new RequestStats(executedOps.size(), size, 0, responseSize);
            }
            default -> new RequestStats(-1, -1, -1, -1);
        };
    }

    private record RequestStats(long requests, long requestBytes, long responses, long responseBytes) {
        String text() {
            return "request count = " + requests + ", request size = " + requestBytes + ", response count = "
                    + responses + ", response size = " + responseBytes;
        }
    }
}
