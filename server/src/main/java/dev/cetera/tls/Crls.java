package dev.cetera.tls;

import dev.cetera.golang.GoStrconv;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// The lists of one version of a CRL file, and the one rule for what they revoke in accepted, dialed and open
/// connections.
///
/// Issuer and serial number identify a certificate (RFC 5280, 4.1.2.2). A chain is revoked if each of its verified
/// paths has a revoked certificate. etcd compares only the serial numbers of what a caller sends, and operators rely
/// on that. So a match that may mean such a certificate still refuses a new connection, but closes none.
///
/// An expired list still applies, and a CA needs no list. A signature only shows whose list it is: the operator
/// supplies the file. Immutable.
record Crls(List<Crl> lists) implements Revocations {
    static final Crls NONE = new Crls(List.of());

    private static final Comparator<Revocation> BY_CERTAINTY = Comparator.comparing(Revocation::isCertain);

    @Override
    public @Nullable Revocation find(RemoteChain chain) {
        var onPaths = chain.paths().stream().map(path -> onPath(path, chain)).toList();
        if (!onPaths.isEmpty() && !onPaths.contains(null)) {
            return onPaths.stream().min(BY_CERTAINTY).orElseThrow();
        }
        return chain.sent().stream()
                .map(certificate -> asSent(certificate, chain))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /// Checks a path without its root, which often has the serial number of the first certificate that it has
    /// issued.
    private @Nullable Revocation onPath(List<X509Certificate> path, RemoteChain chain) {
        return path.stream()
                .filter(certificate -> certificate.equals(path.getFirst()) || !isRoot(certificate, path))
                .map(certificate -> byIssuer(certificate, caOf(certificate, path), chain))
                .filter(Objects::nonNull)
                .max(BY_CERTAINTY)
                .orElse(null);
    }

    /// Checks one certificate by its issuer and serial number.
    ///
    /// @param ca the certificate of its issuer, if that is known
    private @Nullable Revocation byIssuer(
            X509Certificate certificate, @Nullable X509Certificate ca, RemoteChain chain) {
        var issuer = certificate.getIssuerX500Principal();
        Revocation possible = null;
        for (var list : lists) {
            var date = list.revoked(issuer, certificate.getSerialNumber());
            if (date == null) {
                if (ca != null && hasSerialUnderUnknownName(list, certificate, chain) && list.isSignedBy(ca)) {
                    return new Revocation(revoked(certificate), true); // Go's CreateCRL reorders the CA's name
                }
            } else if (ca == null || !list.issuer().equals(issuer) || list.isSignedBy(ca)) {
                return new Revocation(revoked(certificate), true);
            } else if (!hasOwnListSince(ca, date)) {
                // Another CA has the same name, or this CA has several keys and one list for all of them.
                possible = new Revocation(
                        revoked(certificate) + " by a CRL that another key of " + quote(issuer)
                                + " has signed; if that means another certificate, add a new CRL of this one's CA",
                        false);
            }
        }
        return possible;
    }

    /// The last list of a retired key proves nothing about later revocations.
    private boolean hasOwnListSince(X509Certificate ca, Instant date) {
        return lists.stream()
                .anyMatch(list -> list.issuer().equals(ca.getSubjectX500Principal())
                        && !list.issued().isBefore(date)
                        && list.isSignedBy(ca));
    }

    private static boolean hasSerialUnderUnknownName(Crl list, X509Certificate certificate, RemoteChain chain) {
        return list.revoked(list.issuer(), certificate.getSerialNumber()) != null && !isKnown(list.issuer(), chain);
    }

    /// Checks a sent certificate as etcd does, unless the issuer of a list shows that it means another one.
    private @Nullable Revocation asSent(X509Certificate certificate, RemoteChain chain) {
        var ca = chain.paths().stream()
                .map(path -> caOf(certificate, path))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        if (byIssuer(certificate, ca, chain) != null) {
            return new Revocation(
                    revoked(certificate) + " (" + quote(certificate.getSubjectX500Principal())
                            + "); remove it from the certificate file",
                    false);
        }
        for (var list : chain.role() == RemoteChain.Role.CALLER ? lists : List.<Crl>of()) {
            if (hasSerialUnderUnknownName(list, certificate, chain)
                    && chain.paths().stream().flatMap(List::stream).noneMatch(list::isSignedBy)) {
                return new Revocation(
                        revoked(certificate) + " by the CRL of " + quote(list.issuer())
                                + ", which applies to every issuer because the CA file lacks that CA; if it means"
                                + " another certificate, remove the CRL or add its CA",
                        false);
            }
        }
        return null;
    }

    private static @Nullable X509Certificate caOf(X509Certificate certificate, List<X509Certificate> path) {
        if (isRoot(certificate, path)) {
            return certificate;
        }
        int next = path.indexOf(certificate) + 1;
        return next > 0 && next < path.size() ? path.get(next) : null;
    }

    /// Only verified certificates count, or a caller could send one with that name and so escape the list.
    private static boolean isKnown(X500Principal name, RemoteChain chain) {
        return Stream.concat(chain.paths().stream().flatMap(List::stream), chain.cas().stream())
                .anyMatch(certificate -> name.equals(certificate.getSubjectX500Principal())
                        || name.equals(certificate.getIssuerX500Principal()));
    }

    private static boolean isRoot(X509Certificate certificate, List<X509Certificate> path) {
        return certificate.equals(path.getLast())
                && certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    }

    private static String quote(X500Principal name) {
        return GoStrconv.quote(name.getName());
    }

    /// Returns etcd's message.
    private static String revoked(X509Certificate certificate) {
        var digits = certificate.getSerialNumber().toString(16);
        return "transport: certificate serial " + (digits.length() % 2 == 0 ? "" : "0") + digits + " revoked";
    }
}
