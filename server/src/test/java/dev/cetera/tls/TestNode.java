package dev.cetera.tls;

import dev.cetera.x509.Pem;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/// A certificate in a hierarchy whose names and serial numbers the test chooses. A leaf is valid for 127.0.0.1.
/// Immutable.
///
/// @param parent null for a root
public record TestNode(
        X509Certificate x509, KeyPair keys, @Nullable TestNode parent) {
    public static TestNode root(String name, int serial) {
        return create(null, name, serial, true, newKeys());
    }

    public TestNode ca(String name, int serial) {
        return create(this, name, serial, true, newKeys());
    }

    public TestNode leaf(String name, int serial) {
        return create(this, name, serial, false, newKeys());
    }

    /// Issues another certificate for the name and the key of a CA.
    TestNode recertify(TestNode ca, int serial) {
        return create(this, CommonName.of(ca.x509), serial, true, ca.keys);
    }

    private static KeyPair newKeys() {
        try {
            var generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(256);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static TestNode create(@Nullable TestNode parent, String name, int serial, boolean isCa, KeyPair keys) {
        var subject = new X500Principal(name.isEmpty() ? "O=test" : "CN=" + name);
        var issuerKeys = parent == null ? keys : parent.keys;
        try {
            var identifiers = new JcaX509ExtensionUtils();
            var builder = new JcaX509v3CertificateBuilder(
                            parent == null ? subject : parent.x509.getSubjectX500Principal(),
                            BigInteger.valueOf(serial),
                            day(-10),
                            day(10),
                            subject,
                            keys.getPublic())
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(isCa))
                    .addExtension(
                            Extension.subjectKeyIdentifier,
                            false,
                            identifiers.createSubjectKeyIdentifier(keys.getPublic()))
                    .addExtension(
                            Extension.authorityKeyIdentifier,
                            false,
                            identifiers.createAuthorityKeyIdentifier(issuerKeys.getPublic()));
            if (!isCa) {
                builder.addExtension(
                        Extension.subjectAlternativeName,
                        false,
                        new GeneralNames(new GeneralName(GeneralName.iPAddress, "127.0.0.1")));
            }
            return new TestNode(
                    new JcaX509CertificateConverter().getCertificate(builder.build(signer(issuerKeys))), keys, parent);
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static ContentSigner signer(KeyPair keys) throws OperatorCreationException {
        return new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate());
    }

    private static Date day(int fromToday) {
        return Date.from(Instant.now().plus(Duration.ofDays(fromToday)));
    }

    /// Returns this certificate and its CAs, up to the root.
    List<TestNode> path() {
        var path = new ArrayList<TestNode>();
        for (var node = this; node != null; node = node.parent) {
            path.add(node);
        }
        return path;
    }

    /// Returns a current list of this CA with the serial numbers of these certificates, whoever has issued them.
    public Pem crl(TestNode... revoked) {
        return crl(List.of(revoked), -5, 5, false);
    }

    /// Returns the same CA under another name.
    TestNode renamed(String name) {
        return create(null, name, 1, true, keys);
    }

    /// @param firstDay from today; the revocations are a day older
    /// @param lastDay from today; may be over
    /// @param isIndirect whether each entry names the issuer of its certificate
    Pem crl(Collection<TestNode> revoked, int firstDay, int lastDay, boolean isIndirect) {
        try {
            var builder = new JcaX509v2CRLBuilder(x509.getSubjectX500Principal(), day(firstDay))
                    .setNextUpdate(day(lastDay))
                    .addExtension(
                            Extension.authorityKeyIdentifier,
                            false,
                            new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(keys.getPublic()));
            for (var node : revoked) {
                var issuer = new GeneralNames(new GeneralName(
                        X500Name.getInstance(node.x509.getIssuerX500Principal().getEncoded())));
                builder.addCRLEntry(
                        node.x509.getSerialNumber(),
                        day(firstDay - 1),
                        isIndirect
                                ? new Extensions(Extension.create(Extension.certificateIssuer, true, issuer))
                                : null);
            }
            return new Pem("X509 CRL", builder.build(signer(keys)).getEncoded());
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Writes the certificates to a file.
    public static Path write(Path file, Collection<TestNode> nodes) throws IOException {
        var text = new StringBuilder();
        try {
            for (var node : nodes) {
                text.append(new Pem(Pem.CERTIFICATE, node.x509.getEncoded()).text());
            }
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
        return Files.writeString(file, text);
    }

    public Path writeKey(Path file) throws IOException {
        return Files.writeString(
                file, new Pem(Pem.PRIVATE_KEY, keys.getPrivate().getEncoded()).text());
    }

    @Override
    public String toString() {
        return CommonName.of(x509) + "#" + x509.getSerialNumber() + (parent == null ? "" : "<" + parent);
    }
}
