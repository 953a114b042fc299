package dev.cetera.x509;

import java.security.cert.CertificateException;

/// The reason why a certificate is rejected. The message begins as Go's does for the same reason.
public final class VerificationException extends CertificateException {
    /// Begins the message if no trusted CA has issued the certificate.
    public static final String UNKNOWN_AUTHORITY = "x509: certificate signed by unknown authority";

    private static final long serialVersionUID = 1;

    VerificationException(String message) {
        super(message);
    }
}
