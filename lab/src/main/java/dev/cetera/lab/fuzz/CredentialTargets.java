package dev.cetera.lab.fuzz;

import static dev.cetera.lab.fuzz.Oracle.require;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParser;
import dev.cetera.tls.CommonName;
import dev.cetera.tls.ServerNames;
import dev.cetera.tls.TlsException;
import dev.cetera.token.TokenOptions;
import dev.cetera.token.TokenProvider;
import dev.cetera.x509.CertificateVerifier;
import dev.cetera.x509.SubjectNames;
import dev.cetera.x509.VerificationException;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// Fuzz targets for what a client presents before it is authenticated: tokens, certificates and the TLS server
/// name. Stateless.
final class CredentialTargets {
    private static final byte[] SECRET = "a secret that only the fuzz target uses".getBytes(UTF_8);
    private static final String JWT_HEADER = "{\"alg\":\"HS256\",\"typ\":\"JWT\"}";
    private static final String JWT_CLAIMS = "{\"username\":\"root\",\"revision\":7,\"exp\":99999999999,\"nbf\":1}";
    private static final String SIMPLE_SECRET = "abcdefghijklmnop.";

    private CredentialTargets() {}

    /// Returns a target that reads its input as a simple token, as a JWT, and as the claims of a correctly
    /// signed JWT.
    static FuzzTarget token() throws IOException {
        var simpleTokens = TokenOptions.createProvider("simple", 0, () -> 0);
        simpleTokens.onAuthEnabled();
        simpleTokens.onTokenIssued(SIMPLE_SECRET + 5, "root");
        var secretFile = Files.write(Files.createTempFile("secret", ".key"), SECRET);
        TokenProvider jwt;
        try {
            jwt = TokenOptions.createProvider("jwt,sign-method=HS256,priv-key=" + secretFile, 0, () -> 0);
        } finally {
            Files.delete(secretFile);
        }
        var claims = JWT_CLAIMS.getBytes(UTF_8);
        var seeds = List.of(claims, sign(claims).getBytes(UTF_8), (SIMPLE_SECRET + 4).getBytes(UTF_8));
        return FuzzTarget.of("token", seeds, Set.of(), input -> readToken(simpleTokens, jwt, input))
                .withMutations(JsonMutation.INSTANCE, Havoc.INSTANCE);
    }

    private static String readToken(TokenProvider simpleTokens, TokenProvider jwt, byte[] input) {
        var token = new String(input, ISO_8859_1);
        long index = simpleTokens.requiredIndex(token);
        if (simpleTokens.verify(token) != null) {
            require(token.startsWith(SIMPLE_SECRET) && (index == 4 || index == 5), "a forged simple token is valid");
        }
        if (jwt.verify(token) != null) {
            var issued = sign(JWT_CLAIMS.getBytes(UTF_8));
            require(token.trim().startsWith(issued.substring(0, issued.lastIndexOf('.') + 1)), "a forged JWT is valid");
        }
        var claim = jwt.verify(sign(input));
        if (claim != null) {
            var claims = JsonParser.parseString(new String(input, UTF_8)).getAsJsonObject();
            require(claims.get("username").getAsString().equals(claim.user()), "the JWT names another user");
            require(claims.get("revision").getAsDouble() == (double) claim.revision(), "the JWT has another revision");
            require(claim.revision() >= 0, "the JWT is valid at every revision");
        }
        return "index " + index + ", " + claim;
    }

    private static String sign(byte[] claims) {
        var base64 = Base64.getUrlEncoder().withoutPadding();
        var content = base64.encodeToString(JWT_HEADER.getBytes(UTF_8)) + "." + base64.encodeToString(claims);
        try {
            var mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(SECRET, "HmacSHA256"));
            return content + "." + base64.encodeToString(mac.doFinal(content.getBytes(UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Returns a target for a DER certificate. It is verified against the seeds' CA, which must accept no
    /// forgery, and against itself, which reaches the checks behind the signature.
    static FuzzTarget certificate() throws IOException {
        try {
            var ca = parse(resource("ca.pem"));
            var leaf = parse(resource("leaf.pem"));
            var seeds = List.of(leaf.getEncoded(), ca.getEncoded());
            return FuzzTarget.of(
                    "certificate", seeds, Set.of(CertificateException.class), input -> verify(parse(input), ca, leaf));
        } catch (CertificateException e) {
            throw new IOException(e);
        }
    }

    private static String verify(X509Certificate presented, X509Certificate ca, X509Certificate leaf)
            throws CertificateException {
        var name = CommonName.of(presented);
        boolean coversName = SubjectNames.covers(presented, "a.members.test");
        if (isTrusted(presented, ca)) {
            var signed = presented.getTBSCertificate();
            require(
                    Arrays.equals(signed, leaf.getTBSCertificate()) || Arrays.equals(signed, ca.getTBSCertificate()),
                    "a forged certificate is trusted");
        }
        boolean isTrustedAsRoot = isTrusted(presented, presented);
        boolean isTrustedAsIssuer = isTrusted(leaf, presented);
        new CertificateVerifier(List.of(presented)).verifyServer(List.of(presented), "127.0.0.1:2379");
        require(SubjectNames.covers(presented, "127.0.0.1"), "a server is verified for an address that it lacks");
        return name + ", covered " + coversName + ", as root " + isTrustedAsRoot + ", as issuer " + isTrustedAsIssuer;
    }

    private static boolean isTrusted(X509Certificate certificate, X509Certificate root) {
        try {
            new CertificateVerifier(List.of(root)).verifyClient(List.of(certificate));
            return true;
        } catch (VerificationException e) {
            return false;
        }
    }

    private static X509Certificate parse(byte[] encoded) throws CertificateException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded));
    }

    private static byte[] resource(String name) throws IOException {
        try (var in = Objects.requireNonNull(CredentialTargets.class.getResourceAsStream(name), name)) {
            return in.readAllBytes();
        }
    }

    /// Returns a target for a certificate file.
    static FuzzTarget pem() throws IOException {
        return FuzzTarget.of("pem", List.of(resource("leaf.pem")), Set.of(TlsException.class), input -> {
            var file = Files.write(Files.createTempFile("certificate", ".pem"), input);
            try {
                return CommonName.ofFile(file.toString());
            } finally {
                Files.delete(file);
            }
        });
    }

    /// Returns a target for the server name in a TLS ClientHello.
    static FuzzTarget clientHello() {
        var headers = "1603010040" + "0100003c" + "0303" + "00".repeat(32) + "00" + "00021301" + "0100";
        var extensions = "0011" + "002b0003020304" + "0000" + "0006" + "0004" + "00" + "0001" + "6d";
        var seed = HexFormat.of().parseHex(headers + extensions);
        return FuzzTarget.of("client-hello", List.of(seed), Set.of(), input -> {
            var buffer = Unpooled.wrappedBuffer(input);
            var name = ServerNames.requestedName(buffer);
            require(buffer.readableBytes() == input.length, "bytes of the handshake were consumed");
            require(name.length() <= 255, "the name is too long for the log");
            return name;
        });
    }
}
