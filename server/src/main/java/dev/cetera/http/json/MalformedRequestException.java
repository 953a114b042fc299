package dev.cetera.http.json;

/// Signals a request that cannot be parsed. The message is returned to the client.
final class MalformedRequestException extends Exception {
    private static final long serialVersionUID = 1;

    MalformedRequestException(String message) {
        super(message, null, false, false);
    }
}
