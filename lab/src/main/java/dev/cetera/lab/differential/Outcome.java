package dev.cetera.lab.differential;

import com.google.protobuf.Message;
import io.grpc.Status;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The result of a call: a response, or a status code with its text.
record Outcome(@Nullable Message response, String error) {
    private static final Pattern INDEFINITE =
            Pattern.compile("^DEADLINE_EXCEEDED|^CANCELLED|timed out|etcdserver: no leader"
                    + "|leader changed|proposal dropped|deadline exceeded|server stopped|too many requests"
                    + "|^UNAVAILABLE: (?!etcdserver: )");

    static Outcome of(Message response) {
        return new Outcome(response, "");
    }

    static Outcome of(Status status) {
        return new Outcome(null, status.getCode() + ": " + Objects.requireNonNullElse(status.getDescription(), ""));
    }

    boolean succeeded() {
        return response != null;
    }

    boolean failedWith(String regex) {
        return !succeeded() && Pattern.compile(regex).matcher(error).find();
    }

    /// Returns whether the call failed because of timing or connectivity, in which case a write may have taken effect.
    boolean isIndefinite() {
        return INDEFINITE.matcher(error).find();
    }

    <T extends Message> T as(Class<T> type) {
        return type.cast(Objects.requireNonNull(response, error));
    }

    Outcome map(UnaryOperator<Message> transform) {
        return response == null ? this : of(transform.apply(response));
    }

    @Override
    public String toString() {
        return response == null ? error : "{" + ScriptFormat.print(response) + "}";
    }
}
