package dev.cetera.tls;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/// Handles the server name (SNI) in a client's handshake. A listener has one certificate, so the name matters only for
/// the log. Stateless.
public final class ServerNames {
    private static final String DISABLED_EXTENSIONS = "jdk.tls.server.disableExtensions";

    /// The record header, the handshake header, the version and the random bytes.
    private static final int FIXED_BYTES = 5 + 4 + 2 + 32;

    private static final int SERVER_NAME_EXTENSION = 0;
    private static final int MAX_LOGGED_BYTES = 255;

    private ServerNames() {}

    /// Makes the JDK ignore the server name. It otherwise aborts the handshake for a name with an underscore, as
    /// containers have. The setting applies to the whole JVM and must precede its first handshake.
    public static void acceptAny() {
        var disabled = System.getProperty(DISABLED_EXTENSIONS, "").replace("\"", "");
        System.setProperty(DISABLED_EXTENSIONS, disabled + ",server_name");
    }

    /// Returns the server name in the first bytes of a connection, or an empty string if they hold none. Does not
    /// consume them.
    public static String requestedName(ByteBuf initialBytes) {
        try {
            var hello = initialBytes.slice().skipBytes(FIXED_BYTES);
            hello.skipBytes(hello.readUnsignedByte()); // session ID
            hello.skipBytes(hello.readUnsignedShort()); // cipher suites
            hello.skipBytes(hello.readUnsignedByte()); // compression methods
            hello.skipBytes(Short.BYTES); // length of the extensions
            while (hello.readUnsignedShort() != SERVER_NAME_EXTENSION) {
                hello.skipBytes(hello.readUnsignedShort());
            }
            hello.skipBytes(2 * Short.BYTES + 1); // lengths of the extension and of its list, type of the name
            return hello.readString(Math.min(hello.readUnsignedShort(), MAX_LOGGED_BYTES), StandardCharsets.UTF_8);
        } catch (IndexOutOfBoundsException e) {
            return "";
        }
    }
}
