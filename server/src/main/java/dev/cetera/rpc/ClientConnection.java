package dev.cetera.rpc;

import dev.cetera.node.CallOrigin;
import dev.cetera.tls.CommonName;
import io.grpc.Attributes;
import io.grpc.ServerCall;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// What a connection reveals about its client. It names the client in reports, and authenticates no one. Immutable.
///
/// @param host the IP address, or `local` for a socket file or an in-process call
/// @param address the IP address and port, or `local`
/// @param certificateName the common name of the client certificate, or empty
public record ClientConnection(String host, String address, String certificateName) {
    public static final Attributes.Key<ClientConnection> KEY = Attributes.Key.create("cetera-connection");

    private static final String LOCAL = "local";
    private static final ClientConnection UNKNOWN = new ClientConnection(LOCAL, LOCAL, "");

    public static ClientConnection of(@Nullable SocketAddress remote, @Nullable SSLSession session) {
        var name = session == null ? "" : commonName(session);
        return remote instanceof InetSocketAddress socket && socket.getAddress() != null
                ? new ClientConnection(
                        NetUtil.toAddressString(socket.getAddress()),
                        NetUtil.toSocketAddressString(NetUtil.toAddressString(socket.getAddress()), socket.getPort()),
                        name)
                : new ClientConnection(LOCAL, LOCAL, name);
    }

    /// Returns the connection of a call with these attributes.
    public static ClientConnection of(Attributes attributes) {
        var connection = attributes.get(KEY);
        return connection == null ? UNKNOWN : connection;
    }

    /// Returns the origin of the reads that a call starts.
    public static CallOrigin origin(ServerCall<?, ?> call) {
        return new CallOrigin(of(call.getAttributes()), call::isCancelled);
    }

    /// Returns the common name of the client's leaf certificate, ignoring its issuers, or an empty string.
    public static String commonName(SSLSession session) {
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate certificate
                    ? CommonName.of(certificate)
                    : "";
        } catch (SSLPeerUnverifiedException _) {
            return ""; // the client presented no certificate
        }
    }
}
