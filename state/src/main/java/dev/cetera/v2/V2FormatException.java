package dev.cetera.v2;

import java.io.IOException;

/// Thrown if v2 store or membership JSON is malformed. A caller that knows the source file adds its name.
public final class V2FormatException extends IOException {
    private static final long serialVersionUID = 1;

    public V2FormatException(String message) {
        super(message);
    }

    public V2FormatException(String message, Throwable cause) {
        super(message, cause);
    }
}
