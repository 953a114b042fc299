package dev.cetera.tls;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import dev.cetera.x509.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPairGenerator;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.DistributionPointName;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.IssuingDistributionPoint;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A CRL file is used whole or not at all.
class CrlFileTest {
    private static final TestNode ONE = TestNode.root("one", 1);
    private static final TestNode TWO = TestNode.root("two", 1);
    private static final Pem FIRST = ONE.crl();
    private static final Pem SECOND = TWO.crl(TWO.leaf("bob", 2));

    @TempDir
    Path directory;

    private String write(byte[] content) throws IOException {
        var next = Files.write(directory.resolve("next"), content);
        return Files.move(next, directory.resolve("crl"), StandardCopyOption.REPLACE_EXISTING)
                .toString();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static List<String> issuers(CrlFile file) throws TlsException {
        return file.lists().lists().stream()
                .map(list -> list.issuer().getName())
                .toList();
    }

    @Test
    void everyListIsRead() throws IOException {
        var pem = FIRST.text() + SECOND.text();
        var der = Bytes.concat(FIRST.der(), SECOND.der());
        var certificate = Files.readString(TestNode.write(directory.resolve("ca"), List.of(ONE)));
        var forms = List.of(
                bytes(pem),
                bytes(pem.strip().replace("\n", "\r\n")),
                ("\uFEFF" + pem).getBytes(UTF_16LE),
                bytes("0: as `openssl crl -text` prints it\n-----\n" + pem + "-----\n"),
                bytes(certificate + pem),
                bytes(FIRST.text() + SECOND.text().replace("X509 CRL", "CRL")),
                bytes(new Pem("X509 CRL", der).text()),
                der,
                Bytes.concat(der, bytes("\r\n")));
        for (var form : forms) {
            assertThat(issuers(CrlFile.open(write(form)))).containsExactly("CN=one", "CN=two");
        }
    }

    /// Each list also has a URI that the JDK's parser refuses.
    @ParameterizedTest
    @CsvSource({
        "RSA, SHA256withRSA",
        "RSA, SHA1withRSA",
        "RSA, SHA256withRSAandMGF1",
        "EC, SHA384withECDSA",
        "Ed25519, Ed25519"
    })
    void aListOfAnyUsualSignatureIsAttributedToItsCa(String keyType, String signature) throws Exception {
        var keys = KeyPairGenerator.getInstance(keyType).generateKeyPair();
        var ca = new TestCa(directory, "root").sign("ca", TestCa.CertificateSpec.of("ca"), keys);
        var uri = new GeneralName(GeneralName.uniformResourceIdentifier, "ldap:///CN=My CA,CN=Public Key Services");
        var point = new IssuingDistributionPoint(new DistributionPointName(new GeneralNames(uri)), false, false);
        var der = new X509v2CRLBuilder(new X500Name("CN=ca"), Date.from(Instant.EPOCH))
                .addExtension(Extension.issuingDistributionPoint, true, point)
                .build(new JcaContentSignerBuilder(signature)
                        .setProvider(new BouncyCastleProvider())
                        .build(keys.getPrivate()))
                .getEncoded();

        var list = CrlFile.open(write(der)).lists().lists().getFirst();

        assertThat(list.isSignedBy(ca.x509())).isTrue();
        assertThat(list.isSignedBy(ONE.x509())).isFalse();
    }

    @Test
    void aRetiredBlockIsSkipped() throws IOException {
        for (var retired : List.of("#" + SECOND.text(), SECOND.text().replaceAll("(?m)^", "# "))) {
            assertThat(issuers(CrlFile.open(write(bytes(FIRST.text() + retired)))))
                    .containsExactly("CN=one");
            assertThat(issuers(CrlFile.open(write(bytes(retired + FIRST.text())))))
                    .containsExactly("CN=one");
        }
    }

    @Test
    void aDamagedListFailsTheStartAndIsNamed() throws IOException {
        var lines = SECOND.text().lines().toList();
        long line = FIRST.text().lines().count() + 1;
        var places = Map.of(
                bytes(FIRST.text() + SECOND.text().replace(lines.getLast(), "")),
                "the PEM block in line " + line + " ",
                bytes(FIRST.text() + SECOND.text().replace(lines.getFirst(), "")),
                "the PEM block in line " + (line + lines.size() - 1) + " ",
                bytes(FIRST.text() + SECOND.text().replace(lines.get(2), "")),
                "at byte 0 of PEM block 2",
                bytes(FIRST.text() + new Pem("X509 CRL", new byte[0]).text()),
                "at byte 0 of PEM block 2",
                Bytes.concat(bytes(FIRST.text()), SECOND.der()),
                "convert each list to PEM",
                Bytes.concat(FIRST.der(), bytes(SECOND.text())),
                "at byte " + FIRST.der().length + ": no list in DER");
        for (var damage : places.entrySet()) {
            var path = write(damage.getKey());
            assertThatThrownBy(() -> CrlFile.open(path)).hasMessageContainingAll(path, damage.getValue());
        }
    }

    @Test
    void aRunningMemberKeepsItsListsWhereverTheSecondIsCut() throws IOException {
        for (var parts : List.of(
                List.of(FIRST.der(), SECOND.der()),
                List.of(bytes(FIRST.text()), bytes(SECOND.text().strip())))) {
            var whole = Bytes.concat(parts.getFirst(), parts.getLast());
            var file = CrlFile.open(write(whole));
            for (int length = parts.getFirst().length + 1; length < whole.length; length++) {
                var path = write(Arrays.copyOf(whole, length));

                assertThat(issuers(file)).as("cut at %d", length).containsExactly("CN=one", "CN=two");
                assertThatThrownBy(() -> CrlFile.open(path)).hasMessageContaining("malformed");
            }
            write(parts.getFirst());
            assertThat(issuers(file)).containsExactly("CN=one");
        }
    }

    @Test
    void aFileWithoutAListAllowsTheStartButAdmitsNoOneUntilItHasOne() throws IOException {
        var file = CrlFile.open(directory.resolve("crl").toString());
        assertThatThrownBy(file::lists).hasMessageContaining("no such file");
        for (var text : List.of("", "<html>Not found</html>\n", "#" + FIRST.text())) {
            var _ = CrlFile.open(write(bytes(text)));
            assertThatThrownBy(file::lists).hasMessageContaining("no certificate revocation list");
        }

        write(FIRST.der());

        assertThat(issuers(file)).containsExactly("CN=one");
    }
}
