package dev.cetera.rpc.call;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.apply.ResponseOutline;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.node.StreamedRange;
import dev.cetera.node.StreamedResponse;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.rpc.MethodTraits;
import dev.cetera.rpc.Redirection;
import dev.cetera.rpc.interceptor.CallerContext;
import dev.cetera.rpc.interceptor.LearnerInterceptor;
import dev.cetera.schema.KeyValue;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/// Serves a unary method. Thread-safe.
///
/// @param <Q> the request type
/// @param <A> the response type that the method's marshaller writes
public final class UnaryHandler<Q extends Message, A> implements ServerCallHandler<InputStream, A> {
    /// The implementation of a unary method. It must not block, and must complete the callback once, from any thread.
    @FunctionalInterface
    public interface Operation<Q, A> {
        /// Starts the operation.
        ///
        /// @param node the node, bound to the caller's identity
        void start(Node node, Q request, Callback<A> callback);
    }

    private final Parser<Q> parser;
    private final int maxRequestBytes;
    private final Node node;
    private final RequestInterceptor interceptor;
    private final Operation<Q, A> operation;

    public UnaryHandler(
            Parser<Q> parser,
            int maxRequestBytes,
            Node node,
            RequestInterceptor interceptor,
            Operation<Q, A> operation) {
        this.interceptor = interceptor;
        this.parser = parser;
        this.maxRequestBytes = maxRequestBytes;
        this.node = node;
        this.operation = operation;
    }

    @Override
    public ServerCall.Listener<InputStream> startCall(ServerCall<InputStream, A> call, Metadata headers) {
        call.request(2); // one more than allowed, to detect a second request
        return new Exchange(call, headers);
    }

    /// One call. Its callback is completed once, from any thread.
    private final class Exchange extends SingleRequestListener<Q, A> implements Callback<A> {
        private final int streamId;
        private final Metadata headers;

        Exchange(ServerCall<InputStream, A> call, Metadata headers) {
            super(call, parser, maxRequestBytes);
            this.headers = headers;
            this.streamId = ChunkedResponseSink.streamId(call);
        }

        @Override
        public void begin(Q parsed) {
            if (!memory.detach()) {
                reject();
                return;
            }
            var availability = node.availability();
            if (!Redirection.appliesTo(call, parsed, availability.state()) || !Redirection.isRetried(headers)) {
                start(parsed);
            } else if (MethodTraits.of(call.getMethodDescriptor()).has(MethodTraits.Trait.REPEATABLE)) {
                var attempt = Redirection.attempt(call, headers, parsed.toByteString());
                availability.holdRepeatable(attempt, () -> resume(parsed), this::redirect);
            } else {
                availability.hold(() -> resume(parsed), this::redirect);
            }
        }

        private void resume(Q parsed) {
            if (call.isCancelled()) {
                memory.release();
            } else {
                start(parsed);
            }
        }

        private void redirect() {
            memory.release();
            Redirection.refuse(call);
        }

        private void start(Q parsed) {
            try {
                var request = new ClientRequest(interceptor, call, headers, CallerContext.of(call), parsed);
                var refusal = request.start(
                        callback -> startWithAdmission(
                                parsed,
                                result -> operation.start(
                                        node.asCaller(request.caller(), ClientConnection.origin(call)),
                                        parsed,
                                        offApplier(parsed, result)),
                                callback),
                        LoggingCallback.of(request, node.slowCallNanos(), this));
                if (refusal != null) {
                    memory.release();
                    refuse(refusal);
                }
            } catch (RuntimeException e) {
                memory.release();
                throw e;
            }
        }

        private Callback<A> offApplier(Q parsed, Callback<A> callback) {
            boolean isCommonWrite = parsed instanceof PutRequest || parsed instanceof TxnRequest;
            return isCommonWrite && sink != null && !interceptor.needsApplyOrder()
                    ? new EventLoopCallback<>(sink, callback)
                    : callback;
        }

        @Override
        public void onError(Refusal error) {
            memory.release();
            if (error == Refusal.NOT_SUPPORTED_FOR_LEARNER && !call.isCancelled()) {
                call.close(LearnerInterceptor.status(node), new Metadata());
            } else {
                super.onError(error);
            }
        }

        /// Returns the memory that grpc-java needs for a response. Serialization needs the size anyway, so this
        /// adds little cost.
        private static int size(Object response) {
            return Math.max(MIN_BUFFER_BYTES, (int) ClientRequest.encodedSize(response));
        }

        @Override
        public void onSuccess(A value) {
            memory.release();
            if (value instanceof RangeEncoder encoder && encoder.unreadRange() != null) {
                var rest = Objects.requireNonNull(encoder.unreadRange());
                sendStreamed(encoder.outline(rest), rest, encoder::withKeyValues);
                return;
            }
            if (value instanceof StreamedResponse<?> response && response.stream() != null) {
                var rest = Objects.requireNonNull(response.stream());
                var outline = response.outline();
                sendStreamed(outline, rest, kvs -> StreamedResponse.complete(outline.fill(kvs)));
                return;
            }
            if (call.isCancelled()) {
                return;
            }
            if (sink == null) {
                send(value);
                return;
            }
            int size = size(value);
            setUnsentBytes(size);
            if (size == MIN_BUFFER_BYTES) {
                sink.runBatched(() -> send(value));
            } else {
                send(value); // serialize a large response off the event loop
            }
        }

        private void send(A value) {
            if (!call.isCancelled()) {
                call.sendHeaders(new Metadata());
                call.sendMessage(value);
                call.close(Status.OK, new Metadata());
            }
            if (call.isCancelled()) {
                setUnsentBytes(0); // the call may have been cancelled before the response was counted
            }
        }

        /// Sends a response in chunks. [dev.cetera.rpc.service.Services] declares the methods that allow this.
        ///
        /// @param responseFactory returns the response, of this method's type, with all key-values
        private void sendStreamed(
                ResponseOutline<?> outline, StreamedRange rest, Function<List<KeyValue>, ?> responseFactory) {
            var layout = ResponseLayout.of(outline);
            long size = layout.size();
            if (call.isCancelled()) {
                rest.close();
            } else if (size > Integer.MAX_VALUE) {
                rest.close();
                call.close(tooLarge(size), new Metadata());
            } else if (sink == null || streamId == 0) {
                sendWhole(rest, responseFactory);
            } else {
                call.sendHeaders(new Metadata());
                sink.send(
                        streamId,
                        (int) size,
                        new StreamedResponseEncoder(layout, rest, () -> call.close(Status.OK, new Metadata())));
            }
        }

        /// Reads the whole range and sends it as one message, for an in-process caller that holds it in memory anyway.
        @SuppressWarnings("unchecked") // see sendStreamed
        private void sendWhole(StreamedRange rest, Function<List<KeyValue>, ?> responseFactory) {
            rest.readAll(new Callback<>() {
                @Override
                public void onSuccess(List<KeyValue> kvs) {
                    Exchange.this.onSuccess((A) responseFactory.apply(kvs));
                }

                @Override
                public void onError(Refusal error) {
                    rest.close();
                    Exchange.this.onError(error);
                }
            });
        }

        private static Status tooLarge(long size) {
            return Status.RESOURCE_EXHAUSTED.withDescription(
                    "grpc: trying to send message larger than max (" + size + " vs. " + Integer.MAX_VALUE + ")");
        }
    }
}
