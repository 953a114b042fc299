package dev.cetera.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.config.Config;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// TLS for a member's outgoing connections. Each connection uses the contents of the files at the time it is opened.
/// Thread-safe.
public final class ClientTls {
    private final Config.Tls tlsConfig;
    private final TlsPolicy policy;
    private final AllowedNames allowedNames;
    private final String serverName;

    /// Null if no server can be revoked.
    private final @Nullable RevocationMonitor monitor;

    /// Loaded on first use if no files are configured, because loading the system's CAs is slow.
    @GuardedBy("this")
    private @Nullable Supplier<Material> material;

    record Material(
            SslContext http,
            SslContext grpc,
            CaTrustManager trust,
            @Nullable CertifiedKey certifiedKey) {}

    private ClientTls(
            Config.Tls tlsConfig,
            TlsPolicy policy,
            AllowedNames allowedNames,
            String serverName,
            @Nullable RevocationMonitor monitor) {
        this.monitor = monitor;
        this.tlsConfig = tlsConfig;
        this.policy = policy;
        this.allowedNames = allowedNames;
        this.serverName = serverName;
    }

    /// Creates an instance whose certificates do not come from files.
    ClientTls(Supplier<Material> material, RevocationMonitor monitor) {
        this(Config.Tls.NONE, TlsPolicy.DEFAULT, AllowedNames.ANY, "", monitor);
        this.material = material;
    }

    private ClientTls(ClientTls settings, Supplier<Material> material, RevocationMonitor monitor) {
        this(settings.tlsConfig, settings.policy, settings.allowedNames, settings.serverName, monitor);
        this.material = material;
    }

    /// Loads the TLS files. Without a certificate none is presented, and without CA files the system's CAs are
    /// trusted.
    ///
    /// @param tlsConfig the certificate to present and the CAs to trust; with auto TLS every certificate is
    ///     trusted, because self-signed certificates have no CA
    /// @param allowedNames the allowed names, one of which the server's certificate must have
    /// @param serverName the host name to verify instead of the URL's host, or empty to use that host
    public static ClientTls open(Config.Tls tlsConfig, TlsPolicy policy, AllowedNames allowedNames, String serverName)
            throws TlsException {
        var tls = new ClientTls(tlsConfig, policy, allowedNames, serverName, null);
        if (!SslContexts.files(tlsConfig).isEmpty()) {
            var _ = tls.currentMaterial();
        }
        return tls;
    }

    /// Returns an instance that presents no certificate and trusts the system's CAs.
    public static ClientTls withoutFiles() {
        return new ClientTls(Config.Tls.NONE, TlsPolicy.DEFAULT, AllowedNames.ANY, "", null);
    }

    /// Like [#open], and also applies the CRL to the servers. A peer's CRL must hold in both directions, because
    /// raft messages travel both ways on the connections that either side dials.
    public static ClientTls openForPeers(
            Config.Tls tlsConfig, TlsPolicy policy, AllowedNames allowedNames, String serverName) throws TlsException {
        var tls = open(tlsConfig, policy, allowedNames, serverName);
        if (tlsConfig.revoked().isEmpty()) {
            return tls;
        }
        var crlFile = CrlFile.open(tlsConfig.revoked());
        var material = tls.materialSupplier();
        var monitor = new RevocationMonitor(() -> {
            var own = material.get().certifiedKey();
            return new WithOwnCertificate(
                    crlFile.listsOrNone(), own == null ? null : own.chain().getFirst());
        });
        return new ClientTls(tls, material, monitor);
    }

    /// The lists, and the certificate that this side presents in a new connection.
    private record WithOwnCertificate(Crls lists, @Nullable X509Certificate current) implements Revocations {
        @Override
        public @Nullable Revocation find(RemoteChain chain) {
            return lists.find(chain);
        }

        @Override
        public boolean isSuperseded(X509Certificate own) {
            return !own.equals(current);
        }
    }

    private Material currentMaterial() throws TlsException {
        return materialSupplier().get();
    }

