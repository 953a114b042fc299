package dev.cetera.rpc.interceptor;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.node.Availability;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.Node;
import dev.cetera.rpc.AuthPolicy;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.rpc.MethodTraits;
import dev.cetera.rpc.Redirection;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Authenticates the caller of every method; authorization is left to the node. While authentication is disabled, a
/// call without a token costs two header lookups. Thread-safe.
public final class AuthInterceptor<Q, A> implements ServerCallHandler<Q, A> {
    private final ServerCallHandler<Q, A> next;
    private final Node node;
    private final AuthPolicy authPolicy;
    private final boolean isUnary;
    private final CertificateAuth certificateAuth;

    private AuthInterceptor(
            ServerCallHandler<Q, A> next,
            Node node,
            AuthPolicy authPolicy,
            boolean isUnary,
            CertificateAuth certificateAuth) {
        this.next = next;
        this.node = node;
        this.authPolicy = authPolicy;
        this.isUnary = isUnary;
        this.certificateAuth = certificateAuth;
    }

    /// Returns the service with this interceptor in front of every method.
    public static ServerServiceDefinition service(
            ServerServiceDefinition original, Node node, CertificateAuth certificateAuth) {
        var builder = ServerServiceDefinition.builder(original.getServiceDescriptor());
        for (var method : original.getMethods()) {
            builder.addMethod(method(method, node, certificateAuth));
        }
        return builder.build();
    }

    private static <Q, A> ServerMethodDefinition<Q, A> method(
            ServerMethodDefinition<Q, A> original, Node node, CertificateAuth certificateAuth) {
        var authPolicy = MethodTraits.of(original.getMethodDescriptor()).auth();
        var next = original.getServerCallHandler();
        boolean isUnary = original.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
        return authPolicy == AuthPolicy.NEVER
                ? original
                : original.withServerCallHandler(
                        new AuthInterceptor<>(next, node, authPolicy, isUnary, certificateAuth));
    }

    @Override
    public ServerCall.Listener<Q> startCall(ServerCall<Q, A> call, Metadata headers) {
        if (authPolicy != AuthPolicy.LENIENT) {
            return authenticate(call, headers);
        }
        // The stream can outlast a change of the release, or the start of authentication.
        var callCredential = CallCredential.of(
                call, headers, headers.containsKey(MetadataKeys.GATEWAY) ? CertificateAuth.IGNORE : certificateAuth);
        var withCredential = CallerContext.withCredential(call, callCredential);
        return authPolicy.atRelease(node.release()) == AuthPolicy.PER_MESSAGE
                ? next.startCall(withCredential, headers)
                : authenticate(withCredential, headers);
    }

    private ServerCall.Listener<Q> authenticate(ServerCall<Q, A> call, Metadata headers) {
        var policy = authPolicy.atRelease(node.release());
        if (policy == AuthPolicy.NEVER || (policy.appliesOnlyWhenEnabled() && !node.isAuthEnabled())) {
            return next.startCall(call, headers);
        }
        var callCredential =
                CallCredential.of(call, headers, node.isAuthEnabled() ? certificateAuth : CertificateAuth.IGNORE);
        if (authPolicy == AuthPolicy.PER_MESSAGE) {
            return next.startCall(CallerContext.withCredential(call, callCredential), headers);
        }
        var token = callCredential.token();
        if (token != null) {
            var authenticating = new AuthenticatingListener(call, headers, token);
            authenticating.resolve();
            return authenticating.listener();
        }
        var name = callCredential.name();
        return next.startCall(name == null ? call : CallerContext.with(call, new Caller.User(name)), headers);
    }

    /// Buffers a call's events while its token is verified, which is usually immediate, and then replays them to
    /// the service. Guarded by its own lock.
    private final class AuthenticatingListener extends ServerCall.Listener<Q> implements Callback<Caller> {
        private final ServerCall<Q, A> call;
        private final Metadata headers;
        private final String token;
        private final int streamId;

