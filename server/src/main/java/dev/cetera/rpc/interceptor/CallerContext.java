package dev.cetera.rpc.interceptor;

import dev.cetera.node.Caller;
import dev.cetera.rpc.ChunkedResponseSink;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ServerCall;

/// Carries the caller's identity with a call. [AuthInterceptor] attaches it, and the service reads it.
public final class CallerContext {
    private static final Attributes.Key<Caller> CALLER = Attributes.Key.create("cetera-caller");

    private static final Attributes.Key<CallCredential> CREDENTIAL = Attributes.Key.create("cetera-proof");

    private static final Caller ANONYMOUS = new Caller.Anonymous();

    private CallerContext() {}

    public static Caller of(ServerCall<?, ?> call) {
        var caller = call.getAttributes().get(CALLER);
        return caller == null ? ANONYMOUS : caller;
    }

    /// Returns the call with a caller attached. An anonymous call is returned unchanged, to avoid an allocation.
    static <Q, A> ServerCall<Q, A> with(ServerCall<Q, A> call, Caller caller) {
        if (caller instanceof Caller.Anonymous) {
            return call;
        }
        return with(call, CALLER, caller);
    }

    /// Returns the call with a caller that may have been resolved asynchronously.
    ///
    /// @param streamId the stream ID that [ChunkedResponseSink#streamId] returned when the call started
    static <Q, A> ServerCall<Q, A> with(ServerCall<Q, A> call, Caller caller, int streamId) {
        var attributes = call.getAttributes().toBuilder();
        return with(call, attributes.set(CALLER, caller).set(ChunkedResponseSink.STREAM_ID, streamId));
    }

    /// Returns the call's credential, for a service that authenticates each request on a stream.
    public static CallCredential credential(ServerCall<?, ?> call) {
        var callCredential = call.getAttributes().get(CREDENTIAL);
        return callCredential == null ? CallCredential.NONE : callCredential;
    }

    /// Returns the call with its credential attached.
    static <Q, A> ServerCall<Q, A> withCredential(ServerCall<Q, A> call, CallCredential callCredential) {
        return callCredential.equals(CallCredential.NONE) ? call : with(call, CREDENTIAL, callCredential);
    }

    private static <Q, A, T> ServerCall<Q, A> with(ServerCall<Q, A> call, Attributes.Key<T> key, T value) {
        return with(call, call.getAttributes().toBuilder().set(key, value));
    }

    private static <Q, A> ServerCall<Q, A> with(ServerCall<Q, A> call, Attributes.Builder builder) {
        var attributes = builder.build();
        return new SimpleForwardingServerCall<>(call) {
            @Override
            public Attributes getAttributes() {
                return attributes;
            }
        };
    }
}
