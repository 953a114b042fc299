package dev.cetera.tls;

import dev.cetera.config.Config;
import dev.cetera.config.Config.PeerAddress;
import dev.cetera.logs.Log;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// TLS for the connections that a listener accepts. Each connection uses the contents of the files at the time it is
/// accepted, and ends when its certificate is [revoked][RevocationMonitor]. Thread-safe.
public final class ServerTls {
    private final Rules rules;
    private final Function<X509Certificate, Runnable> observer;

    /// The contexts and sessions for the next connection.
    private final Supplier<ServerSessions> sessions;

    /// Null if nothing can be revoked.
    private final @Nullable RevocationMonitor monitor;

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

    ServerTls(Supplier<ServerSessions> sessions, Rules rules, @Nullable RevocationMonitor monitor) {
        this(sessions, rules, monitor, _ -> () -> {});
    }

    private ServerTls(
            Supplier<ServerSessions> sessions,
            Rules rules,
            @Nullable RevocationMonitor monitor,
            Function<X509Certificate, Runnable> observer) {
        this.monitor = monitor;
        this.observer = observer;
        this.sessions = sessions;
        this.rules = rules;
    }

    /// Loads the TLS files. Only [Config.Tls#demand] makes the listener require certificates.
    public static ServerTls open(Config.Tls tlsConfig, TlsPolicy policy, Rules rules) throws TlsException {
        return open(tlsConfig, policy, rules, InstantSource.system());
    }

    /// Loads the TLS files. The clock only decides when sessions end; certificates are verified by the system's.
    static ServerTls open(Config.Tls tlsConfig, TlsPolicy policy, Rules rules, InstantSource clock)
            throws TlsException {
        var crlFile = CrlFile.open(tlsConfig.revoked());
        try {
            var _ = crlFile.lists();
        } catch (TlsException e) {
            Log.of("pkg/transport")
                    .warning("rejecting all certificates until the CRL is readable (" + e.getMessage() + ")");
        }
        var auth = tlsConfig.demand() ? ClientAuth.REQUIRE : ClientAuth.NONE;
        var isFirst = new AtomicBoolean(true);
        var files = PemFiles.reloading(SslContexts.files(tlsConfig), () -> {
            var certifiedKey = CertifiedKey.read(tlsConfig.certificate(), tlsConfig.key());
            var trust = CaTrustManager.of(SslContexts.caFiles(tlsConfig), rules.names(), isFirst.getAndSet(false));
            return new ServerSessions(certifiedKey, trust, crlFile, auth, policy, clock);
        });
        var monitor = crlFile.isSet() ? new RevocationMonitor(crlFile::listsOrNone) : null;
        return new ServerTls(files::now, rules, monitor);
    }

    /// Returns a variant that uses `override`'s certificate requirements for new connections while `condition` holds.
    public ServerTls withOverride(BooleanSupplier condition, ServerTls override) {
        return new ServerTls(
                () -> (condition.getAsBoolean() ? override.sessions : sessions).get(), rules, monitor, observer);
    }

    /// Returns a variant that passes each admitted certificate to `newObserver`; see [#onAdmitted].
    public ServerTls withObserver(Function<X509Certificate, Runnable> newObserver) {
        return new ServerTls(sessions, rules, monitor, newObserver);
    }

    /// Reports an admitted connection, and returns the action to run when it closes.
    public Runnable onAdmitted(SSLSession session) {
        var chain = peerCertificates(session);
        return chain.isEmpty() ? () -> {} : observer.apply(chain.getFirst());
    }

    /// Ends an admitted connection once its certificate is revoked, and returns the action to run when it closes.
    ///
    /// @param connection called only if the connection can be revoked
    public Runnable monitor(SSLSession session, Supplier<RevocationMonitor.Connection> connection) {
        var chain = monitor == null ? List.<X509Certificate>of() : peerCertificates(session);
        return monitor == null || chain.isEmpty()
                ? () -> {}
                : monitor.add(sessions.get().chain(chain), null, connection.get());
    }

    /// Checks that a certificate and a key can be read and match each other.
    public static void checkFiles(String certificate, String key) throws TlsException {
        var _ = CertifiedKey.read(certificate, key);
    }

    /// Checks that a CRL file, which may be missing, has no damaged list.
    public static void checkCrlIsUndamaged(String path) throws TlsException {
        var _ = CrlFile.open(path);
    }

    /// Checks that a CRL file can be read, unless its path is empty.
    public static void checkCrlIsReadable(String path) throws TlsException {
        var _ = CrlFile.open(path).lists();
    }

    /// Returns a handler for a new connection. Its handshake tasks run on `handshakeExecutor`, off the event loop.
    public SslHandler newHandler(
            ByteBufAllocator allocator, Protocols protocols, Executor handshakeExecutor, long timeoutMillis) {
        SslHandler handler;
        try {
            handler = sessions.get().context(protocols, timeoutMillis).newHandler(allocator, handshakeExecutor);
        } catch (TlsException e) {
            throw new IllegalStateException("the TLS settings were usable when they were loaded", e);
        }
        handler.setHandshakeTimeoutMillis(timeoutMillis);
        return handler;
    }

    /// Verifies the client's certificates, including those of a resumed session. Does not wait for name lookups.
    ///
    /// @return fails with a [TlsException] as its cause if the connection must be rejected
    public CompletableFuture<Void> admit(SSLSession session, SocketAddress remote) {
        var chain = peerCertificates(session);
        if (chain.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        var current = sessions.get();
        current.recordExpiries(chain);
        return verify(current, chain, remote).whenComplete((_, rejection) -> {
            if (rejection != null) {
                // The client has a ticket by now, which it would offer in place of a corrected certificate.
                current.dropAll();
            }
        });
    }

    private CompletableFuture<Void> verify(ServerSessions current, List<X509Certificate> chain, SocketAddress remote) {
        try {
            current.verify(chain);
        } catch (TlsException e) {
            return CompletableFuture.failedFuture(e);
        }
        return rules.address() == PeerAddress.MUST_BE_NAMED && remote instanceof InetSocketAddress address
                ? PeerAddressVerifier.check(chain.getFirst(), address.getAddress(), NameLookups::system)
                : CompletableFuture.completedFuture(null);
    }

    /// Checks that the signer of some data could connect to this listener.
    ///
    /// @throws TlsException if it would be rejected
    public void admit(SignedData signed, byte[] data) throws TlsException {
        var current = sessions.get();
        if (current.requiresCertificate()) {
            current.verify(signed.verifySignature(data));
        }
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
