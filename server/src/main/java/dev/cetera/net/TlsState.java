package dev.cetera.net;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Exposes a connection's TLS state to its handlers. gRPC calls find the same session in the attribute
/// `Grpc.TRANSPORT_ATTR_SSL_SESSION`.
public final class TlsState {
    private static final AttributeKey<SSLSession> SESSION = AttributeKey.valueOf(TlsState.class, "session");

    private TlsState() {}

    /// Returns whether the connection uses TLS. The handshake is complete before any request is served.
    public static boolean isEnabled(Channel channel) {
        return session(channel) != null;
    }

    /// Returns the TLS session, or null without TLS.
    public static @Nullable SSLSession session(Channel channel) {
        return channel.attr(SESSION).get();
    }

    public static void setSession(Channel channel, @Nullable SSLSession session) {
        channel.attr(SESSION).set(session);
    }
}
