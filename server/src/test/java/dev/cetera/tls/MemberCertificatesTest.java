package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.ca.ClusterCa;
import dev.cetera.ca.ClusterCaFile;
import dev.cetera.ca.Port;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@WithEachCryptoProvider
class MemberCertificatesTest {
    private static final Duration LIFETIME = Duration.ofHours(24);

    private Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);

    @Test
    void aCertificateIsRenewedAfterHalfOfItsLifetimeAndAfterAJumpOfTheClock(@TempDir Path directory) throws Exception {
        var file = directory.resolve("cluster.pem");
        ClusterCaFile.create(file, ClusterCa.generate(now, ClusterCa.DEFAULT_VALIDITY));
        var certificates =
                new MemberCertificates(file, directory.resolve("dropped"), "s1", List.of("s1"), LIFETIME, () -> now);
        var first = current(certificates);

        now = now.plus(LIFETIME.dividedBy(2)).minusSeconds(1);
        assertThat(current(certificates)).isEqualTo(first);
        for (var jump : List.of(Duration.ofSeconds(1), Duration.ofDays(400), Duration.ofDays(-300))) {
            now = now.plus(jump);
            assertThat(current(certificates).getNotAfter().toInstant()).isEqualTo(now.plus(LIFETIME));
        }
    }

    @Test
    void staleFileBringsBackNoDroppedCaEvenAtARestart(@TempDir Path directory) throws Exception {
        var file = directory.resolve("cluster.pem");
        Callable<MemberCertificates> start =
                () -> new MemberCertificates(file, directory.resolve("dropped"), "s1", List.of(), LIFETIME, () -> now);
        var old = ClusterCa.generate(now, ClusterCa.DEFAULT_VALIDITY);
        var rotating = old.rotate(now, ClusterCa.DEFAULT_VALIDITY);
        ClusterCaFile.create(file, old);
        var certificates = start.call();
        // A wrong file and an abandoned rotation can be undone.
        for (var ca :
                List.of(ClusterCa.generate(now, LIFETIME), old, rotating, old, rotating, rotating.dropRetiring())) {
            ClusterCaFile.replace(file, ca);
            assertThat(certificates.ca().trusted(Port.CLIENT)).isEqualTo(ca.trusted(Port.CLIENT));
        }
        for (var stale : List.of(rotating, old)) {
            ClusterCaFile.replace(file, stale);
            assertThat(certificates.ca().trusted(Port.CLIENT)).doesNotContainAnyElementsOf(old.trusted(Port.CLIENT));
            assertThat(certificates.reloadError()).contains("dropped CA " + old.activeId());
            assertThatThrownBy(start::call).hasMessageContaining("is outdated");
        }
    }

    /// Each letter is a file: the old one, the middle one, the new one, or that of the following rotation. Those in
    /// upper case are stale.
    @ParameterizedTest
    @ValueSource(strings = {"onM", "nM", "onMO", "mnO", "ofM", "mfO", "onomnM"})
    void staleFileIsRefusedAfterSkippedSteps(String steps, @TempDir Path directory) throws Exception {
        var old = ClusterCa.generate(now, LIFETIME);
        var middle = old.rotate(now, LIFETIME);
        var cas = List.of(
                old, middle, middle.dropRetiring(), middle.dropRetiring().rotate(now, LIFETIME));
        var file = directory.resolve("cluster.pem");
        Callable<MemberCertificates> restart = () ->
                new MemberCertificates(file, directory.resolve("restarted"), "s1", List.of(), LIFETIME, () -> now);
        ClusterCaFile.create(file, cas.get("omnf".indexOf(steps.charAt(0))));
        var running = new MemberCertificates(file, directory.resolve("running"), "s1", List.of(), LIFETIME, () -> now);
        for (int step : steps.chars().toArray()) {
            var previous = running.ca();
            var ca = cas.get("omnf".indexOf(Character.toLowerCase(step)));
            ClusterCaFile.replace(file, ca);
            if (Character.isUpperCase(step)) {
                assertThat(running.ca()).isSameAs(previous);
                assertThat(running.reloadError()).contains("dropped CA " + old.activeId());
                assertThatThrownBy(restart::call).hasMessageContaining("is outdated");
            } else {
                assertThat(running.ca().trusted(Port.PEER)).isEqualTo(ca.trusted(Port.PEER));
                assertThat(restart.call().ca().trusted(Port.PEER)).isEqualTo(ca.trusted(Port.PEER));
            }
        }
    }

    @Test
    void newMemberRemembersItsFirstFile(@TempDir Path directory) throws Exception {
        var file = directory.resolve("cluster.pem");
        Callable<MemberCertificates> start = () ->
                new MemberCertificates(file, directory.resolve("member/dropped"), "s1", List.of(), LIFETIME, () -> now);
        var middle = ClusterCa.generate(now, LIFETIME).rotate(now, LIFETIME);
        ClusterCaFile.create(file, middle.dropRetiring());
        var certificates = start.call();
        Files.createDirectory(directory.resolve("member"));
        certificates.storeHistory();

        ClusterCaFile.replace(file, middle);
        assertThatThrownBy(start::call).hasMessageContaining("is outdated");
    }

    private static X509Certificate current(MemberCertificates certificates) throws TlsException {
        byte[] data = {1};
        return certificates.sign(data).verifySignature(data).getFirst();
    }
}
