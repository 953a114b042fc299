package dev.cetera.auth;

import com.google.protobuf.ByteString;

/// Creates and verifies password hashes. It is injected because a strong hash is slow and needs randomness, and a
/// simulation can afford neither.
public interface PasswordHasher {
    /// Returns the hash in its stored text form. A production implementation takes tens of milliseconds.
    ByteString hash(String password);

    /// Returns whether a password matches a stored hash; false if the hash is malformed. As slow as [#hash].
    boolean matches(ByteString hash, String password);

    /// Returns a random, unguessable password.
    String randomPassword();
}
