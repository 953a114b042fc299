package dev.cetera.ca;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.regex.Pattern;

/// Recognizes the certificates of a cluster CA by their names. It loads no certificate library. Stateless.
public final class Subjects {
    static final Pattern CA = Pattern.compile("CN=Cetera (peer|client) CA ([0-9a-f]{8}),O=Cetera");
    static final String MEMBER_UNIT = "member ";
    static final String OPERATOR_UNIT = "ceteractl";

    /// A member's certificate that is valid for longer is taken for a file from `ca issue --peer`.
    private static final Duration MAX_MEMBER_LIFETIME = Duration.ofDays(30);

    private Subjects() {}

    /// Returns the ID of the cluster CA that has issued a certificate, or an empty string.
    public static String issuerId(X509Certificate certificate) {
        var issuer = CA.matcher(certificate.getIssuerX500Principal().getName());
        return issuer.matches() ? issuer.group(2) : "";
    }

    /// Returns whether the holder issues this certificate itself, from the cluster CA file.
    public static boolean isSelfRenewing(X509Certificate certificate) {
        var subject = certificate.getSubjectX500Principal().getName();
        var lifetime = Duration.between(
                certificate.getNotBefore().toInstant(),
                certificate.getNotAfter().toInstant());
        return !issuerId(certificate).isEmpty()
                && (subject.startsWith("CN=root,OU=" + OPERATOR_UNIT + ",")
                        || (subject.startsWith("OU=" + MEMBER_UNIT) && lifetime.compareTo(MAX_MEMBER_LIFETIME) <= 0));
    }
}