    private synchronized Supplier<Material> materialSupplier() throws TlsException {
        var supplier = material;
        if (supplier == null) {
            var isFirst = new AtomicBoolean(true);
            supplier = PemFiles.reloading(
                            SslContexts.files(tlsConfig),
                            () -> read(tlsConfig, policy, allowedNames, isFirst.getAndSet(false)))::now;
            material = supplier;
        }
        return supplier;
    }

    private static Material read(Config.Tls tlsConfig, TlsPolicy policy, AllowedNames allowedNames, boolean isFirst)
            throws TlsException {
        var caTrustManager = tlsConfig.auto()
                ? CaTrustManager.trustAll()
                : CaTrustManager.of(SslContexts.caFiles(tlsConfig), allowedNames, isFirst);
        var certifiedKey = tlsConfig.isEmpty() ? null : CertifiedKey.read(tlsConfig.certificate(), tlsConfig.key());
        return material(certifiedKey, caTrustManager, policy);
    }

    static Material material(@Nullable CertifiedKey certifiedKey, CaTrustManager caTrustManager, TlsPolicy policy)
            throws TlsException {
        return new Material(
                SslContexts.client(builder(certifiedKey, caTrustManager), policy),
                SslContexts.grpcClient(builder(certifiedKey, caTrustManager), policy),
                caTrustManager,
                certifiedKey);
    }

    private static SslContextBuilder builder(@Nullable CertifiedKey certifiedKey, CaTrustManager caTrustManager) {
        // The trust manager verifies the host name.
        var builder = SslContextBuilder.forClient().trustManager(caTrustManager).endpointIdentificationAlgorithm(null);
        return certifiedKey == null ? builder : builder.keyManager(new SingleCertKeyManager(certifiedKey));
    }

    /// Returns why a server that requires a certificate from this side's trusted CAs would reject this side. Empty
    /// if it would not, or if this side has no trusted CA file.
    public String certificateRejection() {
        if (tlsConfig.trust().isEmpty()) {
            return "";
        }
        try {
            var current = currentMaterial();
            var certifiedKey = current.certifiedKey();
            if (certifiedKey == null) {
                return "it has no certificate";
            }
            current.trust().checkClient(certifiedKey.chain());
            return "";
        } catch (TlsException | CertificateException e) {
            return tlsConfig.certificate() + ": " + e.getMessage();
        }
    }

    /// Returns a handler for a new connection, which verifies the server's certificate against the host name.
    ///
    /// @throws TlsException if the files cannot be read
    public SslHandler newHandler(
            ByteBufAllocator allocator, Executor handshakeExecutor, String host, int port, long timeoutMillis)
            throws TlsException {
        var name = serverName.isEmpty() ? host : serverName;
        var handler = currentMaterial().http().newHandler(allocator, name, port, handshakeExecutor);
        handler.setHandshakeTimeoutMillis(timeoutMillis);
        return handler;
    }

    /// Checks the server of a completed handshake, also of a resumed one, and ends the connection once that is
    /// revoked.
    ///
    /// @param connection called only if the connection can be revoked
    /// @return the action to run when the connection closes
    /// @throws TlsException if the server is revoked already
    public Runnable monitor(SSLSession session, Supplier<RevocationMonitor.Connection> connection) throws TlsException {
        if (monitor == null) {
            return () -> {};
        }
        var sent = ServerTls.peerCertificates(session);
        var chain = tlsConfig.revoked().isEmpty()
                ? RemoteChain.withoutPaths(RemoteChain.Role.SERVER, sent)
                : currentMaterial().trust().chain(RemoteChain.Role.SERVER, sent);
        var revocation = monitor.find(chain);
        if (revocation != null) {
            throw new TlsException(revocation.reason());
        }
        var own = session.getLocalCertificates();
        return monitor.add(chain, own == null ? null : (X509Certificate) own[0], connection.get());
    }

    /// Returns the context for gRPC channels.
    public SslContext forGrpc() throws TlsException {
        return currentMaterial().grpc();
    }

    /// Returns the context for the JDK's HTTP client.
    public SSLContext forJdk() throws TlsException {
        return ((JdkSslContext) currentMaterial().http()).context();
    }

    /// Returns the name that a gRPC channel to `host` must find in the server's certificate.
    public String serverNameFor(String host) {
        return serverName.isEmpty() ? host : serverName;
    }
}