        @GuardedBy("this")
        private final List<Runnable> bufferedEvents = new ArrayList<>();

        @GuardedBy("this")
        private ServerCall.@Nullable Listener<Q> delegate;

        AuthenticatingListener(ServerCall<Q, A> call, Metadata headers, String token) {
            this.call = call;
            this.token = token;
            this.headers = headers;
            this.streamId = ChunkedResponseSink.streamId(call);
        }

        /// As in etcd, the call waits until this member can check the token, unless it can be redirected.
        void resolve() {
            node.resolveToken(token, this);
            var availability = node.availability();
            if (availability.state() == Availability.State.SERVING || !isPending()) {
                return;
            }
            if (authPolicy == AuthPolicy.LENIENT) {
                onSuccess(new Caller.Unknown());
            } else if (isUnary && Redirection.isRetried(headers)) {
                var attempt = Redirection.attempt(call, headers, ByteString.EMPTY);
                availability.holdRepeatable(attempt, () -> {}, () -> fail(Redirection.STATUS));
            }
        }

        private synchronized boolean isPending() {
            return delegate == null;
        }

        /// Returns the service's listener if the token has been verified, and otherwise this one.
        synchronized ServerCall.Listener<Q> listener() {
            return delegate != null ? delegate : this;
        }

        /// Starts the call while holding the lock, which blocks [#onMessage]. A service requests its first
        /// message before its listener exists, and a message's bytes are released once `onMessage` returns.
        @Override
        public synchronized void onSuccess(Caller caller) {
            if (isPending()) {
                setDelegate(next.startCall(CallerContext.with(call, caller, streamId), headers));
            }
        }

        @Override
        public void onError(Refusal error) {
            if (authPolicy == AuthPolicy.LENIENT || (error == Refusal.INVALID_TOKEN && isRangeAtLearner())) {
                onSuccess(new Caller.Unknown());
            } else if (error == Refusal.TIMED_OUT && isPending() && !call.isCancelled()) {
                resolve();
            } else {
                fail((authPolicy.atRelease(node.release()) == AuthPolicy.RAW ? error.raw() : error).status());
            }
        }

        /// A learner refuses a linearizable range whatever its token, so the service chooses the error. After one
        /// about its token, a client would log in again, which a learner refuses too.
        private boolean isRangeAtLearner() {
            return node.isLearner()
                    && call.getMethodDescriptor()
                            .getFullMethodName()
                            .equals(KVGrpc.getRangeMethod().getFullMethodName());
        }

        private synchronized void fail(Status status) {
            if (!isPending()) {
                return;
            }
            if (!call.isCancelled()) {
                call.close(status, new Metadata());
            }
            setDelegate(new ServerCall.Listener<>() {});
        }

        private synchronized void setDelegate(ServerCall.Listener<Q> listener) {
            delegate = listener;
            bufferedEvents.forEach(Runnable::run);
            bufferedEvents.clear();
        }

        private synchronized void dispatch(ListenerEvent<Q> event) {
            var listener = delegate;
            if (listener != null) {
                event.deliverTo(listener);
            } else {
                bufferedEvents.add(() -> event.deliverTo(listener()));
            }
        }

        @Override
        public void onMessage(Q message) {
            dispatch(listener -> listener.onMessage(message));
        }

        @Override
        public void onHalfClose() {
            dispatch(ServerCall.Listener::onHalfClose);
        }

        @Override
        public void onCancel() {
            dispatch(ServerCall.Listener::onCancel);
        }

        @Override
        public void onComplete() {
            dispatch(ServerCall.Listener::onComplete);
        }

        @Override
        public void onReady() {
            dispatch(ServerCall.Listener::onReady);
        }
    }

    @FunctionalInterface
    private interface ListenerEvent<Q> {
        void deliverTo(ServerCall.Listener<Q> listener);
    }
}
