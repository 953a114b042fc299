package dev.cetera.token;

import dev.cetera.x509.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;

/// Reads JWT keys from PEM files in the forms that Go accepts: `PUBLIC KEY` or `CERTIFICATE`, and private keys in
/// PKCS#8, PKCS#1 (RSA) or SEC 1 (EC). Stateless.
final class KeyFiles {
    /// The block that `openssl ecparam` writes before a key. It is skipped, because the key names its own curve.
    private static final String EC_PARAMETERS = "EC PARAMETERS";

    private KeyFiles() {}

    static PublicKey publicKey(String path) throws IOException {
        try {
            var block = block(path, "public");
            return switch (block.type()) {
                case Pem.CERTIFICATE -> block.certificate().getPublicKey();
                case "PUBLIC KEY" -> parsePublic(block.der());
                default -> throw new GeneralSecurityException("unexpected PEM block " + block.type());
            };
        } catch (GeneralSecurityException e) {
            throw new IOException("failed to parse public key (" + path + "): " + e.getMessage(), e);
        }
    }

    /// A private key, and the block that it was read from. A file is read only once, because it may be a pipe.
    record PrivateKeyFile(PrivateKey key, Pem block) {
        PublicKey derivedPublicKey() throws IOException, GeneralSecurityException {
            var multiPrimeKey = block.multiPrimePublicKey();
            return multiPrimeKey.isPresent() ? multiPrimeKey.get() : PublicKeys.of(key);
        }
    }

    static PrivateKeyFile privateKey(String path) throws IOException {
        try {
            var block = block(path, "private");
            return new PrivateKeyFile(block.privateKey(), block);
        } catch (GeneralSecurityException e) {
            throw new IOException("failed to parse private key (" + path + "): " + e.getMessage(), e);
        }
    }

    /// Returns an HMAC secret: all bytes of the file, including a final newline, as in etcd.
    static byte[] secret(String path) throws IOException {
        try {
            return Files.readAllBytes(Path.of(path));
        } catch (IOException e) {
            throw new IOException("failed to read private key (" + path + ") for jwt: " + e, e);
        }
    }

    private static Pem block(String path, String keyKind) throws IOException, GeneralSecurityException {
        byte[] pem;
        try {
            pem = Files.readAllBytes(Path.of(path));
        } catch (IOException e) {
            throw new IOException("failed to read " + keyKind + " key (" + path + ") for jwt: " + e, e);
        }
        return Pem.blocks(pem).stream()
                .filter(block -> !block.type().equals(EC_PARAMETERS))
                .findFirst()
                .orElseThrow(() -> new GeneralSecurityException("the file contains no PEM-encoded key"));
    }

    /// Parses a public key by trying each algorithm, because the JDK needs the algorithm in advance.
    private static PublicKey parsePublic(byte[] der) throws GeneralSecurityException {
        GeneralSecurityException lastError = new GeneralSecurityException("unknown key algorithm");
        for (var algorithm : List.of("RSA", "EC", "Ed25519")) {
            try {
                return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(der));
            } catch (GeneralSecurityException e) {
                lastError = e;
            }
        }
        throw lastError;
    }
}
