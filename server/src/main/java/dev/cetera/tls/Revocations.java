package dev.cetera.tls;

import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What one version of a CRL or of a cluster CA file revokes. Equal instances give equal results, so these never
/// depend on the time. Immutable.
interface Revocations {
    /// Returns why the other side of a connection is revoked, or null if it is not.
    ///
    /// @param chain its certificates, leaf first, which were trusted at the handshake
    @Nullable
    String reason(List<X509Certificate> chain);

    /// Returns whether this side has replaced one of its own certificates, which may therefore be revoked next.
    default boolean isSuperseded(X509Certificate own) {
        return false;
    }
}
