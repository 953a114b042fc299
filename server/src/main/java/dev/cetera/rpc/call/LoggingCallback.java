package dev.cetera.rpc.call;

import com.google.protobuf.Message;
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
import dev.cetera.node.Callback;
import dev.cetera.node.RequestFormatter;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/// A callback that logs the request before passing on the response, as etcd does at debug level. Immutable.
///
/// @param began the start time, from [System#nanoTime]
/// @param answer the callback that receives the response
record LoggingCallback<A>(ServerCall<?, ?> call, Message request, long began, Callback<A> answer)
        implements Callback<A> {
    private static final Log LOG = Log.of("etcdserver/api/v3rpc");
    private static final DateTimeFormatter MOMENT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSSSSSSSS xx zzz", Locale.ROOT);

    /// The answer itself, unless the log is at that level.
    static <A> Callback<A> of(ServerCall<?, ?> call, Message request, Callback<A> callback) {
        return LOG.isDebug() ? new LoggingCallback<>(call, request, System.nanoTime(), callback) : callback;
    }

    @Override
    public void done(A value) {
        tell(value);
        answer.done(value);
    }

    @Override
    public void refused(Refusal why) {
        tell(why);
        answer.refused(why);
    }

    private void tell(Object response) {
        long took = System.nanoTime() - began;
        var start = ZonedDateTime.now(ZoneId.systemDefault()).minusNanos(took);
        var remote = String.valueOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
        LOG.debug("start time = " + MOMENT.format(start)
                + ", time spent = " + GoDuration.text(took)
                + ", remote = " + remote.substring(remote.indexOf('/') + 1)
                + ", response type = /" + call.getMethodDescriptor().getFullMethodName()
                + ", " + figures(response)
                + ", request content = " + RequestFormatter.shown(request));
    }

    /// What etcd counts: -1 for all that is not about keys.
    private String figures(Object response) {
        long asked = request.getSerializedSize();
        long told = response instanceof RangeEncoder found
                ? found.size()
                : response instanceof Message message ? message.getSerializedSize() : 0;
        return switch (request) {
            case RangeRequest _ ->
                figures(
                        0,
                        asked,
                        response instanceof RangeEncoder it ? it.answer().count() : 0,
                        told);
            case PutRequest _ -> figures(1, asked, 0, told);
            case DeleteRangeRequest _ ->
                figures(0, asked, response instanceof DeleteRangeResponse it ? it.getDeleted() : 0, told);
            case TxnRequest txn -> {
                boolean succeeded = response instanceof TxnResponse it && it.getSucceeded();
                var done = succeeded ? txn.getSuccessList() : txn.getFailureList();
                long size =
                        done.stream().mapToLong(RequestOp::getSerializedSize).sum();
                yield figures(done.size(), size, 0, told);
            }
            default -> figures(-1, -1, -1, -1);
        };
    }

    private static String figures(long requests, long requestBytes, long responses, long responseBytes) {
        return "request count = " + requests + ", request size = " + requestBytes + ", response count = " + responses
                + ", response size = " + responseBytes;
    }
}
