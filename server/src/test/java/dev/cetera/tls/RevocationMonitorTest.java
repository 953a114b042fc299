package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ca.ClusterCa;
import dev.cetera.ca.ClusterCaFile;
import dev.cetera.ca.Port;
import dev.cetera.testkit.Seeds;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which connections a CRL or a cluster CA file ends. The tests poll in place of the monitor's thread.
class RevocationMonitorTest {
    private static final Duration VALIDITY = Duration.ofDays(10);

    @TempDir
    Path directory;

    private Instant now = Instant.now();
    private int startedThreads;

    private RevocationMonitor monitor(Supplier<Revocations> source) {
        return new RevocationMonitor(source, _ -> startedThreads++);
    }

    private static FakeConnection connect(
            RevocationMonitor monitor, List<X509Certificate> chain, @Nullable X509Certificate own) {
        var connection = new FakeConnection();
        var _ = monitor.add(caller(chain), own, connection);
        return connection;
    }

    private static RemoteChain caller(List<X509Certificate> chain) {
        return new RemoteChain(RemoteChain.Role.CALLER, chain, List.of(chain), List.of());
    }

    private static void passGracePeriod(RevocationMonitor monitor) {
        for (int i = 0; i <= RevocationMonitor.GRACE_POLLS; i++) {
            var _ = monitor.poll();
        }
    }

    @Test
    void aCrlEndsExactlyTheConnectionsThatAReadableVersionHasListed() {
        var ca = new TestCa(directory, "ca");
        var spec = CertificateSpec.of("client");
        var clients = IntStream.range(0, 6)
                .mapToObj(i -> ca.sign("client" + i, i % 2 == 0 ? spec : spec.expired()))
                .toList();
        Seeds.forEach(20, seed -> {
            var random = new Random(seed);
            var file = ca.revoke();
            var monitor = monitor(CrlFile.open(file.toString())::listsOrNone);
            var connections = clients.stream()
                    .map(client -> connect(monitor, List.of(client.x509()), null))
                    .toList();
            var revoked = new HashSet<SignedCertificate>();
            for (int step = 0; step < 6; step++) {
                var listed =
                        clients.stream().filter(_ -> random.nextInt(6) == 0).toList();
                var text = Files.readString(ca.revoke(listed.toArray(SignedCertificate[]::new)));
                switch (random.nextInt(4)) {
                    case 0 -> Files.delete(file);
                    case 1 -> TestCa.replace(file, text.substring(0, random.nextInt(text.length() - 2)));
                    default -> revoked.addAll(listed);
                }
                passGracePeriod(monitor);
                for (int i = 0; i < clients.size(); i++) {
                    assertThat(connections.get(i).isAborted).isEqualTo(revoked.contains(clients.get(i)));
                    assertThat(connections.get(i).replacements > 0).isEqualTo(connections.get(i).isAborted);
                }
            }
        });
    }

    @Test
    void theThreadRunsOnlyWhileThereAreConnections() {
        var monitor = monitor(CrlFile.NONE::listsOrNone);
        assertThat(startedThreads).isZero();
        var onClose = new ArrayList<Runnable>();
        for (int round = 1; round <= 2; round++) {
            onClose.add(monitor.add(caller(List.of()), null, new FakeConnection()));
            onClose.add(monitor.add(caller(List.of()), null, new FakeConnection()));
            assertThat(monitor.poll()).isTrue();
            onClose.forEach(Runnable::run);
            assertThat(monitor.poll()).isFalse();
            assertThat(startedThreads).isEqualTo(round);
        }
    }

    private MemberCertificates start(ClusterCa ca) throws IOException {
        ClusterCaFile.create(directory.resolve("cluster.pem"), ca);
        return new MemberCertificates(
                directory.resolve("cluster.pem"), directory.resolve("dropped"), "s1", List.of(), VALIDITY, () -> now);
    }

    private void install(ClusterCa ca, RevocationMonitor monitor) throws IOException {
        ClusterCaFile.replace(directory.resolve("cluster.pem"), ca);
        passGracePeriod(monitor);
    }

    private List<X509Certificate> chain(ClusterCa ca) {
        return ca.issueClient("alice", now, now.plus(Duration.ofHours(1))).chain();
    }

    @Test
    void onlyADropEndsTheConnectionsOfAClusterCa() throws IOException {
        var old = ClusterCa.generate(now, VALIDITY);
        var rotating = old.rotate(now, VALIDITY);
        var unrelated = ClusterCa.generate(now, VALIDITY);
        var monitor = monitor(start(old)::revocations);
        var oldClient = connect(monitor, chain(old), null);
        var crossSigned = connect(monitor, chain(rotating), null);
        var newClient = connect(monitor, chain(rotating.dropRetiring()), null);
        now = now.plus(Duration.ofDays(1)); // their certificates expire

        for (var ca : List.of(unrelated, old, rotating, old, rotating)) {
            install(ca, monitor);
            assertThat(List.of(oldClient, crossSigned, newClient)).allMatch(client -> client.replacements == 0);
        }
        for (var ca : List.of(rotating.dropRetiring(), unrelated)) {
            install(ca, monitor);
            assertThat(oldClient.isAborted).isTrue();
            assertThat(List.of(crossSigned, newClient)).allMatch(client -> client.replacements == 0);
        }
    }

    /// Whoever has the old key can certify a CA of their own under the new CA's name.
    @Test
    void aCertificateThatOnlyNamesTheNewCaEndsWithTheOldOne() throws IOException {
        var old = ClusterCa.generate(now, VALIDITY);
        var rotating = old.rotate(now, VALIDITY);
        var genuine = chain(rotating);
        var newName = rotating.trusted(Port.CLIENT).getFirst().getSubjectX500Principal();
        var leaf = TestCa.named(directory, newName).sign("namesake", CertificateSpec.of("alice"));
        assertThat(leaf.x509().getIssuerX500Principal()).isEqualTo(newName);
        var monitor = monitor(start(rotating)::revocations);
        var namesake = connect(monitor, List.of(leaf.x509(), genuine.getLast()), null);

        install(rotating.dropRetiring(), monitor);

        assertThat(namesake.isAborted).isTrue();
    }

    @Test
    void aDialedConnectionIsReplacedButNotEndedWhenItsOwnCaRetires() throws IOException {
        var old = ClusterCa.generate(now, VALIDITY);
        var monitor = monitor(start(old)::revocations);
        var dialed = connect(monitor, chain(old), chain(old).getFirst());
        passGracePeriod(monitor);
        assertThat(dialed.replacements).isZero();

        install(old.rotate(now, VALIDITY), monitor);
        assertThat(dialed.replacements).isEqualTo(1);
        for (int i = 0; i < RevocationMonitor.REMINDER_POLLS; i++) {
            var _ = monitor.poll();
        }

        assertThat(dialed.replacements).isEqualTo(2);
        assertThat(dialed.isAborted).isFalse();
    }
}
