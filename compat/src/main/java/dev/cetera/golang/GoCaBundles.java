package dev.cetera.golang;

import java.util.List;
import java.util.Map;

/// Lists the files in which Go programs look for the system's trusted CAs. Stateless.
public final class GoCaBundles {
    private static final List<String> BUNDLES = List.of(
            "/etc/ssl/certs/ca-certificates.crt",
            "/etc/pki/tls/certs/ca-bundle.crt",
            "/etc/ssl/ca-bundle.pem",
            "/etc/pki/tls/cacert.pem",
            "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
            "/etc/ssl/cert.pem");

    private GoCaBundles() {}

    /// Returns the file that `SSL_CERT_FILE` names, or else one path for each kind of system. The first that exists is
    /// the bundle.
    public static List<String> candidates(Map<String, String> environment) {
        var certFile = environment.getOrDefault("SSL_CERT_FILE", "");
        return certFile.isEmpty() ? BUNDLES : List.of(certFile);
    }
}
