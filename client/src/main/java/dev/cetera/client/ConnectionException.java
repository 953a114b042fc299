package dev.cetera.client;

/// The connection to a member failed: it was refused, reset or dropped, or the client closed it as unresponsive. The
/// message names the call and the endpoint.
public final class ConnectionException extends EtcdException {
    private static final long serialVersionUID = 1;

    ConnectionException(String text, Fate fate) {
        super(Code.UNAVAILABLE, text, fate);
    }
}
