package dev.cetera.tls;

import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;

/// What one version of a CRL file or of a cluster CA file revokes. Equal instances give equal results, so these never
/// depend on the time. Immutable.
interface Revocations {
    /// The ground for refusing a new connection.
    ///
    /// @param isCertain whether no other certificate can be meant. Only then do open connections end.
    record Revocation(String reason, boolean isCertain) {}

    /// Returns why the other side of a connection is revoked, or null if it is not.
    @Nullable
    Revocation find(RemoteChain chain);

    /// Returns whether this side has replaced one of its own certificates, which may therefore be revoked next.
    default boolean isSuperseded(X509Certificate own) {
        return false;
    }
}
