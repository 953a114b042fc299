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
import dev.cetera.node.Callback;
import dev.cetera.node.RequestFormatter;
import io.grpc.Grpc;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/// A callback that logs the request before passing on the response, as etcd does at debug level and for
/// slow requests. Immutable.
///
/// @param clientRequest the request, which has completed when this callback is called
/// @param slowNanos the duration above which the line is a warning
/// @param answer the callback that receives the response
record LoggingCallback<A>(ClientRequest clientRequest, long slowNanos, Callback<A> answer) implements Callback<A> {
    private static final Log LOG = Log.of("etcdserver/api/v3rpc");
    private static final DateTimeFormatter START_TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSSSSSSSS xx zzz", Locale.ROOT);
    private static final DateTimeFormatter TIMESTAMP =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSXX", Locale.ROOT);
    private static final WarningLimit WARNINGS = new WarningLimit();

    /// Returns the callback itself if nothing can be logged.
    static <A> Callback<A> of(ClientRequest request, long slowNanos, Callback<A> callback) {
        return slowNanos != Long.MAX_VALUE || LOG.isDebug()
                ? new LoggingCallback<>(request, slowNanos, callback)
                : callback;
    }

    @Override
    public void done(A value) {
        log(value);
        answer.done(value);
    }

    @Override
    public void refused(Refusal why) {
        log(why);
        answer.refused(why);
    }

    private void log(Object response) {
        long elapsedNanos = clientRequest.elapsedNanos();
        boolean slow = elapsedNanos > slowNanos && WARNINGS.admit(System.nanoTime());
        if (!slow && !LOG.isDebug()) {
            return;
        }
        var call = clientRequest.call();
        var client = Log.shown(clientRequest.client().name());
        var start = ZonedDateTime.now(ZoneId.systemDefault()).minusNanos(elapsedNanos);
        var address =
                Objects.toString(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), "No remote client info.");
        var remote = address.substring(address.indexOf('/') + 1);
        var method = "/" + call.getMethodDescriptor().getFullMethodName();
        var figures = figures(response);
        var content = RequestFormatter.shown(clientRequest.message());
        LOG.log(
                slow ? LogLevel.WARNING : LogLevel.DEBUG,
                "start time = " + START_TIME.format(start)
                        + ", time spent = " + GoDuration.text(elapsedNanos)
                        + ", remote = " + remote
                        + ", response type = " + method
                        + ", " + figures.text()
                        + ", request content = " + content
                        + ", client = " + client,
                LogEvent.of("request stats")
                        .with("start time", TIMESTAMP.format(start))
                        .withDuration("time spent", elapsedNanos)
                        .with("remote", remote)
                        .with("response type", method)
                        .with("request count", figures.requests())
                        .with("request size", figures.requestBytes())
                        .with("response count", figures.responses())
                        .with("response size", figures.responseBytes())
                        .with("request content", content)
                        .with("client", client));
    }

    /// Returns the counts and sizes that etcd logs, which are -1 for requests other than KV reads and writes.
    private Figures figures(Object response) {
        var request = clientRequest.message();
        long requestSize = request.getSerializedSize();
        long responseSize = clientRequest.responseBytes();
        return switch (request) {
            case RangeRequest _ ->
                new Figures(
                        0,
                        requestSize,
                        response instanceof RangeEncoder it ? it.answer().count() : 0,
                        responseSize);
            case PutRequest _ -> new Figures(1, requestSize, 0, responseSize);
            case DeleteRangeRequest _ ->
                new Figures(
                        0, requestSize, response instanceof DeleteRangeResponse it ? it.getDeleted() : 0, responseSize);
            case TxnRequest txn -> {
                boolean succeeded = response instanceof TxnResponse it && it.getSucceeded();
                var done = succeeded ? txn.getSuccessList() : txn.getFailureList();
                long size =
                        done.stream().mapToLong(RequestOp::getSerializedSize).sum();
                yield new Figures(done.size(), size, 0, responseSize);
            }
            default -> new Figures(-1, -1, -1, -1);
        };
    }

    private record Figures(long requests, long requestBytes, long responses, long responseBytes) {
        String text() {
            return "request count = " + requests + ", request size = " + requestBytes + ", response count = "
                    + responses + ", response size = " + responseBytes;
        }
    }

    /// Limits the warnings per second, because every request is slow when the disk stalls. Guarded by its own lock.
    private static final class WarningLimit {
        private static final int PER_SECOND = 100;

        private long second;
        private int admitted;

        synchronized boolean admit(long nowNanos) {
            long now = TimeUnit.NANOSECONDS.toSeconds(nowNanos);
            if (now != second) {
                second = now;
                admitted = 0;
            }
            return ++admitted <= PER_SECOND;
        }
    }
}
