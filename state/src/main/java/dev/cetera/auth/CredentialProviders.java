package dev.cetera.auth;

import java.security.SecureRandom;

/// The password hasher and the token listener of the auth store. Immutable.
public record CredentialProviders(PasswordHasher passwordHasher, TokenListener tokenListener) {
    /// Returns providers with etcd's default hashing and no token tracking.
    public static CredentialProviders withoutTokens() {
        return new CredentialProviders(new Bcrypt(Bcrypt.COST, new SecureRandom()), TokenListener.NONE);
    }
}
