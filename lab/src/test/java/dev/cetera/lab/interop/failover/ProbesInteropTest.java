package dev.cetera.lab.interop.failover;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.cluster.SyncDelay;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import dev.cetera.testkit.TestScope;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Every probe in every state of the table in docs/monitoring.md. Cetera and etcd 3.7 must give the same results.
@Tag("interop")
class ProbesInteropTest {
    private static final String WAL = "member/wal/0000000000000000-0000000000000000.wal";
    private static final String BACKEND = "member/snap/db";
    private static final String ETCDCTL = "endpoint health";
    private static final String GRPC = "gRPC health";
    private static final List<String> READINESS = List.of("/readyz", "/health", ETCDCTL);
    private static final List<String> HTTP_LIVENESS = List.of("/livez", "/health?serializable=true");
    private static final List<String> ALL_BUT_GRPC =
            Stream.concat(READINESS.stream(), HTTP_LIVENESS.stream()).toList();

    /// A probe that is expected to fail gets the shorter timeout, which saves time.
    private static final Duration FAILURE_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration SUCCESS_TIMEOUT = Duration.ofSeconds(20);

    /// The states of the probed member, with the probes that fail in them.
    private enum State {
        HEALTHY(List.of()),
        ALL_DISKS_SLOW(List.of()),
        OWN_DISK_SLOW(List.of()),
        WAL_HUNG(READINESS),
        BACKEND_HUNG(ALL_BUT_GRPC),
        CUT_OFF(READINESS),
        NO_QUORUM(READINESS),
        LEADER_OF_A_HUNG_QUORUM(READINESS),
        LEADER_BESIDE_A_HUNG_BACKEND(List.of()),
        NOSPACE_ALARM(List.of("/health", "/health?serializable=true", ETCDCTL));

        @SuppressWarnings("ImmutableEnumChecker") // the lists are unmodifiable
        final List<String> failing;

        State(List<String> failing) {
            this.failing = failing;
        }
    }

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void eachProbeGivesTheResultOfEtcdInEachState() throws Exception {
        var runs = new ArrayList<Callable<Boolean>>();
        for (var program :
                List.of(Program.underTest().withFlags("--initial-cluster-release=3.7"), Program.etcd("3.7"))) {
            var network = scope.closing(new Network());
            var directory = Files.createDirectory(scope.directory().resolve(program.name()));
            var cluster = scope.closing(Cluster.withProxies(network, directory, 3, List.of()));
            cluster.start(List.of(program, program, program)).registerIds(network);
            runs.add(() -> {
                for (var state : State.values()) {
                    check(cluster, network, state);
                }
                return true;
            });
        }
        try (var threads = Executors.newCachedThreadPool()) {
            for (var run : threads.invokeAll(runs)) {
                run.get();
            }
        }
    }

    private static void check(Cluster cluster, Network network, State state) throws Exception {
        cluster.members().forEach(member -> member.awaitHealthy(Cluster.WAIT_TIMEOUT));
        var leader = cluster.leader();
        var follower = cluster.membersExcept(leader).getFirst();
        var other = cluster.membersExcept(leader).getLast();
        var delays = new ArrayList<SyncDelay>();
        try {
            switch (state) {
                case HEALTHY -> {}
                case ALL_DISKS_SLOW -> {
                    for (var member : cluster.members()) {
                        delays.add(SyncDelay.start(cluster, member, Duration.ofMillis(400)));
                    }
                }
                case OWN_DISK_SLOW -> delays.add(SyncDelay.start(cluster, follower, Duration.ofSeconds(2), WAL));
                case WAL_HUNG, LEADER_OF_A_HUNG_QUORUM ->
                    delays.add(SyncDelay.start(cluster, follower, SyncDelay.HANG, WAL));
                case BACKEND_HUNG, LEADER_BESIDE_A_HUNG_BACKEND ->
                    delays.add(SyncDelay.start(cluster, follower, SyncDelay.HANG, BACKEND));
                case CUT_OFF, NO_QUORUM -> isolate(cluster, network, follower);
                case NOSPACE_ALARM ->
                    cluster.connection(leader)
                            .maintenance(SUCCESS_TIMEOUT)
                            .alarm(AlarmRequest.newBuilder()
                                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                                    .setAlarm(AlarmType.NOSPACE)
                                    .setMemberID(cluster.idOf(leader, leader))
                                    .build());
            }
            if (!delays.isEmpty()) {
                var put = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("key"))
                        .build();
                cluster.eventually(
                        "a put succeeds",
                        () -> cluster.connection(leader)
                                .kv(SUCCESS_TIMEOUT)
                                .put(put)
                                .hasHeader());
            }
            boolean isBesideHungBackend = state == State.LEADER_BESIDE_A_HUNG_BACKEND;
            boolean losesOther =
                    isBesideHungBackend || state == State.NO_QUORUM || state == State.LEADER_OF_A_HUNG_QUORUM;
            if (losesOther) {
                isolate(cluster, network, other);
            }
            if (isBesideHungBackend) {
                cluster.eventually(
                        "the backend counts as hung", () -> !passes(follower, "/readyz", Duration.ofSeconds(9)));
            }
            var probed = losesOther ? leader : follower;
            var description = probed.program().name() + " in state " + state;
            if (!state.failing.isEmpty()) {
                cluster.eventually(
                        description + " notices the fault", () -> !passes(probed, "/health", FAILURE_TIMEOUT));
            }
            assertThat(failingProbes(probed, state)).as(description).containsExactlyInAnyOrderElementsOf(state.failing);
        } finally {
            delays.forEach(SyncDelay::close);
            network.heal();
        }
    }

    private static void isolate(Cluster cluster, Network network, Member member) {
        cluster.membersExcept(member)
                .forEach(peer -> network.setBetween(member.name(), peer.name(), Conditions.SILENT));
    }

    private static List<String> failingProbes(Member member, State state) {
        var results = new LinkedHashMap<String, Future<Boolean>>();
        try (var threads = Executors.newCachedThreadPool()) {
            Stream.concat(ALL_BUT_GRPC.stream(), Stream.of(GRPC)).forEach(probe -> {
                var timeout = state.failing.contains(probe) ? FAILURE_TIMEOUT : SUCCESS_TIMEOUT;
                results.put(probe, threads.submit(() -> passes(member, probe, timeout)));
            });
        }
        results.values().removeIf(Future::resultNow);
        return List.copyOf(results.keySet());
    }

    private static boolean passes(Member member, String probe, Duration timeout) throws Exception {
        if (probe.equals(ETCDCTL)) {
            var etcdctl = new ProcessBuilder(
                    ReferencePrograms.path("etcdctl-3.7", "etcdctl").toString(),
                    "--endpoints=" + member.endpoint(),
                    "--dial-timeout=20s",
                    "--command-timeout=" + timeout.toSeconds() + "s",
                    "endpoint",
                    "health");
            return etcdctl.redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .waitFor()
                    == 0;
        }
        if (probe.equals(GRPC)) {
            try (var connection = new RawConnection(member)) {
                var health = HealthGrpc.newBlockingStub(connection.channel()).withDeadlineAfter(timeout);
                return health.check(HealthCheckRequest.getDefaultInstance()).getStatus()
                        == HealthCheckResponse.ServingStatus.SERVING;
            }
        }
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var request = HttpRequest.newBuilder(URI.create(member.endpoint() + probe))
                    .timeout(timeout);
            return http.send(request.build(), HttpResponse.BodyHandlers.discarding())
                            .statusCode()
                    == 200;
        } catch (HttpTimeoutException _) {
            return false;
        }
    }
}
