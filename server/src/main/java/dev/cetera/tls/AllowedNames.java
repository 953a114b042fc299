package dev.cetera.tls;

import dev.cetera.x509.SubjectNames;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The allowed names, one of which the remote certificate must have. An empty list allows any. Immutable.
///
/// @param commonNames names compared with the subject's common name
/// @param hostnames host names or IP addresses, matched against the subject alternative names
public record AllowedNames(List<String> commonNames, List<String> hostnames) {
    public static final AllowedNames ANY = new AllowedNames(List.of(), List.of());

    static final String COMMON_NAME_REFUSED = "CommonName authentication failed";
    static final String HOSTNAME_REFUSED = "client certificate authentication failed";

    public AllowedNames {
        commonNames = List.copyOf(commonNames);
        hostnames = List.copyOf(hostnames);
    }

    /// Returns etcd's reason for rejecting a certificate, or null if it is allowed.
    @Nullable
    String rejection(X509Certificate certificate) {
        if (!commonNames.isEmpty() && !commonNames.contains(CommonName.of(certificate))) {
            return COMMON_NAME_REFUSED;
        }
        return hostnames.isEmpty() || hostnames.stream().anyMatch(host -> SubjectNames.covers(certificate, host))
                ? null
                : HOSTNAME_REFUSED;
    }
}
