package dev.cetera.client;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeStreamResponse;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.StreamCall;
import dev.cetera.client.transport.CallFuture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One `RangeStream` call. The next chunk is requested only when the consumer has returned, which applies backpressure
/// to the member. The call is retried only before the first chunk, so no key is delivered twice.
///
/// Attempts follow one another and each stream calls its listener serially, so the plain fields are confined to the
/// current callback.
final class RangeStreamCall extends CallFuture<GetResponse>
        implements StreamCall.Listener<RangeRequest, RangeStreamResponse> {
    private static final int MAX_ATTEMPTS = 100;
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    private final CallInvoker calls;
    private final RangeRequest request;
    private final Consumer<List<KeyValue>> chunks;
    private final long beganNanos = System.nanoTime();
    private volatile @Nullable StreamCall<RangeRequest, RangeStreamResponse> stream;
    private volatile boolean unsupported;
    /// The latest chunk without its pairs. Only the last chunk has the header and the totals.
    private @Nullable GetResponse summary;
    private int attempts;
    private int logins;

    RangeStreamCall(CallInvoker calls, RangeRequest request, Consumer<List<KeyValue>> chunks) {
        this.calls = calls;
        this.request = request;
        this.chunks = chunks;
    }

    /// Passes the pairs of a response to the consumer, unless there are none, and returns the rest of it.
    static GetResponse deliver(GetResponse response, Consumer<List<KeyValue>> chunks) {
        if (!response.kvs().isEmpty()) {
            chunks.accept(response.kvs());
        }
        return new GetResponse(response.header(), List.of(), response.more(), response.count());
    }

    CompletableFuture<GetResponse> start() {
        open(null);
        return this;
    }

    /// Whether the call failed, before any chunk, because the member cannot stream this request.
    boolean isUnsupported() {
        return unsupported;
    }

    private void open(@Nullable StreamCall<?, ?> failed) {
        if (isOver()) {
            return;
        }
        attempts++;
        var remaining = calls;
        var timeout = calls.settings().timeout();
        if (timeout != null) {
            remaining =
                    calls.within(Duration.ofNanos(Math.max(1, timeout.toNanos() - (System.nanoTime() - beganNanos))));
        }
        var opened = remaining.open(KVGrpc.getRangeStreamMethod(), failed, this);
        stream = opened;
        if (isOver()) {
            opened.cancel();
        }
    }

    @Override
    protected void giveUp() {
        var running = stream;
        if (running != null) {
            running.cancel();
        }
    }

    @Override
    public void opened(StreamCall<RangeRequest, RangeStreamResponse> opened, String endpoint) {
        opened.send(request);
        opened.halfClose();
        opened.request(1);
    }

    @Override
    public void message(StreamCall<RangeRequest, RangeStreamResponse> from, RangeStreamResponse response) {
        if (isOver()) {
            from.cancel();
            return;
        }
        try {
            summary = deliver(Protos.rangeResponse(response.getRangeResponse()), chunks);
        } catch (Throwable e) { // the consumer may be in a language without checked exceptions
            fail(e);
            from.cancel();
            return;
        }
        from.request(1);
    }

    @Override
    public void closed(StreamCall<RangeRequest, RangeStreamResponse> closedStream, @Nullable CallFailure failure) {
        if (failure == null) {
            if (summary == null) {
                fail(new RefusedException(Code.INTERNAL, "range stream completed without a response message"));
            } else {
                succeed(summary);
            }
            return;
        }
        var error = EtcdException.from(failure);
        boolean transientFailure =
                error.code() == Code.UNAVAILABLE || (calls.hadStaleToken(failure) && logins++ < CallInvoker.MAX_LOGINS);
        if (summary == null && transientFailure && attempts < MAX_ATTEMPTS) {
            calls.transport().afterPause(() -> open(closedStream), PAUSE_NANOS);
        } else {
            unsupported = summary == null && error.code() == Code.UNIMPLEMENTED;
            fail(error);
        }
    }
}
