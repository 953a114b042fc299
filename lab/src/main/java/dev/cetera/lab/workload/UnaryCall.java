package dev.cetera.lab.workload;

import com.google.protobuf.Message;
import dev.cetera.lab.history.Outcome;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One unary call, tracked until it gets a response, fails or is abandoned.
final class UnaryCall<Q extends Message, A extends Message> extends ClientCall.Listener<A> {
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private final ClientCall<Q, A> call;
    private final Q request;
    private final Consumer<A> messageConsumer;
    private final Consumer<Outcome> callback;
    private @Nullable A lastResponse;
    private boolean ended;

    private UnaryCall(ClientCall<Q, A> call, Q request, Consumer<A> messageConsumer, Consumer<Outcome> callback) {
        this.call = call;
        this.request = request;
        this.messageConsumer = messageConsumer;
        this.callback = callback;
    }

    /// Whether a member without a leader must reject the call. A stream may be rejected only after a delay.
    enum LeaderPolicy {
        REQUIRED,
        NOT_REQUIRED
    }

    /// Returns the call's headers, including the auth token if there is one.
    static Metadata headers(LeaderPolicy leaderPolicy, String token) {
        var headers = headers(leaderPolicy);
        if (!token.isEmpty()) {
            headers.put(RootToken.TOKEN, token);
        }
        return headers;
    }

    static Metadata headers(LeaderPolicy leaderPolicy) {
        var headers = new Metadata();
        if (leaderPolicy == LeaderPolicy.REQUIRED) {
            headers.put(HAS_LEADER, "true");
        }
        return headers;
    }

    /// Starts the call.
    ///
    /// @param messageConsumer receives every response
    /// @param callback receives the outcome exactly once, possibly before this method returns; a successful outcome
    ///     holds the last response
    static <Q extends Message, A extends Message> UnaryCall<Q, A> start(
            Channel channel,
            MethodDescriptor<Q, A> method,
            Metadata headers,
            Q request,
            Consumer<A> messageConsumer,
            Consumer<Outcome> callback) {
        var unaryCall =
                new UnaryCall<>(channel.newCall(method, CallOptions.DEFAULT), request, messageConsumer, callback);
        unaryCall.call.start(unaryCall, headers);
        if (!unaryCall.ended) {
            unaryCall.call.request(Integer.MAX_VALUE);
            unaryCall.call.sendMessage(request);
            unaryCall.call.halfClose();
        }
        return unaryCall;
    }

    /// Cancels the call with an unknown outcome, unless it has ended.
    void abandon() {
        if (!ended) {
            end(new Outcome.Unknown("given up"));
            call.cancel("client timeout", null);
        }
    }

    @Override
    public void onMessage(A message) {
        if (!ended) {
            lastResponse = message;
            messageConsumer.accept(message);
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        if (ended) {
            return;
        }
        if (!status.isOk()) {
            end(ErrorClassifier.of(request, status));
        } else if (lastResponse == null) {
            end(new Outcome.Unknown("no response"));
        } else {
            end(new Outcome.Succeeded(lastResponse));
        }
    }

    private void end(Outcome outcome) {
        ended = true;
        callback.accept(outcome);
    }
}
