package dev.cetera.client.transport;

import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.CallFailure.Origin;
import io.grpc.Status;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Creates the failures that arise in the client itself. Stateless.
final class Failures {
    /// The prefix of gRPC's description of a stream that ended with an HTTP/2 reset instead of a status.
    private static final String STREAM_RESET = "RST_STREAM closed stream.";

    static final CallFailure CLOSED = new CallFailure(
            Status.CANCELLED.withDescription("grpc: the client connection is closing"), Origin.CLOSED, false);

    /// The status of a call that the [LeaderMonitor] has ended. Unlike etcd's "no leader", it leaves the outcome open.
    static final Status EVICTED =
            Status.UNAVAILABLE.withDescription("call abandoned: the member is cut off from the cluster's leader");

    private Failures() {}

    /// Returns a copy of `failure` that records that an earlier attempt may have been applied.
    static CallFailure withEarlierAttemptInDoubt(CallFailure failure) {
        return new CallFailure(failure.status(), failure.origin(), failure.sent(), true);
    }

    static CallFailure deadline(boolean sent, @Nullable UnreachableException cause) {
        return new CallFailure(
                Status.DEADLINE_EXCEEDED
                        .withDescription("context deadline exceeded")
                        .withCause(cause),
                Origin.DEADLINE,
                sent);
    }

    static CallFailure canceled(boolean sent) {
        return new CallFailure(Status.CANCELLED.withDescription("context canceled"), Origin.CANCELED, sent);
    }

    /// Returns the failure for a metadata supplier that threw. It is transient, because the supplier may succeed later.
    static CallFailure metadataFailed(Throwable cause) {
        return new CallFailure(
                Status.UNAVAILABLE
                        .withDescription("cannot build request metadata: " + cause)
                        .withCause(cause),
                Origin.REMOTE,
                false);
    }

    /// Returns the failure for an exception from gRPC, or from an application's interceptor, while the call was
    /// starting.
    static CallFailure startFailed(Throwable cause) {
        return new CallFailure(Status.UNKNOWN.withDescription(cause.toString()).withCause(cause), Origin.REMOTE, true);
    }

    /// Maps transport failures to `UNAVAILABLE`. gRPC reports a connection that closes during a write as `UNKNOWN`,
    /// and a stream that a stopping member resets as `CANCELLED`. A member's own errors have no cause.
    static Status normalize(Status status) {
        if (status.getCode() == Status.Code.UNKNOWN && status.getCause() instanceof IOException) {
            return Status.UNAVAILABLE.withDescription(status.getDescription()).withCause(status.getCause());
        }
        if (status.getCode() == Status.Code.CANCELLED
                && status.getDescription() != null
                && status.getDescription().startsWith(STREAM_RESET)) {
            return Status.UNAVAILABLE.withDescription(status.getDescription());
        }
        return status;
    }
}
