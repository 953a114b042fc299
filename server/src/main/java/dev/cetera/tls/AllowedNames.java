package dev.cetera.tls;

import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The names of which the other side's certificate must have one. An empty list allows any. Immutable.
///
/// @param commonNames compared with the subject's common name
/// @param hostnames   host names or IP addresses, matched against the subject alternative names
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
        return hostnames.isEmpty() || hostnames.stream().anyMatch(host -> isValidFor(certificate, host))
                ? null
                : HOSTNAME_REFUSED;
    }

    private static boolean isValidFor(X509Certificate certificate, String host) {
        try {
            var address = InetAddress.ofLiteral(host);
            return PeerAddressVerifier.addresses(certificate).stream()
                    .anyMatch(literal -> PeerAddressVerifier.is(literal, address));
        } catch (IllegalArgumentException notAnAddress) {
            return matches(PeerAddressVerifier.hosts(certificate), host);
        }
    }

    /// Whether one of a certificate's DNS names covers a host. A `*` stands for the first label.
    static boolean matches(List<String> names, String host) {
        var relative = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
        var wildcard = relative.replaceFirst("^[^.]*", "*");
        return names.stream().anyMatch(name -> name.equalsIgnoreCase(relative) || name.equalsIgnoreCase(wildcard));
    }
}
