package dev.cetera.tls;

import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Checks that a certificate matches the address its holder connects from. A certificate without IP addresses or DNS
/// names matches any address. Otherwise one of its IP addresses must equal the remote address, or one of its DNS names
/// must resolve to it. A wildcard name (`*.`) is compared with the reverse DNS names of the address.
///
/// All queries run at once, and the first match admits, so a query without a response delays only a rejection.
/// Stateless.
final class PeerAddressVerifier {
    private static final int SAN_DNS_NAME = 2;
    private static final int SAN_IP_ADDRESS = 7;

    private PeerAddressVerifier() {}

    /// Checks a certificate against the remote address.
    ///
    /// @param lookups called only if the verdict depends on names
    /// @return fails with a [TlsException] if the certificate does not match
    static CompletableFuture<Void> check(
            X509Certificate certificate, InetAddress remote, Supplier<NameLookups> lookups) {
        var addresses = addresses(certificate);
        var hosts = hosts(certificate);
        if ((addresses.isEmpty() && hosts.isEmpty())
                || addresses.stream().anyMatch(address -> isSameAddress(address, remote))) {
            return CompletableFuture.completedFuture(null);
        }
        if (hosts.isEmpty()) {
            return CompletableFuture.failedFuture(new TlsException("x509: certificate is valid for "
                    + String.join(", ", addresses) + ", not " + remote.getHostAddress()));
        }
        return checkNames(hosts, remote, lookups.get());
    }

    private static CompletableFuture<Void> checkNames(List<String> hosts, InetAddress remote, NameLookups lookups) {
        var suffixes = new ArrayList<String>();
        var forwardQueries = new LinkedHashMap<String, CompletableFuture<List<InetAddress>>>();
        var matches = new ArrayList<CompletableFuture<Boolean>>();
        for (var host : hosts) {
            if (host.startsWith("*.")) {
                suffixes.add(host.substring(1));
            } else {
                var query = forwardQueries.computeIfAbsent(host, lookups::addresses);
                matches.add(query.thenApply(addresses -> addresses.contains(remote)));
            }
        }
        // Without a wildcard, a reverse name adds nothing: it counts only if the forward query matches too.
        if (!suffixes.isEmpty()) {
            Predicate<String> isCovered = name -> suffixes.stream().anyMatch(name::endsWith);
            for (var query : List.of(lookups.hostsFileNames(remote), lookups.canonicalName(remote))) {
                matches.add(query.thenApply(names -> names.stream().anyMatch(isCovered)));
            }
            matches.add(lookups.ptrNames(remote)
                    .thenCompose(names -> anyMatch(names.stream()
                            .filter(isCovered)
                            .map(name -> lookups.addresses(name).thenApply(addresses -> addresses.contains(remote)))
                            .toList())));
        }
        return anyMatch(matches)
                .thenCompose(isMatch -> isMatch
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(new TlsException("tls: \"" + remote.getHostAddress()
                                + "\" does not match any of DNSNames " + quoted(hosts) + lookupError(forwardQueries))));
    }

    /// Completes with true at the first true result, and with false once all have completed otherwise.
    private static CompletableFuture<Boolean> anyMatch(List<CompletableFuture<Boolean>> matches) {
        var result = new CompletableFuture<Boolean>();
        var checks = matches.stream()
                .map(match -> match.thenApply(isMatch -> isMatch && result.complete(true)))
                .toArray(CompletableFuture<?>[]::new);
        var _ = CompletableFuture.allOf(checks).whenComplete((_, _) -> result.complete(false));
        return result;
    }

    /// Returns a suffix for the error message that names the last host without an address, if there is one.
    private static String lookupError(SequencedMap<String, CompletableFuture<List<InetAddress>>> completedQueries) {
        return completedQueries.reversed().entrySet().stream()
                .filter(query -> query.getValue().join().isEmpty())
                .map(query -> " (lookup " + query.getKey() + ": no such host)")
                .findFirst()
                .orElse("");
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
        return List.copyOf(names);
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

    static String quoted(List<String> names) {
        return names.stream().map(name -> '"' + name + '"').collect(Collectors.joining(" ", "[", "]"));
    }
}
