package dev.cetera.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.rpc.InProcessChannel;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Calls the member's own services on behalf of one client. Thread-safe; responses arrive on any thread.
final class InProcessClient {
    private static final Context.Key<InProcessClient> CURRENT = Context.key("calls in the client's name");

    /// The metadata keys that identify a client and its trace.
    private static final String[] IDENTITY_KEYS = {
        "token", "authorization", "grpcgateway-accept", "traceparent", "tracestate"
    };

    /// Forwarded only for streaming calls, so that their watch ends when the member loses its leader. A client that
    /// waits for a lock can also wait for a new leader.
    private static final String HAS_LEADER = "hasleader";

    /// The TTL of the lease granted to a client that supplies none. It is never renewed.
    private static final long DEFAULT_LEASE_TTL_SECONDS = 60;

    private final Channel channel;

    private InProcessClient(Channel channel) {
        this.channel = channel;
    }

    /// Returns an interceptor that gives each call a client with its caller's identity, available through [#current].
    static ServerInterceptor callerInterceptor(InProcessChannel inProcessChannel) {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                var identity = copyOf(headers, IDENTITY_KEYS);
                if (call.getMethodDescriptor().getType() == MethodType.SERVER_STREAMING) {
                    identity.merge(copyOf(headers, HAS_LEADER));
                }
                var inProcessClient = new InProcessClient(inProcessChannel.onBehalfOf(identity, call.getAttributes()));
                return Contexts.interceptCall(
                        Context.current().withValue(CURRENT, inProcessClient), call, headers, next);
            }
        };
    }

    private static Metadata copyOf(Metadata headers, String... names) {
        var copied = new Metadata();
        for (var name : names) {
            var key = Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
            var value = headers.get(key);
            if (value != null) {
                copied.put(key, value);
            }
        }
        return copied;
    }

    /// Returns the client of the current call.
    static InProcessClient current() {
        return CURRENT.get();
    }

    /// The callbacks of a unary call.
    ///
    /// @param onResponse receives the response
    /// @param onError receives the error
    record Callbacks<A>(Consumer<A> onResponse, Consumer<Status> onError) {}

    void txn(TxnRequest request, Callbacks<TxnResponse> callbacks) {
        unaryCall(KVGrpc.getTxnMethod(), request, callbacks);
    }

    void range(RangeRequest request, Callbacks<RangeResponse> callbacks) {
        unaryCall(KVGrpc.getRangeMethod(), request, callbacks);
    }

    void delete(ByteString key, Callbacks<DeleteRangeResponse> callbacks) {
        var request = DeleteRangeRequest.newBuilder().setKey(key).build();
        unaryCall(KVGrpc.getDeleteRangeMethod(), request, callbacks);
    }

    /// Completes with the given lease ID, or grants a new lease if it is 0.
    void ensureLease(long leaseId, Callbacks<Long> callbacks) {
        if (leaseId != 0) {
            callbacks.onResponse().accept(leaseId);
            return;
        }
        var request =
                LeaseGrantRequest.newBuilder().setTTL(DEFAULT_LEASE_TTL_SECONDS).build();
        unaryCall(
                LeaseGrpc.getLeaseGrantMethod(),
                request,
                new Callbacks<>(granted -> callbacks.onResponse().accept(granted.getID()), callbacks.onError()));
    }

    private <Q, A> void unaryCall(MethodDescriptor<Q, A> method, Q request, Callbacks<A> callbacks) {
        var call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(new UnaryListener<>(callbacks), new Metadata());
        call.request(1);
        call.sendMessage(request);
        call.halfClose();
    }

    /// Receives the response or the error of a unary call.
    private static final class UnaryListener<A> extends ClientCall.Listener<A> {
        private final Callbacks<A> callbacks;
        private @Nullable A response;

        UnaryListener(Callbacks<A> callbacks) {
            this.callbacks = callbacks;
        }

        @Override
        public void onMessage(A message) {
            response = message;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            var received = response;
            if (!status.isOk()) {
                callbacks.onError().accept(status);
            } else if (received == null) {
                callbacks.onError().accept(Status.UNKNOWN.withDescription("the call ended without a response"));
            } else {
                callbacks.onResponse().accept(received);
            }
        }
    }

    /// An active watch.
    interface Watch {
        /// Cancels the watch, after which no callbacks run.
        void stop();

        /// Requests the next response.
        void requestNext();
    }

    /// Starts a watch. Each call to [Watch#requestNext] delivers one response, and none is delivered before the first.
    /// `onEnd` receives the reason when the watch ends.
    Watch watch(WatchCreateRequest.Builder createRequest, Consumer<WatchResponse> onResponse, Consumer<Status> onEnd) {
        var call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        var watchListener = new WatchListener(call, onResponse, onEnd);
        call.start(watchListener, new Metadata());
        call.sendMessage(
                WatchRequest.newBuilder().setCreateRequest(createRequest).build());
        return new Watch() {
            @Override
            public void stop() {
                watchListener.finished = true;
                call.cancel("the caller cancelled the request", null);
            }

            @Override
            public void requestNext() {
                call.request(1);
            }
        };
    }

    /// Receives the responses of a watch call.
    private static final class WatchListener extends ClientCall.Listener<WatchResponse> {
        private final ClientCall<?, ?> call;
        private final Consumer<WatchResponse> onResponse;
        private final Consumer<Status> onEnd;
        private volatile boolean finished;

        WatchListener(ClientCall<?, ?> call, Consumer<WatchResponse> onResponse, Consumer<Status> onEnd) {
            this.call = call;
            this.onResponse = onResponse;
            this.onEnd = onEnd;
        }

        @Override
        public void onMessage(WatchResponse message) {
            if (finished) {
                return;
            }
            if (message.getCanceled()) {
                finished = true;
                call.cancel("the watch ended", null);
                onEnd.accept(cancelStatus(message));
            } else {
                onResponse.accept(message);
            }
        }

        private static Status cancelStatus(WatchResponse message) {
            return message.getCompactRevision() != 0
                    ? Refusal.COMPACTED.status()
                    : Status.UNKNOWN.withDescription(message.getCancelReason());
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!finished) {
                finished = true;
                onEnd.accept(
                        status.isOk() ? Status.UNKNOWN.withDescription("lost watcher waiting for delete") : status);
            }
        }
    }
}
