package dev.cetera.tls;

import dev.cetera.config.Config;
import dev.cetera.x509.Pem;
import dev.cetera.x509.ReloadingFiles;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Reports when the certificates of TLS settings expire. It reloads files as connections do, so a replacement that
/// cannot be used does not hide the expiry of the certificate that stays in use. Thread-safe.
public final class CertificateExpiry {
    private CertificateExpiry() {}

    /// Returns the expiry of each certificate and CA file, by its path. A chain expires with its first certificate
    /// to expire, and a CA file with its last, because it may keep a retired CA.
    public static Map<String, Supplier<Instant>> of(List<Config.Tls> tlsConfigs) {
        var expiries = new TreeMap<String, Supplier<Instant>>();
        for (var tlsConfig : tlsConfigs) {
            if (!tlsConfig.isEmpty()) {
                add(expiries, List.of(tlsConfig.certificate(), tlsConfig.key()), () -> ofChain(tlsConfig));
                for (var file : SslContexts.caFiles(tlsConfig)) {
                    add(expiries, List.of(file), () -> ofCaFile(file));
                }
            }
        }
        return expiries;
    }

    private static void add(
            Map<String, Supplier<Instant>> expiries,
            List<String> files,
            ReloadingFiles.Loader<Instant, TlsException> loader) {
        try {
            if (!expiries.containsKey(files.getFirst())) {
                expiries.put(files.getFirst(), PemFiles.reloading(files, loader)::now);
            }
        } catch (TlsException _) {
            // No connection uses the file, or it would have failed the start.
        }
    }

    private static Instant ofChain(Config.Tls tlsConfig) throws TlsException {
        return expiries(CertifiedKey.read(tlsConfig.certificate(), tlsConfig.key())
                        .chain())
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    private static Instant ofCaFile(String file) throws TlsException {
        return expiries(PemFiles.certificates(file, Pem.blocks(PemFiles.read(file))))
                .max(Comparator.naturalOrder())
                .orElseThrow(() -> new TlsException(file + ": no certificate found"));
    }

    private static Stream<Instant> expiries(List<X509Certificate> certificates) {
        return certificates.stream()
                .map(certificate -> certificate.getNotAfter().toInstant());
    }
}
