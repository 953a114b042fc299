package dev.cetera.rpc.interceptor;

import dev.cetera.node.Caller;
import dev.cetera.rpc.ChunkedResponseSink;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ServerCall;

/// Carries the caller's identity with a call. [AuthInterceptor] attaches it, and the service reads it.
public final class CallerContext {
    private static final Attributes.Key<Caller> CALLER = Attributes.Key.create("cetera-caller");

    private static final Attributes.Key<CallCredential> PROOF = Attributes.Key.create("cetera-proof");

    private static final Caller NOBODY = new Caller.Anonymous();

    private CallerContext() {}

    public static Caller of(ServerCall<?, ?> call) {
        var caller = call.getAttributes().get(CALLER);
        return caller == null ? NOBODY : caller;
    }

    /// The same call with a caller. Nobody's calls stay as they are, so they cost nothing.
    static <Q, A> ServerCall<Q, A> with(ServerCall<Q, A> call, Caller caller) {
        if (caller instanceof Caller.Anonymous) {
            return call;
        }
        return with(call, CALLER, caller);
    }

    /// The same call with a caller who had to be found out first.
    ///
    /// @param stream of the call, by [ChunkedResponseSink#stream] when it began
    static <Q, A> ServerCall<Q, A> with(ServerCall<Q, A> call, Caller caller, int stream) {
        var attributes = call.getAttributes().toBuilder();
        return with(call, attributes.set(CALLER, caller).set(ChunkedResponseSink.STREAM, stream));
    }

    /// What a call brings, for a service that asks with each of the call's requests.
    public static CallCredential proof(ServerCall<?, ?> call) {
        var callCredential = call.getAttributes().get(PROOF);
        return callCredential == null ? CallCredential.NOTHING : callCredential;
    }

    /// The same call with what it brings.
    static <Q, A> ServerCall<Q, A> proving(ServerCall<Q, A> call, CallCredential callCredential) {
        return callCredential.equals(CallCredential.NOTHING) ? call : with(call, PROOF, callCredential);
    }

    private static <Q, A, T> ServerCall<Q, A> with(ServerCall<Q, A> call, Attributes.Key<T> key, T value) {
        return with(call, call.getAttributes().toBuilder().set(key, value));
    }

    private static <Q, A> ServerCall<Q, A> with(ServerCall<Q, A> call, Attributes.Builder changed) {
        var attributes = changed.build();
        return new SimpleForwardingServerCall<>(call) {
            @Override
            public Attributes getAttributes() {
                return attributes;
            }
        };
    }
}
