package dev.cetera.embed;

import static dev.cetera.testkit.Await.await;
import static dev.cetera.testkit.LoopbackPorts.freePort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.config.Config;
import dev.cetera.tls.TestCa;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Embedded members with `--autopilot`, on real ports and files.
class AutopilotTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    @TempDir
    Path dir;

    private final List<Host> hosts = new ArrayList<>();

    private final class Host {
        final Path dataDir;
        final int peerPort = freePort();
        final List<String> flags = new ArrayList<>();
        CompletableFuture<Cetera> startFuture = new CompletableFuture<>();
        Thread startThread = Thread.currentThread();

        Host(String name) {
            dataDir = dir.resolve(hosts.size() + name);
            flags.addAll(List.of(
                    "--autopilot",
                    "--name=" + name,
                    "--data-dir=" + dataDir,
                    "--heartbeat-interval=50",
                    "--election-timeout=500",
                    "--listen-client-urls=http://127.0.0.1:0",
                    "--advertise-client-urls=http://127.0.0.1:0",
                    "--listen-peer-urls=" + url(),
                    "--initial-advertise-peer-urls=" + url()));
            hosts.add(this);
        }

        String url() {
            return "http://127.0.0.1:" + peerPort;
        }

        Host start(String... extraFlags) {
            flags.addAll(List.of(extraFlags));
            var result = new CompletableFuture<Cetera>();
            startFuture = result;
            startThread = Thread.ofPlatform().start(() -> {
                try {
                    result.complete(Cetera.start(Config.ofFlags(flags.toArray(String[]::new)), _ -> {}));
                } catch (IOException | RuntimeException e) {
                    result.completeExceptionally(e);
                }
            });
            return this;
        }

        <T> T call(Function<ManagedChannel, T> call) throws Exception {
            var cetera = startFuture.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            cetera.awaitServing(TIMEOUT.toMillis());
            var channel = NettyChannelBuilder.forAddress(
                            cetera.clientAddresses().getFirst())
                    .usePlaintext()
                    .build();
            try {
                return call.apply(channel);
            } finally {
                channel.shutdownNow();
            }
        }

        ClusterStatusResponse status() throws Exception {
            return call(channel ->
                    ClusterStatusGrpc.newBlockingStub(channel).get(ClusterStatusRequest.getDefaultInstance()));
        }

        void awaitHealthyVoters(int count) {
            await(count + " healthy voters", TIMEOUT, () -> {
                var status = status();
                return status.getHasQuorum()
                        && status.getMembersCount() == count
                        && status.getMembersList().stream()
                                .allMatch(member -> member.getHealth() == MemberStatus.Health.HEALTHY
                                        && member.getRole() != MemberStatus.Role.LEARNER);
            });
        }

        void put() throws Exception {
            call(channel -> KVGrpc.newBlockingStub(channel)
                    .put(PutRequest.newBuilder().setKey(KEY).build()));
        }

        long keyCount() throws Exception {
            return call(channel -> KVGrpc.newBlockingStub(channel)
                            .range(RangeRequest.newBuilder().setKey(KEY).build()))
                    .getCount();
        }

        void stop() {
            if (!startFuture.isDone()) {
                startThread.interrupt();
            }
            startFuture.thenAccept(Cetera::close).exceptionally(_ -> null).join();
        }

        void wipe() throws IOException {
            try (var files = Files.walk(dataDir)) {
                for (var path : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }

    @AfterEach
    void stopAll() {
        hosts.forEach(Host::stop);
    }

    @Test
    void aJoinRequestThatNamesNoClusterIsRefused() throws Exception {
        var host = new Host("a").start();
        host.awaitHealthyVoters(1);
        var request = JoinRequest.newBuilder().setID(7).setName("b").addPeerURLs("http://127.0.0.1:" + freePort());

        assertThat(requestJoin(host, request).getReason()).contains("needs a member ID and a cluster ID");
        long clusterId = host.call(channel -> KVGrpc.newBlockingStub(channel)
                        .range(RangeRequest.newBuilder().setKey(KEY).build()))
                .getHeader()
                .getClusterId();
        assertThat(requestJoin(host, request.setClusterID(clusterId)).getRefused())
                .isFalse();
    }

    private static JoinResponse requestJoin(Host host, JoinRequest.Builder request) throws Exception {
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var post = HttpRequest.newBuilder(URI.create(host.url() + "/members/join"))
                    .header("Content-Type", "application/protobuf")
                    .POST(HttpRequest.BodyPublishers.ofByteArray(request.build().toByteArray()));
            return JoinResponse.parseFrom(http.send(post.build(), HttpResponse.BodyHandlers.ofByteArray())
                    .body());
        }
    }

    @Test
    void aMemberThatAsksForTheV2ApiJoinsButBootstrapsOnlyWithARelease() throws Exception {
        for (var autopilot : List.of("--autopilot=true", "--autopilot=false")) {
            var refused = new Host("a").start("--enable-v2", autopilot);
            assertThat(refused.startFuture)
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining("--initial-cluster-release");
            assertThat(refused.dataDir.resolve("member/wal")).doesNotExist();
        }

        var first = new Host("a").start("--enable-v2", "--initial-cluster-release=3.5");
        first.awaitHealthyVoters(1);
        var second = new Host("b");
        second.start("--enable-v2", "--initial-cluster=a=" + first.url() + ",b=" + second.url())
                .awaitHealthyVoters(2);
    }

    @Test
    void wipedInitialMemberRejoinsUnderANewId() throws Exception {
        var a = new Host("a").start();
        a.put();
        long formerId = a.status().getObserverID();
        var b = new Host("b").start("--join=" + a.url());
        new Host("c").start("--join=" + a.url());
        b.awaitHealthyVoters(3);

        a.stop();
        a.wipe();
        a.start().awaitHealthyVoters(3);

        assertThat(a.keyCount()).isEqualTo(1);
        assertThat(a.status().getMembersList()).noneMatch(member -> member.getID() == formerId);
        assertThat(a.status().getFailureTolerance()).isEqualTo(1);
    }

    @Test
    void joinRequiresValidClientCertificate() throws Exception {
        var ca = new TestCa(dir, "ca");
        var certificate = ca.sign("member", TestCa.CertificateSpec.of("member"));
        String[] tls = {
            "--listen-client-urls=https://127.0.0.1:0",
            "--advertise-client-urls=https://127.0.0.1:0",
            "--cert-file=" + certificate.certificate(),
            "--key-file=" + certificate.key(),
            "--trusted-ca-file=" + ca.file(),
            "--client-cert-auth"
        };
        var a = new Host("a").start(tls);
        var anonymous = new Host("anonymous").start("--join=" + a.url());
        assertThatThrownBy(() -> anonymous.startFuture.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .hasMessageContaining("the client port requires a certificate");

        var b = new Host("b");
        b.flags.add("--join=" + a.url());
        b.start(tls).startFuture.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).awaitServing(TIMEOUT.toMillis());
    }

    @Test
    void aDamagedMemberIsReplacedAndARunningOneIsNot() throws Exception {
        var a = new Host("a");
        var b = new Host("b");
        var c = new Host("c");
        var initialCluster = "--initial-cluster=a=" + a.url() + ",b=" + b.url() + ",c=" + c.url();
        List.of(a, b, c).forEach(host -> host.start(initialCluster, "--initial-cluster-release=latest"));
        c.awaitHealthyVoters(3);
        c.put();

        c.stop();
        var segment = Path.of("member/wal/0000000000000000-0000000000000000.wal");
        try (var file = new RandomAccessFile(c.dataDir.resolve(segment).toFile(), "rw")) {
            file.seek(100);
            file.writeLong(-1);
        }
        c.start().awaitHealthyVoters(3);

        assertThat(c.keyCount()).isEqualTo(1);
        assertThat(c.dataDir.resolve("damaged").resolve(segment)).isNotEmptyFile();

        var duplicate = new Host("b").start("--join=" + a.url());
        assertThatThrownBy(() -> duplicate.startFuture.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining("is running at " + b.url());
    }
}
