package dev.cetera.x509;

import java.security.cert.CertificateException;

/// Signals that a certificate was rejected. The message has the same prefix as Go's error for that case.
public final class VerificationException extends CertificateException {
    /// The message prefix for a certificate that no trusted CA has issued.
    public static final String UNKNOWN_AUTHORITY = "x509: certificate signed by unknown authority";

    private static final long serialVersionUID = 1;

    VerificationException(String message) {
        super(message);
    }
}
