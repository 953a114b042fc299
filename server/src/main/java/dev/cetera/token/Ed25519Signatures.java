package dev.cetera.token;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.impl.BaseJWSProvider;
import com.nimbusds.jose.util.Base64URL;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.interfaces.EdECPublicKey;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Signs and verifies EdDSA with the JDK's Ed25519. Nimbus needs another library for it. Thread-safe.
final class Ed25519Signatures extends BaseJWSProvider implements JWSSigner, JWSVerifier {
    private static final String ALGORITHM = "Ed25519";

    private final EdECPublicKey publicKey;
    private final @Nullable PrivateKey privateKey;

    /// Creates a signer and verifier.
    ///
    /// @param privateKey the signing key, or null to verify only
    Ed25519Signatures(EdECPublicKey publicKey, @Nullable PrivateKey privateKey) {
        super(Set.of(JWSAlgorithm.EdDSA));
        this.publicKey = publicKey;
        this.privateKey = privateKey;
    }

    @Override
    public Base64URL sign(JWSHeader header, byte[] signingInput) throws JOSEException {
        try {
            var signer = Signature.getInstance(ALGORITHM);
            signer.initSign(privateKey);
            signer.update(signingInput);
            return Base64URL.encode(signer.sign());
        } catch (GeneralSecurityException e) {
            throw new JOSEException(e.getMessage(), e);
        }
    }

    @Override
    public boolean verify(JWSHeader header, byte[] signingInput, Base64URL signature) throws JOSEException {
        try {
            var verifier = Signature.getInstance(ALGORITHM);
            verifier.initVerify(publicKey);
            verifier.update(signingInput);
            return header.getCriticalParams() == null && verifier.verify(signature.decode());
        } catch (GeneralSecurityException e) {
            throw new JOSEException(e.getMessage(), e);
        }
    }
}
