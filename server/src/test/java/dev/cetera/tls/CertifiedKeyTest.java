package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.x509.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests certificates and keys in all formats that Go accepts.
@WithEachCryptoProvider
class CertifiedKeyTest {
    @TempDir
    Path directory;

    @Test
    void aKeyInPkcs8IsRead() throws TlsException {
        var signed = new TestCa(directory, "ca").sign("one", CertificateSpec.of("one"));

        var certifiedKey =
                CertifiedKey.read(signed.certificate().toString(), signed.key().toString());

        assertThat(certifiedKey.key()).isEqualTo(signed.keys().getPrivate());
        assertThat(certifiedKey.chain()).containsExactly(signed.x509());
    }

    @Test
    void anEcKeyInSec1IsRead() throws Exception {
        var signed = new TestCa(directory, "ca").sign("one", CertificateSpec.of("one"));
        var sec1 = new org.bouncycastle.asn1.sec.ECPrivateKey(
                256, ((ECPrivateKey) signed.keys().getPrivate()).getS(), SECObjectIdentifiers.secp256r1);
        TestCa.write(signed.key(), "EC PRIVATE KEY", sec1.getEncoded());

        var certifiedKey =
                CertifiedKey.read(signed.certificate().toString(), signed.key().toString());

        assertThat(((ECPrivateKey) certifiedKey.key()).getS())
                .isEqualTo(((ECPrivateKey) signed.keys().getPrivate()).getS());
    }

    @Test
    void ecParametersBlockBeforeTheKeyIsSkipped() throws Exception {
        var signed = new TestCa(directory, "ca").sign("one", CertificateSpec.of("one"));
        var key = Files.readString(signed.key());
        Files.writeString(
                signed.key(), "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n" + key);

        assertThat(CertifiedKey.read(
                                signed.certificate().toString(), signed.key().toString())
                        .key())
                .isEqualTo(signed.keys().getPrivate());
    }

    @Test
    void damagedBlocksAreSkippedAndLooseLayoutsAreAccepted() {
        var text = """
                -----BEGIN A-----
                AQID
                -----BEGIN A-----
                !!!!
                -----END A-----
                  -----BEGIN B-----
                  AQID
                  -----END B-----
                -----BEGIN C----- AQ ID -----END C-----""";

        var blocks = Pem.blocks(text.getBytes(StandardCharsets.US_ASCII));

        assertThat(blocks).extracting(Pem::type).containsExactly("B", "C");
        assertThat(blocks).allSatisfy(block -> assertThat(block.der()).containsExactly(1, 2, 3));
    }

    @Test
    void anRsaKeyInPkcs1IsRead() throws Exception {
        var generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        var pair = generator.generateKeyPair();
        var certificate = directory.resolve("rsa.pem");
        var key = directory.resolve("rsa.key");
        TestCa.write(certificate, "CERTIFICATE", selfSigned(pair).getEncoded());
        var pkcs1 = PrivateKeyInfo.getInstance(pair.getPrivate().getEncoded())
                .parsePrivateKey()
                .toASN1Primitive()
                .getEncoded();
        TestCa.write(key, "RSA PRIVATE KEY", pkcs1);

        assertThat(CertifiedKey.read(certificate.toString(), key.toString()).key())
                .isEqualTo(pair.getPrivate());
    }

    private static X509Certificate selfSigned(KeyPair pair) throws GeneralSecurityException, OperatorCreationException {
        var name = new X500Name("CN=rsa");
        var builder = new JcaX509v3CertificateBuilder(
                name,
                java.math.BigInteger.TEN,
                Date.from(Instant.EPOCH),
                Date.from(Instant.EPOCH.plus(Duration.ofDays(30_000))),
                name,
                pair.getPublic());
        return new JcaX509CertificateConverter()
                .getCertificate(builder.build(new JcaContentSignerBuilder("SHA256withRSA").build(pair.getPrivate())));
    }

    @Test
    void aChainIsReadInItsOrder() throws IOException {
        var ca = new TestCa(directory, "ca");
        var signed = ca.sign("one", CertificateSpec.of("one"));
        Files.writeString(signed.certificate(), Files.readString(ca.file()), java.nio.file.StandardOpenOption.APPEND);

        assertThat(CertifiedKey.read(
                                signed.certificate().toString(), signed.key().toString())
                        .chain())
                .hasSize(2)
                .first()
                .isEqualTo(signed.x509());
    }

    @Test
    void aKeyOfAnotherCertificateIsRefused() {
        var ca = new TestCa(directory, "ca");
        var first = ca.sign("one", CertificateSpec.of("one"));
        var second = ca.sign("two", CertificateSpec.of("two"));

        assertThatThrownBy(() -> CertifiedKey.read(
                        first.certificate().toString(), second.key().toString()))
                .isInstanceOf(TlsException.class)
                .hasMessageStartingWith("tls: private key does not match public key");
    }

    @Test
    void missingOrMalformedFilesFailWithGoErrorTexts() throws IOException {
        var signed = new TestCa(directory, "ca").sign("one", CertificateSpec.of("one"));
        var certificate = signed.certificate().toString();
        var garbage = directory.resolve("garbage");
        Files.writeString(garbage, "no PEM");

        assertThatThrownBy(() -> CertifiedKey.read(certificate, ""))
                .hasMessage("KeyFile and CertFile must both be present[key: , cert: " + certificate + "]");
        assertThatThrownBy(() -> CertifiedKey.read(certificate, "/no/such"))
                .hasMessage("open /no/such: no such file or directory");
        assertThatThrownBy(() -> CertifiedKey.read(certificate, garbage.toString()))
                .hasMessageStartingWith("tls: failed to find any PEM data in key input");
        assertThatThrownBy(
                        () -> CertifiedKey.read(garbage.toString(), signed.key().toString()))
                .hasMessageStartingWith("tls: failed to find any PEM data in certificate input");
        TestCa.write(garbage, "PRIVATE KEY", new byte[] {1, 2, 3});
        assertThatThrownBy(() -> CertifiedKey.read(certificate, garbage.toString()))
                .hasMessageStartingWith("tls: failed to parse private key");
    }
}
