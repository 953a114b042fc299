package dev.cetera.token;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.nimbusds.jwt.SignedJWT;
import dev.cetera.tls.WithEachCryptoProvider;
import dev.cetera.token.TokenProvider.Claim;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@WithEachCryptoProvider
class TokenOptionsTest {
    static String file(String name) throws URISyntaxException {
        var resource = requireNonNull(TokenOptionsTest.class.getResource("/token/" + name), name);
        return Path.of(resource.toURI()).toString();
    }

    private static TokenProvider provider(String flag) throws IOException {
        return TokenOptions.createProvider(flag, 300, () -> 0);
    }

    private static String jwt(String publicKey, String privateKey, String extraOptions) throws URISyntaxException {
        return "jwt,pub-key=" + file(publicKey) + ",priv-key=" + file(privateKey) + extraOptions;
    }

    @Test
    void flagSelectsTheSimpleJwtOrNopProvider() throws Exception {
        assertThat(provider("simple")).isInstanceOf(SimpleTokenProvider.class);
        assertThat(provider("")).isInstanceOf(NopTokenProvider.class);
        assertThat(provider(jwt("rsa-public.pem", "rsa.pem", ",sign-method=RS256")))
                .isInstanceOf(JwtTokenProvider.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"})
    void allSignMethodsOfEtcd33AreSupported(String method) throws Exception {
        var tokenProvider = provider(jwt("rsa-public.pem", "rsa-pkcs1.pem", ",sign-method=" + method));
        var issued = requireNonNull(tokenProvider.issue("u", 1));
        assertThat(tokenProvider.verify(issued.signedToken())).isEqualTo(new Claim("u", 1));
    }

    @Test
    void certificatesAndEcKeyFormatsAreAccepted() throws Exception {
        provider(jwt("rsa-certificate.pem", "rsa.pem", ",sign-method=RS256"));
        for (var key : List.of("ec.pem", "ec-sec1.pem", "ec-parameters.pem")) {
            var tokenProvider = provider(jwt("ec-public.pem", key, ",sign-method=ES256,ttl=5m"));
            var issued = requireNonNull(tokenProvider.issue("u", 1));
            assertThat(tokenProvider.verify(issued.signedToken())).as(key).isEqualTo(new Claim("u", 1));
        }
    }

    @ParameterizedTest
    @CsvSource({"rsa-three-primes.pem, RS256", "rsa-three-primes-pkcs1.pem, PS256"})
    void publicKeyIsDerivedFromAnRsaKeyOfThreePrimes(String key, String method) throws Exception {
        var derived = provider("jwt,priv-key=" + file(key) + ",sign-method=" + method);
        var token = requireNonNull(derived.issue("u", 1)).signedToken();

        assertThat(derived.verify(token)).isEqualTo(new Claim("u", 1));
        assertThat(provider(jwt("rsa-three-primes-public.pem", key, ",sign-method=" + method))
                        .verify(token))
                .isEqualTo(new Claim("u", 1));
    }

    @Test
    void privateKeyMayComeThroughAPipe(@TempDir Path directory) throws Exception {
        var pipe = directory.resolve("pipe").toString();
        assertThat(new ProcessBuilder("mkfifo", pipe).start().waitFor()).isZero();
        var writer = new ProcessBuilder("cp", file("rsa.pem"), pipe).start();

        var provider = assertTimeoutPreemptively(
                Duration.ofSeconds(60), () -> provider("jwt,sign-method=RS256,priv-key=" + pipe));

        assertThat(writer.waitFor()).isZero();
        assertThat(provider.verify(requireNonNull(provider.issue("u", 1)).signedToken()))
                .isEqualTo(new Claim("u", 1));
    }

    /// The tokens come from a member with the same keys: RS256, RS384, PS256 with its long salt, and others.
    @Test
    void tokensThatEtcd33IssuedAreRead() throws Exception {
        var issued = Files.readAllLines(Path.of(file("issued-by-etcd-3.3.27.txt")));
        assertThat(issued).hasSize(5);
        for (var token : issued) {
            var method = SignedJWT.parse(token).getHeader().getAlgorithm();
            var tokenProvider = provider(jwt("rsa-public.pem", "rsa.pem", ",sign-method=" + method));
            assertThat(tokenProvider.verify(token)).as(method.getName()).isEqualTo(new Claim("root", 4));
            var forged = token.replace(".eyJyZXZ", ".eyJyZXY");
            assertThat(tokenProvider.verify(forged)).as(forged).isNull();
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "jwt | no sign-method is given",
                "jwt,sign-method=RS256 | neither pub-key nor priv-key is given",
                "jwt,sign-method=RS256,sign-method=RS256 | option sign-method is given twice",
                "jwt,sign-method | an option is not of the form name=value",
                "jwt,a=b=c | an option is not of the form name=value",
                "jwt,colour=red | unknown option colour",
                "token | unknown token type token, expected simple or jwt"
            })
    void invalidOptionsFailWithEtcdsErrorAndADetail(String flag, String expectedMessage) {
        assertThatThrownBy(() -> provider(flag))
                .isInstanceOf(IOException.class)
                .hasMessageStartingWith("auth: invalid auth options")
                .hasMessageContaining(expectedMessage);
    }

    @Test
    void mismatchedKeysAndSignMethodsAreRejected() throws Exception {
        for (var flag : new String[] {
            jwt("other-public.pem", "rsa.pem", ",sign-method=RS256"),
            jwt("rsa-public.pem", "rsa.pem", ",sign-method=ES256"),
            jwt("ec-public.pem", "ec.pem", ",sign-method=RS256"),
            jwt("ec-public.pem", "ec.pem", ",sign-method=ES512"),
            jwt("rsa-public.pem", "rsa.pem", ",sign-method=EdDSA"),
            "jwt,sign-method=HS256,pub-key=" + file("secret.txt"),
            "jwt,sign-method=ES512,pub-key=" + file("ec-public.pem"),
            jwt("rsa-public.pem", "rsa.pem", ",sign-method=none"),
            jwt("rsa-public.pem", "rsa.pem", ",sign-method=RS256,ttl=soon"),
            jwt("rsa.pem", "rsa-public.pem", ",sign-method=RS256"),
            "jwt,pub-key=/no/such,priv-key=/no/such,sign-method=RS256"
        }) {
            assertThatThrownBy(() -> provider(flag)).as(flag).isInstanceOf(IOException.class);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "RS256, rsa.pem, rsa-public.pem",
        "PS512, rsa-pkcs1.pem, rsa-public.pem",
        "ES256, ec.pem, ec-public.pem",
        "ES256, ec-sec1.pem, ec-public.pem",
        "EdDSA, ed25519.pem, ed25519-public.pem"
    })
    void aPrivateKeyAloneSignsAndAPublicKeyAloneVerifies(String method, String privateKey, String publicKey)
            throws Exception {
        var signing = provider("jwt,priv-key=" + file(privateKey) + ",sign-method=" + method + ",ttl=10m");
        var verifying = provider("jwt,pub-key=" + file(publicKey) + ",sign-method=" + method);
        var token = requireNonNull(signing.issue("u", 1)).signedToken();
        assertThat(signing.verify(token)).isEqualTo(new Claim("u", 1));
        assertThat(verifying.verify(token)).isEqualTo(new Claim("u", 1));
        assertThat(verifying.issue("u", 1)).isNull();
        assertThat(verifying.issueError().text()).isEqualTo("auth: token signing attempted with verify-only key");
    }

    @ParameterizedTest
    @CsvSource({"RS256, rsa-1024.pem", "PS256, rsa-1024.pem", "HS384, secret.txt", "HS512, secret.txt"})
    void shortKeysAreAcceptedAsByEtcd(String method, String key) throws Exception {
        var tokens = provider("jwt,priv-key=" + file(key) + ",sign-method=" + method);
        assertThat(tokens.verify(requireNonNull(tokens.issue("u", 1)).signedToken()))
                .isEqualTo(new Claim("u", 1));
    }

    @ParameterizedTest
    @CsvSource({"0, HS256, secret.txt", "1, EdDSA, ed25519.pem"})
    void hmacAndEdDsaTokensOfOtherProgramsAreVerified(int line, String method, String key) throws Exception {
        var token = Files.readAllLines(Path.of(file("signed-by-openssl.txt"))).get(line);
        var tokens = provider("jwt,priv-key=" + file(key) + ",sign-method=" + method);
        assertThat(tokens.verify(token)).isEqualTo(new Claim("root", 4));
        var otherClaims = requireNonNull(tokens.issue("u", 1)).signedToken().split("\\.", -1)[1];
        assertThat(tokens.verify(token.replaceFirst("\\..*\\.", "." + otherClaims + ".")))
                .isNull();
    }
}
