package dev.cetera.token;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import dev.cetera.testkit.Seeds;
import dev.cetera.tls.WithEachCryptoProvider;
import dev.cetera.token.TokenProvider.Claim;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.Base64;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@WithEachCryptoProvider
class JwtTokenProviderTest {
    private final PrivateKey key;
    private final RSAPublicKey publicKey;
    private Instant now = Instant.ofEpochSecond(1_700_000_000);
    private final JwtTokenProvider tokens;

    JwtTokenProviderTest() throws Exception {
        key = KeyFiles.privateKey(TokenOptionsTest.file("rsa.pem")).key();
        publicKey = (RSAPublicKey) KeyFiles.publicKey(TokenOptionsTest.file("rsa-public.pem"));
        tokens = providerWithTtl(300);
    }

    private JwtTokenProvider providerWithTtl(long ttlSeconds) {
        return new JwtTokenProvider(
                JWSAlgorithm.RS256, new RSASSASigner(key), new RSASSAVerifier(publicKey), ttlSeconds, () -> now);
    }

    private String signed(String payload) throws Exception {
        var jws = new JWSObject(new JWSHeader(JWSAlgorithm.RS256), new Payload(payload));
        jws.sign(new RSASSASigner(key));
        return jws.serialize();
    }

    @Test
    void issuedTokenVerifiesWithItsUserAndRevision() {
        var newToken = requireNonNull(tokens.issue("alice", 7));
        assertThat(newToken.replicatedPart()).isEmpty();
        assertThat(tokens.verify(newToken.signedToken())).isEqualTo(new Claim("alice", 7));
        assertThat(tokens.requiredIndex(newToken.signedToken())).isZero();
    }

    @Test
    void tokenExpiresAfterItsTtlUnlessItHasNone() {
        var limited = requireNonNull(tokens.issue("alice", 7)).signedToken();
        var unlimited = requireNonNull(providerWithTtl(0).issue("alice", 7)).signedToken();
        now = now.plusSeconds(299);
        assertThat(tokens.verify(limited)).isNotNull();
        now = now.plusSeconds(2);
        assertThat(tokens.verify(limited)).isNull();
        assertThat(tokens.verify(unlimited)).isNotNull();
    }

    @Test
    void tokenIsValidForAtLeastItsFullTtl() {
        now = now.plusMillis(999);
        var oneSecondToken =
                requireNonNull(providerWithTtl(1).issue("alice", 7)).signedToken();
        now = now.plusMillis(1_000);
        assertThat(tokens.verify(oneSecondToken)).isNotNull();
        now = now.plusMillis(1);
        assertThat(tokens.verify(oneSecondToken)).isNull();
    }

    /// These are the claims that etcd 3.3 signs.
    @Test
    void tokenWithEtcd33ClaimsIsAccepted() throws Exception {
        assertThat(tokens.verify(signed("{\"revision\":8,\"username\":\"root\"}")))
                .isEqualTo(new Claim("root", 8));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{}",
                "[]",
                "null",
                "3",
                "x",
                "{\"username\":\"root\"}",
                "{\"revision\":8}",
                "{\"username\":3,\"revision\":8}",
                "{\"username\":null,\"revision\":null}",
                "{\"username\":[\"root\"],\"revision\":8}",
                "{\"username\":\"root\",\"revision\":\"8\"}",
                "{\"username\":\"root\",\"revision\":{}}",
                "{\"username\":\"root\",\"revision\":-1}",
                "{\"username\":\"root\",\"revision\":1.5}",
                "{\"username\":\"root\",\"revision\":1e300}",
                "{\"username\":\"root\",\"revision\":18446744073709551615}",
                "{\"username\":\"root\",\"revision\":8,\"exp\":\"never\"}",
                "{\"username\":\"root\",\"revision\":8,\"exp\":null}",
                "{\"username\":\"root\",\"revision\":8,\"exp\":-1}",
                "{\"username\":\"root\",\"revision\":8,\"nbf\":9999999999}",
                "{\"username\":\"root\",\"revision\":8,\"nbf\":[]}"
            })
    void tokenWithMalformedClaimsIsRejected(String payload) throws Exception {
        assertThat(tokens.verify(signed(payload))).isNull();
    }

    @Test
    void unsignedTokenOrAnotherAlgorithmIsRejected() throws Exception {
        var claims = "{\"username\":\"root\",\"revision\":8}";
        var unsignedToken = base64("{\"alg\":\"none\"}") + "." + base64(claims) + ".";
        assertThat(tokens.verify(unsignedToken)).isNull();
        var secret = publicKey.getEncoded(); // public, so an algorithm-confusion attack uses it
        var mac = new JWSObject(new JWSHeader(JWSAlgorithm.HS256), new Payload(claims));
        mac.sign(new MACSigner(secret));
        assertThat(tokens.verify(mac.serialize())).isNull();
        var otherAlgorithm = new JWSObject(new JWSHeader(JWSAlgorithm.RS512), new Payload(claims));
        otherAlgorithm.sign(new RSASSASigner(key));
        assertThat(tokens.verify(otherAlgorithm.serialize())).isNull();
    }

    private static String base64(String text) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void corruptedTokensAreRejectedWithoutAnException() {
        var validToken = requireNonNull(tokens.issue("alice", 7)).signedToken();
        for (long seed : Seeds.of(3)) {
            var random = new Random(seed);
            for (int i = 0; i < 2_000; i++) {
                var chars = validToken.toCharArray();
                for (int j = random.nextInt(4); j >= 0; j--) {
                    chars[random.nextInt(chars.length)] = (char) (random.nextBoolean() ? '.' : 32 + random.nextInt(95));
                }
                var damaged = new String(chars, 0, random.nextInt(chars.length) + 1);
                if (!damaged.equals(validToken)) {
                    assertThat(tokens.verify(damaged)).as(damaged).isNull();
                }
            }
        }
        for (var malformedToken : new String[] {"", ".", "..", "...", "a.b.c", "\0", "x".repeat(100_000)}) {
            assertThat(tokens.verify(malformedToken)).isNull();
        }
    }
}
