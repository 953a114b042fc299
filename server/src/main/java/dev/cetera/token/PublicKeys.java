package dev.cetera.token;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;

/// Derives a public key from its private key. The JDK exposes no curve arithmetic, so this uses Bouncy Castle, which
/// is loaded only when `pub-key` is omitted. Stateless.
final class PublicKeys {
    private PublicKeys() {}

    static PublicKey of(PrivateKey key) throws IOException, GeneralSecurityException {
        var factory = KeyFactory.getInstance(key.getAlgorithm());
        if (key instanceof RSAPrivateCrtKey rsa) {
            return factory.generatePublic(new RSAPublicKeySpec(rsa.getModulus(), rsa.getPublicExponent()));
        }
        var derived = switch (PrivateKeyFactory.createKey(key.getEncoded())) {
            case ECPrivateKeyParameters ec ->
                new ECPublicKeyParameters(ec.getParameters().getG().multiply(ec.getD()), ec.getParameters());
            case Ed25519PrivateKeyParameters edwards -> edwards.generatePublicKey();
            default -> throw new GeneralSecurityException("the private key does not determine a public key");
        };
        return factory.generatePublic(new X509EncodedKeySpec(
                SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(derived).getEncoded()));
    }
}
