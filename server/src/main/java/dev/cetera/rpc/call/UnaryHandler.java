package dev.cetera.rpc.call;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.node.StreamedRange;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.DirectConnection;
import dev.cetera.rpc.interceptor.CallerContext;
import dev.cetera.rpc.interceptor.LearnerInterceptor;
import dev.cetera.schema.KeyValue;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.io.InputStream;
import java.util.List;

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
    private final int limit;
    private final Node node;
    private final RequestInterceptor interceptor;
    private final Operation<Q, A> operation;

    public UnaryHandler(
            Parser<Q> parser, int limit, Node node, RequestInterceptor interceptor, Operation<Q, A> operation) {
        this.interceptor = interceptor;
        this.parser = parser;
        this.limit = limit;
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
        private final int stream;
        private final Metadata headers;

        Exchange(ServerCall<InputStream, A> call, Metadata headers) {
            super(call, parser, limit);
            this.headers = headers;
            this.stream = ChunkedResponseSink.stream(call);
        }

        @Override
        public void begin(Q parsed) {
            if (!memory.detach()) {
                refuse();
                return;
            }
            try {
                var request = new ClientRequest(interceptor, call, headers, CallerContext.of(call), parsed);
                var refusal = request.start(
                        callback -> operation.start(node.as(request.caller()), parsed, callback),
                        LoggingCallback.of(request, node.slowCallNanos(), this));
                if (refusal != null) {
                    memory.release();
                    refuse(refusal);
                }
            } catch (RuntimeException broken) {
                memory.release();
                throw broken;
            }
        }

        @Override
        public void refused(Refusal why) {
            memory.release();
            if (why == Refusal.NOT_SUPPORTED_FOR_LEARNER && !call.isCancelled()) {
                call.close(LearnerInterceptor.status(node), new Metadata());
            } else {
                super.refused(why);
            }
        }

        /// Returns the memory that grpc-java needs for a response. Serialization needs the size anyway, so this
        /// adds little cost.
        private static int size(Object response) {
            int size = response instanceof RangeEncoder reply
                    ? (int) reply.size()
                    : ((Message) response).getSerializedSize();
            return Math.max(LEAST_BYTES, size);
        }

        /// Returns whether a response is too large for grpc-java to buffer, and must be sent in chunks.
        /// [dev.cetera.rpc.service.Services] declares the methods that allow this.
        private boolean needsChunking(Object response, int size) {
            return (response instanceof TxnResponse || response instanceof DeleteRangeResponse)
                    && size > Math.max(LEAST_BYTES, node.room().freeBytes());
        }

        @Override
        public void done(A value) {
            memory.release();
            var rest = value instanceof RangeEncoder reply ? reply.rest() : null;
            if (rest != null) {
                sendStreamed((RangeEncoder) value, rest);
                return;
            }
            if (call.isCancelled()) {
                return;
            }
            if (outlet == null) {
                send(value);
                return;
            }
            int size = size(value);
            if (needsChunking(value, size) && outlet instanceof DirectConnection && stream != 0) {
                sendBuffered(value, size, outlet);
                return;
            }
            if (size > LEAST_BYTES && value instanceof RangeEncoder && outlet.isOverloaded()) {
                refused(Refusal.TOO_MANY_REQUESTS);
                return;
            }
            unsent(size);
            if (size == LEAST_BYTES) {
                outlet.together(() -> send(value));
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
                unsent(0); // the call may have been cancelled before the response was counted
            }
        }

        /// Sends a large transaction or delete response in chunks, and charges it to the response budget until
        /// it has been sent.
        private void sendBuffered(A value, int size, ChunkedResponseSink to) {
            var budget = node.room();
            if (!budget.tryTake(size)) {
                refused(Refusal.ANSWER_TOO_LARGE);
                return;
            }
            call.sendHeaders(new Metadata());
            var message = call.getMethodDescriptor().streamResponse(value);
            to.send(
                    stream,
                    size,
                    new BufferedResponse(
                            message, size, () -> budget.giveBack(size), () -> call.close(Status.OK, new Metadata())));
        }

        private void sendStreamed(RangeEncoder reply, StreamedRange rest) {
            long size = reply.size();
            if (call.isCancelled()) {
                rest.close();
            } else if (size > Integer.MAX_VALUE) {
                rest.close();
                call.close(tooLarge(size), new Metadata());
            } else if (outlet == null || stream == 0) {
                sendWhole(reply, rest);
            } else {
                call.sendHeaders(new Metadata());
                outlet.send(
                        stream,
                        (int) size,
                        new StreamedRangeEncoder(reply, rest, () -> call.close(Status.OK, new Metadata())));
            }
        }

        /// Reads the whole range and sends it as one message, for an in-process caller that holds it in memory anyway.
        @SuppressWarnings("unchecked") // the response is a RangeEncoder, or this would not be reached
        private void sendWhole(RangeEncoder reply, StreamedRange rest) {
            rest.all(new Callback<>() {
                @Override
                public void done(List<KeyValue> kvs) {
                    Exchange.this.done((A) reply.with(kvs));
                }

                @Override
                public void refused(Refusal why) {
                    Exchange.this.refused(why);
                }
            });
        }

        private static Status tooLarge(long size) {
            return Status.RESOURCE_EXHAUSTED.withDescription(
                    "grpc: trying to send message larger than max (" + size + " vs. " + Integer.MAX_VALUE + ")");
        }
    }
}
