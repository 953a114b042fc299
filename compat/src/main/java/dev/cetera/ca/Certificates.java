package dev.cetera.ca;

import dev.cetera.golang.GoStrconv;
import dev.cetera.x509.Pem;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;
import org.jspecify.annotations.Nullable;

/// Builds X.509 certificates with ECDSA keys on P-256. Stateless.
final class Certificates {
    /// Each certificate is valid this long before it was issued, for hosts whose clocks are behind.
    private static final Duration CLOCK_SKEW = Duration.ofHours(1);

    private static final String SIGNATURE_ALGORITHM = "SHA256withECDSA";
    private static final int SERIAL_BITS = 127;
    private static final Pattern HOST_NAME = Pattern.compile("(\\*\\.)?[\\w-]{1,63}(\\.[\\w-]{1,63}){0,126}");
    private static final SecureRandom RANDOM = new SecureRandom();

    private Certificates() {}

    /// Creates a self-signed CA. Its path length allows the cross-certificate of its successor.
    static Identity createRootCa(String commonName, Instant now, Instant notAfter) {
        var keys = newKeys();
        var name = subject(null, commonName);
        var builder = builder(name, name, keys.getPublic(), now, notAfter);
        return new Identity(keys.getPrivate(), List.of(signCa(builder, keys.getPublic(), 1, keys)));
    }

    /// Certifies the name and key of a new CA with an old one.
    static X509Certificate crossSign(Identity issuer, X509Certificate ca, Instant now) {
        var notAfter = ca.getNotAfter().toInstant();
        var builder = builder(subject(issuer.certificate()), subject(ca), ca.getPublicKey(), now, notAfter);
        return signCa(builder, ca.getPublicKey(), 0, keys(issuer));
    }

    /// Issues a certificate for a new key.
    ///
    /// @param hosts the hosts that it may serve; if there are none, it is valid only for a TLS client
    /// @throws IllegalArgumentException if a host is neither a DNS name nor an IP address
    static Identity issueLeaf(Identity issuer, X500Name subject, List<String> hosts, Instant now, Instant notAfter) {
        var keys = newKeys();
        var builder = builder(subject(issuer.certificate()), subject, keys.getPublic(), now, notAfter);
        var purposes = hosts.isEmpty()
                ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
                : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        try {
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                    .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
            if (!hosts.isEmpty()) {
                var names = hosts.stream()
                        .map(Certificates::toGeneralName)
                        .distinct()
                        .toArray(GeneralName[]::new);
                builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
            }
        } catch (IOException e) {
            throw cannotBuild(e);
        }
        var chain = new ArrayList<>(issuer.chain());
        chain.set(0, sign(builder, keys.getPublic(), keys(issuer)));
        return new Identity(keys.getPrivate(), chain);
    }

    /// Returns a subject with the attributes that are not null.
    static X500Name subject(@Nullable String unit, @Nullable String commonName) {
        var name = new X500NameBuilder().addRDN(BCStyle.O, new DERUTF8String("Cetera"));
        if (unit != null) {
            name.addRDN(BCStyle.OU, new DERUTF8String(unit));
        }
        if (commonName != null) {
            name.addRDN(BCStyle.CN, new DERUTF8String(commonName));
        }
        return name.build();
    }

    /// Returns whether the key belongs to the certificate.
    static boolean isKeyPair(Identity identity) throws GeneralSecurityException {
        var signature = Signature.getInstance(SIGNATURE_ALGORITHM);
        signature.initSign(identity.key());
        var signatureBytes = signature.sign();
        signature.initVerify(identity.certificate().getPublicKey());
        return signature.verify(signatureBytes);
    }

    static String pem(List<X509Certificate> certificates) {
        var text = new StringBuilder();
        try {
            for (var certificate : certificates) {
                text.append(new Pem(Pem.CERTIFICATE, certificate.getEncoded()).text());
            }
        } catch (CertificateException e) {
            throw cannotBuild(e);
        }
        return text.toString();
    }

    static String pem(PrivateKey key) {
        return new Pem(Pem.PRIVATE_KEY, key.getEncoded()).text();
    }

    private static GeneralName toGeneralName(String host) {
        var address = host.replaceFirst("%.*", ""); // without an IPv6 zone
        if (IPAddress.isValid(address)) {
            return new GeneralName(GeneralName.iPAddress, address);
        }
        var name = host.replaceFirst("\\.$", "");
        if (!HOST_NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(GoStrconv.quote(host) + " is neither a host name nor an IP address");
        }
        return new GeneralName(GeneralName.dNSName, name);
    }

    private static X500Name subject(X509Certificate certificate) {
        return X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    }

    private static KeyPair keys(Identity identity) {
        return new KeyPair(identity.certificate().getPublicKey(), identity.key());
    }

    private static KeyPair newKeys() {
        try {
            var generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw cannotBuild(e);
        }
    }

    private static X509v3CertificateBuilder builder(
            X500Name issuer, X500Name subject, PublicKey key, Instant now, Instant notAfter) {
        var serial = new BigInteger(SERIAL_BITS, RANDOM).add(BigInteger.ONE);
        return new JcaX509v3CertificateBuilder(
                issuer, serial, Date.from(now.minus(CLOCK_SKEW)), Date.from(notAfter), subject, key);
    }

    private static X509Certificate signCa(
            X509v3CertificateBuilder builder, PublicKey key, int pathLength, KeyPair issuer) {
        try {
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(pathLength))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
        } catch (IOException e) {
            throw cannotBuild(e);
        }
        return sign(builder, key, issuer);
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PublicKey key, KeyPair issuer) {
        try {
            var identifiers = new JcaX509ExtensionUtils();
            var holder = builder.addExtension(
                            Extension.subjectKeyIdentifier, false, identifiers.createSubjectKeyIdentifier(key))
                    .addExtension(
                            Extension.authorityKeyIdentifier,
                            false,
                            identifiers.createAuthorityKeyIdentifier(issuer.getPublic()))
                    .build(new JcaContentSignerBuilder(SIGNATURE_ALGORITHM).build(issuer.getPrivate()));
            return new Pem(Pem.CERTIFICATE, holder.getEncoded()).certificate();
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw cannotBuild(e);
        }
    }

    /// Every JDK has the algorithms, so a failure is a bug.
    private static IllegalStateException cannotBuild(Exception cause) {
        return new IllegalStateException("cannot build a certificate", cause);
    }
}
