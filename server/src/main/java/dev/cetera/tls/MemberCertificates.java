package dev.cetera.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.ca.ClusterCa;
import dev.cetera.ca.ClusterCaFile;
import dev.cetera.ca.Port;
import dev.cetera.config.Config;
import dev.cetera.logs.Log;
import dev.cetera.x509.ReloadingFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;

/// Issues a member's own certificates from its cluster CA file. They exist only in memory.
///
/// No thread renews them. Each new connection checks the file and the certificate's age, and gets a new certificate if
/// the file has changed or half of the lifetime has passed. Open connections are not affected. Thread-safe.
public final class MemberCertificates {
    private static final Log LOG = Log.of("pkg/transport");

    private final Path file;
    private final String name;
    private final List<String> hosts;
    private final Duration lifetime;
    private final InstantSource clock;
    private final ReloadingFiles<ClusterCa> current;

    @GuardedBy("this")
    private final Map<Port, Issued> issued = new EnumMap<>(Port.class);

    private record Issued(ClusterCa ca, Instant time, CertifiedKey own) {}

    private interface Factory<T> {
        T create(CertifiedKey own, CaTrustManager trust) throws TlsException;
    }

    /// Loads the file.
    ///
    /// @param hosts the hosts that the certificates are valid for, in addition to loopback
    public MemberCertificates(Path file, String name, List<String> hosts, Duration lifetime, InstantSource clock)
            throws TlsException {
        this.file = file;
        this.name = name;
        this.hosts = List.copyOf(hosts);
        this.lifetime = lifetime;
        this.clock = clock;
        current = PemFiles.reloading(List.of(file.toString()), () -> load(file, clock.instant()));
        try {
            var _ = issued(Port.PEER);
        } catch (IllegalArgumentException badHost) {
            throw new TlsException("cannot issue the member's certificate: " + badHost.getMessage(), badHost);
        }
    }

    private static ClusterCa load(Path file, Instant now) throws TlsException {
        try {
            return ClusterCaFile.readUnexpired(file, now);
        } catch (IOException unusable) {
            throw new TlsException(String.valueOf(unusable.getMessage()), unusable);
        }
    }

    /// Returns the CAs in use, after reloading the file if it has changed.
    public ClusterCa ca() {
        return current.now();
    }

    /// Returns why the last reload failed, or an empty string.
    public String reloadError() {
        return current.lastError();
    }

    /// Returns the TLS of a listener, which requires a certificate of that port's CA.
    public ServerTls server(Port port, TlsPolicy policy, AllowedNames names) throws TlsException {
        return new ServerTls(
                new Derived<>(port, names, (own, trust) -> ServerTls.mutual(own, trust, policy)),
                new ServerTls.Rules(names, Config.PeerAddress.ANY));
    }

    /// Returns the TLS for dialing that port of other members.
    public ClientTls client(Port port, TlsPolicy policy, AllowedNames names) throws TlsException {
        return new ClientTls(new Derived<>(port, names, (own, trust) -> ClientTls.material(own, trust, policy)));
    }

    /// Signs data with the certificate for client ports.
    public SignedData sign(byte[] data) throws TlsException {
        return SignedData.sign(issued(Port.CLIENT).own(), file.toString(), data);
    }

    private synchronized Issued issued(Port port) {
        var ca = current.now();
        var now = clock.instant();
        var last = issued.get(port);
        if (last != null && last.ca().equals(ca) && !isDue(last, now)) {
            return last;
        }
        var identity = ca.issueMember(port, name, hosts, now, now.plus(lifetime));
        var next = new Issued(ca, now, new CertifiedKey(identity.key(), identity.chain()));
        issued.put(port, next);
        LOG.debug("issued a " + port.name().toLowerCase(Locale.ROOT) + " certificate with cluster CA " + ca.activeId());
        return next;
    }

    /// A certificate is also replaced if the clock has been set back.
    private boolean isDue(Issued last, Instant now) {
        return now.isBefore(last.time()) || !now.isBefore(last.time().plus(lifetime.dividedBy(2)));
    }

    /// TLS contexts that follow the certificate. New contexts resume no session of the old ones.
    private final class Derived<T> implements Supplier<T> {
        private final Port port;
        private final AllowedNames names;
        private final Factory<T> factory;

        // Guarded by this.
        private Issued source;
        private T value;

        Derived(Port port, AllowedNames names, Factory<T> factory) throws TlsException {
            this.port = port;
            this.names = names;
            this.factory = factory;
            source = issued(port);
            value = create(source);
        }

        private T create(Issued from) throws TlsException {
            return factory.create(from.own(), CaTrustManager.trusting(from.ca().trusted(port), names));
        }

        @Override
        public synchronized T get() {
            var latest = issued(port);
            if (!latest.equals(source)) {
                try {
                    value = create(latest);
                } catch (TlsException failed) {
                    throw new IllegalStateException("the TLS settings were usable at the start", failed);
                }
                source = latest;
            }
            return value;
        }
    }
}
