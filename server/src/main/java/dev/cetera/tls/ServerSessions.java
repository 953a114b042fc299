package dev.cetera.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.tls.ServerTls.Protocols;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// The TLS contexts of a listener for one version of its files, and the sessions that clients can resume with them.
///
/// A resumed session has the certificates of its first handshake, so a client cannot present a renewed one. The JDK
/// has no hook to refuse a single ticket. The contexts, and with them the ticket keys, are therefore replaced as soon
/// as any session might be rejected, and each client then makes one full handshake. Thread-safe.
final class ServerSessions {
    private final CertifiedKey certifiedKey;
    private final CaTrustManager trust;
    private final CrlFile crlFile;
    private final ClientAuth auth;
    private final TlsPolicy policy;
    private final InstantSource clock;

    @GuardedBy("this")
    private final Map<Protocols, SslContext> contexts = new EnumMap<>(Protocols.class);

    /// The first expiry among the trusted CAs and the certificates of the sessions.
    @GuardedBy("this")
    private Instant firstExpiry = Instant.MAX;

    /// The lists that the sessions were checked against. Compared by identity, as a CRL can be long.
    @GuardedBy("this")
    private Crls checkedLists = Crls.NONE;

    ServerSessions(
            CertifiedKey certifiedKey,
            CaTrustManager trust,
            CrlFile crlFile,
            ClientAuth auth,
            TlsPolicy policy,
            InstantSource clock)
            throws TlsException {
        this.certifiedKey = certifiedKey;
        this.trust = trust;
        this.crlFile = crlFile;
        this.auth = auth;
        this.policy = policy;
        this.clock = clock;
        var _ = context(Protocols.HTTP_1_AND_2, 0); // reports unusable settings
    }

    boolean requiresCertificate() {
        return auth == ClientAuth.REQUIRE;
    }

    /// Returns the context for a new connection. None of its sessions expires before the handshake times out.
    synchronized SslContext context(Protocols protocols, long handshakeMillis) throws TlsException {
        if (requiresCertificate()) {
            dropIfOutdated(handshakeMillis);
        }
        var context = contexts.get(protocols);
        if (context == null) {
            context = SslContexts.server(certifiedKey, trust, auth, policy, protocols);
            contexts.put(protocols, context);
            recordExpiries(trust.roots());
        }
        return context;
    }

    @GuardedBy("this")
    @SuppressWarnings("ReferenceEquality")
    private void dropIfOutdated(long handshakeMillis) {
        try {
            var lists = crlFile.lists();
            if (lists != checkedLists
                    || clock.instant().plusMillis(handshakeMillis).isAfter(firstExpiry)) {
                checkedLists = lists;
                dropAll();
            }
        } catch (TlsException _) {
            // Until the CRL is readable, every certificate is rejected, which drops its session.
        }
    }

    /// Verifies the certificates of a completed handshake. A resumed one has skipped the trust manager.
    ///
    /// @throws TlsException if they are not trusted, or revoked
    void verify(List<X509Certificate> chain) throws TlsException {
        try {
            trust.checkClient(chain);
        } catch (CertificateException e) {
            throw new TlsException(HandshakeErrors.of(e), e);
        }
        var revocation = crlFile.lists().find(chain(chain));
        if (revocation != null) {
            throw new TlsException(revocation.reason());
        }
    }

    /// Describes a client's certificates. Only a CRL needs their paths.
    RemoteChain chain(List<X509Certificate> sent) {
        return crlFile.isSet()
                ? trust.chain(RemoteChain.Role.CALLER, sent)
                : RemoteChain.withoutPaths(RemoteChain.Role.CALLER, sent);
    }

    /// Limits the life of the sessions to that of these certificates. One that has expired is in no verified chain.
    synchronized void recordExpiries(List<X509Certificate> certificates) {
        var now = clock.instant();
        for (var certificate : certificates) {
            var expiry = certificate.getNotAfter().toInstant();
            if (!expiry.isBefore(now) && expiry.isBefore(firstExpiry)) {
                firstExpiry = expiry;
            }
        }
    }

    /// Makes all sessions unresumable. Open connections continue.
    synchronized void dropAll() {
        contexts.clear();
        firstExpiry = Instant.MAX;
    }
}
