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
    private final Consumer<A> each;
    private final Consumer<Outcome> then;
    private @Nullable A last;
    private boolean ended;

    private UnaryCall(ClientCall<Q, A> call, Q request, Consumer<A> each, Consumer<Outcome> then) {
        this.call = call;
        this.request = request;
        this.each = each;
        this.then = then;
    }

    /// Whether a member without a leader must reject the call. A stream may be rejected only after a delay.
    enum Leader {
        REQUIRED,
        WAITED_FOR
    }

    /// Returns the call's headers, including the auth token if there is one.
    static Metadata headers(Leader leader, String token) {
        var headers = headers(leader);
        if (!token.isEmpty()) {
            headers.put(RootToken.TOKEN, token);
        }
        return headers;
    }

    static Metadata headers(Leader leader) {
        var headers = new Metadata();
        if (leader == Leader.REQUIRED) {
            headers.put(HAS_LEADER, "true");
        }
        return headers;
    }

    /// Starts the call.
    ///
    /// @param each receives every response
    /// @param then receives the outcome exactly once, possibly before this method returns; a successful outcome
    ///     holds the last response
    static <Q extends Message, A extends Message> UnaryCall<Q, A> begin(
            Channel channel,
            MethodDescriptor<Q, A> method,
            Metadata headers,
            Q request,
            Consumer<A> each,
            Consumer<Outcome> then) {
        var unaryCall = new UnaryCall<>(channel.newCall(method, CallOptions.DEFAULT), request, each, then);
        unaryCall.call.start(unaryCall, headers);
        if (!unaryCall.ended) {
            unaryCall.call.request(Integer.MAX_VALUE);
            unaryCall.call.sendMessage(request);
            unaryCall.call.halfClose();
        }
        return unaryCall;
    }

    /// Cancels the call with an unknown outcome, unless it has ended.
    void giveUp() {
        if (!ended) {
            end(new Outcome.Unknown("given up"));
            call.cancel("client timeout", null);
        }
    }

    @Override
    public void onMessage(A message) {
        if (!ended) {
            last = message;
            each.accept(message);
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        if (ended) {
            return;
        }
        if (!status.isOk()) {
            end(ErrorClassifier.of(request, status));
        } else if (last == null) {
            end(new Outcome.Unknown("no response"));
        } else {
            end(new Outcome.Answered(last));
        }
    }

    private void end(Outcome outcome) {
        ended = true;
        then.accept(outcome);
    }
}
