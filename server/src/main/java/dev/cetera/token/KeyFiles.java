package dev.cetera.token;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/// Reads JWT keys from PEM files in the forms that Go accepts: `PUBLIC KEY` or `CERTIFICATE`, and private keys in
/// PKCS#8, PKCS#1 (RSA) or SEC 1 (EC). It uses only the JDK, because a member without TLS must not load Bouncy Castle.
/// Stateless.
final class KeyFiles {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\\s]+)-----END \\1-----");

    /// The block that `openssl ecparam` writes before a key. It is skipped, because the key names its own curve.
    private static final String CURVE = "EC PARAMETERS";

    // DER in hexadecimal: the contents of an AlgorithmIdentifier, and the identifiers of P-256, P-384 and P-521.
    private static final String RSA = "06092a864886f70d0101010500";
    private static final String EC = "06072a8648ce3d0201";
    private static final List<String> CURVES = List.of("06082a8648ce3d030107", "06052b81040022", "06052b81040023");

    private record Block(String name, byte[] bytes) {}

    private KeyFiles() {}

    static PublicKey publicKey(String path) throws IOException {
        try {
            var block = block(path, "public");
            return switch (block.name()) {
                case "CERTIFICATE" ->
                    CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(block.bytes()))
                            .getPublicKey();
                case "PUBLIC KEY" -> parsePublic(block.bytes());
                default -> throw new GeneralSecurityException("unexpected PEM block " + block.name());
            };
        } catch (GeneralSecurityException unreadable) {
            throw new IOException("failed to parse public key (" + path + "): " + unreadable.getMessage(), unreadable);
        }
    }

    static PrivateKey privateKey(String path) throws IOException {
        try {
            return parsePrivate(block(path, "private").bytes());
        } catch (GeneralSecurityException unreadable) {
            throw new IOException("failed to parse private key (" + path + "): " + unreadable.getMessage(), unreadable);
        }
    }

    /// Returns an HMAC secret: all bytes of the file, including a final newline, as in etcd.
    static byte[] secret(String path) throws IOException {
        try {
            return Files.readAllBytes(Path.of(path));
        } catch (IOException unreadable) {
            throw new IOException("failed to read private key (" + path + ") for jwt: " + unreadable, unreadable);
        }
    }

    /// Parses a private key. The JDK reads only PKCS#8, so the bytes are also tried inside a PKCS#8 envelope for
    /// RSA and for their curve.
    private static PrivateKey parsePrivate(byte[] der) throws GeneralSecurityException {
        var key = HexFormat.of().formatHex(der);
        var candidates = new ArrayList<>(List.of(key, pkcs8(RSA, key)));
        CURVES.stream()
                .filter(curve -> key.contains(tlv("a0", curve)))
                .forEach(curve -> candidates.add(pkcs8(EC + curve, key)));
        var failure = new GeneralSecurityException("the file contains no RSA, EC or Ed25519 private key");
        for (var candidate : candidates) {
            for (var algorithm : List.of("RSA", "EC", "Ed25519")) {
                try {
                    return KeyFactory.getInstance(algorithm)
                            .generatePrivate(
                                    new PKCS8EncodedKeySpec(HexFormat.of().parseHex(candidate)));
                } catch (GeneralSecurityException mismatch) {
                    failure.addSuppressed(mismatch);
                }
            }
        }
        throw failure;
    }

    private static String pkcs8(String algorithm, String key) {
        return tlv("30", "020100" + tlv("30", algorithm) + tlv("04", key));
    }

    private static String tlv(String tag, String contents) {
        int length = contents.length() / 2;
        var digits = HexFormat.of().toHexDigits((short) length);
        return tag + (length > 0xff ? "82" + digits : (length > 0x7f ? "81" : "") + digits.substring(2)) + contents;
    }

    private static Block block(String path, String which) throws IOException, GeneralSecurityException {
        String pem;
        try {
            pem = Files.readString(Path.of(path));
        } catch (IOException unreadable) {
            throw new IOException("failed to read " + which + " key (" + path + ") for jwt: " + unreadable, unreadable);
        }
        var found = BLOCK.matcher(pem);
        while (found.find()) {
            if (!found.group(1).equals(CURVE)) {
                try {
                    return new Block(found.group(1), Base64.getMimeDecoder().decode(found.group(2)));
                } catch (IllegalArgumentException malformed) {
                    throw new GeneralSecurityException("the PEM block is not valid Base64", malformed);
                }
            }
        }
        throw new GeneralSecurityException("the file contains no PEM-encoded key");
    }

    /// Parses a public key by trying each algorithm, because the JDK needs the algorithm in advance.
    private static PublicKey parsePublic(byte[] der) throws GeneralSecurityException {
        GeneralSecurityException last = new GeneralSecurityException("unknown key algorithm");
        for (var kind : List.of("RSA", "EC", "Ed25519")) {
            try {
                return KeyFactory.getInstance(kind).generatePublic(new X509EncodedKeySpec(der));
            } catch (GeneralSecurityException other) {
                last = other;
            }
        }
        throw last;
    }
}
