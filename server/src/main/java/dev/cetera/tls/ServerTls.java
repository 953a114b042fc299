package dev.cetera.tls;

import dev.cetera.config.Config;
import dev.cetera.config.Config.PeerAddress;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/// TLS for the connections that a listener accepts. Each connection uses the contents of the files at the time it is
/// accepted. Thread-safe.
public final class ServerTls {
    private final Rules rules;
    private final Function<X509Certificate, Runnable> observer;

    /// The material for the next connection.
    private final Supplier<Material> materialSupplier;

    /// The requirements for a client certificate in addition to a trusted chain. Immutable.
    ///
    /// @param names the allowed names, one of which it must have
    /// @param address whether it must match the remote address
    public record Rules(AllowedNames names, PeerAddress address) {
        public static final Rules NONE = new Rules(AllowedNames.ANY, PeerAddress.ANY);
    }

    /// The application protocols that a listener supports and offers through ALPN.
    public enum Protocols {
        HTTP_1,
        HTTP_1_AND_2
    }

    record Material(
            SslContext http1,
            SslContext http1And2,
            CaTrustManager trust,
            RevocationList revocations,
            ClientAuth auth) {}

    ServerTls(Supplier<Material> materialSupplier, Rules rules) {
        this(materialSupplier, rules, _ -> () -> {});
    }

    private ServerTls(Supplier<Material> materialSupplier, Rules rules, Function<X509Certificate, Runnable> observer) {
        this.observer = observer;
        this.materialSupplier = materialSupplier;
        this.rules = rules;
    }

    /// Loads the TLS files.
    public static ServerTls open(Config.Tls tlsConfig, TlsPolicy policy, Rules rules) throws TlsException {
        var files = SslContexts.files(tlsConfig);
        var revocations = RevocationList.open(tlsConfig.revoked());
        var isFirst = new AtomicBoolean(true);
        return new ServerTls(
                PemFiles.reloading(files, () -> read(tlsConfig, policy, rules, revocations, isFirst.getAndSet(false)))
                        ::now,
                rules);
    }

    /// Returns a variant that uses `override`'s certificate requirements for new connections while `condition` holds.
    public ServerTls withOverride(BooleanSupplier condition, ServerTls override) {
        return new ServerTls(
                () -> (condition.getAsBoolean() ? override.materialSupplier : materialSupplier).get(), rules, observer);
    }

    /// Returns a variant that passes each admitted certificate to `newObserver`; see [#onAdmitted].
    public ServerTls withObserver(Function<X509Certificate, Runnable> newObserver) {
        return new ServerTls(materialSupplier, rules, newObserver);
    }

    /// Reports an admitted connection, and returns the action to run when it closes.
    public Runnable onAdmitted(SSLSession session) {
        var chain = peerCertificates(session);
        return chain.isEmpty() ? () -> {} : observer.apply(chain.getFirst());
    }

    private static Material read(
            Config.Tls tlsConfig, TlsPolicy policy, Rules rules, RevocationList revocations, boolean isFirst)
            throws TlsException {
        var certifiedKey = CertifiedKey.read(tlsConfig.certificate(), tlsConfig.key());
        var caTrustManager = CaTrustManager.of(SslContexts.caFiles(tlsConfig), rules.names(), isFirst);
        var auth = SslContexts.requiresClientCertificate(tlsConfig) ? ClientAuth.REQUIRE : ClientAuth.NONE;
        return material(certifiedKey, caTrustManager, revocations, auth, policy);
    }

    /// Returns material that requires a certificate from every client.
    static Material mutual(CertifiedKey certifiedKey, CaTrustManager trust, TlsPolicy policy) throws TlsException {
        return material(certifiedKey, trust, RevocationList.NONE, ClientAuth.REQUIRE, policy);
    }

    private static Material material(
            CertifiedKey certifiedKey,
            CaTrustManager trust,
            RevocationList revocations,
            ClientAuth auth,
            TlsPolicy policy)
            throws TlsException {
        return new Material(
                SslContexts.http1Server(certifiedKey, trust, auth, policy),
                SslContexts.server(certifiedKey, trust, auth, policy),
                trust,
                revocations,
                auth);
    }

    /// Checks that a certificate and a key can be read and match each other.
    public static void checkFiles(String certificate, String key) throws TlsException {
        var _ = CertifiedKey.read(certificate, key);
    }

    /// Returns a handler for a new connection. Its handshake tasks run on `handshakeExecutor`, off the event loop.
    public SslHandler newHandler(
            ByteBufAllocator allocator, Protocols protocols, Executor handshakeExecutor, long timeoutMillis) {
        var material = materialSupplier.get();
        var context = protocols == Protocols.HTTP_1 ? material.http1() : material.http1And2();
        var handler = context.newHandler(allocator, handshakeExecutor);
        handler.setHandshakeTimeoutMillis(timeoutMillis);
        return handler;
    }

    /// Returns whether [#admit] may block on a DNS lookup.
    public boolean looksUpNames() {
        return rules.address() == PeerAddress.MUST_BE_NAMED;
    }

    /// Verifies the client's certificates, including those of a resumed session.
    ///
    /// @throws TlsException if the connection must be rejected
    public void admit(SSLSession session, SocketAddress remote) throws TlsException {
        var chain = peerCertificates(session);
        if (chain.isEmpty()) {
            return;
        }
        checkChain(chain);
        if (looksUpNames() && remote instanceof InetSocketAddress address) {
            PeerAddressVerifier.check(chain.getFirst(), address.getAddress());
        }
    }

    /// Checks that the signer of some data could connect to this listener.
    ///
    /// @throws TlsException if it would be rejected
    public void admit(SignedData signed, byte[] data) throws TlsException {
        if (materialSupplier.get().auth() == ClientAuth.REQUIRE) {
            checkChain(signed.verifySignature(data));
        }
    }

    /// Verifies the chain again, because a resumed session skips the trust manager and a certificate may have
    /// expired since.
    private void checkChain(List<X509Certificate> chain) throws TlsException {
        var material = materialSupplier.get();
        try {
            material.trust().checkClient(chain);
        } catch (CertificateException e) {
            throw new TlsException(HandshakeErrors.of(e), e);
        }
        material.revocations().check(chain);
    }

    /// Returns the remote certificate chain, leaf first, or an empty list if none was presented.
    public static List<X509Certificate> peerCertificates(SSLSession session) {
        try {
            Certificate[] certificates = session.getPeerCertificates();
            return Arrays.stream(certificates).map(X509Certificate.class::cast).toList();
        } catch (SSLPeerUnverifiedException e) {
            return List.of();
        }
    }
}
