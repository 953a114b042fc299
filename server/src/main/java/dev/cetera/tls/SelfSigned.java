package dev.cetera.tls;

import dev.cetera.config.Config;
import dev.cetera.endpoint.Hosts;
import dev.cetera.x509.Pem;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// Generates a member's self-signed certificate, on the curve P-521. The files are `cert.pem` and
/// `key.pem` in the directory that etcd uses, and existing files there are reused.
public final class SelfSigned {
    private static final Duration YEAR = Duration.ofDays(365);
    /// X.509 dates end with the year 9999.
    private static final int MAX_YEARS = 7000;

    private static final int KEY_BITS = 521;
    private static final int SERIAL_BITS = 128;

    private SelfSigned() {}

    /// Returns TLS settings with only a self-signed certificate, which is generated unless it already exists.
    ///
    /// @param hosts the host names or IP addresses that the certificate covers
    /// @param years the validity of a new certificate in years, as an unsigned number
    public static Config.Tls loadOrGenerate(Path directory, List<String> hosts, long years) throws TlsException {
        if (years == 0) {
            throw new TlsException("selfSignedCertValidity is invalid,it should be greater than 0");
        }
        var validity = YEAR.multipliedBy(years < 0 ? MAX_YEARS : Math.min(years, MAX_YEARS));
        var certificate = directory.resolve("cert.pem");
        var key = directory.resolve("key.pem");
        if (!Files.exists(certificate) || !Files.exists(key)) {
            try {
                generate(directory, certificate, key, hosts, validity);
            } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
                throw new TlsException("failed to generate a certificate in " + directory + " (" + e + ")", e);
            }
        }
        return new Config.Tls(certificate.toString(), key.toString(), "", "", "", false, true);
    }

    private static void generate(Path directory, Path certificate, Path key, List<String> hosts, Duration validity)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        createPrivateDirectories(directory);
        var generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp521r1"));
        var pair = generator.generateKeyPair();
        write(key, "EC PRIVATE KEY", encodeSec1(pair));
        write(certificate, "CERTIFICATE", createCertificate(pair, hosts, validity));
    }

    private static void createPrivateDirectories(Path directory) throws IOException {
        if (hasPosixModes(directory)) {
            Files.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } else {
            Files.createDirectories(directory);
        }
    }

    /// The path's file store is not consulted, because a chroot has none that the JDK could find.
    private static boolean hasPosixModes(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    private static byte[] createCertificate(KeyPair pair, List<String> hosts, Duration validity)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        var names = new ArrayList<GeneralName>();
        for (var host : hosts) {
            names.add(new GeneralName(
                    Hosts.parseAddress(host) != null ? GeneralName.iPAddress : GeneralName.dNSName, host));
        }
        var now = Instant.now();
        var subject = new X500Name("O=etcd");
        var builder = new JcaX509v3CertificateBuilder(
                        subject,
                        new BigInteger(SERIAL_BITS, new SecureRandom()),
                        Date.from(now),
                        Date.from(now.plus(validity)),
                        subject,
                        pair.getPublic())
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                .addExtension(
                        Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature | KeyUsage.keyEncipherment))
                .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
        if (!names.isEmpty()) {
            builder.addExtension(
                    Extension.subjectAlternativeName, false, new GeneralNames(names.toArray(GeneralName[]::new)));
        }
        var signer = new JcaContentSignerBuilder("SHA512withECDSA").build(pair.getPrivate());
        return new JcaX509CertificateConverter()
                .getCertificate(builder.build(signer))
                .getEncoded();
    }

    /// Encodes the private key in SEC 1 format, which Go reads and writes.
    private static byte[] encodeSec1(KeyPair pair) throws IOException {
        var point = SubjectPublicKeyInfo.getInstance(pair.getPublic().getEncoded())
                .getPublicKeyData()
                .getBytes();
        return new org.bouncycastle.asn1.sec.ECPrivateKey(
                        KEY_BITS,
                        ((ECPrivateKey) pair.getPrivate()).getS(),
                        new DERBitString(point),
                        SECObjectIdentifiers.secp521r1)
                .getEncoded();
    }

    private static void write(Path file, String type, byte[] der) throws IOException {
        var temporary = file.resolveSibling(file.getFileName() + ".tmp");
        Files.deleteIfExists(temporary);
        if (hasPosixModes(file)) {
            Files.createFile(
                    temporary, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        }
        Files.writeString(temporary, new Pem(type, der).text(), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        Files.move(temporary, file, java.nio.file.StandardCopyOption.REPLACE_EXISTING);
    }
}
