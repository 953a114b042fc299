package dev.cetera.token;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.crypto.impl.BaseJWSProvider;
import com.nimbusds.jose.util.Base64URL;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;

/// Verifies PS256, PS384 and PS512 signatures with either salt length: that of the hash, as the standard requires, or
/// the maximum that the key allows, which etcd signs with. Thread-safe.
final class PssVerifier extends BaseJWSProvider implements JWSVerifier {
    private final RSAPublicKey key;
    private final RSASSAVerifier standardVerifier;

    PssVerifier(RSAPublicKey key) {
        super(JWSAlgorithm.Family.RSA);
        this.key = key;
        this.standardVerifier = new RSASSAVerifier(key);
    }

    @Override
    public boolean verify(JWSHeader header, byte[] signingInput, Base64URL signature) throws JOSEException {
        return standardVerifier.verify(header, signingInput, signature)
                || (header.getCriticalParams() == null
                        && verifyWithMaxSalt(header.getAlgorithm(), signingInput, signature));
    }

    private boolean verifyWithMaxSalt(JWSAlgorithm algorithm, byte[] signingInput, Base64URL signature)
            throws JOSEException {
        int bits = Integer.parseInt(algorithm.getName().substring(2));
        int saltBytes = (key.getModulus().bitLength() + 6) / 8 - bits / 8 - 2;
        if (saltBytes < 0) {
            return false;
        }
        var hash = "SHA-" + bits;
        try {
            var verifier = Signature.getInstance("RSASSA-PSS");
            verifier.setParameter(new PSSParameterSpec(hash, "MGF1", new MGF1ParameterSpec(hash), saltBytes, 1));
            verifier.initVerify(key);
            verifier.update(signingInput);
            return verifier.verify(signature.decode());
        } catch (GeneralSecurityException e) {
            throw new JOSEException(e.getMessage(), e);
        }
    }
}
