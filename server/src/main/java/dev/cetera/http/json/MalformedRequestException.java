package dev.cetera.http.json;

/// A request that can't be read; the message is for the client.
final class MalformedRequestException extends Exception {
    private static final long serialVersionUID = 1;

    MalformedRequestException(String message) {
        super(message, null, false, false);
    }
}
