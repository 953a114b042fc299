package dev.cetera.version;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// What the client port of a starting member sends to a connection without TLS. The request has had no effect, so
/// even a write may be sent to another member. Stateless.
public final class StartupResponse {
    /// The header that distinguishes this response from other 503 responses.
    public static final String HEADER = "X-Cetera-Starting";

    public static final String REASON = "the member is starting, or waits for a quorum";

    private static final String START = "HTTP/1.1 503 Service Unavailable\r\n" + HEADER + ": 1\r\n";

    /// The number of bytes that [#begins] examines.
    public static final int START_BYTES = START.length();

    private StartupResponse() {}

    /// Returns the response.
    ///
    /// @param withBody false for a HEAD request
    public static byte[] encode(boolean withBody) {
        var body = REASON + "\n";
        var head = START + "Content-Type: text/plain; charset=utf-8\r\nContent-Length: " + body.length()
                + "\r\nConnection: close\r\n\r\n";
        return (withBody ? head + body : head).getBytes(StandardCharsets.US_ASCII);
    }

    /// Returns whether the first bytes from a member are those of this response.
    public static boolean begins(ByteBuffer received) {
        return received.remaining() >= START_BYTES
                && received.slice(received.position(), START_BYTES).equals(StandardCharsets.US_ASCII.encode(START));
    }
}
