package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.config.Config;
import dev.cetera.logs.LogLines;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.tls.TestCa;
import dev.cetera.version.Releases;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WarmUpTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Duration NO_LIMIT = Duration.ofHours(1);
    private static final String ANY_PORT = "http://127.0.0.1:0";

    @TempDir
    Path dir;

    @TempDir
    Path scratch;

    private final List<Cetera> members = new ArrayList<>();
    private LogLines log;

    @BeforeEach
    void captureLog() {
        log = new LogLines("");
    }

    @AfterEach
    void stop() {
        members.forEach(Cetera::discard);
        log.close();
    }

    private WarmUp.Limits limits(long calls, Duration delay) {
        return new WarmUp.Limits(scratch, calls, delay, NO_LIMIT, 0);
    }

    private WarmUp.Limits unboundedLimits() {
        return limits(Long.MAX_VALUE, NO_LIMIT);
    }

    private Cetera start(String name, WarmUp.Limits limits, String... flags) throws IOException {
        var allFlags = new ArrayList<>(List.of(
                "--name=" + name,
                "--data-dir=" + dir.resolve(name),
                "--listen-client-urls=" + ANY_PORT,
                "--advertise-client-urls=" + ANY_PORT,
                "--listen-peer-urls=" + ANY_PORT,
                "--initial-advertise-peer-urls=" + ANY_PORT,
                "--unsafe-no-fsync"));
        allFlags.addAll(List.of(flags));
        var config = Config.ofFlags(allFlags.toArray(String[]::new));
        members.add(Cetera.start(config, DiskMember::start, _ -> {}, _ -> {}, limits));
        return members.getLast();
    }

    private Cetera startServing(WarmUp.Limits limits, String... flags) throws Exception {
        var member = start("real", limits, flags);
        member.awaitServing(DEADLINE.toMillis());
        return member;
    }

    private boolean isLogged(String text) {
        return log.lines.stream().anyMatch(line -> line != null && line.contains(text));
    }

    private void awaitLine(String text) {
        Await.await(text, DEADLINE, () -> isLogged(text));
    }

    private void awaitScratchFiles() {
        Await.await("the warm-up has files", DEADLINE, () -> scratch.toFile().list().length > 0);
    }

    @Test
    void warmUpRequestsReachNoLogOrMetricOfTheMember() throws Exception {
        var audit = dir.resolve("audit.log");
        var member = startServing(limits(1, NO_LIMIT), "--warm-up", "--audit-log-path=" + audit, "--audit-log-reads");

        awaitLine("warmed up with");

        assertThat(log.lines).containsOnlyOnce("ready to serve client requests");
        assertThat(isLogged(scratch.toString())).isFalse();
        assertThat(isLogged("compact")).isFalse();
        assertThat(member.metrics().grpc.requests()).isZero();
        assertThat(member.metrics().registry().scrape()).contains("\netcd_debugging_mvcc_current_revision 1\n");
        assertThat(scratch).isEmptyDirectory();
        member.close();
        assertThat(Files.readString(audit)).isEmpty();
    }

    @Test
    void everyRequestSucceedsWithAndWithoutTlsAndReplication() throws Exception {
        var certificate = new TestCa(dir, "ca").sign("member", TestCa.CertificateSpec.of("member", "example.test"));
        var tls = certificate.tlsConfig(dir.resolve("unused"));
        for (var shape : List.of(
                new ScratchCluster.ClusterSpec(Releases.DEFAULT, false, true, null),
                new ScratchCluster.ClusterSpec(Releases.NEWEST, false, false, Config.Tls.NONE),
                new ScratchCluster.ClusterSpec(Releases.NEWEST, true, true, tls))) {
            try (var cluster = new ScratchCluster(Files.createTempDirectory(scratch, ""), shape);
                    var workload = cluster.start(() -> true)) {
                workload.cycle(() -> true);
                assertThat(workload.calls()).isGreaterThan(700);
                if (!shape.replicated()) { // an election may fail a call
                    assertThat(workload.failures()).isZero();
                }
            }
        }
    }

    @Test
    void anEmbeddedMemberDoesNotWarmUpByDefault() throws Exception {
        startServing(unboundedLimits()).close();

        assertThat(isLogged("warm")).isFalse();
    }

    @Test
    void aSingleMemberServesAtOnceAndStopsWarmingUpUnderLoad() throws Exception {
        var member = startServing(unboundedLimits(), "--warm-up");
        var channel = connect(member);
        try {
            var kv = KVGrpc.newFutureStub(channel);
            Await.await("the warm-up stops", DEADLINE, () -> {
                for (var get : IntStream.range(0, 200)
                        .mapToObj(_ -> kv.range(Requests.get("key")))
                        .toList()) {
                    get.get();
                }
                return isLogged("the member is under load");
            });
        } finally {
            channel.shutdownNow().awaitTermination(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        }
        assertThat(scratch).isEmptyDirectory();
    }

    @Test
    void warmUpPausesWhileARequestWaitsAndResumesWhenIdle() {
        var inFlight = new AtomicLong(1);
        var shape = new ScratchCluster.ClusterSpec(Releases.DEFAULT, false, true, null);
        var warmUp = new WarmUp(unboundedLimits(), shape, () -> false, () -> 0, inFlight::get);
        try {
            assertThat(warmUp.start()).isDone();
            Await.await("it waits", DEADLINE, warmUp::isPaused);
            assertThat(scratch).isEmptyDirectory();

            inFlight.set(0);
            awaitScratchFiles();
            inFlight.set(1);
            Await.await("it pauses", DEADLINE, warmUp::isPaused);
            inFlight.set(0);
            Await.await("it resumes", DEADLINE, () -> !warmUp.isPaused());
        } finally {
            warmUp.stop("the test has ended");
        }
        awaitLine("the test has ended");
    }

    @Test
    void closingTheMemberEndsTheWarmUpAndDeletesItsFiles() throws Exception {
        var member = startServing(unboundedLimits(), "--warm-up");
        awaitScratchFiles();

        member.close();

        awaitLine("the member is stopping");
        assertThat(scratch).isEmptyDirectory();
    }

    private WarmUp blockingWarmUp(WarmUp.Limits limits) {
        var shape = new ScratchCluster.ClusterSpec(Releases.DEFAULT, false, true, null);
        return new WarmUp(limits, shape, () -> true, () -> 0, () -> 0);
    }

    @Test
    void aFailureIsLoggedAndTheMemberServes() {
        var limitsWithMissingDir = new WarmUp.Limits(dir.resolve("missing"), Long.MAX_VALUE, NO_LIMIT, NO_LIMIT, 0);

        assertThat(blockingWarmUp(limitsWithMissingDir).start()).succeedsWithin(DEADLINE);

        awaitLine("the warm-up in " + limitsWithMissingDir.parent() + " failed");
    }

    @Test
    void warmUpIsSkippedWithoutEnoughFreeHeap() {
        var limits = new WarmUp.Limits(scratch, Long.MAX_VALUE, NO_LIMIT, NO_LIMIT, Long.MAX_VALUE);

        assertThat(blockingWarmUp(limits).start()).succeedsWithin(DEADLINE);

        awaitLine("stopped warming up after 0 requests");
    }

    @Test
    void warmUpBlocksClientsOnlyUpToMaxDelay() {
        var warmUp = blockingWarmUp(limits(Long.MAX_VALUE, Duration.ofMillis(1)));
        try {
            assertThat(warmUp.start()).succeedsWithin(DEADLINE);
        } finally {
            warmUp.stop("the test has ended");
        }
        awaitLine("the test has ended");
    }

    @Test
    void aRestartedFollowerWarmsUpFirstUntilItsClusterNeedsIt() throws Exception {
        var urls = freeUrls(4);
        var metricsUrl = urls.get(3);
        var cluster = "--initial-cluster=m0=" + urls.get(0) + ",m1=" + urls.get(1) + ",m2=" + urls.get(2);
        var flags = new ArrayList<List<String>>();
        for (var url : urls.subList(0, 3)) {
            flags.add(new ArrayList<>(List.of(
                    cluster, "--pre-vote", "--listen-peer-urls=" + url, "--initial-advertise-peer-urls=" + url)));
        }
        // m0 is elected soon. m1 then takes over, and its timeout keeps it the leader on a busy machine.
        flags.get(1).add("--election-timeout=50000");
        flags.get(2).addAll(List.of("--election-timeout=50000", "--listen-metrics-urls=" + metricsUrl));
        for (int i = 0; i < 3; i++) {
            start("m" + i, unboundedLimits(), flags.get(i).toArray(String[]::new));
        }
        for (var member : members) {
            member.awaitServing(DEADLINE.toMillis());
        }
        moveLeader(members.get(0), members.get(1));

        flags.get(2).add("--warm-up");
        // It serves at once if it is ready before it has connected to the other follower.
        Await.await("the follower delays its clients", DEADLINE, () -> {
            members.getLast().close();
            var restarted = start("m2", unboundedLimits(), flags.get(2).toArray(String[]::new));
            Await.await(
                    "a decision", DEADLINE, () -> restarted.serving().isDone() || isLogged("before serving clients"));
            return !restarted.serving().isDone();
        });
        assertThat(status(metricsUrl + "/readyz")).isEqualTo(503);
        assertThat(status(metricsUrl + "/health")).isEqualTo(503);
        assertThat(status(metricsUrl + "/livez")).isEqualTo(200);
        assertThat(members.getLast().serving()).isNotDone();

        members.getFirst().close();

        members.getLast().awaitServing(DEADLINE.toMillis());
        Await.await("it is ready", DEADLINE, () -> status(metricsUrl + "/readyz") == 200);
    }

    private static ManagedChannel connect(Cetera member) {
        return NettyChannelBuilder.forAddress(member.clientAddresses().getFirst())
                .usePlaintext()
                .build();
    }

    private static void moveLeader(Cetera from, Cetera to) throws InterruptedException {
        var channel = connect(from);
        try {
            var maintenance = MaintenanceGrpc.newBlockingStub(channel);
            var request = MoveLeaderRequest.newBuilder().setTargetID(to.memberId());
            Await.await("the leader has moved", DEADLINE, () -> {
                if (maintenance.status(StatusRequest.getDefaultInstance()).getLeader() == to.memberId()) {
                    return true;
                }
                var _ = maintenance.moveLeader(request.build());
                return false;
            });
        } finally {
            channel.shutdownNow().awaitTermination(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        }
    }

    private static List<String> freeUrls(int count) {
        return Stream.generate(() -> "http://127.0.0.1:" + LoopbackPorts.freePort())
                .limit(count)
                .toList();
    }

    private static int status(String url) throws IOException {
        var connection = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
        try {
            return connection.getResponseCode();
        } finally {
            connection.disconnect();
        }
    }
}
