package dev.cetera.tls;

import dev.cetera.config.Config;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/// A signature with the certificate chain of its key. It proves the possession of a certificate outside a TLS
/// handshake; see [ServerTls#admit(SignedData, byte[])]. Immutable by convention.
///
/// @param chain in DER, leaf first
public record SignedData(List<byte[]> chain, byte[] signature) {
    /// Signs data with the key of one side's settings.
    public static SignedData sign(Config.Tls tlsConfig, byte[] data) throws TlsException {
        return sign(CertifiedKey.read(tlsConfig.certificate(), tlsConfig.key()), tlsConfig.key(), data);
    }

    static SignedData sign(CertifiedKey certifiedKey, String keyFile, byte[] data) throws TlsException {
        try {
            var chain = new ArrayList<byte[]>();
            for (var certificate : certifiedKey.chain()) {
                chain.add(certificate.getEncoded());
            }
            var signer = CertifiedKey.signature(certifiedKey.chain().getFirst().getPublicKey());
            signer.initSign(certifiedKey.key());
            signer.update(data);
            return new SignedData(chain, signer.sign());
        } catch (GeneralSecurityException e) {
            throw new TlsException("cannot sign with " + keyFile + ": " + e.getMessage(), e);
        }
    }

    /// Checks the signature, and returns the chain, which is not verified.
    List<X509Certificate> verifySignature(byte[] data) throws TlsException {
        if (chain.isEmpty()) {
            throw new TlsException("no certificate was sent");
        }
        try {
            var factory = CertificateFactory.getInstance("X.509");
            var certificates = new ArrayList<X509Certificate>();
            for (var der : chain) {
                certificates.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der)));
            }
            Signature verifier = CertifiedKey.signature(certificates.getFirst().getPublicKey());
            verifier.initVerify(certificates.getFirst().getPublicKey());
            verifier.update(data);
            if (!verifier.verify(signature)) {
                throw new TlsException("the signature does not match the certificate");
            }
            return certificates;
        } catch (GeneralSecurityException e) {
            throw new TlsException("malformed certificate or signature: " + e.getMessage(), e);
        }
    }
}
