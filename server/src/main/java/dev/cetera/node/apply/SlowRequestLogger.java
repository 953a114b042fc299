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
    public boolean isSlow(long elapsedNanos) {
        return elapsedNanos > warnNanos;
    }

    public void logSlowApply(long elapsedNanos, Entry entry, ApplyResult applyResult) throws IOException {
        if (entry.type() != EntryType.NORMAL) {
            return;
        }
        var outcome = outcome(applyResult);
        if (outcome != null && EntryPayload.decode(entry.data()) instanceof EntryPayload.V3 payload) {
            warn("", RequestFormatter.of(payload.request()), formatResult(outcome), elapsedNanos);
        }
    }

    static @Nullable Outcome<?> outcome(ApplyResult applyResult) {
        return switch (applyResult) {
            case ApplyResult.Request request -> request.outcome();
            case ApplyResult.AuthRequest authResult -> authResult.outcome();
            case ApplyResult.Compacting compacting -> compacting.outcome();
            case ApplyResult.LeaseRevoked revoked -> revoked.outcome();
            case ApplyResult.NoOp _,
                    ApplyResult.Deferred _,
                    ApplyResult.DiskFull _,
                    ApplyResult.NewTerm _,
                    ApplyResult.V2Applied _,
                    ApplyResult.ClusterRequest _,
                    ApplyResult.ConfChangeApplied _,
                    ApplyResult.ConfChangeV2Applied _ -> null;
        };
    }

    /// Returns the error of a request that failed at apply time, or null if it did not fail.
    static @Nullable Refusal refusal(ApplyResult applyResult) {
        return outcome(applyResult) instanceof Outcome.Refused<?>(var refusal) ? refusal : null;
    }

    static void logFailedApply(long elapsedNanos, Entry entry, Refusal refusal) throws IOException {
        if (EntryPayload.decode(entry.data()) instanceof EntryPayload.V3 payload) {
            LOG.warning("failed to apply request,took " + GoDuration.format(elapsedNanos) + ",request "
                    + RequestFormatter.truncate(RequestFormatter.of(payload.request())) + ",resp ,err is "
                    + refusal.text());
        }
    }

    public void logSlowRange(long elapsedNanos, RangeRequest request, RawRangeResponse response) {
        warn("read-only range ", RequestFormatter.of(request), formatResult(response), elapsedNanos);
    }

    public void logSlowRange(long elapsedNanos, RangeRequest request, Refusal refusal) {
        warn("read-only range ", RequestFormatter.of(request), ERROR + refusal.text(), elapsedNanos);
    }

    public void logSlowTxn(long elapsedNanos, TxnRequest request, StreamedResponse<TxnResponse> response) {
        var kvCounts = response.message().getResponsesList().stream()
                .mapToLong(op -> op.getResponseRange().getKvsCount())
                .toArray();
        long size = response.message().getSerializedSize();
        for (var gap : response.outline().gaps()) {
            kvCounts[gap.operation()] += gap.count();
            size += gap.bytes();
        }
        var counts = Arrays.stream(kvCounts)
                .mapToObj(count -> "range_response_count:" + count)
                .collect(Collectors.joining(" "));
        var result = "responses:<" + counts + "> size:" + size;
        warn("read-only range ", RequestFormatter.of(request), result, elapsedNanos);
    }

    private void warn(String prefix, String request, String result, long elapsedNanos) {
        var event = LogEvent.of("apply request took too long")
                .withDuration("took", elapsedNanos)
                .withDuration("expected-duration", warnNanos)
                .with("prefix", prefix)
                .with("request", RequestFormatter.truncate(request));
        LOG.log(
                LogLevel.WARNING,
                prefix + "request " + quoted(request) + " with result " + quoted(result) + " took too long ("
                        + GoDuration.format(elapsedNanos) + ") to execute",
                result.startsWith(ERROR)
                        ? event.with("response", "").with("error", result.substring(ERROR.length()))
                        : event.with("response", result));
    }

    private static String quoted(String text) {
        return '"' + RequestFormatter.truncate(text).replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    /// Formats a range result. As in etcd at this stage, the size counts a header that contains only the revision.
    private static String formatResult(RawRangeResponse response) {
        var stream = response.stream();
        long kvBytes = stream == null
                ? response.kvs().stream()
                        .mapToLong(KeyValue::repeatedFieldBytes)
                        .sum()
                : stream.bytes();
        var responseWithoutKvs = RangeResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(response.revision()))
                .setMore(response.more())
                .setCount(response.count())
                .build();
        return "range_response_count:" + response.kvCount() + " size:"
                + (kvBytes + responseWithoutKvs.getSerializedSize());
    }

    private static String formatResult(Outcome<?> outcome) {
        return switch (outcome) {
            case Outcome.Success<?>(DeferredResponse deferred) ->
                "size:" + deferred.message().getSerializedSize();
            case Outcome.Success<?>(var response) -> "size:" + ((Message) response).getSerializedSize();
            case Outcome.Refused<?>(var refusal) -> ERROR + refusal.text();
        };
    }
}
