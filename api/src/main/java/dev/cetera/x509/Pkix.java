package dev.cetera.x509;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertPathValidator;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXCertPathChecker;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/// Runs the JDK's RFC 5280 path validation, restricted to the signature algorithms that Go accepts. Stateless.
final class Pkix {
    static final String CRL_DISTRIBUTION_POINTS = "2.5.29.31";

    private static final String RSA_PSS = "1.2.840.113549.1.1.10";
    private static final Set<String> PSS_DIGESTS = Set.of("SHA-256", "SHA-384", "SHA-512");

    /// RSA and ECDSA with SHA-256, SHA-384 and SHA-512, and Ed25519.
    private static final Set<String> ALGORITHMS = Set.of(
            "1.2.840.113549.1.1.11",
            "1.2.840.113549.1.1.12",
            "1.2.840.113549.1.1.13",
            "1.2.840.10045.4.3.2",
            "1.2.840.10045.4.3.3",
            "1.2.840.10045.4.3.4",
            "1.3.101.112");

    private Pkix() {}

    /// Validates `path`, whose last certificate `issuer` must have signed. Only the name and key of `issuer` are
    /// passed on: given its certificate, the JDK would also compare key identifiers and serial numbers, which
    /// change when a CA is renewed.
    static void validate(List<X509Certificate> path, X509Certificate issuer) throws GeneralSecurityException {
        for (var certificate : path) {
            if (!hasAcceptedAlgorithm(certificate)) {
                throw new VerificationException(
                        "x509: cannot verify signature: insecure algorithm " + certificate.getSigAlgName());
            }
        }
        var parameters = new PKIXParameters(
                Set.of(new TrustAnchor(issuer.getSubjectX500Principal(), issuer.getPublicKey(), null)));
        parameters.setRevocationEnabled(false);
        parameters.setPolicyQualifiersRejected(false);
        parameters.addCertPathChecker(new IgnoreDistributionPoints());
        CertPathValidator.getInstance("PKIX")
                .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
    }

    private static boolean hasAcceptedAlgorithm(X509Certificate certificate) throws GeneralSecurityException {
        var encoded = certificate.getSigAlgParams();
        if (!certificate.getSigAlgOID().equals(RSA_PSS) || encoded == null) {
            return ALGORITHMS.contains(certificate.getSigAlgOID());
        }
        var parameters = AlgorithmParameters.getInstance("RSASSA-PSS");
        try {
            parameters.init(encoded);
        } catch (IOException e) {
            return false;
        }
        var pss = parameters.getParameterSpec(PSSParameterSpec.class);
        var digest = pss.getDigestAlgorithm();
        return PSS_DIGESTS.contains(digest)
                && pss.getMGFParameters() instanceof MGF1ParameterSpec mask
                && mask.getDigestAlgorithm().equals(digest)
                && pss.getSaltLength() == MessageDigest.getInstance(digest).getDigestLength();
    }

    /// Accepts the CRL distribution points extension even if it is critical, without fetching a CRL, as Go does.
    private static final class IgnoreDistributionPoints extends PKIXCertPathChecker {
        @Override
        public void init(boolean forward) {}

        @Override
        public boolean isForwardCheckingSupported() {
            return true;
        }

        @Override
        public Set<String> getSupportedExtensions() {
            return Set.of(CRL_DISTRIBUTION_POINTS);
        }

        @Override
        public void check(Certificate certificate, Collection<String> unresolved) {
            unresolved.remove(CRL_DISTRIBUTION_POINTS);
        }
    }
}
