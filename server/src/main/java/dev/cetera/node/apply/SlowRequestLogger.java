package dev.cetera.node.apply;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.apply.ApplyResult;
import dev.cetera.apply.DeferredResponse;
import dev.cetera.entry.EntryPayload;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.RequestFormatter;
import dev.cetera.node.StreamedResponse;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Logs requests that were slow or failed when applied, with the messages that etcd operators search for. Immutable.
public final class SlowRequestLogger {
    private static final String ERROR = "error:";
    private static final Log LOG = Log.of("etcdserver");

    private final long warnNanos;

    /// Creates a logger of requests that take longer than `warnNanos`.
    public SlowRequestLogger(long warnNanos) {
        this.warnNanos = warnNanos;
    }

    /// Returns whether a request was slow enough to be logged.
    public boolean isSlow(long tookNanos) {
        return tookNanos > warnNanos;
    }

    public void tellOfSlowApply(long tookNanos, Entry entry, ApplyResult applied) throws IOException {
        if (entry.type() != EntryType.NORMAL) {
            return;
        }
        var outcome = outcome(applied);
        if (outcome != null && EntryPayload.decode(entry.data()) instanceof EntryPayload.V3 payload) {
            warn("", RequestFormatter.of(payload.request()), result(outcome), tookNanos);
        }
    }

    static @Nullable Outcome<?> outcome(ApplyResult applied) {
        return switch (applied) {
            case ApplyResult.Request request -> request.outcome();
            case ApplyResult.Account account -> account.outcome();
            case ApplyResult.Compacting compacting -> compacting.outcome();
            case ApplyResult.Revoked revoked -> revoked.outcome();
            case ApplyResult.Nothing _,
                    ApplyResult.Deferred _,
                    ApplyResult.DiskFull _,
                    ApplyResult.NewTerm _,
                    ApplyResult.V2Applied _,
                    ApplyResult.ClusterRequest _,
                    ApplyResult.Configuration _,
                    ApplyResult.Reconfiguration _ -> null;
        };
    }

    /// Returns the error of a request that failed at apply time, or null if it did not fail.
    static @Nullable Refusal refusal(ApplyResult applied) {
        return outcome(applied) instanceof Outcome.Refused<?>(var why) ? why : null;
    }

    static void logFailedApply(long tookNanos, Entry entry, Refusal why) throws IOException {
        if (EntryPayload.decode(entry.data()) instanceof EntryPayload.V3 payload) {
            LOG.warning("failed to apply request,took " + GoDuration.text(tookNanos) + ",request "
                    + RequestFormatter.cut(RequestFormatter.of(payload.request())) + ",resp ,err is " + why.text());
        }
    }

    public void tellOfSlowRange(long tookNanos, RangeRequest request, RawRangeResponse found) {
        warn("read-only range ", RequestFormatter.of(request), result(found), tookNanos);
    }

    public void tellOfSlowRange(long tookNanos, RangeRequest request, Refusal why) {
        warn("read-only range ", RequestFormatter.of(request), ERROR + why.text(), tookNanos);
    }

    public void tellOfSlowTxn(long tookNanos, TxnRequest request, StreamedResponse<TxnResponse> response) {
        var kvs = response.message().getResponsesList().stream()
                .mapToLong(one -> one.getResponseRange().getKvsCount())
                .toArray();
        long size = response.message().getSerializedSize();
        for (var gap : response.outline().gaps()) {
            kvs[gap.operation()] += gap.number();
            size += gap.bytes();
        }
        var counts = Arrays.stream(kvs)
                .mapToObj(number -> "range_response_count:" + number)
                .collect(Collectors.joining(" "));
        var result = "responses:<" + counts + "> size:" + size;
        warn("read-only range ", RequestFormatter.of(request), result, tookNanos);
    }

    private void warn(String kind, String request, String result, long tookNanos) {
        var event = LogEvent.of("apply request took too long")
                .withDuration("took", tookNanos)
                .withDuration("expected-duration", warnNanos)
                .with("prefix", kind)
                .with("request", RequestFormatter.cut(request));
        LOG.log(
                LogLevel.WARNING,
                kind + "request " + quoted(request) + " with result " + quoted(result) + " took too long ("
                        + GoDuration.text(tookNanos) + ") to execute",
                result.startsWith(ERROR)
                        ? event.with("response", "").with("error", result.substring(ERROR.length()))
                        : event.with("response", result));
    }

    private static String quoted(String text) {
        return '"' + RequestFormatter.cut(text).replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    /// Formats a range result. As in etcd at this stage, the size counts a header that contains only the revision.
    private static String result(RawRangeResponse found) {
        var rest = found.rest();
        long kvs = rest == null
                ? found.kvs().stream().mapToLong(KeyValue::listedBytes).sum()
                : rest.bytes();
        var others = RangeResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(found.revision()))
                .setMore(found.more())
                .setCount(found.count())
                .build();
        return "range_response_count:" + found.number() + " size:" + (kvs + others.getSerializedSize());
    }

    private static String result(Outcome<?> outcome) {
        return switch (outcome) {
            case Outcome.Done<?>(DeferredResponse deferred) ->
                "size:" + deferred.message().getSerializedSize();
            case Outcome.Done<?>(var response) -> "size:" + ((Message) response).getSerializedSize();
            case Outcome.Refused<?>(var why) -> ERROR + why.text();
        };
    }
}
