package dev.cetera.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.IdentityHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Counts the heap for the certificates that connections have presented. The JDK usually parses equal certificates
/// into one object, which counts once. Thread-safe.
final class CertificateMemory {
    /// A parsed certificate has this much, and several copies of parts of its encoding.
    private static final long BASE_BYTES = 3 << 10;

    private static final long BYTES_PER_ENCODED_BYTE = 4;

    private final AtomicLong total;

    @GuardedBy("this")
    private final IdentityHashMap<X509Certificate, Integer> references = new IdentityHashMap<>();

    /// Creates a counter that adds to `total`.
    CertificateMemory(AtomicLong total) {
        this.total = total;
    }

    synchronized void retain(X509Certificate certificate) {
        if (references.merge(certificate, 1, Integer::sum) == 1) {
            total.addAndGet(heapBytes(certificate));
        }
    }

    synchronized void release(X509Certificate certificate) {
        if (references.computeIfPresent(certificate, (_, count) -> count == 1 ? null : count - 1) == null) {
            total.addAndGet(-heapBytes(certificate));
        }
    }

    private static long heapBytes(X509Certificate certificate) {
        try {
            return BASE_BYTES + BYTES_PER_ENCODED_BYTE * certificate.getEncoded().length;
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("a received certificate has no encoding", e);
        }
    }
}
