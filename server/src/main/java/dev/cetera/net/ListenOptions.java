package dev.cetera.net;

/// The settings of one listening socket, other than its security. Immutable.
///
/// @param protocols     the kinds of request that it serves
/// @param reusePort  whether other sockets may listen on the same port (`SO_REUSEPORT`)
/// @param maxStreams the number of concurrent HTTP/2 streams on one connection
public record ListenOptions(ServedProtocols protocols, boolean reusePort, int maxStreams) {
    public static final ListenOptions DEFAULT = new ListenOptions(ServedProtocols.BOTH, false, Integer.MAX_VALUE);

    /// A kind of request.
    public enum ServedProtocols {
        GRPC,
        HTTP,
        BOTH
    }
}
