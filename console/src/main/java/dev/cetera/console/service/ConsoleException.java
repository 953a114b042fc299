package dev.cetera.console.service;

import dev.cetera.api.Refusal;
import dev.cetera.client.Code;
import dev.cetera.client.ConnectionException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.RefusedException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The failure of a console request. The page uses its reason to choose what to display.
public final class ConsoleException extends RuntimeException {
    static final String LOGIN_ADVICE = "restart ceteractl console with --user NAME";

    private static final long serialVersionUID = 1;

    private final Reason reason;

    /// The category of a failure, with its HTTP status.
    public enum Reason {
        BAD_REQUEST(400),
        BAD_TOKEN(401),
        FORBIDDEN(403),
        NO_USER(403),
        NO_PERMISSION(403),
        NOT_FOUND(404),
        CONFLICT(409),
        COMPACTED(410),
        TOO_LARGE(413),
        INVALID_SYNTAX(422),
        REFUSED(422),
        BUSY(429),
        INTERNAL(500),
        UNAVAILABLE(503);

        private final int httpStatus;

        Reason(int httpStatus) {
            this.httpStatus = httpStatus;
        }

        public int httpStatus() {
            return httpStatus;
        }
    }

    /// A failure as sent to the page.
    public record Problem(Reason reason, String message) {}

    public ConsoleException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    /// Classifies any failure of a request.
    public static Problem problem(Throwable failure) {
        return switch (failure) {
            case ConsoleException console -> new Problem(console.reason, String.valueOf(console.getMessage()));
            case EtcdException etcd -> new Problem(reason(etcd), message(etcd));
            default -> new Problem(Reason.INTERNAL, failure.toString());
        };
    }

    private static String message(EtcdException failure) {
        if (reason(failure) == Reason.NO_USER) {
            return "authentication is enabled, and the console has no user; " + LOGIN_ADVICE;
        }
        return failure.getCause() instanceof ConnectionException cause ? cause.text() : failure.text();
    }

    static Reason reason(EtcdException failure) {
        var rejection = failure instanceof RefusedException refusal ? refusal : null;
        if (isAny(rejection, Refusal.COMPACTED)) {
            return Reason.COMPACTED;
        }
        if (isAny(rejection, Refusal.USER_EMPTY, Refusal.RAW_USER_EMPTY)) {
            return Reason.NO_USER;
        }
        if (failure.code() == Code.PERMISSION_DENIED
                || failure.code() == Code.UNAUTHENTICATED
                || isAny(rejection, Refusal.RAW_PERMISSION_DENIED)
                || isAny(rejection, Refusal.AUTH_FAILED, Refusal.RAW_USER_NOT_FOUND)) {
            return Reason.NO_PERMISSION;
        }
        return failure.code() == Code.UNAVAILABLE || failure.code() == Code.DEADLINE_EXCEEDED
                ? Reason.UNAVAILABLE
                : Reason.REFUSED;
    }

    private static boolean isAny(@Nullable RefusedException rejection, Refusal... refusals) {
        return rejection != null && Stream.of(refusals).anyMatch(rejection::is);
    }
}
