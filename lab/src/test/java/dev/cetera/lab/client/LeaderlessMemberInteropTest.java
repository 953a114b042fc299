package dev.cetera.lab.client;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.ConnectionException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.WatchOption;
import dev.cetera.client.Watching;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.config.CommandLine;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import dev.cetera.net.EventLoops;
import dev.cetera.proxy.grpc.GrpcProxy;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The client, its recipes, `ceteractl` and the gRPC proxy leave a member that is cut off from its peers, with
/// authentication on.
@Tag("interop")
class LeaderlessMemberInteropTest {
    private static final Duration TIMEOUT = Cluster.WAIT_TIMEOUT;
    private static final String PREFIX = "watched/by/every/member/";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Network network = new Network();
    private final List<Throwable> proxyFailures = new CopyOnWriteArrayList<>();

    static Stream<String> programs() {
        return "full".equals(System.getProperty("cetera.matrix"))
                ? Stream.of("cetera", "etcd-3.3", "etcd-3.4", "etcd-3.5", "etcd-3.6", "etcd-3.7")
                : Stream.of("cetera", "etcd-3.7");
    }

    @ParameterizedTest
    @MethodSource("programs")
    void callsAndStreamsFailOverFromALeaderlessMember(String name) throws Exception {
        var program = Program.underTest(name);
        var cluster = scope.closing(Cluster.withProxies(scope.closing(network), scope.directory(), 3, List.of()));
        cluster.start(List.of(program, program, program)).registerIds(network);
        var leader = cluster.leader();
        var victim = cluster.membersExcept(leader).getFirst();
        long victimId = cluster.status(victim).getHeader().getMemberId();
        var endpoints = Stream.concat(Stream.of(victim), cluster.membersExcept(victim).stream())
                .map(Member::endpoint)
                .toList();
        enableAuth(leader);
        var majority = connect(endpoints.subList(1, 3));
        var proxied = connect(List.of(startProxy(endpoints)));

        // The streams open on the victim, because the client has no other endpoint yet.
        var client = connect(endpoints.subList(0, 1));
        var watchedKvs = new CopyOnWriteArrayList<KeyValue>();
        watch(client, PREFIX, watchedKvs).created().join();
        var proxyWatchedKvs = watchThroughProxy(proxied, victimId);
        var session = scope.closing(Session.open(client, Duration.ofSeconds(15)));
        var holder = scope.closing(Session.open(majority, TIMEOUT));
        var held = new Mutex(holder, "lock").lock();
        var locked = CompletableFuture.runAsync(
                () -> new Mutex(session, "lock").lock().close(), Thread::startVirtualThread);
        await(
                "a waiter",
                TIMEOUT,
                () -> majority.kv().get(KeyRange.prefix("lock")).count() == 2);
        majority.kv().put(PREFIX + "before", "");
        await("the first event", TIMEOUT, () -> watchedKvs.size() == 1 && proxyWatchedKvs.size() == 1);

        var balanced = connect(endpoints);
        await("all are connected", TIMEOUT, () -> balanced.connectedEndpoints().equals(endpoints));
        endpoints.forEach(_ -> balanced.kv().get("k")); // any login happens before the partition

        isolate(cluster, victim);
        // Reads and writes go to each member, before the victim has noticed the partition. A retry also advances the
        // round-robin, so one write per member could miss the victim.
        var reads = endpoints.stream().map(_ -> balanced.kv().async().get("k")).toList();
        var writes = IntStream.range(0, 4 * endpoints.size())
                .mapToObj(key -> balanced.kv().async().put("in doubt " + key, ""))
                .toList();
        client.endpoints(endpoints);
        majority.kv().put(PREFIX + "during", "");
        held.close();

        await("the second event", TIMEOUT, () -> watchedKvs.size() == 2 && proxyWatchedKvs.size() == 2);
        assertThat(reads).allMatch(read -> read.join().header().memberId() != victimId);
        assertThatThrownBy(() -> writes.forEach(CompletableFuture::join))
                .cause()
                .isInstanceOfSatisfying(
                        ConnectionException.class, e -> assertThat(e.fate()).isEqualTo(EtcdException.Fate.UNKNOWN));
        assertThat(locked).succeedsWithin(TIMEOUT);
        var callers = List.of(client, proxied, connect(endpoints));
        for (int i = 0; i < 9; i++) {
            var kv = callers.get(i % 3).kv();
            assertThat(kv.put(PREFIX + i, "").header().memberId()).isNotEqualTo(victimId);
            assertThat(kv.get(PREFIX + i).header().memberId()).isNotEqualTo(victimId);
        }
        assertThat(client.lease().keepAliveOnce(session.leaseId()).header().memberId())
                .isNotEqualTo(victimId);
        assertThat(putWithCeteractl(endpoints)).isEqualTo("OK\n");

        // No member has a leader.
        isolate(cluster, leader);
        await(
                "no leader",
                TIMEOUT,
                () -> cluster.members().stream().allMatch(LeaderlessMemberInteropTest::hasNoLeader));
        for (var caller : callers) {
            var response = caller.kv().get(KeyRange.of(PREFIX + "before"), GetOption.DEFAULTS.withSerializable());
            assertThat(response.count()).isEqualTo(1);
        }

        network.heal();
        for (var caller : callers) {
            await(
                    "the member is used again",
                    TIMEOUT,
                    () -> caller.kv().get("k").header().memberId() == victimId);
        }
        await("all events", TIMEOUT, () -> {
            var stored = majority.kv().get(KeyRange.prefix(PREFIX)).kvs();
            assertThat(stored).allMatch(kv -> kv.version() == 1, "written once");
            return Stream.of(watchedKvs, proxyWatchedKvs)
                    .allMatch(events -> events.size() == stored.size() && events.containsAll(stored));
        });
        assertThat(watchedKvs.stream().map(KeyValue::modRevision)).isSorted();
        assertThat(proxyWatchedKvs).isEqualTo(watchedKvs);
        assertThat(session.isAlive()).isTrue();
        assertThat(proxyFailures).isEmpty();
    }

