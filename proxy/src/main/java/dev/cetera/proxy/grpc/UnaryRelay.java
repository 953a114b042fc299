package dev.cetera.proxy.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.cetera.proxy.grpc.call.Credentials;
import dev.cetera.proxy.grpc.call.Payload;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.call.SingleRequestListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Serves one unary call with an [Operation]. If the client cancels or its deadline expires, the operation and its
/// upstream call are canceled. Confined to the call's event loop, except for sending the response.
final class UnaryRelay<Q extends Message> extends SingleRequestListener<Q, ByteString> {
    /// Deliberately not "too many requests", which would imply that a write had no effect.
    private static final Status OVERLOADED =
            Status.UNAVAILABLE.withDescription("grpcproxy: response dropped because too many are unread");

    /// Produces the encoded response to a request, without blocking.
    @FunctionalInterface
    interface Operation<Q> {
        CompletableFuture<Payload> run(Credentials caller, Q request);
    }

    private final Credentials caller;
    private final Operation<Q> operation;
    private final @Nullable ChunkedResponseSink connection;
    private final int streamId;
    private @Nullable CompletableFuture<Payload> pending;
    private boolean cancelled;

    private UnaryRelay(
            ServerCall<InputStream, ByteString> call,
            Parser<Q> parser,
            int maxBytes,
            Credentials caller,
            Operation<Q> operation) {
        super(call, parser, maxBytes);
        this.caller = caller;
        this.operation = operation;
        this.connection = ChunkedResponseSink.of(call);
        this.streamId = ChunkedResponseSink.streamId(call);
    }

    static <Q extends Message> ServerCallHandler<InputStream, ByteString> handler(
            Parser<Q> parser, int maxBytes, Operation<Q> operation) {
        return (call, headers) -> {
            call.request(2);
            return new UnaryRelay<>(call, parser, maxBytes, Credentials.of(headers), operation);
        };
    }

    /// Returns the dependent future, after arranging that canceling it also cancels `source`.
    static <T> CompletableFuture<T> propagateCancel(CompletableFuture<?> source, CompletableFuture<T> dependent) {
        var _ = dependent.whenComplete((_, _) -> source.cancel(false));
        return dependent;
    }

    /// Returns a future for the changed response of a call. Canceling it cancels the call, or releases the response.
    static CompletableFuture<Payload> mapResponse(CompletableFuture<Payload> call, UnaryOperator<Payload> change) {
        var result = new CompletableFuture<Payload>();
        var _ = call.thenApply(change).whenComplete((response, failure) -> complete(result, response, failure));
        return propagateCancel(call, result);
    }

    /// Completes a future, or releases the response if the future was canceled.
    static void complete(CompletableFuture<Payload> result, @Nullable Payload response, @Nullable Throwable failure) {
        if (response == null) {
            result.completeExceptionally(failure);
        } else if (!result.complete(response)) {
            response.release();
        }
    }

    @Override
    public void begin(Q request) {
        pending = operation.run(caller, request);
        var _ = pending.whenComplete((response, failure) -> {
            try {
                respond(response, failure);
            } finally {
                if (response != null) {
                    response.release();
                }
            }
        });
    }

    private synchronized void respond(@Nullable Payload response, @Nullable Throwable failure) {
        if (cancelled) {
            return;
        }
        if (response == null) {
            call.close(Status.fromThrowable(failure), new Metadata());
        } else if (response.isSpooled() && connection != null && streamId != 0) {
            call.sendHeaders(new Metadata());
            connection.send(streamId, response.size(), new ChunkSource(response));
        } else if (response.size() > MIN_BUFFER_BYTES && connection != null && connection.isOverloaded()) {
            call.close(OVERLOADED, new Metadata());
        } else {
            setUnsentBytes(Math.max(MIN_BUFFER_BYTES, response.size()));
            call.sendHeaders(new Metadata());
            call.sendMessage(response.toByteString());
            call.close(Status.OK, new Metadata());
        }
    }

    @Override
    public void onCancel() {
        synchronized (this) {
            cancelled = true;
        }
        if (pending != null) {
            pending.cancel(false);
        }
        super.onCancel();
    }

    /// Sends a spooled response as the client reads it.
    private final class ChunkSource implements ChunkedResponseSink.Source {
        private Payload remaining;

        ChunkSource(Payload response) {
            remaining = response.retain();
        }

        @Override
        public void nextChunk(int bytes, ChunkedResponseSink.ChunkConsumer chunkConsumer) {
            var chunk = remaining.slice(0, Math.min(bytes, remaining.size())).toByteArray();
            remaining = remaining.slice(chunk.length);
            chunkConsumer.onChunk(chunk, chunk.length, remaining.isEmpty());
        }

        @Override
        public void onSent() {
            remaining.release();
            call.close(Status.OK, new Metadata());
        }

        @Override
        public void onDropped() {
            remaining.release();
        }
    }
}
