package dev.cetera.tls;

import dev.cetera.config.Config;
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
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/// Signs certificates and writes them to a directory.
public final class TestCa {
    private static final Duration DAY = Duration.ofDays(1);

    private final KeyPair keys = generateKeyPair();
    private final X500Name name;
    private final Path directory;
    private X509Certificate certificate;
    private int serial = 99;

    /// A certificate and its key in files.
    public record SignedCertificate(Path certificate, Path key, X509Certificate x509, KeyPair keys) {
        /// Returns TLS settings that present this certificate, trust a CA and require client certificates.
        public Config.Tls tlsConfig(Path trust) {
            return new Config.Tls(certificate.toString(), key.toString(), "", trust.toString(), "", true, false);
        }

        /// Returns the same settings with a CRL.
        public Config.Tls tlsConfig(Path trust, Path revoked) {
            return new Config.Tls(
                    certificate.toString(), key.toString(), "", trust.toString(), revoked.toString(), true, false);
        }
    }

    /// The contents of a certificate to issue.
    ///
    /// @param names    `IP:127.0.0.1` or `DNS:localhost`
    /// @param lifetime from yesterday on; may be over
    /// @param purposes for servers, clients or both
    /// @param usage    of the key; null leaves it open
    public record CertificateSpec(
            String commonName,
            List<String> names,
            Duration lifetime,
            List<KeyPurposeId> purposes,
            @Nullable KeyUsage usage) {
        public static CertificateSpec of(String commonName, String... names) {
            var purposes = List.of(KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth);
            return new CertificateSpec(commonName, List.of(names), Duration.ofDays(30), purposes, null);
        }

        public CertificateSpec expired() {
            return new CertificateSpec(commonName, names, Duration.ofHours(1), purposes, usage);
        }

        public CertificateSpec lasting(Duration sinceYesterday) {
            return new CertificateSpec(commonName, names, sinceYesterday, purposes, usage);
        }

        public CertificateSpec serverAuthOnly() {
            return new CertificateSpec(commonName, names, lifetime, List.of(KeyPurposeId.id_kp_serverAuth), usage);
        }

        /// Returns a copy whose key usage excludes signatures.
        public CertificateSpec enciphermentOnly() {
            var encipherment = new KeyUsage(KeyUsage.keyEncipherment | KeyUsage.dataEncipherment);
            return new CertificateSpec(commonName, names, lifetime, purposes, encipherment);
        }
    }

    public TestCa(Path directory, String commonName) {
        this(directory, new X500Name("CN=" + commonName));
    }

    /// Returns a CA with the name of another one, and a key of its own.
    static TestCa named(Path directory, X500Principal name) {
        return new TestCa(directory, X500Name.getInstance(name.getEncoded()));
    }

    private TestCa(Path directory, X500Name name) {
        this.directory = directory;
        this.name = name;
        certificate = selfSign(DAY.multipliedBy(30));
    }

    /// Replaces the CA's certificate by one with the same key and subject and a new serial number.
    ///
    /// @param lifetime from yesterday on; may be over
    public void renew(Duration lifetime, Extension... extensions) {
        certificate = selfSign(lifetime, extensions);
    }

    private X509Certificate selfSign(Duration lifetime, Extension... extensions) {
        try {
            var builder = new JcaX509v3CertificateBuilder(
                            name, BigInteger.valueOf(serial++), yesterday(), notAfter(lifetime), name, keys.getPublic())
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
            for (var extension : extensions) {
                builder.addExtension(extension);
            }
            var signed = sign(builder);
            write(file(), "CERTIFICATE", signed.getEncoded());
            return signed;
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static KeyPair generateKeyPair() {
        try {
            var generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(256);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Date yesterday() {
        return Date.from(Instant.now().minus(DAY));
    }

    private static Date notAfter(Duration lifetime) {
        return Date.from(Instant.now().minus(DAY).plus(lifetime));
    }

    private X509Certificate sign(org.bouncycastle.cert.X509v3CertificateBuilder builder)
            throws GeneralSecurityException, OperatorCreationException {
        return new JcaX509CertificateConverter()
                .getCertificate(builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate())));
    }

    /// Returns the CA's certificate.
    public X509Certificate certificate() {
        return certificate;
    }

    /// Returns the CA's certificate file.
    public Path file() {
        return directory.resolve(name.toString().replace("CN=", "") + ".pem");
    }

    /// Issues a certificate, and writes it and its key to files with this base name.
    public SignedCertificate sign(String file, CertificateSpec spec, Extension... extensions) {
        return sign(file, spec, generateKeyPair(), extensions);
    }

    /// As [#sign(String, CertificateSpec, Extension...)], for a given key.
    public SignedCertificate sign(String file, CertificateSpec spec, KeyPair pair, Extension... extensions) {
        try {
            var names = new ArrayList<GeneralName>();
            for (var san : spec.names()) {
                names.add(new GeneralName(
                        san.startsWith("IP:") ? GeneralName.iPAddress : GeneralName.dNSName,
                        san.substring(san.indexOf(':') + 1)));
            }
            var purposes = spec.purposes().toArray(KeyPurposeId[]::new);
            var builder = new JcaX509v3CertificateBuilder(
                            name,
                            BigInteger.valueOf(serial++),
                            yesterday(),
                            notAfter(spec.lifetime()),
                            new X500Name(spec.commonName().isEmpty() ? "O=test" : "CN=" + spec.commonName()),
                            pair.getPublic())
                    .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
            if (!names.isEmpty()) {
                builder.addExtension(
                        Extension.subjectAlternativeName, false, new GeneralNames(names.toArray(GeneralName[]::new)));
            }
            var usage = spec.usage();
            if (usage != null) {
                builder.addExtension(Extension.keyUsage, false, usage);
            }
            for (var extension : extensions) {
                builder.addExtension(extension);
            }
            var signed = new SignedCertificate(
                    directory.resolve(file + ".pem"), directory.resolve(file + ".key"), sign(builder), pair);
            write(signed.certificate(), "CERTIFICATE", signed.x509().getEncoded());
            write(signed.key(), "PRIVATE KEY", pair.getPrivate().getEncoded());
            return signed;
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Writes a CRL that revokes exactly these certificates.
    public Path revoke(SignedCertificate... revoked) {
        try {
            var builder = new JcaX509v2CRLBuilder(certificate.getSubjectX500Principal(), yesterday());
            for (var revokedCertificate : revoked) {
                builder.addCRLEntry(revokedCertificate.x509().getSerialNumber(), yesterday(), CRLReason.keyCompromise);
            }
            var crl = builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate()));
            var file = directory.resolve("revoked.pem");
            write(file, "X509 CRL", crl.getEncoded());
            return file;
        } catch (IOException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Replaces a file by a rename, as certificate rotation tools do.
    static void write(Path file, String type, byte[] der) throws IOException {
        replace(file, new Pem(type, der).text());
    }

    public static void replace(Path file, String text) throws IOException {
        var temporary = Files.writeString(file.resolveSibling(file.getFileName() + ".next"), text);
        Files.move(temporary, file, java.nio.file.StandardCopyOption.REPLACE_EXISTING);
    }
}
