package dev.cetera.x509;

import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// Verifies that a certificate chains to a trusted CA, with the same result as Go's `crypto/x509`.
///
/// The JDK validates signatures and certificate policies ([Pkix]). This class adds the rules in which Go differs:
///
/// - An issuer is found by its subject and signature alone, and every candidate is tried.
/// - The validity, path length, name constraints and extended key usage of the trusted CA are checked too.
/// - The key usage of the leaf and Netscape's extensions are ignored.
///
/// Immutable.
public final class CertificateVerifier {
    /// Go's limit on signature checks, which bounds the work that a peer can cause.
    private static final int MAX_SIGNATURE_CHECKS = 100;

    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String ANY_USAGE = "2.5.29.37.0";
    private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
    private static final String POLICY_CONSTRAINTS = "2.5.29.36";
    private static final int KEY_CERT_SIGN = 5;

    /// The extensions that are always accepted as critical.
    private static final Set<String> HANDLED_EXTENSIONS = Set.of(
            "2.5.29.15", // key usage
            "2.5.29.19", // basic constraints
            "2.5.29.32", // certificate policies
            "2.5.29.33", // policy mappings
            "2.5.29.54", // inhibit anyPolicy
            POLICY_CONSTRAINTS,
            EXTENDED_KEY_USAGE,
            Pkix.CRL_DISTRIBUTION_POINTS);

    private final List<X509Certificate> roots;

    public CertificateVerifier(Collection<X509Certificate> roots) {
        this.roots = roots.stream().distinct().toList();
    }

    /// Returns a verifier for the CAs in the JDK's trust store.
    public static CertificateVerifier ofJdkTrustStore() throws GeneralSecurityException {
        var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init((KeyStore) null);
        var roots = new ArrayList<X509Certificate>();
        for (var manager : factory.getTrustManagers()) {
            if (manager instanceof X509TrustManager x509) {
                roots.addAll(List.of(x509.getAcceptedIssuers()));
            }
        }
        return new CertificateVerifier(roots);
    }

    public List<X509Certificate> roots() {
        return roots;
    }

    /// Verifies a client's certificate.
    ///
    /// @param peerCertificates the leaf, followed by any intermediates in any order
    public void verifyClient(List<X509Certificate> peerCertificates) throws VerificationException {
        checkCertificate(peerCertificates.get(0));
        new ChainSearch(peerCertificates, CLIENT_AUTH, false).run();
    }

    /// Verifies a server's certificate. As in etcd 3.3, the common name of a certificate without alternative names
    /// counts as its host name, unless a CA has name constraints; newer Go releases reject such a certificate.
    ///
    /// @param peerCertificates the leaf, followed by any intermediates in any order
    /// @param peer the dialed DNS name or IP address. A port is ignored: gRPC leaves it on a name with an
    ///     underscore.
    public void verifyServer(List<X509Certificate> peerCertificates, @Nullable String peer)
            throws VerificationException {
        if (peer == null) {
            throw new VerificationException("x509: cannot verify a server without its host name");
        }
        var host = peer.replaceFirst("^([^:]*|\\[.*]):\\d+$", "$1");
        if (host.isEmpty()) {
            throw new VerificationException("x509: cannot verify a server without its host name; add it to " + peer);
        }
        if (host.contains(":")) {
            host = host.replaceFirst("%[^]]*", ""); // a certificate names an IPv6 address without its zone
        }
        var leaf = peerCertificates.get(0);
        checkCertificate(leaf);
        boolean byCommonName = SubjectNames.onlyCommonNameCovers(leaf, host);
        if (!byCommonName) {
            SubjectNames.verify(leaf, host);
        }
        new ChainSearch(peerCertificates, SERVER_AUTH, byCommonName).run();
    }

    /// Returns each valid path of a client's certificates, leaf first; none if they are not trusted. A path does
    /// not end at the first trusted CA, but continues through the trusted CAs that have issued it.
    public List<List<X509Certificate>> clientPaths(List<X509Certificate> peerCertificates) {
        return new ChainSearch(peerCertificates, CLIENT_AUTH, false).findAll();
    }

    /// Like [#clientPaths], for a server. Its host name is not checked.
    public List<List<X509Certificate>> serverPaths(List<X509Certificate> peerCertificates) {
        return new ChainSearch(peerCertificates, SERVER_AUTH, false).findAll();
    }

