package dev.cetera.token;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import dev.cetera.api.Refusal;
import java.text.ParseException;
import java.time.InstantSource;
import java.util.Date;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Issues and verifies JSON Web Tokens that carry the user name and the auth revision at which they were issued. A
/// change of permissions makes them stale. A token whose claims have another shape is invalid. Thread-safe.
public final class JwtTokenProvider implements TokenProvider {
    /// The limit up to which a JSON number represents every integer exactly.
    private static final double MAX_EXACT_INTEGER = 1L << 53;

    /// The maximum token length. Valid tokens are far shorter, so longer ones are rejected without parsing.
    private static final int MAX_LENGTH = 16 << 10;

    private final JWSAlgorithm algorithm;
    private final @Nullable JWSSigner signer;
    private final JWSVerifier verifier;
    private final long ttlSeconds;
    private final InstantSource clock;

    /// Creates a provider for one signing algorithm. Tokens with any other algorithm are rejected.
    ///
    /// @param signer the signer, or null to verify only
    /// @param ttlSeconds the token lifetime, or 0 for tokens that never expire
    JwtTokenProvider(
            JWSAlgorithm algorithm,
            @Nullable JWSSigner signer,
            JWSVerifier verifier,
            long ttlSeconds,
            InstantSource clock) {
        this.algorithm = algorithm;
        this.signer = signer;
        this.verifier = verifier;
        this.ttlSeconds = ttlSeconds;
        this.clock = clock;
    }

    @Override
    public long requiredIndex(String token) {
        return 0;
    }

    @Override
    public @Nullable Claim verify(String token) {
        if (token.length() > MAX_LENGTH) {
            return null;
        }
        try {
            var jwt = SignedJWT.parse(token);
            if (!algorithm.equals(jwt.getHeader().getAlgorithm()) || !jwt.verify(verifier)) {
                return null;
            }
            var payload = jwt.getPayload().toJSONObject();
            return payload == null || !isCurrentlyValid(payload) ? null : claim(payload);
        } catch (ParseException | JOSEException | RuntimeException _) {
            return null; // any failure means that the token is invalid
        }
    }

    private static @Nullable Claim claim(Map<String, Object> payload) {
        if (payload.get("username") instanceof String user && payload.get("revision") instanceof Number number) {
            double revision = number.doubleValue();
            return revision >= 0 && revision <= MAX_EXACT_INTEGER && revision == Math.rint(revision)
                    ? new Claim(user, (long) revision)
                    : null;
        }
        return null;
    }

    /// Checks `exp` and `nbf` in whole seconds and inclusively, as etcd does. `exp` is truncated to a second, and a
    /// token with a TTL of one second must not expire immediately.
    private boolean isCurrentlyValid(Map<String, Object> payload) {
        long now = clock.instant().getEpochSecond();
        return (!payload.containsKey("exp")
                        || (payload.get("exp") instanceof Number expiry && now <= expiry.longValue()))
                && (!payload.containsKey("nbf")
                        || (payload.get("nbf") instanceof Number notBefore && now >= notBefore.longValue()));
    }

    @Override
    public Refusal issueError() {
        return Refusal.VERIFY_ONLY;
    }

    @Override
    public @Nullable NewToken issue(String user, long revision) {
        if (signer == null) {
            return null;
        }
        var claims = new JWTClaimsSet.Builder().claim("username", user).claim("revision", revision);
        if (ttlSeconds > 0) {
            claims.expirationTime(Date.from(clock.instant().plusSeconds(ttlSeconds)));
        }
        var jwt = new SignedJWT(
                new JWSHeader.Builder(algorithm).type(JOSEObjectType.JWT).build(), claims.build());
        try {
            jwt.sign(signer);
        } catch (JOSEException e) {
            throw new IllegalStateException("signing failed with a key that was verified at startup", e);
        }
        return new NewToken("", jwt.serialize());
    }

    @Override
    public void sweep() {}

    @Override
    public void onAuthEnabled() {}

    @Override
    public void onAuthDisabled() {}

    @Override
    public void onTokenIssued(String token, String user) {}

    @Override
    public void invalidateUser(String user) {}

    @Override
    public void reset(boolean enabled) {}
}
