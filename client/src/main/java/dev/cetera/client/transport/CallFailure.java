package dev.cetera.client.transport;

import io.grpc.Status;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The reason why a call failed.
///
/// @param origin what ended the call
/// @param sent whether the request may have reached a member
/// @param inDoubt whether an earlier attempt may have been applied; the status describes only the last one
public record CallFailure(Status status, Origin origin, boolean sent, boolean inDoubt) {
    /// What ended the call.
    public enum Origin {
        /// The member or the connection to it.
        REMOTE,
        /// The caller's deadline expired.
        DEADLINE,
        /// The caller canceled the call.
        CANCELED,
        /// The client was closed.
        CLOSED,
        /// A message exceeded one of the client's size limits.
        LIMIT
    }

    /// The prefix of gRPC's description of a stream that ended with an HTTP/2 reset instead of a status.
    private static final String STREAM_RESET = "RST_STREAM closed stream.";

    /// Creates the failure of a call that has no earlier attempt in doubt.
    public CallFailure(Status status, Origin origin, boolean sent) {
        this(status, origin, sent, false);
    }

    static final CallFailure CLOSED = new CallFailure(
            Status.CANCELLED.withDescription("grpc: the client connection is closing"), Origin.CLOSED, false);

    /// The status of a call that the [LeaderMonitor] has ended. Unlike etcd's "no leader", it leaves the outcome open.
    static final Status EVICTED =
            Status.UNAVAILABLE.withDescription("call abandoned: the member is cut off from the cluster's leader");

    /// Returns a copy that records that an earlier attempt may have been applied.
    CallFailure withEarlierAttemptInDoubt() {
        return new CallFailure(status, origin, sent, true);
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
    static CallFailure withoutMetadata(Throwable why) {
        return new CallFailure(
                Status.UNAVAILABLE
                        .withDescription("cannot build request metadata: " + why)
                        .withCause(why),
                Origin.REMOTE,
                false);
    }

    /// Returns the failure for an exception from gRPC, or from an application's interceptor, while the call was
    /// starting.
    static CallFailure notHandedOver(Throwable why) {
        return new CallFailure(Status.UNKNOWN.withDescription(why.toString()).withCause(why), Origin.REMOTE, true);
    }

    /// Maps transport failures to `UNAVAILABLE`. gRPC reports a connection that closes during a write as `UNKNOWN`,
    /// and a stream that a stopping member resets as `CANCELLED`. A member's own errors have no cause.
    static Status named(Status received) {
        if (received.getCode() == Status.Code.UNKNOWN && received.getCause() instanceof IOException) {
            return Status.UNAVAILABLE.withDescription(received.getDescription()).withCause(received.getCause());
        }
        if (received.getCode() == Status.Code.CANCELLED
                && received.getDescription() != null
                && received.getDescription().startsWith(STREAM_RESET)) {
            return Status.UNAVAILABLE.withDescription(received.getDescription());
        }
        return received;
    }

    /// Returns whether the member rejected only the token, so that a new one may succeed.
    public boolean isStaleToken() {
        return AuthTokenCache.isStale(text());
    }

    public String text() {
        var description = status.getDescription();
        if (description != null) {
            return description;
        }
        var cause = status.getCause();
        return cause == null ? status.getCode().name() : String.valueOf(cause.getMessage());
    }
}
