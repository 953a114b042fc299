package dev.cetera.training;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Locale;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

/// The temporary certificates of the AOT training run, one for each common key type. Each is valid for servers on
/// 127.0.0.1 and for clients, and has its own CA; one file holds both CAs. Immutable.
public enum TrainingCertificates {
    RSA(2048, "SHA256withRSA"),
    EC(256, "SHA256withECDSA");

    private static final Duration VALIDITY = Duration.ofDays(1);
    private static final byte[] KEY_ID = {1};

    private final int keyBits;
    private final String signatureAlgorithm;

    TrainingCertificates(int keyBits, String signatureAlgorithm) {
        this.keyBits = keyBits;
        this.signatureAlgorithm = signatureAlgorithm;
    }

    public static Path caFile(Path directory) {
        return directory.resolve("ca.pem");
    }

    public Path certificate(Path directory) {
        return directory.resolve(name().toLowerCase(Locale.ROOT) + ".pem");
    }

    public Path key(Path directory) {
        return directory.resolve(name().toLowerCase(Locale.ROOT) + "-key.pem");
    }

    /// Generates new keys and writes all files.
    public static void generate(Path directory)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        try (var caWriter = new PemWriter(Files.newBufferedWriter(caFile(directory)))) {
            for (var type : values()) {
                var generator = KeyPairGenerator.getInstance(type.name());
                generator.initialize(type.keyBits);
                // The CA shares the key, because RSA keys are slow to generate.
                var keys = generator.generateKeyPair();
                caWriter.writeObject(type.caCertificate(keys));
                write(type.certificate(directory), type.leafCertificate(keys));
                write(
                        type.key(directory),
                        new PemObject("PRIVATE KEY", keys.getPrivate().getEncoded()));
            }
        }
    }

    private PemObject caCertificate(KeyPair keys) throws IOException, OperatorCreationException {
        return sign(
                builder(issuer(), keys).addExtension(Extension.basicConstraints, true, new BasicConstraints(true)),
                keys);
    }

    private PemObject leafCertificate(KeyPair keys) throws IOException, OperatorCreationException {
        var purposes = new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        var names = new GeneralName[] {
            new GeneralName(GeneralName.iPAddress, "127.0.0.1"), new GeneralName(GeneralName.dNSName, "localhost")
        };
        return sign(
                builder(new X500Name("CN=training"), keys)
                        .addExtension(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(KEY_ID))
                        .addExtension(Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(KEY_ID))
                        .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                        .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
                        .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names)),
                keys);
    }

    private X500Name issuer() {
        return new X500Name("CN=" + name() + " CA");
    }

    private X509v3CertificateBuilder builder(X500Name subject, KeyPair keys) {
        var now = Instant.now();
        return new JcaX509v3CertificateBuilder(
                issuer(),
                subject.equals(issuer()) ? BigInteger.ONE : BigInteger.TWO,
                Date.from(now.minus(VALIDITY)),
                Date.from(now.plus(VALIDITY)),
                subject,
                keys.getPublic());
    }

    private PemObject sign(X509v3CertificateBuilder certificate, KeyPair keys)
            throws IOException, OperatorCreationException {
        var signer = new JcaContentSignerBuilder(signatureAlgorithm).build(keys.getPrivate());
        return new PemObject("CERTIFICATE", certificate.build(signer).getEncoded());
    }

    private static void write(Path file, PemObject content) throws IOException {
        try (var writer = new PemWriter(Files.newBufferedWriter(file))) {
            writer.writeObject(content);
        }
    }
}
