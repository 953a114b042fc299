package dev.cetera.client.transport;

import dev.cetera.client.call.CallFailure;
import io.grpc.Status;
import java.util.regex.Pattern;

/// Builds the failures for oversized messages, with the texts of etcd's Go client.
final class MessageSizeErrors {
    private static final Pattern TOO_LARGE = Pattern.compile("exceeds maximum size (\\d+): (\\d+)");

    private MessageSizeErrors() {}

    static CallFailure tooLargeToSend(int size, int limit) {
        return new CallFailure(
                Status.RESOURCE_EXHAUSTED.withDescription(
                        "grpc: trying to send message larger than max (" + size + " vs. " + limit + ")"),
                CallFailure.Origin.LIMIT,
                false);
    }

    /// Converts a status to a failure. gRPC's error for an oversized response gets the text of etcd's Go client.
    static CallFailure fromStatus(Status status, boolean sent) {
        if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED && status.getDescription() != null) {
            var matcher = TOO_LARGE.matcher(status.getDescription());
            if (matcher.find()) {
                var text = "grpc: received message larger than max (" + matcher.group(2) + " vs. " + matcher.group(1)
                        + ")";
                return new CallFailure(status.withDescription(text), CallFailure.Origin.LIMIT, sent);
            }
        }
        return new CallFailure(status, CallFailure.Origin.REMOTE, sent);
    }
}
