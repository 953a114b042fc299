package dev.cetera.ctl.v2;

import java.io.IOException;

/// Ends a v2 command with a specific exit code. The message is printed to standard error as it is, unless it is empty.
/// Any other [IOException] ends a command with its message and code 1.
final class ExitException extends IOException {
    static final int FAILURE = 1;
    static final int BAD_CONNECTION = 2;
    static final int UNKNOWN_COMMAND = 3;
    static final int SERVER_ERROR = 4;
    static final int NOT_HEALTHY = 5;

    private static final long serialVersionUID = 1;

    private final int code;

    ExitException(int code, String message) {
        super(message);
        this.code = code;
    }

    /// Returns an error in the format of the key commands, which also lists the error of each endpoint.
    static ExitException error(int code, IOException cause) {
        var details = cause instanceof V2Client.UnavailableException unavailable ? "\n" + unavailable.details() : "";
        return new ExitException(code, "Error:  " + cause.getMessage() + details);
    }

    static ExitException badArguments(String message) {
        return error(FAILURE, new IOException(message));
    }

    int code() {
        return code;
    }
}
