package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.testkit.Await;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The resolver is a fake. Its queries for names that start with `silent` hang, and so do reverse ones by default.
class PeerAddressVerifierTest {
    private static final InetAddress PEER = InetAddress.ofLiteral("192.0.2.1");
    private static final InetAddress OTHER = InetAddress.ofLiteral("192.0.2.2");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private final Map<String, InetAddress> zone = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> timeout = new CompletableFuture<>();
    private final AtomicInteger hangingQueries = new AtomicInteger();
    private volatile List<String> aliases = List.of();
    private volatile List<String> ptrRecords = List.of();

    private final NameLookups lookups = new NameLookups(
            name -> name.startsWith("silent") ? hang() : zone.containsKey(name) ? List.of(zone.get(name)) : List.of(),
            _ -> aliases,
            _ -> hang(),
            _ -> ptrRecords.isEmpty() ? hang() : ptrRecords);

    private <T> List<T> hang() {
        hangingQueries.incrementAndGet();
        timeout.join();
        return List.of();
    }

    @AfterEach
    void endHangingQueries() {
        timeout.complete(null);
    }

    private CompletableFuture<Void> check(String... hosts) {
        var names = Arrays.stream(hosts).map(host -> "DNS:" + host).toArray(String[]::new);
        var certificate = new TestCa(directory, "ca")
                .sign("peer", CertificateSpec.of("peer", names))
                .x509();
        return PeerAddressVerifier.check(certificate, PEER, () -> lookups);
    }

    @Test
    void firstMatchWaitsNeitherForTheReverseQueryNorForAnotherName() {
        zone.put("m1.test", PEER);

        assertThat(check("silent.test", "*.peers.test", "absent.test", "m1.test"))
                .succeedsWithin(TIMEOUT);
    }

    /// The order of PTR records is arbitrary.
    @Test
    void wildcardMatchesAnyReverseNameThatResolvesBack() {
        ptrRecords = List.of("a.clients.test", "silent.peers.test", "a.peers.test");
        zone.put("a.peers.test", PEER);

        assertThat(check("silent.test", "*.peers.test")).succeedsWithin(TIMEOUT);
    }

    @Test
    void wildcardMatchesAnAliasInTheHostsFile() {
        aliases = List.of("host", "a.peers.test");

        assertThat(check("*.peers.test")).succeedsWithin(TIMEOUT);
    }

    @Test
    void reverseNameThatDoesNotResolveBackIsRejected() {
        endHangingQueries();
        ptrRecords = List.of("a.clients.test", "a.peers.test", "b.peers.test");
        zone.putAll(Map.of("a.clients.test", PEER, "a.peers.test", OTHER));

        assertThatThrownBy(() -> Handshakes.await(check("*.peers.test")))
                .hasMessage("tls: \"192.0.2.1\" does not match any of DNSNames [\"*.peers.test\"]");
    }

    @Test
    void rejectionWaitsForEveryQueryAndNamesTheLastFailure() {
        zone.put("m2.test", OTHER);
        var verdict = check("absent.test", "silent.test", "m2.test");
        Await.await("the query hangs", TIMEOUT, () -> hangingQueries.get() == 1);
        assertThat(verdict).isNotDone();

        endHangingQueries();

        assertThatThrownBy(() -> Handshakes.await(verdict))
                .hasMessageEndingWith("] (lookup silent.test: no such host)");
    }

    @Test
    void noVerdictIsCached() throws TlsException {
        for (int i = 0; i < 20; i++) {
            zone.put("m1.test", PEER);
            Handshakes.await(check("m1.test"));
            zone.put("m1.test", OTHER);
            assertThatThrownBy(() -> Handshakes.await(check("m1.test"))).isInstanceOf(TlsException.class);
        }
    }

    @Test
    void connectionsShareTheQueriesThatHang() {
        zone.put("m1.test", PEER);
        for (int i = 0; i < 2 * NameLookups.MAX_FORWARD_THREADS; i++) {
            assertThat(check("silent.test", "*.peers.test", "m1.test")).succeedsWithin(TIMEOUT);
        }

        assertThat(hangingQueries).as("one forward query and two reverse ones").hasValueLessThanOrEqualTo(3);
    }

    @Test
    void namesBeyondTheThreadLimitWaitAndDoNotDelayTheHostsFile() {
        var silent = IntStream.range(0, 2 * NameLookups.MAX_FORWARD_THREADS).mapToObj(i -> "silent" + i);
        var verdict = check(silent.toArray(String[]::new));
        Await.await("all threads hang", TIMEOUT, () -> hangingQueries.get() >= NameLookups.MAX_FORWARD_THREADS);
        aliases = List.of("a.peers.test");
        assertThat(check("*.peers.test")).succeedsWithin(TIMEOUT);
        assertThat(hangingQueries).hasValueLessThanOrEqualTo(NameLookups.MAX_FORWARD_THREADS + 2);

        endHangingQueries();

        assertThat(verdict).failsWithin(TIMEOUT);
    }

    @Test
    void ptrQueryNamesReverseTheAddress() {
        assertThat(ReverseDns.ptrQueryName(new byte[] {10, 0, 0, -1})).isEqualTo("255.0.0.10.in-addr.arpa");
        assertThat(ReverseDns.ptrQueryName(InetAddress.ofLiteral("2001:db8::1").getAddress()))
                .startsWith("1.0.0.0.")
                .endsWith(".0.0.0.8.b.d.0.1.0.0.2.ip6.arpa");
    }
}
