package dev.cetera.tls;

import java.math.BigInteger;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.NoSuchProviderException;
import java.security.Principal;
import java.security.PublicKey;
import java.security.SignatureException;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.Date;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Wraps a certificate and hides its key usage. The JDK rejects a certificate whose key is not for signatures. etcd
/// does not check this, and widespread recipes create keys for encipherment only. Immutable.
@SuppressWarnings("deprecation") // two of the methods that have to be there
final class AnyKeyUsage extends X509Certificate {
    private static final long serialVersionUID = 1;
    private static final int DIGITAL_SIGNATURE = 0;

    private final X509Certificate other;

    private AnyKeyUsage(X509Certificate other) {
        this.other = other;
    }

    /// The same chain, in which Java finds nothing wrong with the usage of the first key. Those above it must be
    /// for signing certificates, in Go too.
    static X509Certificate[] of(X509Certificate[] chain) {
        var usage = chain[0].getKeyUsage();
        if (usage == null || usage[DIGITAL_SIGNATURE]) {
            return chain;
        }
        var same = chain.clone();
        same[0] = new AnyKeyUsage(chain[0]);
        return same;
    }

    @Override
    public boolean @Nullable [] getKeyUsage() {
        return null;
    }

    // ---- the other's ----

    @Override
    public void checkValidity() throws CertificateExpiredException, CertificateNotYetValidException {
        other.checkValidity();
    }

    @Override
    public void checkValidity(Date date) throws CertificateExpiredException, CertificateNotYetValidException {
        other.checkValidity(date);
    }

    @Override
    public int getVersion() {
        return other.getVersion();
    }

    @Override
    public BigInteger getSerialNumber() {
        return other.getSerialNumber();
    }

    @Override
    public Principal getIssuerDN() {
        return other.getIssuerDN();
    }

    @Override
    public Principal getSubjectDN() {
        return other.getSubjectDN();
    }

    @Override
    public Date getNotBefore() {
        return other.getNotBefore();
    }

    @Override
    public Date getNotAfter() {
        return other.getNotAfter();
    }

    @Override
    public byte[] getTBSCertificate() throws CertificateEncodingException {
        return other.getTBSCertificate();
    }

    @Override
    public byte[] getSignature() {
        return other.getSignature();
    }

    @Override
    public String getSigAlgName() {
        return other.getSigAlgName();
    }

    @Override
    public String getSigAlgOID() {
        return other.getSigAlgOID();
    }

    @Override
    public byte @Nullable [] getSigAlgParams() {
        return other.getSigAlgParams();
    }

    @Override
    public boolean @Nullable [] getIssuerUniqueID() {
        return other.getIssuerUniqueID();
    }

    @Override
    public boolean @Nullable [] getSubjectUniqueID() {
        return other.getSubjectUniqueID();
    }

    @Override
    public int getBasicConstraints() {
        return other.getBasicConstraints();
    }

    @Override
    public byte[] getEncoded() throws CertificateEncodingException {
        return other.getEncoded();
    }

    @Override
    public void verify(PublicKey key)
            throws CertificateException, NoSuchAlgorithmException, InvalidKeyException, NoSuchProviderException,
                    SignatureException {
        other.verify(key);
    }

    @Override
    public void verify(PublicKey key, String provider)
            throws CertificateException, NoSuchAlgorithmException, InvalidKeyException, NoSuchProviderException,
                    SignatureException {
        other.verify(key, provider);
    }

    @Override
    public String toString() {
        return other.toString();
    }

    @Override
    public PublicKey getPublicKey() {
        return other.getPublicKey();
    }

    @Override
    public boolean hasUnsupportedCriticalExtension() {
        return other.hasUnsupportedCriticalExtension();
    }

    @Override
    public @Nullable Set<String> getCriticalExtensionOIDs() {
        return other.getCriticalExtensionOIDs();
    }

    @Override
    public @Nullable Set<String> getNonCriticalExtensionOIDs() {
        return other.getNonCriticalExtensionOIDs();
    }

    @Override
    public byte @Nullable [] getExtensionValue(String oid) {
        return other.getExtensionValue(oid);
    }
}
