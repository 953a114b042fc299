package dev.cetera.client.call;

import dev.cetera.api.Refusal;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

/// The reason why a call failed.
///
/// @param origin what ended the call
/// @param sent whether the request may have reached a member
/// @param inDoubt whether an earlier attempt may have been applied; the status describes only the last one
/// @param call the method and the endpoint of the last attempt; empty if there was none
public record CallFailure(Status status, Origin origin, boolean sent, boolean inDoubt, String call) {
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

    /// Creates the failure of a call that has no earlier attempt in doubt.
    public CallFailure(Status status, Origin origin, boolean sent) {
        this(status, origin, sent, false);
    }

    /// Creates a failure that names no call.
    public CallFailure(Status status, Origin origin, boolean sent, boolean inDoubt) {
        this(status, origin, sent, inDoubt, "");
    }

    /// Returns a copy that names the call.
    public CallFailure of(MethodDescriptor<?, ?> method, String endpoint) {
        return new CallFailure(status, origin, sent, inDoubt, method.getBareMethodName() + " at " + endpoint);
    }

    /// Describes a failed connection. gRPC's own text, such as `io exception`, says neither what failed nor where.
    public String describe() {
        var cause = status.getCause();
        var detail = cause == null || cause.getMessage() == null || text().contains(cause.getMessage())
                ? ""
                : " (" + cause.getMessage() + ")";
        return (call.isEmpty() ? "" : call + " has failed: ") + text() + detail;
    }

    /// Returns whether the member rejected only the token, so that a new one may succeed.
    public boolean isStaleToken() {
        return isStaleToken(text());
    }

    /// Returns whether an error concerns only the token. The request then had no effect, and may succeed with a new
    /// token.
    public static boolean isStaleToken(String text) {
        return text.equals(Refusal.INVALID_TOKEN.text())
                || text.equals(Refusal.RAW_INVALID_TOKEN.text())
                || text.equals(Refusal.USER_EMPTY.text())
                || text.equals(Refusal.RAW_USER_EMPTY.text())
                || text.equals(Refusal.OLD_AUTH_REVISION.text())
                || text.equals("etcdserver: revision of auth store is old");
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
