package dev.cetera.client.transport;

import io.grpc.Status;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Why a call ended without its answer.
///
/// @param origin who ended it
/// @param sent whether the request may have reached a member
/// @param inDoubt whether an attempt before this one may have been carried out: what the member says is about the
///     last one alone
public record CallFailure(Status status, Origin origin, boolean sent, boolean inDoubt) {
    /// Who ended the call.
    public enum Origin {
        /// The member, or the way to it.
        REMOTE,
        /// The caller's time ran out.
        DEADLINE,
        /// The caller gave up.
        CANCELED,
        /// The client was closed.
        CLOSED,
        /// A message over one of the limits of this side.
        LIMIT
    }

    /// How gRPC's words begin for a stream that ended by a frame of HTTP/2 instead of a status.
    private static final String CUT_OFF = "RST_STREAM closed stream.";

    /// Of the only attempt that was sent, if it was.
    public CallFailure(Status status, Origin origin, boolean sent) {
        this(status, origin, sent, false);
    }

    static final CallFailure CLOSED = new CallFailure(
            Status.CANCELLED.withDescription("grpc: the client connection is closing"), Origin.CLOSED, false);

    /// The status of a call that the [LeaderMonitor] has ended. Unlike etcd's "no leader", it leaves the outcome open.
    static final Status EVICTED =
            Status.UNAVAILABLE.withDescription("call abandoned: the member is cut off from the cluster's leader");

    /// The same, when it was not the first attempt that was sent.
    CallFailure afterAnother() {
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

    /// What the user wants sent along can't be had; the next time it may be.
    static CallFailure withoutMetadata(Throwable why) {
        return new CallFailure(
                Status.UNAVAILABLE
                        .withDescription("cannot build request metadata: " + why)
                        .withCause(why),
                Origin.REMOTE,
                false);
    }

    /// gRPC, or an interceptor on the user's own channel, threw this instead of taking the call.
    static CallFailure notHandedOver(Throwable why) {
        return new CallFailure(Status.UNKNOWN.withDescription(why.toString()).withCause(why), Origin.REMOTE, true);
    }

    /// The status under its right name: gRPC tells of a connection that was closed while something was written
    /// to it as of an unknown error, and of a stream that a member cut off, as some do when they end, as if
    /// this side had given up. A member's own errors come without a cause.
    static Status named(Status told) {
        if (told.getCode() == Status.Code.UNKNOWN && told.getCause() instanceof IOException) {
            return Status.UNAVAILABLE.withDescription(told.getDescription()).withCause(told.getCause());
        }
        if (told.getCode() == Status.Code.CANCELLED
                && told.getDescription() != null
                && told.getDescription().startsWith(CUT_OFF)) {
            return Status.UNAVAILABLE.withDescription(told.getDescription());
        }
        return told;
    }

    /// Whether the member refused no more than the token, so that another may help.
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
