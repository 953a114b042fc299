package dev.cetera.ca;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

/// A private key and its certificate, which may be followed by a cross-certificate of its CA. Immutable.
public record Identity(PrivateKey key, List<X509Certificate> chain) {
    public Identity {
        chain = List.copyOf(chain);
    }

    public X509Certificate certificate() {
        return chain.getFirst();
    }

    /// Omits the key.
    @Override
    public String toString() {
        return certificate().getSubjectX500Principal().getName();
    }
}
