package dev.cetera.tls;

import com.google.common.base.Ascii;
import dev.cetera.golang.GoStrconv;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Names the client certificate of a failed handshake, which the JDK's session does not keep. Stateless.
public final class RejectedCertificate {
    private static final int MAX_NAME_CHARS = 200;

    private static final class DescriptionException extends Exception {
        private static final long serialVersionUID = 1;

        DescriptionException(String description) {
            super(description, null, false, false);
        }
    }

    private RejectedCertificate() {}

    static void attach(Throwable failure, X509Certificate certificate) {
        failure.addSuppressed(new DescriptionException(describe(certificate)));
    }

    /// Returns the subject, issuer and expiry of the certificate, if the client has presented one.
    public static Optional<String> of(Throwable failure, @Nullable SSLSession session) {
        for (var cause = failure; cause != null; cause = cause.getCause()) {
            for (var suppressed : cause.getSuppressed()) {
                if (suppressed instanceof DescriptionException) {
                    return Optional.ofNullable(suppressed.getMessage());
                }
            }
        }
        return session == null || !(failure instanceof TlsException)
                ? Optional.empty()
                : ServerTls.peerCertificates(session).stream().findFirst().map(RejectedCertificate::describe);
    }

    static String describe(X509Certificate certificate) {
        return "subject " + quote(certificate.getSubjectX500Principal().getName()) + ", issuer "
                + quote(certificate.getIssuerX500Principal().getName()) + ", valid until "
                + certificate.getNotAfter().toInstant();
    }

    private static String quote(String name) {
        return GoStrconv.quote(Ascii.truncate(name, MAX_NAME_CHARS, "..."));
    }
}