    private static String putWithCeteractl(List<String> endpoints) throws IOException {
        var builder = new ProcessBuilder(
                        Program.repository().resolve("bin/ceteractl").toString(),
                        "--endpoints=" + String.join(",", endpoints),
                        "--user=root:secret",
                        "--dial-timeout=1m",
                        "--command-timeout=1m",
                        "put",
                        "k",
                        "v")
                .redirectErrorStream(true);
        builder.environment().put("CETERA_BUILD", "never");
        try (var output = builder.start().getInputStream()) {
            return new String(output.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static boolean hasNoLeader(Member member) {
        try {
            return member.get("/metrics").body().contains("\netcd_server_has_leader 0");
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private void isolate(Cluster cluster, Member member) {
        cluster.membersExcept(member)
                .forEach(other -> network.setBetween(member.name(), other.name(), Conditions.SILENT));
    }

    private static void enableAuth(Member member) {
        try (var client = Client.connect(member.endpoint())) {
            var auth = client.auth().within(TIMEOUT);
            auth.addUser("root", "secret");
            auth.addRole("root");
            auth.grantRole("root", "root");
            auth.enable();
        }
    }

    private Client connect(List<String> endpoints) {
        return scope.closing(Client.builder()
                .endpoints(endpoints)
                .login("root", "secret")
                .dialTimeout(TIMEOUT)
                .timeout(TIMEOUT)
                .connect());
    }

    private String startProxy(List<String> endpoints) throws IOException {
        var command = (CommandLine.Outcome.Proxy) CommandLine.read(List.of("grpc-proxy", "start"), Map.of());
        var proxy = scope.closing(new GrpcProxy(
                scope.closing(EventLoops.forProxy()),
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                endpoints,
                command.settings(),
                proxyFailures::add));
        return "127.0.0.1:" + proxy.address().getPort();
    }

    private static Watching watch(Client client, String prefix, List<KeyValue> watchedKvs) {
        return client.watch()
                .listen(
                        KeyRange.prefix(prefix),
                        WatchOption.DEFAULTS,
                        batch -> batch.events().forEach(event -> watchedKvs.add(event.kv())));
    }

    /// Opens watches, with different ranges so that they share nothing, until the proxy places one on the member.
    private static List<KeyValue> watchThroughProxy(Client proxied, long memberId) {
        for (int length = PREFIX.length(); length > 0; length--) {
            var watchedKvs = new CopyOnWriteArrayList<KeyValue>();
            var watch = watch(proxied, PREFIX.substring(0, length), watchedKvs);
            if (watch.created().join().memberId() == memberId) {
                return watchedKvs;
            }
            watch.close();
        }
        throw new AssertionError("the proxy never chose the member");
    }
}
