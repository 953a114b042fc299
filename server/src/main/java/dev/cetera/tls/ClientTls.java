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
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// TLS for a member's outgoing connections. Each connection uses the contents of the files at the time it is opened.
/// Thread-safe.
public final class ClientTls {
    private final Config.Tls side;
    private final TlsPolicy policy;
    private final AllowedNames names;
    private final String serverName;

    /// Loaded on first use if no files are configured, because loading the system's CAs is slow.
    @GuardedBy("this")
    private @Nullable Supplier<Material> material;

    record Material(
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

    /// Creates an instance whose certificates do not come from files.
    ClientTls(Supplier<Material> material) {
        this(Config.Tls.NONE, TlsPolicy.DEFAULT, AllowedNames.ANY, "");
        this.material = material;
    }

    /// Loads the TLS files. Without a certificate none is presented, and without CA files the system's CAs are
    /// trusted.
    ///
    /// @param side the certificate to present and the CAs to trust; with auto TLS every certificate is trusted,
    ///     because self-signed certificates have no CA
    /// @param names the allowed names, one of which the server's certificate must have
    /// @param serverName the host name to verify instead of the URL's host, or empty to use that host
    public static ClientTls open(Config.Tls side, TlsPolicy policy, AllowedNames names, String serverName)
            throws TlsException {
        var tls = new ClientTls(side, policy, names, serverName);
        if (!SslContexts.files(side).isEmpty()) {
            var _ = tls.now();
        }
        return tls;
    }

    /// Returns an instance that presents no certificate and trusts the system's CAs.
    public static ClientTls withoutFiles() {
        return new ClientTls(Config.Tls.NONE, TlsPolicy.DEFAULT, AllowedNames.ANY, "");
    }

    private synchronized Material now() throws TlsException {
        var known = material;
        if (known == null) {
            known = PemFiles.reloading(SslContexts.files(side), () -> read(side, policy, names))::now;
            material = known;
        }
        return known.get();
    }

    private static Material read(Config.Tls side, TlsPolicy policy, AllowedNames names) throws TlsException {
        var caTrustManager =
                side.auto() ? CaTrustManager.anybody() : CaTrustManager.of(SslContexts.authorities(side), names);
        var own = side.isEmpty() ? null : CertifiedKey.read(side.certificate(), side.key());
        return material(own, caTrustManager, policy);
    }

    static Material material(@Nullable CertifiedKey own, CaTrustManager caTrustManager, TlsPolicy policy)
            throws TlsException {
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

    /// Returns a handler for a new connection, which verifies the server's certificate against the host name.
    ///
    /// @throws TlsException if the files cannot be read
    public SslHandler newHandler(
            ByteBufAllocator allocator, Executor handshakes, String host, int port, long timeoutMillis)
            throws TlsException {
        var name = serverName.isEmpty() ? host : serverName;
        var handler = now().http().newHandler(allocator, name, port, handshakes);
        handler.setHandshakeTimeoutMillis(timeoutMillis);
        return handler;
    }

    /// Returns the context for gRPC channels.
    public SslContext forGrpc() throws TlsException {
        return now().grpc();
    }

    /// Returns the context for the JDK's HTTP client.
    public SSLContext forJdk() throws TlsException {
        return ((JdkSslContext) now().http()).context();
    }

    /// Returns the name that a gRPC channel to `host` must find in the server's certificate.
    public String nameOf(String host) {
        return serverName.isEmpty() ? host : serverName;
    }
}
