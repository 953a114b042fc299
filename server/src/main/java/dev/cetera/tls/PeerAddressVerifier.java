package dev.cetera.tls;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Checks that a certificate matches the address its holder connects from. A certificate without IP addresses or DNS
/// names matches any address. Otherwise one of its IP addresses must equal the remote address, or one of its DNS names
/// must resolve to it. A wildcard name (`*.`) is compared with the reverse DNS names of the address. Lookups may block.
final class PeerAddressVerifier {
    private static final int SAN_DNS_NAME = 2;
    private static final int SAN_IP_ADDRESS = 7;

    private PeerAddressVerifier() {}

    static void check(X509Certificate certificate, InetAddress remote) throws TlsException {
        check(certificate, remote, address -> {
            var aliases = HostsFile.names(address);
            return matchesWildcard(hosts(certificate), address, _ -> aliases) || HostsFile.replacesDns()
                    ? aliases
                    : ReverseDns.of(address);
        });
    }

    /// Checks a certificate against the remote address.
    ///
    /// @param lookup returns all reverse DNS names of an address
    static void check(X509Certificate certificate, InetAddress remote, Function<InetAddress, List<String>> lookup)
            throws TlsException {
        var addresses = names(certificate, SAN_IP_ADDRESS);
        var hosts = names(certificate, SAN_DNS_NAME);
        var remoteIp = remote.getHostAddress();
        if (addresses.stream().anyMatch(address -> isSameAddress(address, remote))) {
            return;
        }
        if (hosts.isEmpty()) {
            if (!addresses.isEmpty()) {
                throw new TlsException(
                        "x509: certificate is valid for " + String.join(", ", addresses) + ", not " + remoteIp);
            }
            return;
        }
        var reason = mismatchReason(hosts, remote);
        if (reason != null && !matchesWildcard(hosts, remote, lookup)) {
            throw new TlsException(
                    "tls: \"" + remoteIp + "\" does not match any of DNSNames " + quoted(hosts) + reason);
        }
    }

    /// Returns the subject alternative names of one type.
    static List<String> names(X509Certificate certificate, int sanType) {
        var names = new ArrayList<String>();
        try {
            var altNames = certificate.getSubjectAlternativeNames();
            for (var name : altNames == null ? List.<List<?>>of() : altNames) {
                if (Integer.valueOf(sanType).equals(name.get(0)) && name.get(1) instanceof String text) {
                    names.add(text);
                }
            }
        } catch (CertificateParsingException e) {
            return List.of("malformed names"); // matches no address
        }
        return names;
    }

    static List<String> addresses(X509Certificate certificate) {
        return names(certificate, SAN_IP_ADDRESS);
    }

    static List<String> hosts(X509Certificate certificate) {
        return names(certificate, SAN_DNS_NAME);
    }

    static boolean isSameAddress(String literal, InetAddress remote) {
        try {
            return InetAddress.ofLiteral(literal).equals(remote);
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /// Returns null if one of the names matches the address, and otherwise a possibly empty suffix for the error
    /// message.
    private static @Nullable String mismatchReason(List<String> hosts, InetAddress remote) {
        var canonicalName = remote.getCanonicalHostName();
        var reason = "";
        for (var host : hosts) {
            if (host.startsWith("*.") ? canonicalName.endsWith(host.substring(1)) : canonicalName.equals(host)) {
                return null;
            }
        }
        for (var host : hosts) {
            if (host.startsWith("*.")) {
                continue;
            }
            try {
                if (Arrays.asList(InetAddress.getAllByName(host)).contains(remote)) {
                    return null;
                }
            } catch (UnknownHostException e) {
                reason = " (lookup " + host + ": no such host)";
            }
        }
        return reason;
    }

    /// Returns whether a reverse DNS name of `remote` matches one of the wildcard names.
    private static boolean matchesWildcard(
            List<String> hosts, InetAddress remote, Function<InetAddress, List<String>> lookup) {
        var suffixes = hosts.stream()
                .filter(host -> host.startsWith("*."))
                .map(host -> host.substring(1))
                .toList();
        return !suffixes.isEmpty()
                && lookup.apply(remote).stream()
                        .anyMatch(name -> suffixes.stream().anyMatch(name::endsWith));
    }

    static String quoted(List<String> names) {
        return names.stream().map(name -> '"' + name + '"').collect(Collectors.joining(" ", "[", "]"));
    }
}
