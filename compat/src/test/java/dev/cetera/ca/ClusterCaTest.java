package dev.cetera.ca;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.x509.CertificateVerifier;
import dev.cetera.x509.Pem;
import dev.cetera.x509.VerificationException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterCaTest {
    private static final Duration DAY = Duration.ofDays(1);

    private final Instant now = Instant.now();
    private final ClusterCa initialCa = ClusterCa.generate(now, DAY);

    @TempDir
    Path directory;

    /// The samples were written by the first release with this format, and must never change.
    @Test
    void filesOfFormat1StayReadable() throws Exception {
        var initial = ClusterCaFile.read(sample("format-1.pem"));
        var rotating = ClusterCaFile.read(sample("format-1-rotating.pem"));

        assertThat(initial.activeId()).isEqualTo("ba126f50");
        assertThat(initial.isRotating()).isFalse();
        assertThat(rotating.activeId()).isEqualTo("f7db5cd0");
        assertThat(rotating.retiringId()).isEqualTo(initial.activeId());
        assertThat(accepts(initial, rotating) && accepts(rotating, initial)).isTrue();
    }

    @Test
    void adjacentRotationStepsTrustEachOtherButNotDroppedCas() throws Exception {
        var steps = new ArrayList<>(List.of(initialCa));
        for (int rotation = 0; rotation < 2; rotation++) {
            steps.add(writeAndRead(steps.getLast().rotate(now, DAY)));
            steps.add(writeAndRead(steps.getLast().dropRetiring()));
        }
        for (int i = 1; i < steps.size(); i++) {
            assertThat(accepts(steps.get(i), steps.get(i - 1))).as("step %d", i).isTrue();
            assertThat(accepts(steps.get(i - 1), steps.get(i))).as("step %d", i).isTrue();
        }
        assertThat(accepts(steps.get(2), steps.get(0))).isFalse();
        assertThat(accepts(steps.get(4), steps.get(1))).isFalse();
    }

    @Test
    void expiredCasCanBeRotated() throws Exception {
        var file = directory.resolve("expired.pem");
        ClusterCaFile.create(file, ClusterCa.generate(now.minus(DAY.multipliedBy(2)), DAY));

        assertThatThrownBy(() -> ClusterCaFile.readUnexpired(file, now)).hasMessageContaining("ca rotate");
        var rotated = writeAndRead(ClusterCaFile.read(file).rotate(now, DAY));
        assertThat(accepts(rotated, rotated)).isTrue();
    }

    @Test
    void aClientCertificateIsValidNeitherForAPeerNorForAServer() throws Exception {
        var chain = initialCa.issueClient("localhost", now, now.plus(DAY)).chain();
        var clients = new CertificateVerifier(initialCa.trusted(Port.CLIENT));

        clients.verifyClient(chain);
        assertThatThrownBy(() -> clients.verifyServer(chain, "localhost")).hasMessageContaining("key usage");
        assertThatThrownBy(() -> new CertificateVerifier(initialCa.trusted(Port.PEER)).verifyClient(chain))
                .hasMessageContaining("unknown authority");
    }

    @Test
    void certificatesTolerateOneHourOfClockSkew() {
        var ahead = now.plus(Duration.ofHours(1));
        var ca = ClusterCa.generate(ahead, DAY);
        var chain = ca.issueMember(Port.PEER, "s1", List.of(), ahead, ahead.plus(DAY))
                .chain();

        assertThat(isValid(ca, Port.PEER, chain)).isTrue();
    }

    @Test
    void fileTruncatedAtAnyLineIsRejected() throws Exception {
        var text = Files.readString(sample("format-1-rotating.pem")).strip();
        var file = directory.resolve("partial.pem");
        for (int length = 0; length >= 0; length = text.indexOf('\n', length + 1)) {
            Files.writeString(file, text.substring(0, length));
            assertThatThrownBy(() -> ClusterCaFile.read(file)).hasMessageContaining("not a usable cluster CA file");
        }
    }

    @Test
    void editedFileIsRejectedWithoutLeakingItsContents() throws Exception {
        var text = Files.readString(sample("format-1.pem"));
        var keys = Pem.blocks(Files.readAllBytes(sample("format-1.pem"))).stream()
                .filter(block -> block.type().equals(Pem.PRIVATE_KEY))
                .map(Pem::text)
                .toList();
        var edits = Map.of(
                text.replace("format 1", "format 2"),
                "its format is unknown to this release",
                text.replace("peer active", "other").replace("client active", "peer active"),
                "another certificate is in the place of a peer CA",
                text.replace(keys.getLast(), keys.getFirst()),
                "the key of the client CA does not match its certificate",
                text.replace(keys.getLast(), ""),
                "expected 2 PEM blocks after \"CA: client active\"",
                text + text,
                "it contains more than one cluster CA file",
                keys.getFirst(),
                "expected the output of 'ceteractl ca init'");
        for (var edit : edits.entrySet()) {
            var file = Files.writeString(directory.resolve("edited.pem"), edit.getKey());
            assertThatThrownBy(() -> ClusterCaFile.read(file))
                    .hasMessage(file + " is not a usable cluster CA file: " + edit.getValue());
        }
        var crlf = Files.writeString(directory.resolve("crlf.pem"), text.replace("\n", "\r\n"));
        assertThat(ClusterCaFile.read(crlf).isRotating()).isFalse();
    }

    @Test
    void filesArePrivateAndCreateNeverOverwrites() throws Exception {
        var file = directory.resolve("cluster.pem");
        ClusterCaFile.create(file, initialCa);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        assertThatThrownBy(() -> ClusterCaFile.create(file, ClusterCa.generate(now, DAY)))
                .isInstanceOf(FileAlreadyExistsException.class);

        var link = Files.createSymbolicLink(directory.resolve("link"), file);
        ClusterCaFile.replace(link, ClusterCaFile.read(link).rotate(now, DAY));

        assertThat(ClusterCaFile.read(file).retiringId()).isEqualTo(initialCa.activeId());
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        assertThat(directory.toFile().list()).containsExactlyInAnyOrder("cluster.pem", "link");
    }

    private static Path sample(String name) throws Exception {
        return Path.of(requireNonNull(ClusterCaTest.class.getResource(name)).toURI());
    }

    private ClusterCa writeAndRead(ClusterCa ca) throws IOException {
        var file = directory.resolve("stored.pem");
        ClusterCaFile.replace(file, ca);
        return ClusterCaFile.read(file);
    }

    private boolean accepts(ClusterCa verifier, ClusterCa issuer) {
        return Stream.of(Port.values())
                .allMatch(port -> isValid(
                        verifier,
                        port,
                        issuer.issueMember(port, "s1", List.of(), now, now.plus(DAY))
                                .chain()));
    }

    private static boolean isValid(ClusterCa ca, Port port, List<X509Certificate> chain) {
        try {
            var verifier = new CertificateVerifier(ca.trusted(port));
            verifier.verifyClient(chain);
            verifier.verifyServer(chain, "localhost");
            return true;
        } catch (VerificationException _) {
            return false;
        }
    }
}