    /// Returns the paths that continue `path` through trusted CAs, as far as those lead. The limit on signature
    /// checks does not apply: a peer could exhaust it, and so hide a CA.
    private Stream<List<X509Certificate>> continuations(List<X509Certificate> path) {
        var last = path.get(path.size() - 1);
        var issuer = last.getIssuerX500Principal();
        var issuers = roots.stream()
                .filter(ca -> !issuer.equals(last.getSubjectX500Principal())
                        && issuer.equals(ca.getSubjectX500Principal())
                        && path.stream().noneMatch(certificate -> isSameEntity(certificate, ca))
                        && isValidIssuer(ca, last))
                .toList();
        return issuers.isEmpty()
                ? Stream.of(path)
                : issuers.stream()
                        .flatMap(ca -> continuations(
                                Stream.concat(path.stream(), Stream.of(ca)).toList()));
    }

    private static boolean isValidIssuer(X509Certificate ca, X509Certificate child) {
        try {
            ca.checkValidity();
            child.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /// Checks the critical extensions and the validity period, which apply at every position in a chain.
    private static void checkCertificate(X509Certificate certificate) throws VerificationException {
        for (var oid : Objects.requireNonNullElse(certificate.getCriticalExtensionOIDs(), Set.<String>of())) {
            boolean handled = switch (oid) {
                case SubjectNames.EXTENSION -> !SubjectNames.of(certificate).isEmpty();
                case NameConstraints.EXTENSION -> !new NameConstraints(certificate).hasUnsupported();
                default -> HANDLED_EXTENSIONS.contains(oid);
            };
            if (!handled) {
                throw new VerificationException("x509: unhandled critical extension");
            }
        }
        var now = Instant.now();
        var start = certificate.getNotBefore().toInstant();
        var end = certificate.getNotAfter().toInstant();
        if (now.isBefore(start) || now.isAfter(end)) {
            throw new VerificationException("x509: certificate has expired or is not yet valid: current time "
                    + now.truncatedTo(ChronoUnit.SECONDS)
                    + (now.isBefore(start) ? " is before " + start : " is after " + end));
        }
    }

    /// Whether the certificate's extensions, if it has any, allow it to sign certificates.
    private static boolean maySign(X509Certificate ca) {
        var usage = Objects.requireNonNullElse(ca.getKeyUsage(), new boolean[0]);
        boolean restricted = false;
        for (boolean bit : usage) {
            restricted |= bit;
        }
        return (ca.getVersion() < 3 || ca.getBasicConstraints() >= 0) && (!restricted || usage[KEY_CERT_SIGN]);
    }

    private static boolean allowsUsage(X509Certificate certificate, String usage) throws VerificationException {
        if (Der.extension(certificate, EXTENDED_KEY_USAGE).isEmpty()) {
            return true;
        }
        try {
            var usages = certificate.getExtendedKeyUsage();
            return usages != null && (usages.contains(usage) || usages.contains(ANY_USAGE));
        } catch (CertificateParsingException e) {
            throw Der.malformed();
        }
    }

    /// Whether two certificates are for the same entity, which a chain may contain only once.
    private static boolean isSameEntity(X509Certificate first, X509Certificate second) {
        return first.getSubjectX500Principal().equals(second.getSubjectX500Principal())
                && first.getPublicKey().equals(second.getPublicKey())
                && Arrays.equals(
                        first.getExtensionValue(SubjectNames.EXTENSION),
                        second.getExtensionValue(SubjectNames.EXTENSION));
    }

    /// One depth-first search for a valid chain. Confined to the calling thread.
    private final class ChainSearch {
        private final List<X509Certificate> intermediates;
        private final String usage;
        private final boolean byCommonName;

        /// The chain built so far, starting with the leaf.
        private final List<X509Certificate> chain = new ArrayList<>();

        /// The valid chains so far, or null if the search ends with the first.
        private @Nullable List<List<X509Certificate>> found;

        private int signatureChecks;

        /// The error for the last rejected CA whose signature was valid.
        private @Nullable VerificationException rejection;

        /// The reason why the first CA with a matching subject was not the issuer.
        private String hint = "";

        ChainSearch(List<X509Certificate> peerCertificates, String usage, boolean byCommonName) {
            this.intermediates = peerCertificates.stream().skip(1).distinct().toList();
            this.usage = usage;
            this.byCommonName = byCommonName;
            chain.add(peerCertificates.get(0));
        }

        void run() throws VerificationException {
            if (roots.contains(chain.get(0))) {
                checkChain();
            } else if (!extend()) {
                throw rejection != null
                        ? rejection
                        : new VerificationException(VerificationException.UNKNOWN_AUTHORITY + hint);
            }
        }

        List<List<X509Certificate>> findAll() {
            var chains = new ArrayList<List<X509Certificate>>();
            found = chains;
            if (roots.contains(chain.get(0))) {
                chains.add(List.copyOf(chain));
            } else {
                extend();
            }
            return chains.stream()
                    .flatMap(CertificateVerifier.this::continuations)
                    .distinct()
                    .toList();
        }

        private boolean extend() {
            return extendBy(roots, true) || extendBy(intermediates, false);
        }

        private boolean extendBy(List<X509Certificate> candidates, boolean trusted) {
            var child = chain.get(chain.size() - 1);
            var issuer = child.getIssuerX500Principal().getEncoded();
            for (var ca : candidates) {
                if (!Arrays.equals(issuer, ca.getSubjectX500Principal().getEncoded())) {
                    continue;
                }
                if (++signatureChecks > MAX_SIGNATURE_CHECKS) {
                    rejection = new VerificationException(
                            "x509: signature check attempts limit reached while verifying certificate chain");
                    return false;
                }
                if (chain.stream().noneMatch(certificate -> isSameEntity(certificate, ca))
                        && hasSigned(ca, child)
                        && completesChain(ca, trusted)) {
                    return true;
                }
            }
            return false;
        }

        private boolean hasSigned(X509Certificate ca, X509Certificate child) {
            try {
                if (!maySign(ca)) {
                    throw new VerificationException(
                            "x509: invalid signature: parent certificate cannot sign this kind of certificate");
                }
                Pkix.validate(List.of(child), ca);
                return true;
            } catch (GeneralSecurityException e) {
                if (hint.isEmpty()) {
                    hint = " (possibly because of \"" + e.getMessage()
                            + "\" while trying to verify candidate authority certificate \""
                            + ca.getSubjectX500Principal().getName() + "\")";
                }
                return false;
            }
        }

        /// Whether a valid chain continues with `ca`, and ends the search.
        private boolean completesChain(X509Certificate ca, boolean trusted) {
            int intermediatesBelow = chain.size() - 1;
            chain.add(ca);
            try {
                checkCertificate(ca);
                if (ca.getVersion() < 3 && !trusted) {
                    throw new VerificationException("x509: certificate is not authorized to sign other certificates");
                }
                if (ca.getVersion() >= 3 && intermediatesBelow > ca.getBasicConstraints()) {
                    throw new VerificationException("x509: too many intermediates for path length constraint");
                }
                if (!trusted) {
                    return extend();
                }
                checkChain();
                if (found != null) {
                    found.add(List.copyOf(chain));
                }
                return found == null;
            } catch (VerificationException e) {
                rejection = e;
                return false;
            } finally {
                chain.remove(chain.size() - 1);
            }
        }

        /// Checks the constraints that the CAs of a complete chain put on the certificates below them.
        private void checkChain() throws VerificationException {
            for (int i = 0; i < chain.size(); i++) {
                if (!allowsUsage(chain.get(i), usage)) {
                    throw new VerificationException("x509: certificate specifies an incompatible key usage");
                }
                var constraints = new NameConstraints(chain.get(i));
                if (byCommonName && !constraints.isEmpty()) {
                    throw new VerificationException(
                            "x509: certificate relies on legacy Common Name field, use SANs instead");
                }
                for (var descendant : chain.subList(0, i)) {
                    constraints.check(descendant);
                }
            }
            checkPolicies();
        }

        /// Policies can invalidate a chain only if one of its certificates requires them.
        private void checkPolicies() throws VerificationException {
            var path = chain.subList(0, chain.size() - 1);
            if (path.stream().anyMatch(certificate -> certificate.getExtensionValue(POLICY_CONSTRAINTS) != null)) {
                try {
                    Pkix.validate(path, chain.get(chain.size() - 1));
                } catch (GeneralSecurityException e) {
                    throw new VerificationException("x509: no valid chains built: " + e.getMessage());
                }
            }
        }
    }
}
