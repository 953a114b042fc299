package dev.cetera.lab.history;

import com.google.protobuf.Message;

/// One unary call of a client. Times are in nanoseconds, on a clock shared by the whole history.
///
/// @param number the operation's position in the history, in invocation order
/// @param client the client's ID; a client starts an operation only after its previous one ended or was abandoned
/// @param user the user whose token was sent; empty for none
/// @param member the member that was called
/// @param request the request as sent, such as a `PutRequest` or `LeaseKeepAliveRequest`
/// @param endNanos the time the client learned the outcome; [#NEVER] if the outcome is unknown, in which case the
///     operation may take effect at any time after the call
public record Operation(
        int number,
        int client,
        String user,
        String member,
        Message request,
        long startNanos,
        long endNanos,
        Outcome outcome) {
    public static final long NEVER = Long.MAX_VALUE;

    /// The superuser, and the default for clients that do not exercise auth.
    public static final String ROOT = "root";

    /// Creates an operation performed as root.
    public Operation(
            int number, int client, String member, Message request, long startNanos, long endNanos, Outcome outcome) {
        this(number, client, ROOT, member, request, startNanos, endNanos, outcome);
    }

    /// Returns a copy with a different end time and outcome.
    public Operation withOutcome(long newEndNanos, Outcome newOutcome) {
        return new Operation(number, client, user, member, request, startNanos, newEndNanos, newOutcome);
    }

    /// Returns a copy with a different number.
    public Operation withNumber(int newNumber) {
        return new Operation(newNumber, client, user, member, request, startNanos, endNanos, outcome);
    }
}
