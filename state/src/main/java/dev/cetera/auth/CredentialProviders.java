package dev.cetera.auth;

import java.security.SecureRandom;

/// How passwords are hashed, and who keeps the tokens. Immutable.
public record CredentialProviders(PasswordHasher hashing, TokenListener sessions) {
    /// As etcd hashes; nobody keeps tokens.
    public static CredentialProviders withoutSessions() {
        return new CredentialProviders(new Bcrypt(Bcrypt.COST, new SecureRandom()), TokenListener.NONE);
    }
}
