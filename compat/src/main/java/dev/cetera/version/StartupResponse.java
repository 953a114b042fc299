package dev.cetera.version;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// What a starting member of an earlier Cetera build sends to an HTTP/1 client without TLS. The request has had no
/// effect, so even a write may be sent to another member. This build lets requests wait, as etcd does. Stateless.
public final class StartupResponse {
    /// The header that distinguishes this response from other 503 responses.
    public static final String HEADER = "X-Cetera-Starting";

    public static final String REASON = "the member is starting, or waits for a quorum";

    private static final String PREFIX = "HTTP/1.1 503 Service Unavailable\r\n" + HEADER + ": 1\r\n";

    /// The number of bytes that [#matchesPrefix] examines.
    public static final int PREFIX_BYTES = PREFIX.length();

    /// The number of bytes that [#isOmittedFor] needs, unless the first is that of a TLS handshake.
    public static final int REQUEST_BYTES = 4;

    /// The TLS record type of a handshake.
    private static final byte TLS_HANDSHAKE = 22;

    private StartupResponse() {}

    /// Returns whether a connection that begins with these bytes never gets this response: one with TLS or HTTP/2.
    public static boolean isOmittedFor(byte[] requestPrefix) {
        return (requestPrefix.length > 0 && requestPrefix[0] == TLS_HANDSHAKE)
                || new String(requestPrefix, StandardCharsets.US_ASCII).startsWith("PRI ");
    }

    /// Returns whether the first bytes from a member are those of this response.
    public static boolean matchesPrefix(ByteBuffer received) {
        return received.remaining() >= PREFIX_BYTES
                && received.slice(received.position(), PREFIX_BYTES).equals(StandardCharsets.US_ASCII.encode(PREFIX));
    }
}
