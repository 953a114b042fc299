package dev.cetera.rpc.call;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.StageListener;
import dev.cetera.node.StreamedResponse;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.schema.KeyValue;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A parsed request and, once it has completed, its result, as a [RequestInterceptor] sees them. Confined to the thread
/// that starts it, and then to the one that completes it.
public final class ClientRequest {
    private final RequestInterceptor interceptor;
    private final ServerCall<?, ?> call;
    private final Metadata headers;
    private final Caller caller;
    private final Client client;
    private final Message message;
    private final long startNanos = System.nanoTime();

    private @Nullable StageListener stageListener;
    private @Nullable Consumer<List<KeyValue>> chunkObserver;
    private long endNanos;
    private Status status = Status.OK;
    private @Nullable Object response;

    public ClientRequest(
            RequestInterceptor interceptor, ServerCall<?, ?> call, Metadata headers, Caller caller, Message message) {
        this.interceptor = interceptor;
        this.call = call;
        this.headers = headers;
        this.caller = caller;
        this.client = Client.of(caller, ClientConnection.of(call.getAttributes()));
        this.message = message;
    }

    /// Starts an operation unless the interceptor refuses the request, and reports its result to the interceptor and
    /// then to `callback`.
    ///
    /// @return the interceptor's refusal, which the caller must send; or null if the operation has started
    public <A> @Nullable Status start(Consumer<Callback<A>> operation, Callback<A> callback) {
        var refusal = interceptor.admit(this);
        if (refusal != null) {
            complete(refusal, null);
            return refusal;
        }
        var reportingCallback = new Callback<A>() {
            @Override
            public void onSuccess(A value) {
                complete(Status.OK, value);
                callback.onSuccess(chunkObserver == null ? value : ObservedRange.wrap(value, chunkObserver));
            }

            @Override
            public void onError(Refusal error) {
                complete(error.status(), null);
                callback.onError(error);
            }
        };
        if (stageListener == null) {
            operation.accept(reportingCallback);
        } else {
            ScopedValue.where(StageListener.CURRENT, stageListener).run(() -> operation.accept(reportingCallback));
        }
        return null;
    }

    /// Reports the result of a request that did not go through [#start].
    public void complete(Status result, @Nullable Object value) {
        endNanos = System.nanoTime();
        status = result;
        response = value;
        interceptor.completed(this);
    }

    public ServerCall<?, ?> call() {
        return call;
    }

    public Metadata headers() {
        return headers;
    }

    public Caller caller() {
        return caller;
    }

    public Client client() {
        return client;
    }

    public Message message() {
        return message;
    }

    /// Returns the start in [System#nanoTime].
    public long startNanos() {
        return startNanos;
    }

    /// Sets the receiver of the times of the request's stages. Only [RequestInterceptor#admit] may call it.
    public void reportStagesTo(StageListener listener) {
        stageListener = listener;
    }

    public @Nullable StageListener stageListener() {
        return stageListener;
    }

    // The result

    public long elapsedNanos() {
        return endNanos - startNanos;
    }

    public Status status() {
        return status;
    }

    /// Returns a message, or a [RangeEncoder] for a range; null after an error. The message lacks the key-values that
    /// are streamed.
    public @Nullable Object response() {
        return response instanceof StreamedResponse<?> streamed ? streamed.message() : response;
    }

    /// Returns the size of the key-values that [#response] lacks in an operation; see
    /// [dev.cetera.apply.ResponseOutline].
    public long streamedBytes(int operation) {
        return response instanceof StreamedResponse<?> streamed ? streamed.missingBytes(operation) : 0;
    }

    /// Adds an observer of the key-values that [#response] lacks, which it receives while they are sent. Only
    /// [RequestInterceptor#completed] may call it.
    public void observeStreamed(Consumer<List<KeyValue>> observer) {
        chunkObserver = chunkObserver == null ? observer : chunkObserver.andThen(observer);
    }

    /// Returns the encoded size of the response, or 0 if that is unknown.
    public long responseBytes() {
        return encodedSize(response);
    }

    static long encodedSize(@Nullable Object response) {
        return switch (response) {
            case StreamedResponse<?> streamed ->
                streamed.stream() == null
                        ? streamed.message().getSerializedSize()
                        : ResponseLayout.of(streamed.outline()).size();
            case RangeEncoder range -> range.size();
            case Message responseMessage -> responseMessage.getSerializedSize();
            case null, default -> 0;
        };
    }
}
