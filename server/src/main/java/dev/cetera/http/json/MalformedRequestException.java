package dev.cetera.http.json;

/// Signals a request that cannot be parsed. The message is returned to the client.
final class MalformedRequestException extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean isMisspelling;

    MalformedRequestException(String message) {
        this(message, false);
    }

    private MalformedRequestException(String message, boolean isMisspelling) {
        super(message, null, false, false);
        this.isMisspelling = isMisspelling;
    }

    /// Creates the error for one of the [MisspelledFields].
    static MalformedRequestException ofMisspelling(String message) {
        return new MalformedRequestException(message, true);
    }

    boolean isMisspelling() {
        return isMisspelling;
    }
}
