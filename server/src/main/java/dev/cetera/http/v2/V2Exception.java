package dev.cetera.http.v2;

import dev.cetera.v2.V2Error;

/// Ends a request early with an error response.
final class V2Exception extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Reply reply;

    V2Exception(Reply reply) {
        super("HTTP " + reply.status(), null, false, false);
        this.reply = reply;
    }

    /// Creates an error of the members, stats or auth endpoints.
    V2Exception(int status, String message) {
        this(Reply.message(status, message));
    }

    /// Creates an error of the keys endpoint that is detected before the store is accessed.
    V2Exception(V2Error.Code code, String cause) {
        this(Reply.error(new V2Error(code, cause, 0)));
    }

    Reply reply() {
        return reply;
    }
}
