package dev.cetera.token;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.impl.BaseJWSProvider;
import com.nimbusds.jose.util.Base64URL;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Set;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// Signs and verifies HS256, HS384 or HS512. Nimbus refuses a secret shorter than the hash, which etcd accepts.
/// Thread-safe.
final class HmacSignatures extends BaseJWSProvider implements JWSSigner, JWSVerifier {
    private final SecretKeySpec key;

    /// Creates a signer and verifier.
    ///
    /// @param secret the shared secret, which must not be empty
    HmacSignatures(JWSAlgorithm method, byte[] secret) {
        super(Set.of(method));
        this.key = new SecretKeySpec(secret, "HmacSHA" + method.getName().substring(2));
    }

    @Override
    public Base64URL sign(JWSHeader header, byte[] signingInput) throws JOSEException {
        try {
            var mac = Mac.getInstance(key.getAlgorithm());
            mac.init(key);
            return Base64URL.encode(mac.doFinal(signingInput));
        } catch (GeneralSecurityException e) {
            throw new JOSEException(e.getMessage(), e);
        }
    }

    @Override
    public boolean verify(JWSHeader header, byte[] signingInput, Base64URL signature) throws JOSEException {
        return header.getCriticalParams() == null
                && MessageDigest.isEqual(sign(header, signingInput).decode(), signature.decode());
    }
}
