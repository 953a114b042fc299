package dev.cetera.tls;

import java.io.IOException;

/// Reports unusable TLS files or names, or a rejected certificate. The message is meant for the server log.
public class TlsException extends IOException {
    private static final long serialVersionUID = 1;

    TlsException(String message) {
        super(message);
    }

    TlsException(String message, Throwable cause) {
        super(message, cause);
    }
}
