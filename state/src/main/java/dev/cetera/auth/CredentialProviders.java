package dev.cetera.auth;

import java.security.SecureRandom;

/// The password hasher and the token listener of the auth store. Immutable.
public record CredentialProviders(PasswordHasher hashing, TokenListener sessions) {
    /// As etcd hashes; nobody keeps tokens.
    public static CredentialProviders withoutSessions() {
        return new CredentialProviders(new Bcrypt(Bcrypt.COST, new SecureRandom()), TokenListener.NONE);
    }
}
