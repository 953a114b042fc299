package dev.cetera.tls;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.security.Provider;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1InputStream;
import org.bouncycastle.asn1.x509.CertificateList;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.CertException;
import org.bouncycastle.cert.X509CRLHolder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.RuntimeOperatorException;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.jspecify.annotations.Nullable;

/// One certificate revocation list. It does not keep the parsed form, which is several times as large.
///
/// The JDK's parser refuses lists that etcd enforces, such as one with a space in the URI of its distribution point.
/// Thread-safe.
final class Crl {
    private static final int MAX_REMEMBERED_KEYS = 64;

    /// The JDK's providers do not know RSA-PSS by the name that the verifier asks for.
    private static final Provider SIGNATURES = new BouncyCastleProvider();

    private final X500Principal issuer;
    private final Instant issued;

    /// When each certificate was revoked, by its issuer and serial number. Only an indirect list has other issuers
    /// than its own.
    private final Map<X500Principal, Map<BigInteger, Instant>> serials = new HashMap<>();

    private final LoadingCache<PublicKey, Boolean> isSigner;

    /// Reads the next list of a stream in DER. Some malformed ones cause a [RuntimeException].
    Crl(InputStream in) throws IOException {
        var list = CertificateList.getInstance(new ASN1InputStream(in).readObject());
        issuer = new X500Principal(list.getIssuer().getEncoded());
        issued = list.getThisUpdate().getDate().toInstant();
        var entryIssuer = issuer;
        for (var entry : list.getRevokedCertificates()) {
            var names = GeneralNames.fromExtensions(entry.getExtensions(), Extension.certificateIssuer);
            if (names != null) { // it applies to the following entries too
                entryIssuer = new X500Principal(
                        names.getNames()[0].getName().toASN1Primitive().getEncoded());
            }
            serials.computeIfAbsent(entryIssuer, _ -> new HashMap<>())
                    .put(
                            entry.getUserCertificate().getValue(),
                            entry.getRevocationDate().getDate().toInstant());
        }
        var der = list.getEncoded();
        isSigner = CacheBuilder.newBuilder()
                .maximumSize(MAX_REMEMBERED_KEYS)
                .build(CacheLoader.from((PublicKey key) -> verifies(der, key)));
    }

    private static boolean verifies(byte[] der, PublicKey key) {
        try {
            var verifier = new JcaContentVerifierProviderBuilder()
                    .setProvider(SIGNATURES)
                    .build(key);
            return new X509CRLHolder(der).isSignatureValid(verifier);
        } catch (IOException | CertException | OperatorCreationException | RuntimeOperatorException _) {
            return false;
        }
    }

    X500Principal issuer() {
        return issuer;
    }

    Instant issued() {
        return issued;
    }

    /// Returns the date of its entry with this issuer and serial number, or null if it has none.
    @Nullable
    Instant revoked(X500Principal certificateIssuer, BigInteger serial) {
        return serials.getOrDefault(certificateIssuer, Map.of()).get(serial);
    }

    boolean isSignedBy(X509Certificate ca) {
        return isSigner.getUnchecked(ca.getPublicKey());
    }
}
