package dev.cetera.node;

import java.util.function.Supplier;

/// What the certificates of a join request prove. Immutable.
///
/// @param hasPeerCertificate whether the peer port has verified the caller's certificate
/// @param clientRejection returns why the client port would reject the caller, or an empty string. It verifies
///     signatures, so it must not run on an event loop
public record JoinCredentials(boolean hasPeerCertificate, Supplier<String> clientRejection) {
    /// Those of any caller, where no port requires a certificate.
    public static final JoinCredentials NOT_NEEDED = new JoinCredentials(false, () -> "");
}
