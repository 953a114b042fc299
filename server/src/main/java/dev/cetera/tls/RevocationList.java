package dev.cetera.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.logs.Log;
import dev.cetera.x509.Pem;
import dev.cetera.x509.ReloadingFiles;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// The serial numbers of revoked certificates. As in etcd, a serial number matches regardless of the issuer, and the
/// list's signature and validity period are not checked, because the operator supplies the file. Until the file
/// has been read once, a listener rejects every certificate. Thread-safe.
final class RevocationList {
    static final RevocationList NONE = new RevocationList("");

    private final String path;

    @GuardedBy("this")
    private @Nullable ReloadingFiles<Contents> contents;

    /// One version of the file.
    private record Contents(Set<BigInteger> serials, Set<X500Principal> issuers) implements Revocations {
        static final Contents EMPTY = new Contents(Set.of(), Set.of());

        @Override
        public @Nullable String reason(List<X509Certificate> chain) {
            for (var certificate : chain) {
                if (serials.contains(certificate.getSerialNumber())) {
                    return "transport: certificate serial " + hex(certificate.getSerialNumber()) + " revoked";
                }
            }
            return null;
        }
    }

    /// The list as it applies to servers. etcd does not check those, so a server certificate of another CA must not
    /// be refused for a serial number that happens to be listed.
    private record OfServers(Contents contents, @Nullable X509Certificate currentOwn) implements Revocations {
        @Override
        public @Nullable String reason(List<X509Certificate> chain) {
            return contents.reason(chain.stream()
                    .filter(certificate -> contents.issuers().contains(certificate.getIssuerX500Principal()))
                    .toList());
        }

        @Override
        public boolean isSuperseded(X509Certificate own) {
            return !own.equals(currentOwn);
        }
    }

    private RevocationList(String path) {
        this.path = path;
    }

    /// Opens a file, which need not exist yet. An empty path revokes nothing.
    static RevocationList open(String path) {
        var list = new RevocationList(path);
        try {
            var _ = list.serials();
        } catch (TlsException e) {
            Log.of("pkg/transport")
                    .warning("rejecting all certificates until the CRL is readable (" + e.getMessage() + ")");
        }
        return list;
    }

    /// Opens a file for [#ofServers], which rejects nothing until it is readable.
    static RevocationList openForDialing(String path) {
        return new RevocationList(path);
    }

    /// Returns the revoked serial numbers, as the same instance until the file changes.
    Set<BigInteger> serials() throws TlsException {
        return contents().serials();
    }

    /// Returns what the last readable version of the file revokes among clients.
    Revocations ofClients() {
        return lastReadable();
    }

    /// Returns what the last readable version of the file revokes among the servers that this side dials.
    ///
    /// @param currentOwn the certificate that this side presents in a new connection
    Revocations ofServers(@Nullable X509Certificate currentOwn) {
        return new OfServers(lastReadable(), currentOwn);
    }

    private Contents lastReadable() {
        try {
            return contents();
        } catch (TlsException _) {
            return Contents.EMPTY;
        }
    }

    private synchronized Contents contents() throws TlsException {
        if (path.isEmpty()) {
            return Contents.EMPTY;
        }
        if (contents == null) {
            contents = PemFiles.reloading(List.of(path), () -> read(path));
        }
        return contents.now();
    }

    /// Reads a file with PEM-encoded lists or a single DER-encoded list.
    private static Contents read(String file) throws TlsException {
        var bytes = PemFiles.read(file);
        var lists = PemFiles.blocks(file, bytes).stream()
                .filter(block -> block.type().equals("X509 CRL"))
                .map(Pem::der)
                .toList();
        var serials = new HashSet<BigInteger>();
        var issuers = new HashSet<X500Principal>();
        for (var der : lists.isEmpty() ? List.of(bytes) : lists) {
            try {
                var list = (X509CRL) CertificateFactory.getInstance("X.509").generateCRL(new ByteArrayInputStream(der));
                issuers.add(list.getIssuerX500Principal());
                var revoked = list.getRevokedCertificates();
                if (revoked != null) {
                    revoked.forEach(entry -> serials.add(entry.getSerialNumber()));
                }
            } catch (CRLException | CertificateException e) {
                throw new TlsException(file + ": malformed certificate revocation list (" + e.getMessage() + ")", e);
            }
        }
        return new Contents(serials, issuers);
    }

    void check(List<X509Certificate> chain) throws TlsException {
        var reason = contents().reason(chain);
        if (reason != null) {
            throw new TlsException(reason);
        }
    }

    private static String hex(BigInteger serial) {
        var digits = serial.toString(16);
        return digits.length() % 2 == 0 ? digits : "0" + digits;
    }
}
