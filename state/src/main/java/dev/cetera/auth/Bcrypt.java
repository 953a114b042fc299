package dev.cetera.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import com.google.protobuf.ByteString;
import dev.cetera.golang.RawText;
import java.security.SecureRandom;
import java.util.HexFormat;

/// bcrypt as in Go's library: version 2a, ignoring password bytes beyond the first 72. Thread-safe.
public final class Bcrypt implements PasswordHasher {
    /// etcd's default cost.
    public static final int COST = 10;

    /// The number of password bytes that affect the hash.
    public static final int MAX_BYTES = 72;

    /// The entropy of a generated password, in bytes.
    private static final int RANDOM_BYTES = 32;

    private final int cost;
    private final SecureRandom random;
    private final BCrypt.Hasher hasher;
    private final BCrypt.Verifyer verifier;

    /// Creates a hasher with the given cost. It verifies hashes of any cost.
    ///
    /// @param cost binary logarithm of the number of rounds, from 4 to 31
    public Bcrypt(int cost, SecureRandom random) {
        this.cost = cost;
        this.random = random;
        var version = BCrypt.Version.VERSION_2A;
        this.hasher = BCrypt.with(version, random, LongPasswordStrategies.truncate(version));
        this.verifier = BCrypt.verifyer(version, LongPasswordStrategies.truncate(version));
    }

    /// Returns whether a password is longer than [#MAX_BYTES], so that its hash would ignore part of it.
    public static boolean isTooLong(String password) {
        return RawText.bytes(password).size() > MAX_BYTES;
    }

    @Override
    public ByteString hash(String password) {
        return ByteString.copyFrom(hasher.hash(cost, RawText.bytes(password).toByteArray()));
    }

    @Override
    public boolean matches(ByteString hash, String password) {
        return !hash.isEmpty() && verifier.verify(RawText.bytes(password).toByteArray(), hash.toByteArray()).verified;
    }

    @Override
    public String randomPassword() {
        var bytes = new byte[RANDOM_BYTES];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
