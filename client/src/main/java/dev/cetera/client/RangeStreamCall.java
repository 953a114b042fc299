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
    private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    private final CallInvoker calls;
    private final RangeRequest request;
    private final Consumer<List<KeyValue>> chunkConsumer;
    private final long startNanos = System.nanoTime();
    private volatile @Nullable StreamCall<RangeRequest, RangeStreamResponse> stream;
    private volatile boolean unsupported;
    /// The latest chunk without its pairs. Only the last chunk has the header and the totals.
    private @Nullable GetResponse summary;
    private int attempts;
    private int reauthentications;

    RangeStreamCall(CallInvoker calls, RangeRequest request, Consumer<List<KeyValue>> chunkConsumer) {
        this.calls = calls;
        this.request = request;
        this.chunkConsumer = chunkConsumer;
    }

    /// Passes the pairs of a response to the consumer, unless there are none, and returns the rest of it.
    static GetResponse deliver(GetResponse response, Consumer<List<KeyValue>> chunkConsumer) {
        if (!response.kvs().isEmpty()) {
            chunkConsumer.accept(response.kvs());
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

    private void open(@Nullable StreamCall<?, ?> failedStream) {
        if (isDoneOrAbandoned()) {
            return;
        }
        attempts++;
        var invoker = calls;
        var timeout = calls.settings().timeout();
        if (timeout != null) {
            invoker = calls.within(Duration.ofNanos(Math.max(1, timeout.toNanos() - (System.nanoTime() - startNanos))));
        }
        var openedStream = invoker.open(KVGrpc.getRangeStreamMethod(), failedStream, this);
        stream = openedStream;
        if (isDoneOrAbandoned()) {
            openedStream.cancel();
        }
    }

    @Override
    protected void cancelInFlight() {
        var currentStream = stream;
        if (currentStream != null) {
            currentStream.cancel();
        }
    }

    @Override
    public void onOpen(StreamCall<RangeRequest, RangeStreamResponse> openedStream, String endpoint) {
        openedStream.send(request);
        openedStream.halfClose();
        openedStream.request(1);
    }

    @Override
    public void onMessage(StreamCall<RangeRequest, RangeStreamResponse> sourceStream, RangeStreamResponse response) {
        if (isDoneOrAbandoned()) {
            sourceStream.cancel();
            return;
        }
        try {
            summary = deliver(Protos.rangeResponse(response.getRangeResponse()), chunkConsumer);
        } catch (Throwable e) { // the consumer may be in a language without checked exceptions
            fail(e);
            sourceStream.cancel();
            return;
        }
        sourceStream.request(1);
    }

    @Override
    public void onClose(StreamCall<RangeRequest, RangeStreamResponse> closedStream, @Nullable CallFailure failure) {
        if (failure == null) {
            if (summary == null) {
                fail(new RefusedException(Code.INTERNAL, "range stream completed without a response message"));
            } else {
                succeed(summary);
            }
            return;
        }
        var error = EtcdException.ofRead(failure);
        boolean isTransient = error.code() == Code.UNAVAILABLE
                || (calls.hadStaleToken(failure) && reauthentications++ < CallInvoker.MAX_REAUTHENTICATIONS);
        if (summary == null && isTransient && attempts < MAX_ATTEMPTS) {
            calls.transport().runAfterDelay(() -> open(closedStream), BACKOFF_NANOS);
        } else {
            unsupported = summary == null && error.code() == Code.UNIMPLEMENTED;
            fail(error);
        }
    }
}
