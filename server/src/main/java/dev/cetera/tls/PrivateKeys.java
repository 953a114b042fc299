package dev.cetera.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1InputStream;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.jspecify.annotations.Nullable;

/// Parses private keys in the encodings that Go accepts, regardless of their PEM label: PKCS#8, PKCS#1 (RSA) and SEC 1
/// (EC). Bouncy Castle decodes the ASN.1 and the JDK's providers create the key. Stateless.
final class PrivateKeys {
    private PrivateKeys() {}

    /// Returns the RSA, EC or Ed25519 key in `der`, or null if there is none.
    static @Nullable PrivateKey read(byte[] der) {
        try {
            var pkcs8 = new PKCS8EncodedKeySpec(toPkcs8(der));
            return Stream.of("RSA", "EC", "Ed25519")
                    .flatMap(algorithm -> Stream.ofNullable(generate(algorithm, pkcs8)))
                    .findFirst()
                    .orElse(null);
        } catch (IOException | RuntimeException malformed) {
            // Bouncy Castle reports an unexpected structure with several unchecked exception types.
            return null;
        }
    }

    /// All three encodings are a sequence that begins with a version; the type of the second field identifies them.
    private static byte[] toPkcs8(byte[] der) throws IOException {
        try (var in = new ASN1InputStream(der)) {
            var key = ASN1Sequence.getInstance(in.readObject());
            return switch (key.getObjectAt(1)) {
                case ASN1Integer _ -> wrap(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE, key);
                case ASN1OctetString _ ->
                    wrap(
                            X9ObjectIdentifiers.id_ecPublicKey,
                            ECPrivateKey.getInstance(key).getParametersObject(),
                            key);
                default -> der;
            };
        }
    }

    private static byte[] wrap(ASN1ObjectIdentifier algorithm, ASN1Encodable parameters, ASN1Sequence key)
            throws IOException {
        return new PrivateKeyInfo(new AlgorithmIdentifier(algorithm, parameters), key).getEncoded();
    }

    private static @Nullable PrivateKey generate(String algorithm, PKCS8EncodedKeySpec pkcs8) {
        try {
            return KeyFactory.getInstance(algorithm).generatePrivate(pkcs8);
        } catch (GeneralSecurityException otherAlgorithm) {
            return null;
        }
    }
}
