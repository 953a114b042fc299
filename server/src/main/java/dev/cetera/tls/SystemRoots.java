package dev.cetera.tls;

import dev.cetera.golang.GoCaBundles;
import dev.cetera.x509.Pem;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Loads the system's trusted CAs from the bundle that Go programs use. The JDK's own trust store would lack a CA that
/// an organization has installed. Stateless.
final class SystemRoots {
    private SystemRoots() {}

    /// Returns the CAs in the first readable bundle, or an empty list if there is none.
    ///
    /// @param environment the variables, in which `SSL_CERT_FILE` may name a different bundle
    static List<X509Certificate> of(Map<String, String> environment) {
        for (var bundle : GoCaBundles.candidates(environment)) {
            try {
                return certificates(bundle, Pem.blocks(PemFiles.read(bundle)));
            } catch (TlsException e) {
                // Try the next bundle.
            }
        }
        return List.of();
    }

    private static List<X509Certificate> certificates(String bundle, List<Pem> blocks) {
        var certificates = new ArrayList<X509Certificate>();
        for (var block : blocks) {
            try {
                certificates.addAll(PemFiles.certificates(bundle, List.of(block)));
            } catch (TlsException e) {
                // Skip the malformed certificate and keep the rest.
            }
        }
        return certificates;
    }
}
