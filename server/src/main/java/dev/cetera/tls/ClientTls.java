package dev.cetera.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.config.Config;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.CertificateException;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// TLS for a member's outgoing connections. Each connection uses the contents of the files at the time it is opened.
/// Thread-safe.
public final class ClientTls {
    private final Config.Tls side;
    private final TlsPolicy policy;
    private final AllowedNames names;
    private final String serverName;

    /// Null while a side without files has not been used: looking for the system's authorities takes a while.
    @GuardedBy("this")
    private @Nullable ReloadingFiles<Material> material;

    private record Material(
            SslContext http,
            SslContext grpc,
            CaTrustManager trust,
            @Nullable CertifiedKey own) {}

    private ClientTls(Config.Tls side, TlsPolicy policy, AllowedNames names, String serverName) {
        this.side = side;
        this.policy = policy;
        this.names = names;
        this.serverName = serverName;
    }

    /// Reads the files. A side without a certificate shows none; one without authorities trusts the system's.
    ///
    /// @param side       whose certificate is shown and whose authorities are trusted; one whose certificate
    ///                   was made by this program trusts everybody, since nobody else vouches for such
    ///                   certificates
    /// @param names      of which the other side's certificate must have one
    /// @param serverName the host name that others' certificates must name, instead of the one in their URL;
    ///                   empty for that
    public static ClientTls open(Config.Tls side, TlsPolicy policy, AllowedNames names, String serverName)
            throws TlsException {
        var tls = new ClientTls(side, policy, names, serverName);
        if (!SslContexts.files(side).isEmpty()) {
            var _ = tls.now();
        }
        return tls;
    }

    /// Without files: no certificate is shown, and the system's authorities are trusted.
    public static ClientTls withoutFiles() {
        return new ClientTls(Config.Tls.NONE, TlsPolicy.DEFAULT, AllowedNames.ANY, "");
    }

    private synchronized Material now() throws TlsException {
        var known = material;
        if (known == null) {
            known = new ReloadingFiles<>(SslContexts.files(side), () -> read(side, policy, names), System::nanoTime);
            material = known;
        }
        return known.now();
    }

    private static Material read(Config.Tls side, TlsPolicy policy, AllowedNames names) throws TlsException {
        var caTrustManager =
                side.auto() ? CaTrustManager.anybody() : CaTrustManager.of(SslContexts.authorities(side), names);
        var own = side.isEmpty() ? null : CertifiedKey.read(side.certificate(), side.key());
        return new Material(
                SslContexts.client(builder(own, caTrustManager), policy),
                SslContexts.grpcClient(builder(own, caTrustManager), policy),
                caTrustManager,
                own);
    }

    private static SslContextBuilder builder(@Nullable CertifiedKey own, CaTrustManager caTrustManager) {
        // The trust manager verifies the host name.
        var builder = SslContextBuilder.forClient().trustManager(caTrustManager).endpointIdentificationAlgorithm(null);
        return own == null ? builder : builder.keyManager(new SingleCertKeyManager(own));
    }

    /// Returns why a server that requires a certificate from this side's trusted CAs would reject this side. Empty
    /// if it would not, or if this side has no trusted CA file.
    public String certificateRejection() {
        if (side.trust().isEmpty()) {
            return "";
        }
        try {
            var current = now();
            var own = current.own();
            if (own == null) {
                return "it has no certificate";
            }
            current.trust().checkClient(own.chain());
            return "";
        } catch (TlsException | CertificateException rejected) {
            return side.certificate() + ": " + rejected.getMessage();
        }
    }

    /// For one new connection to a host: the other side must prove to be it.
    ///
    /// @throws TlsException when the files could not be read
    public SslHandler newHandler(
            ByteBufAllocator allocator, Executor handshakes, String host, int port, long timeoutMillis)
            throws TlsException {
        var name = serverName.isEmpty() ? host : serverName;
        var handler = now().http().newHandler(allocator, name, port, handshakes);
        handler.setHandshakeTimeoutMillis(timeoutMillis);
        return handler;
    }

    /// For a gRPC channel.
    public SslContext forGrpc() throws TlsException {
        return now().grpc();
    }

    /// For the JDK's HTTP client.
    public SSLContext forJdk() throws TlsException {
        return ((JdkSslContext) now().http()).context();
    }

    /// What a gRPC channel to a host expects to find in its certificate.
    public String nameOf(String host) {
        return serverName.isEmpty() ? host : serverName;
    }
}
