package dev.cetera.lab.interop.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.SyncDelay;
import dev.cetera.lab.sim.host.DiskCondition;
import dev.cetera.lab.sim.readiness.EtcdHealth;
import dev.cetera.lab.sim.readiness.FaultState.Load;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What a supervisor or an HTTP client sees of members that are impaired. The cases with etcd are the control.
@Tag("interop")
class HealthInteropTest {
    /// The timeout of kubeadm's probes.
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @AfterEach
    void closeClient() {
        http.shutdownNow();
    }

    private Cluster start(String name) throws Exception {
        var program = name.equals("etcd")
                ? Program.etcd("3.7")
                : Program.underTest().withFlags("--initial-cluster-release=3.7");
        return scope.closing(Cluster.of(Files.createDirectory(scope.directory().resolve(name)), 3))
                .start(List.of(program, program, program));
    }

    @ParameterizedTest
    @Variants(eachChange = "cetera", daily = "etcd")
    void aFollowerWithLongerTimeoutsThatCannotBeDialedFailsNoProbe(String program) throws Exception {
        var cluster = start(program);
        var changed = cluster.membersExcept(cluster.leader()).getFirst();
        changed.kill();
        changed.start(
                changed.program(),
                "--listen-peer-urls=http://127.0.0.1:0",
                "--heartbeat-interval=1000",
                "--election-timeout=10000");

        var probes = new ArrayList<CompletableFuture<Boolean>>();
        for (var member : cluster.members()) {
            probes.addAll(repeat(6_000, 11_000, 110, () -> succeeds(request(member, "/readyz"))));
        }
        assertThat(probes).allMatch(CompletableFuture::join);
    }

    /// Patroni tries another member after a timeout, but takes an error response as final.
    @ParameterizedTest
    @Tag("release")
    @CsvSource({"cetera", "etcd"})
    void aRequestWaitsAtAMemberThatCannotFinishItsStart(String program) throws Exception {
        var cluster = start(program);
        for (var member : cluster.members()) {
            member.kill();
        }
        var alone = cluster.member(0);
        alone.launch(alone.program());
        cluster.eventually("the port is open", () -> {
            try (var socket = new Socket(InetAddress.getLoopbackAddress(), alone.advertisedClientPort())) {
                return socket.isConnected();
            }
        });
        assertThatThrownBy(() -> http.send(ofHealthKey(alone, "range").build(), BodyHandlers.discarding()))
                .isInstanceOf(HttpTimeoutException.class);
    }

    /// The leader's disk is the last to be slow.
    @ParameterizedTest
    @Tag("release")
    @CsvSource({
        "SYNC_400_MS, 2, STEADY",
        "SYNC_1200_MS, 2, SPARSE",
        "SYNC_1200_MS, 3, SPARSE",
        "SYNC_2500_MS, 1, SPARSE",
        "SYNC_2500_MS, 1, STEADY",
        "SYNC_6_S, 1, SPARSE",
        "SYNC_6_S, 3, STEADY"
    })
    void slowDisksFailHealthOnlyWhereTheyDoWithEtcd(DiskCondition disk, int slowMembers, Load load) throws Exception {
        // Here etcd passes in some runs and fails in others, so it is no control, and Cetera must pass.
        boolean isMarginal = disk == DiskCondition.SYNC_2500_MS && load == Load.SPARSE;
        for (var program : isMarginal ? List.of("cetera") : List.of("etcd", "cetera")) {
            var cluster = start(program);
            var leader = cluster.leader();
            var members = new ArrayList<>(cluster.membersExcept(leader));
            members.add(leader);
            var delays = new ArrayList<SyncDelay>();
            try {
                for (var member : members.subList(0, slowMembers)) {
                    delays.add(SyncDelay.start(cluster, member, Duration.ofNanos(disk.syncNanos)));
                }
                var puts = repeat(
                        0, 45_000, load == Load.STEADY ? 200 : 5_000, () -> succeeds(ofHealthKey(leader, "put")));
                var probes = new ArrayList<List<CompletableFuture<Boolean>>>();
                var reads = new ArrayList<List<CompletableFuture<Boolean>>>();
                for (var member : members) {
                    probes.add(repeat(20_000, 36_000, 2_000, () -> succeeds(request(member, "/health"))));
                    reads.add(repeat(20_000, 36_000, 2_000, () -> succeeds(ofHealthKey(member, "range"))));
                }
                boolean isAccepted = EtcdHealth.acceptsWal(disk, load);
                assertThat(eachMostlySucceeds(probes))
                        .as("/health of " + program)
                        .isEqualTo(isAccepted);
                if (isAccepted) {
                    assertThat(eachMostlySucceeds(reads))
                            .as("the key health at " + program)
                            .isTrue();
                }
                puts.forEach(CompletableFuture::join);
            } finally {
                delays.forEach(SyncDelay::close);
                cluster.close();
            }
        }
    }

    private static boolean eachMostlySucceeds(List<List<CompletableFuture<Boolean>>> callsByMember) {
        return callsByMember.stream()
                .allMatch(calls ->
                        2 * calls.stream().filter(CompletableFuture::join).count() > calls.size());
    }

    /// Schedules calls at a fixed rate, in milliseconds from now.
    private static List<CompletableFuture<Boolean>> repeat(
            long from, long until, long interval, Supplier<CompletableFuture<Boolean>> call) {
        return LongStream.iterate(from, at -> at < until, at -> at + interval)
                .mapToObj(at -> CompletableFuture.runAsync(
                                () -> {}, CompletableFuture.delayedExecutor(at, TimeUnit.MILLISECONDS))
                        .thenCompose(_ -> call.get()))
                .toList();
    }

    private static HttpRequest.Builder request(Member member, String path) {
        return HttpRequest.newBuilder(URI.create(member.endpoint() + path)).timeout(TIMEOUT);
    }

    /// Returns a call for the key `health`, which `etcdctl endpoint health` reads.
    private static HttpRequest.Builder ofHealthKey(Member member, String method) {
        return request(member, "/v3/kv/" + method).POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"aGVhbHRo\"}"));
    }

    private CompletableFuture<Boolean> succeeds(HttpRequest.Builder request) {
        return http.sendAsync(request.build(), BodyHandlers.discarding())
                .handle((response, _) -> response != null && response.statusCode() == 200);
    }
}
