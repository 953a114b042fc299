package dev.cetera.tls;

import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Loads the system's trusted CAs from the bundle that Go programs use. The JDK's own trust store would lack a CA that
/// an organization has installed. Stateless.
final class SystemRoots {
    /// One for each kind of system; the first that is there counts.
    private static final List<String> BUNDLES = List.of(
            "/etc/ssl/certs/ca-certificates.crt",
            "/etc/pki/tls/certs/ca-bundle.crt",
            "/etc/ssl/ca-bundle.pem",
            "/etc/pki/tls/cacert.pem",
            "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
            "/etc/ssl/cert.pem");

    private SystemRoots() {}

    /// Empty when there is no such file.
    ///
    /// @param environment in which `SSL_CERT_FILE` may name another one
    static List<X509Certificate> of(Map<String, String> environment) {
        var named = environment.getOrDefault("SSL_CERT_FILE", "");
        for (var bundle : named.isEmpty() ? BUNDLES : List.of(named)) {
            try {
                return certificates(bundle, Pem.blocks(Pem.read(bundle)));
            } catch (TlsException absent) {
                // the next one may be there
            }
        }
        return List.of();
    }

    private static List<X509Certificate> certificates(String bundle, List<Pem> blocks) {
        var certificates = new ArrayList<X509Certificate>();
        for (var block : blocks) {
            try {
                certificates.addAll(Pem.certificates(bundle, List.of(block)));
            } catch (TlsException malformed) {
                // the others count all the same
            }
        }
        return certificates;
    }
}
