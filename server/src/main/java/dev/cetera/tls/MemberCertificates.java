package dev.cetera.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.ca.ClusterCa;
import dev.cetera.ca.ClusterCaFile;
import dev.cetera.ca.Port;
import dev.cetera.config.Config;
import dev.cetera.logs.Log;
import dev.cetera.x509.ReloadingFiles;
import io.netty.handler.ssl.ClientAuth;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Issues a member's own certificates from its cluster CA file. They exist only in memory.
///
/// No thread renews them. Each new connection checks the file and the certificate's age, and gets a new certificate if
/// the file has changed or half of the lifetime has passed. Open connections continue until their CA is dropped.
/// Thread-safe.
public final class MemberCertificates {
    private static final Log LOG = Log.of("pkg/transport");

    private final Path file;
    private final String name;
    private final List<String> hosts;
    private final Duration lifetime;
    private final InstantSource clock;
    private final CaHistory history;
    private final ReloadingFiles<ClusterCa> caFile;

    /// The CAs of every version of the file that was in use.
    private final Set<X509Certificate> knownCas = new CopyOnWriteArraySet<>();

    private final RevocationMonitor monitor = new RevocationMonitor(this::revocations);

    @GuardedBy("this")
    private final Map<Port, IssuedCertificate> issuedByPort = new EnumMap<>(Port.class);

    private record IssuedCertificate(ClusterCa ca, Instant time, CertifiedKey certifiedKey) {}

    private interface Factory<T> {
        T create(CertifiedKey certifiedKey, CaTrustManager trust) throws TlsException;
    }

    /// Loads the file.
    ///
    /// @param droppedFile stores which CAs were dropped
    /// @param hosts the hosts that the certificates are valid for, in addition to loopback
    public MemberCertificates(
            Path file, Path droppedFile, String name, List<String> hosts, Duration lifetime, InstantSource clock)
            throws TlsException {
        this.file = file;
        this.name = name;
        this.hosts = List.copyOf(hosts);
        this.lifetime = lifetime;
        this.clock = clock;
        history = new CaHistory(droppedFile);
        caFile = PemFiles.reloading(List.of(file.toString()), () -> {
            var ca = load(file, clock.instant());
            history.advance(file, ca);
            Stream.of(Port.values()).map(ca::trusted).forEach(knownCas::addAll);
            return ca;
        });
        try {
            var _ = currentCertificate(Port.PEER);
        } catch (IllegalArgumentException e) {
            throw new TlsException("cannot issue the member's certificate: " + e.getMessage(), e);
        }
    }

    private static ClusterCa load(Path file, Instant now) throws TlsException {
        try {
            return ClusterCaFile.readUnexpired(file, now);
        } catch (IOException e) {
            throw new TlsException(String.valueOf(e.getMessage()), e);
        }
    }

    /// Returns the CAs in use, after reloading the file if it has changed.
    public ClusterCa ca() {
        return caFile.now();
    }

    Revocations revocations() {
        var activeId = ca().activeId();
        return new DroppedCas(activeId, history.droppedIds(), Set.copyOf(knownCas));
    }

    /// Stores what was loaded before the member's directory existed.
    public void storeHistory() {
        history.store();
    }

    /// Returns why the last reload failed, or an empty string.
    public String reloadError() {
        return caFile.lastError();
    }

    /// Returns the TLS of a listener, which requires a certificate of that port's CA.
    public ServerTls server(Port port, TlsPolicy policy, AllowedNames allowedNames) throws TlsException {
        return new ServerTls(
                new RenewingContext<>(
                        port,
                        allowedNames,
                        (certifiedKey, trust) -> new ServerSessions(
                                certifiedKey, trust, CrlFile.NONE, ClientAuth.REQUIRE, policy, clock)),
                new ServerTls.Rules(allowedNames, Config.PeerAddress.ANY),
                monitor);
    }

    /// Returns the TLS for dialing that port of other members.
    public ClientTls client(Port port, TlsPolicy policy, AllowedNames allowedNames) throws TlsException {
        return new ClientTls(
                new RenewingContext<>(
                        port, allowedNames, (certifiedKey, trust) -> ClientTls.material(certifiedKey, trust, policy)),
                monitor);
    }

    /// Signs data with the certificate for client ports.
    public SignedData sign(byte[] data) throws TlsException {
        return SignedData.sign(currentCertificate(Port.CLIENT).certifiedKey(), file.toString(), data);
    }

    private synchronized IssuedCertificate currentCertificate(Port port) {
        var ca = caFile.now();
        var now = clock.instant();
        var previous = issuedByPort.get(port);
        if (previous != null && previous.ca().equals(ca) && !needsRenewal(previous, now)) {
            return previous;
        }
        var identity = ca.issueMember(port, name, hosts, now, now.plus(lifetime));
        var renewed = new IssuedCertificate(ca, now, new CertifiedKey(identity.key(), identity.chain()));
        issuedByPort.put(port, renewed);
        LOG.debug("issued a " + port.name().toLowerCase(Locale.ROOT) + " certificate with cluster CA " + ca.activeId());
        return renewed;
    }

    /// A certificate is also replaced if the clock has been set back.
    private boolean needsRenewal(IssuedCertificate previous, Instant now) {
        return now.isBefore(previous.time()) || !now.isBefore(previous.time().plus(lifetime.dividedBy(2)));
    }

    /// TLS contexts that follow the certificate. New contexts resume no session of the old ones.
    private final class RenewingContext<T> implements Supplier<T> {
        private final Port port;
        private final AllowedNames allowedNames;
        private final Factory<T> factory;

        // Guarded by this.
        private IssuedCertificate source;
        private T value;

        RenewingContext(Port port, AllowedNames allowedNames, Factory<T> factory) throws TlsException {
            this.port = port;
            this.allowedNames = allowedNames;
            this.factory = factory;
            source = currentCertificate(port);
            value = create(source);
        }

        private T create(IssuedCertificate certificate) throws TlsException {
            return factory.create(
                    certificate.certifiedKey(),
                    CaTrustManager.ofCertificates(certificate.ca().trusted(port), allowedNames));
        }

        @Override
        public synchronized T get() {
            var latest = currentCertificate(port);
            if (!latest.equals(source)) {
                try {
                    value = create(latest);
                } catch (TlsException e) {
                    throw new IllegalStateException("the TLS settings were usable at the start", e);
                }
                source = latest;
            }
            return value;
        }
    }
}
