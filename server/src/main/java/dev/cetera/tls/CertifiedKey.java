package dev.cetera.tls;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.List;

/// A certificate chain and the private key of its first certificate. Immutable.
record CertifiedKey(PrivateKey key, List<X509Certificate> chain) {
    CertifiedKey {
        chain = List.copyOf(chain);
    }

    /// Omits the key.
    @Override
    public String toString() {
        return chain.getFirst().getSubjectX500Principal().getName();
    }

    /// Reads a chain and its key from PEM files. The key may be in any encoding that Go accepts: PKCS#8, PKCS#1
    /// (RSA) or SEC 1 (EC).
    static CertifiedKey read(String certificateFile, String keyFile) throws TlsException {
        if (certificateFile.isEmpty() || keyFile.isEmpty()) {
            throw new TlsException(
                    "KeyFile and CertFile must both be present[key: " + keyFile + ", cert: " + certificateFile + "]");
        }
        var certificates = PemFiles.blocks(certificateFile, PemFiles.read(certificateFile));
        var keys = PemFiles.blocks(keyFile, PemFiles.read(keyFile));
        var chain = PemFiles.certificates(certificateFile, certificates);
        if (chain.isEmpty()) {
            throw new TlsException("tls: failed to find "
                    + (certificates.isEmpty()
                            ? "any PEM data in certificate input"
                            : "\"CERTIFICATE\" PEM block in certificate input")
                    + " (" + certificateFile + ")");
        }
        var block = keys.stream()
                .filter(candidate -> candidate.type().equals("PRIVATE KEY")
                        || candidate.type().endsWith(" PRIVATE KEY"))
                .findFirst();
        if (block.isEmpty()) {
            throw new TlsException("tls: failed to find any PEM data in key input (" + keyFile + ")");
        }
        PrivateKey key;
        try {
            key = block.get().privateKey();
        } catch (GeneralSecurityException e) {
            throw new TlsException("tls: failed to parse private key (" + keyFile + ")", e);
        }
        if (!isKeyPair(key, chain.getFirst().getPublicKey())) {
            throw new TlsException(
                    "tls: private key does not match public key (" + keyFile + ", " + certificateFile + ")");
        }
        return new CertifiedKey(key, chain);
    }

    /// Returns the signature algorithm for a kind of key.
    static Signature signature(PublicKey publicKey) throws GeneralSecurityException {
        return Signature.getInstance(
                switch (publicKey.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> publicKey.getAlgorithm();
                });
    }

    private static boolean isKeyPair(PrivateKey key, PublicKey publicKey) {
        try {
            byte[] sample = {1, 2, 3};
            var signer = signature(publicKey);
            signer.initSign(key);
            signer.update(sample);
            var signatureBytes = signer.sign();
            signer.initVerify(publicKey);
            signer.update(sample);
            return signer.verify(signatureBytes);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
