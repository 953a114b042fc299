package dev.cetera.lab.interop.mixed;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3electionpb.LeaderRequest;
import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Value;
import dev.cetera.client.WatchOption;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Cetera's proxies, as processes, between etcd's own clients and Go members.
@Tag("interop")
class ProxiesInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private record Proxy(Process process, String endpoint) implements AutoCloseable {
        @Override
        public void close() {
            process.destroyForcibly().onExit().join();
        }
    }

    private Proxy start(String command, String readyLine, String... flags) throws IOException {
        return start(Program.underTest(), command, readyLine, flags);
    }

    private Proxy start(Program program, String command, String readyLine, String... flags) throws IOException {
        var log = scope.directory().resolve(command + ".log");
        var commandLine = new ArrayList<>(program.command());
        String address;
        try (var port = LoopbackPorts.reserve()) {
            address = "127.0.0.1:" + port.getLocalPort();
        }
        commandLine.addAll(List.of(command, "start", "--listen-addr=" + address));
        commandLine.addAll(List.of(flags));
        var builder = new ProcessBuilder(commandLine).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().putAll(program.environment());
        var proxy = scope.closing(new Proxy(builder.start(), "http://" + address));
        await(readyLine, Cluster.WAIT_TIMEOUT, () -> Files.readString(log).contains(readyLine));
        return proxy;
    }

    private Proxy grpcProxy(Member member, String flag) throws IOException {
        return start(
                "grpc-proxy",
                "started gRPC proxy",
                "--endpoints=" + member.endpoint(),
                "--advertise-client-url=",
                flag);
    }

    private Member member(String name) throws IOException {
        return scope.closing(Member.create(scope.directory(), name));
    }

    @Test
    void theNewestGoClientPassesItsChecksThroughTheGatewayAndTheGrpcProxy() throws Exception {
        var member = member("go").start(Program.etcd("3.7"));
        var proxy = grpcProxy(member, "--namespace=ns/");
        var gateway =
                start("gateway", "tcpproxy: ready to proxy client requests to", "--endpoints=" + proxy.endpoint());
        var client = ReferencePrograms.path("go-client", "go-client").toString();

        assertThat(Tools.run(List.of(client, gateway.endpoint()))).endsWith("ok maintenance\n");
        assertThat(Tools.etcdctl(member, "get", "--prefix", "--keys-only", "")
                        .lines()
                        .filter(key -> !key.isEmpty()))
                .isNotEmpty()
                .allMatch(key -> key.startsWith("ns/"));

        for (var running : List.of(gateway, proxy)) {
            running.process().destroy();
            assertThat(running.process().waitFor()).isEqualTo(143);
        }
    }

    @Test
    void rangeStreamsBeyondTheGrpcProxysMemoryWaitAndDelayNoOtherCall() throws Exception {
        var member = member("cetera").start(Program.underTest(), "--unsafe-no-fsync");
        var proxy = start(
                Program.underTest().withHeap("128m"),
                "grpc-proxy",
                "started gRPC proxy",
                "--endpoints=" + member.endpoint());
        var client = scope.closing(Client.connect(proxy.endpoint()));
        int keyCount = 60;
        for (int i = 0; i < keyCount; i++) {
            client.kv().put("data/" + i, "v".repeat(100_000));
        }
        var kv = KVGrpc.newBlockingStub(channelWithSmallWindow(proxy)).withDeadlineAfter(2, TimeUnit.MINUTES);
        var request = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("data/"))
                .setRangeEnd(ByteString.copyFromUtf8("data0"))
                .build();
        var count = request.toBuilder().setCountOnly(true).build();
        assertThat(kv.range(count).getCount()).isEqualTo(keyCount); // connects, so that the streams start in order

        var abandoned = scope.closing(Context.current().withCancellation());
        var unread = abandoned.call(
                () -> Stream.generate(() -> kv.rangeStream(request)).limit(60).toList());
        var waiting = Stream.generate(() -> kv.rangeStream(request)).limit(40).toList();
        assertThat(unread.getFirst().hasNext()).isTrue();

        assertThat(kv.range(count).getCount()).isEqualTo(keyCount);
        var announcements = new AtomicInteger();
        client.election().campaign(Key.of("e"), 0, Value.of("leader"));
        for (int i = 0; i < 100; i++) {
            scope.closing(client.election().observe(Key.of("e"), _ -> announcements.incrementAndGet()));
        }
        await("all observers are served", Cluster.WAIT_TIMEOUT, () -> announcements.get() == 100);
        try (var snapshot = client.maintenance().snapshot()) {
            snapshot.saveTo(scope.directory().resolve("snapshot.db"));
        }

        abandoned.close();
        for (var stream : waiting) {
            int received = 0;
            while (stream.hasNext()) {
                received += stream.next().getRangeResponse().getKvsCount();
            }
            assertThat(received).isEqualTo(keyCount);
        }
    }

    @Test
    void unreadObserversDoNotEndTheGrpcProxyOrAnObserverThatReads() throws Exception {
        var member = member("cetera").start(Program.underTest(), "--unsafe-no-fsync");
        var proxy = start(
                Program.underTest().withHeap("128m"),
                "grpc-proxy",
                "started gRPC proxy",
                "--endpoints=" + member.endpoint());
        var election = scope.closing(Client.connect(member.endpoint())).election();
        var leader = election.campaign(Key.of("e"), 0, Value.of("first")).leader();
        var request =
                LeaderRequest.newBuilder().setName(ByteString.copyFromUtf8("e")).build();
        var reading = ElectionGrpc.newBlockingStub(channelWithSmallWindow(proxy))
                .withDeadlineAfter(2, TimeUnit.MINUTES)
                .observe(request);
        assertThat(reading.next().getKv().getVersion()).isEqualTo(1);
        var stub = ElectionGrpc.newBlockingStub(channelWithSmallWindow(proxy));
        for (int i = 0; i < 100; i++) {
            assertThat(stub.observe(request).hasNext()).isTrue();
        }

        for (int version = 2; version < 100; version++) {
            election.proclaim(leader, Value.of("v".repeat(50_000)));
            assertThat(reading.next().getKv().getVersion()).isEqualTo(version);
        }

        assertThat(scope.closing(Client.connect(proxy.endpoint()))
                        .election()
                        .leader(Key.of("e"))
                        .leader()
                        .version())
                .isEqualTo(99);
    }

    private ManagedChannel channelWithSmallWindow(Proxy proxy) {
        var channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1", URI.create(proxy.endpoint()).getPort())
                .usePlaintext()
                .flowControlWindow(64 << 10)
                .build();
        scope.closing(channel::shutdownNow);
        return channel;
    }

    @Test
    void grpcProxySharedWatchSurvivesAnEtcd33Restart() throws Exception {
        var member = member("go").start(Program.etcd("3.3"));
        var proxy = grpcProxy(member, "--endpoints-auto-sync-interval=100ms");
        try (var client = Client.connect(proxy.endpoint());
                var first = client.watch().open(KeyRange.prefix("k"), WatchOption.DEFAULTS);
                var second = client.watch().open(KeyRange.prefix("k"), WatchOption.DEFAULTS)) {
            await(
                    "one watcher",
                    Cluster.WAIT_TIMEOUT,
                    () -> member.get("/metrics").body().contains("mvcc_watcher_total 1\n"));
            for (var value : List.of("before", "after")) {
                Tools.etcdctl(member, "put", "k", value);
                for (var watch : List.of(first, second)) {
                    assertThat(watch.poll(Cluster.WAIT_TIMEOUT).orElseThrow().events())
                            .extracting(event -> event.kv().value().string())
                            .containsExactly(value);
                }
                if (value.equals("before")) {
                    member.kill();
                    member.start(member.program());
                }
            }
        }
    }

    private static String etcdctlV2(Member member, String... arguments) throws Exception {
        var etcdctl = ReferencePrograms.path("etcd-3.3", "etcdctl").toString();
        var commandLine = new ArrayList<>(
                List.of("env", "ETCDCTL_API=2", etcdctl, "--no-sync", "--endpoints=" + member.endpoint()));
        commandLine.addAll(List.of(arguments));
        return Tools.run(commandLine).strip();
    }

    @Test
    void fullDiscoveryFallsBackToAV2ProxyWithAGoCompatibleDataDir() throws Exception {
        var service = member("service").start(Program.etcd("3.3"));
        etcdctlV2(service, "set", "/token/_config/size", "1");
        var discovery = "--discovery=" + service.endpoint() + "/v2/keys/token";
        var initialMember = member("founder");
        var lateMember = member("late");
        initialMember.omitInitialCluster();
        lateMember.omitInitialCluster();
        initialMember.start(Program.etcd("3.3"), discovery);

        lateMember.start(Program.underTest(), discovery);
        assertThat(lateMember.logFrom(0))
                .contains("discovery cluster full, falling back to proxy", "httpproxy: endpoints found");
        etcdctlV2(lateMember, "set", "/k", "v");
        assertThat(etcdctlV2(initialMember, "get", "/k")).isEqualTo("v");
        assertThat(etcdctlV2(lateMember, "watch", "--after-index=1", "/k")).isEqualTo("v");

        service.kill();
        for (var program : List.of(Program.etcd("3.3"), Program.underTest())) {
            lateMember.terminate();
            lateMember.start(program, discovery);
            assertThat(etcdctlV2(lateMember, "get", "/k")).isEqualTo("v");
        }
    }
}
