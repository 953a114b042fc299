package dev.cetera.token;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.crypto.opts.AllowWeakRSAKey;
import dev.cetera.golang.GoDuration;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Creates the [TokenProvider] that `--auth-token` selects: `simple`, `jwt,pub-key=F,priv-key=F,sign-method=M` with an
/// optional `ttl=5m`, or none. etcd 3.3 signs only with RSA and needs both keys; the other methods, and a single key,
/// come from later releases. Stateless.
public final class TokenOptions {
    private static final String INVALID = "auth: invalid auth options";
    private static final Set<String> KNOWN_OPTIONS = Set.of("sign-method", "pub-key", "priv-key", "ttl");
    private static final List<String> METHODS = List.of(
            "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA", "HS256", "HS384",
            "HS512");
    private static final long DEFAULT_TTL_SECONDS = 300;

    private TokenOptions() {}

    /// Parses the flag and loads the keys that it names.
    ///
    /// @param flag the value of `--auth-token`
    /// @param ttlSeconds how long an unused simple token stays valid; 0 for the default
    /// @param nanoClock the clock for that TTL
    /// @throws IOException if the flag or a key file is invalid, with a message for the operator
    public static TokenProvider createProvider(String flag, long ttlSeconds, LongSupplier nanoClock)
            throws IOException {
        int comma = flag.indexOf(',');
        var kind = comma < 0 ? flag : flag.substring(0, comma);
        var options = parseOptions(comma < 0 ? "" : flag.substring(comma + 1));
        return switch (kind) {
            case "simple" ->
                new SimpleTokenProvider(
                        TimeUnit.SECONDS.toNanos(ttlSeconds > 0 ? ttlSeconds : DEFAULT_TTL_SECONDS),
                        nanoClock,
                        new SecureRandom());
            case "jwt" -> jwtProvider(options);
            case "" -> TokenProvider.none();
            default -> throw invalid("unknown token type " + kind + ", expected simple or jwt");
        };
    }

    private static Map<String, String> parseOptions(String text) throws IOException {
        var options = new HashMap<String, String>();
        if (text.isEmpty()) {
            return options;
        }
        for (var option : text.split(",", -1)) {
            var pair = option.split("=", -1);
            if (pair.length != 2) {
                throw invalid("an option is not of the form name=value");
            }
            if (options.put(pair[0], pair[1]) != null) {
                throw invalid("option " + pair[0] + " is given twice");
            }
        }
        return options;
    }

    private static IOException invalid(String reason) {
        return new IOException(INVALID + ": --auth-token: " + reason);
    }

    private static TokenProvider jwtProvider(Map<String, String> options) throws IOException {
        for (var name : options.keySet()) {
            if (!KNOWN_OPTIONS.contains(name)) {
                throw invalid("unknown option " + name + ", expected one of: "
                        + String.join(", ", new TreeSet<>(KNOWN_OPTIONS)));
            }
        }
        var method = JWSAlgorithm.parse(required(options, "sign-method"));
        if (!METHODS.contains(method.getName())) {
            throw invalid("sign-method must be one of " + String.join(", ", METHODS));
        }
        Signatures signatures;
        try {
            signatures = JWSAlgorithm.Family.HMAC_SHA.contains(method)
                    ? symmetric(method, required(options, "priv-key"))
                    : asymmetric(method, options.getOrDefault("pub-key", ""), options.getOrDefault("priv-key", ""));
        } catch (JOSEException | GeneralSecurityException | ClassCastException | IllegalArgumentException e) {
            throw new IOException(INVALID + ": --auth-token: the keys do not match " + method, e);
        }
        var provider = new JwtTokenProvider(
                method, signatures.signer(), signatures.verifier(), ttlSeconds(options), InstantSource.system());
        verifyKeys(provider);
        return provider;
    }

    /// A signer and its verifier.
    ///
    /// @param signer the signer, or null without a private key
    private record Signatures(@Nullable JWSSigner signer, JWSVerifier verifier) {}

    private static Signatures symmetric(JWSAlgorithm method, String secretFile) throws IOException {
        var secret = KeyFiles.secret(secretFile);
        if (secret.length == 0) {
            throw invalid("the secret in " + secretFile + " is empty");
        }
        var hmac = new HmacSignatures(method, secret);
        return new Signatures(hmac, hmac);
    }

    private static Signatures asymmetric(JWSAlgorithm method, String publicFile, String privateFile)
            throws IOException, GeneralSecurityException, JOSEException {
        var keyFile = privateFile.isEmpty() ? null : KeyFiles.privateKey(privateFile);
        var privateKey = keyFile == null ? null : keyFile.key();
        PublicKey publicKey;
        if (!publicFile.isEmpty()) {
            publicKey = KeyFiles.publicKey(publicFile);
        } else if (keyFile != null) {
            publicKey = keyFile.derivedPublicKey();
        } else {
            throw invalid("neither pub-key nor priv-key is given");
        }
        if (JWSAlgorithm.Family.RSA.contains(method)) {
            var key = (RSAPublicKey) publicKey;
            return new Signatures(
                    privateKey == null ? null : new RSASSASigner(privateKey, Set.of(AllowWeakRSAKey.getInstance())),
                    method.getName().startsWith("PS") ? new PssVerifier(key) : new RSASSAVerifier(key));
        }
        if (JWSAlgorithm.Family.EC.contains(method)) {
            var verifier = new ECDSAVerifier((ECPublicKey) publicKey);
            if (!verifier.supportedJWSAlgorithms().contains(method)) {
                throw new JOSEException("the key is on another curve");
            }
            return new Signatures(privateKey == null ? null : new ECDSASigner((ECPrivateKey) privateKey), verifier);
        }
        var edwards = new Ed25519Signatures((EdECPublicKey) publicKey, privateKey);
        return new Signatures(privateKey == null ? null : edwards, edwards);
    }

    private static String required(Map<String, String> options, String name) throws IOException {
        var value = options.get(name);
        if (value == null || value.isEmpty()) {
            throw invalid("no " + name + " is given");
        }
        return value;
    }

    /// Issues and verifies a test token, so that an unusable or mismatched key fails at startup and not at the
    /// first login.
    private static void verifyKeys(JwtTokenProvider provider) throws IOException {
        TokenProvider.NewToken issued;
        try {
            issued = provider.issue("root", 1);
        } catch (IllegalStateException e) {
            throw new IOException(
                    INVALID + ": --auth-token: the private key cannot sign with the sign-method (" + e.getCause() + ")",
                    e);
        }
        if (issued != null && provider.verify(issued.signedToken()) == null) {
            throw invalid("the public key does not match the private key");
        }
    }

    private static long ttlSeconds(Map<String, String> options) throws IOException {
        var text = options.get("ttl");
        if (text == null) {
            return 0;
        }
        long seconds = wholeSeconds(text);
        if (seconds <= 0) {
            throw invalid("ttl is not a duration such as 5m or 1h30m");
        }
        return seconds;
    }

    /// Parses a duration in whole hours, minutes and seconds, such as `300s` or `1h30m`. Returns 0 for anything else.
    private static long wholeSeconds(String text) {
        try {
            return text.matches("(\\d{1,6}h)?(\\d{1,8}m)?(\\d{1,9}s)?")
                    ? GoDuration.parse(text).toSeconds()
                    : 0;
        } catch (IllegalArgumentException _) {
            return 0;
        }
    }
}
