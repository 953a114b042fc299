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
import org.jspecify.annotations.Nullable;

/// The serial numbers of revoked certificates. As in etcd, a serial number matches regardless of the issuer, and the
/// list's signature and validity period are not checked, because the operator supplies the file. Until the file
/// has been read once, every certificate is rejected. Thread-safe.
final class RevocationList {
    static final RevocationList NONE = new RevocationList("");

    private final String path;

    @GuardedBy("this")
    private @Nullable ReloadingFiles<Set<BigInteger>> contents;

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

    /// Returns the revoked serial numbers, as the same instance until the file changes.
    synchronized Set<BigInteger> serials() throws TlsException {
        if (path.isEmpty()) {
            return Set.of();
        }
        if (contents == null) {
            contents = PemFiles.reloading(List.of(path), () -> read(path));
        }
        return contents.now();
    }

    /// Reads a file with PEM-encoded lists or a single DER-encoded list.
    private static Set<BigInteger> read(String file) throws TlsException {
        var bytes = PemFiles.read(file);
        var lists = Pem.blocks(bytes).stream()
                .filter(block -> block.type().equals("X509 CRL"))
                .map(Pem::der)
                .toList();
        var serials = new HashSet<BigInteger>();
        for (var der : lists.isEmpty() ? List.of(bytes) : lists) {
            try {
                var list = (X509CRL) CertificateFactory.getInstance("X.509").generateCRL(new ByteArrayInputStream(der));
                var revoked = list.getRevokedCertificates();
                if (revoked != null) {
                    revoked.forEach(entry -> serials.add(entry.getSerialNumber()));
                }
            } catch (CRLException | CertificateException e) {
                throw new TlsException(file + ": malformed certificate revocation list (" + e.getMessage() + ")", e);
            }
        }
        return serials;
    }

    void check(List<X509Certificate> chain) throws TlsException {
        var serials = serials();
        for (var certificate : chain) {
            if (serials.contains(certificate.getSerialNumber())) {
                throw new TlsException(
                        "transport: certificate serial " + hex(certificate.getSerialNumber()) + " revoked");
            }
        }
    }

    private static String hex(BigInteger serial) {
        var digits = serial.toString(16);
        return digits.length() % 2 == 0 ? digits : "0" + digits;
    }
}
