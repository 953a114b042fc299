package dev.cetera.lab.workload;

import dev.cetera.api.Refusal;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.stream.Stream;

/// The root token, sent by all clients that do not test authentication so that they keep working while it is toggled.
/// Confined to the workload's scheduler.
final class RootToken implements ClientInterceptor {
    static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    private String token = "";
    private boolean needsRenewal;

    Channel attachTo(Channel channel) {
        return ClientInterceptors.intercept(channel, this);
    }

    /// Returns the token, or an empty string if there is none.
    String token() {
        return token;
    }

    /// Replaces the token.
    ///
    /// @param newToken the new token; empty if none was issued
    void renew(String newToken) {
        token = newToken;
        needsRenewal = false;
    }

    /// Returns whether a call has failed for lack of a valid token.
    boolean needsRenewal() {
        return needsRenewal;
    }

    /// Records the error of a call made as root.
    void onError(String text) {
        needsRenewal |= isTokenError(text) || isDenial(text);
    }

    /// Returns whether the error is an auth denial, which for root implies a bad token. A watch receives the error
    /// in Go's format, and at release 3.3 it is always "permission denied".
    static boolean isDenial(String text) {
        return text.startsWith("rpc error: ")
                || text.endsWith(Refusal.PERMISSION_DENIED.text())
                || text.equals(Refusal.RAW_PERMISSION_DENIED.text());
    }

    /// Returns whether the error reports a missing or invalid token.
    static boolean isTokenError(String text) {
        return Stream.of(Refusal.INVALID_TOKEN, Refusal.USER_EMPTY)
                .anyMatch(refusal ->
                        text.equals(refusal.text()) || text.equals(refusal.raw().text()));
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(Listener<A> responseListener, Metadata headers) {
                if (!token.isEmpty()) {
                    headers.put(TOKEN, token);
                }
                super.start(
                        new SimpleForwardingClientCallListener<>(responseListener) {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                var text = status.getDescription();
                                if (text != null) {
                                    onError(text);
                                }
                                super.onClose(status, trailers);
                            }
                        },
                        headers);
            }
        };
    }
}
