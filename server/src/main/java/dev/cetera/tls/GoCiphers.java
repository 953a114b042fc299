package dev.cetera.tls;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Maps the cipher suite names that etcd accepts to the JDK's. Stateless.
final class GoCiphers {
    /// The TLS 1.3 suites, in the default order of preference.
    static final List<String> TLS_13 =
            List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

    private static final List<String> KNOWN_SUITES = List.of(
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305",
            "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
            "TLS_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_RSA_WITH_AES_128_CBC_SHA256",
            "TLS_RSA_WITH_AES_128_CBC_SHA",
            "TLS_RSA_WITH_AES_256_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
            "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
            "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
            "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
            "TLS_RSA_WITH_RC4_128_SHA");

    private GoCiphers() {}

    /// Validates cipher suite names.
    ///
    /// @throws TlsException for the first name that etcd does not accept
    static void check(List<String> configuredSuites) throws TlsException {
        for (var name : configuredSuites) {
            if (!KNOWN_SUITES.contains(name.replace("CHACHA20_POLY1305_SHA256", "CHACHA20_POLY1305"))
                    && !TLS_13.contains(name)) {
                var names = new TreeSet<>(KNOWN_SUITES);
                names.addAll(TLS_13);
                throw new TlsException("unexpected TLS cipher suite " + quoted(name) + ", expected one of: "
                        + String.join(", ", names));
            }
        }
    }

    private static String quoted(String name) {
        return '"' + name.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    /// Returns the JDK's names of the suites in the given order, or the defaults if `configuredSuites` is empty. Suites
    /// that the runtime lacks or has disabled are omitted.
    static List<String> enabledSuites(List<String> configuredSuites, Set<String> supported) throws TlsException {
        check(configuredSuites);
        var names = new ArrayList<String>(configuredSuites);
        if (configuredSuites.isEmpty()) {
            names.addAll(TLS_13);
            names.addAll(KNOWN_SUITES);
        }
        var enabled = names.stream()
                .map(name -> name.endsWith("CHACHA20_POLY1305") ? name + "_SHA256" : name)
                .filter(supported::contains)
                .distinct()
                .toList();
        if (enabled.isEmpty()) {
            throw new TlsException(
                    "none of the TLS cipher suites " + configuredSuites + " is offered by this Java runtime");
        }
        return enabled;
    }
}
