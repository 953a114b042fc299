package dev.cetera.tls;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// One certificate revocation list. It does not keep the JDK's parsed form, which is several times as large.
/// Thread-safe.
final class Crl {
    private static final int MAX_REMEMBERED_KEYS = 64;

    private final X500Principal issuer;
    private final Instant issued;

    /// When each certificate was revoked, by its issuer and serial number. Only an indirect list has other issuers
    /// than its own.
    private final Map<X500Principal, Map<BigInteger, Instant>> serials = new HashMap<>();

    private final LoadingCache<PublicKey, Boolean> isSigner;

    /// Reads the next list of a stream in DER.
    Crl(InputStream in) throws GeneralSecurityException {
        var list = parse(in);
        issuer = list.getIssuerX500Principal();
        issued = list.getThisUpdate().toInstant();
        var entries = list.getRevokedCertificates();
        if (entries != null) {
            for (var entry : entries) {
                serials.computeIfAbsent(
                                Objects.requireNonNullElse(entry.getCertificateIssuer(), issuer), _ -> new HashMap<>())
                        .put(entry.getSerialNumber(), entry.getRevocationDate().toInstant());
            }
        }
        var der = list.getEncoded();
        isSigner = CacheBuilder.newBuilder()
                .maximumSize(MAX_REMEMBERED_KEYS)
                .build(CacheLoader.from((PublicKey key) -> verifies(der, key)));
    }

    private static X509CRL parse(InputStream in) throws GeneralSecurityException {
        return (X509CRL) CertificateFactory.getInstance("X.509").generateCRL(in);
    }

    private static boolean verifies(byte[] der, PublicKey key) {
        try {
            parse(new ByteArrayInputStream(der)).verify(key);
            return true;
        } catch (GeneralSecurityException _) {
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
