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
import dev.cetera.testkit.Evidence;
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
    private static final Duration SOON = Cluster.PATIENCE;
    private static final String PREFIX = "watched/by/every/member/";

    @RegisterExtension
    final Evidence evidence = new Evidence();

    private final Network network = new Network();
    private final List<Throwable> proxyFailures = new CopyOnWriteArrayList<>();

    static Stream<String> programs() {
        return "full".equals(System.getProperty("cetera.matrix"))
                ? Stream.of("cetera", "etcd-3.3", "etcd-3.4", "etcd-3.5", "etcd-3.6", "etcd-3.7")
                : Stream.of("cetera", "etcd-3.7");
    }

    @ParameterizedTest
    @MethodSource("programs")
    void callsAndStreamsUseTheOtherMembers(String name) throws Exception {
        var program = Program.underTest(name);
        var cluster = evidence.closing(Cluster.behind(evidence.closing(network), evidence.directory(), 3, List.of()));
        cluster.start(List.of(program, program, program)).introduce(network);
        var leader = cluster.leader();
        var victim = cluster.others(leader).getFirst();
        long victimId = cluster.status(victim).getHeader().getMemberId();
        var all = Stream.concat(Stream.of(victim), cluster.others(victim).stream())
                .map(Member::endpoint)
                .toList();
        enableAuth(leader);
        var majority = connect(all.subList(1, 3));
        var proxied = connect(List.of(startProxy(all)));

        // The streams open on the victim, because the client has no other endpoint yet.
        var client = connect(all.subList(0, 1));
        var seen = new CopyOnWriteArrayList<KeyValue>();
        watch(client, PREFIX, seen).created().join();
        var seenByProxy = watchThroughProxy(proxied, victimId);
        var session = evidence.closing(Session.open(client, Duration.ofSeconds(15)));
        var holder = evidence.closing(Session.open(majority, SOON));
        var held = new Mutex(holder, "lock").lock();
        var locked = CompletableFuture.runAsync(
                () -> new Mutex(session, "lock").lock().close(), Thread::startVirtualThread);
        await("a waiter", SOON, () -> majority.kv().get(KeyRange.prefix("lock")).count() == 2);
        majority.kv().put(PREFIX + "before", "");
        await("the first event", SOON, () -> seen.size() == 1 && seenByProxy.size() == 1);

        var balanced = connect(all);
        await("all are connected", SOON, () -> balanced.connectedEndpoints().equals(all));
        all.forEach(_ -> balanced.kv().get("k")); // any login happens before the partition

        isolate(cluster, victim);
        // Reads and writes go to each member, before the victim has noticed the partition. A retry also advances the
        // round-robin, so one write per member could miss the victim.
        var reads = all.stream().map(_ -> balanced.kv().async().get("k")).toList();
        var writes = IntStream.range(0, 4 * all.size())
                .mapToObj(key -> balanced.kv().async().put("in doubt " + key, ""))
                .toList();
        client.endpoints(all);
        majority.kv().put(PREFIX + "during", "");
        held.close();

        await("the second event", SOON, () -> seen.size() == 2 && seenByProxy.size() == 2);
        assertThat(reads).allMatch(read -> read.join().header().memberId() != victimId);
        assertThatThrownBy(() -> writes.forEach(CompletableFuture::join))
                .cause()
                .isInstanceOfSatisfying(
                        ConnectionException.class, e -> assertThat(e.fate()).isEqualTo(EtcdException.Fate.UNKNOWN));
        assertThat(locked).succeedsWithin(SOON);
        var callers = List.of(client, proxied, connect(all));
        for (int i = 0; i < 9; i++) {
            var kv = callers.get(i % 3).kv();
            assertThat(kv.put(PREFIX + i, "").header().memberId()).isNotEqualTo(victimId);
            assertThat(kv.get(PREFIX + i).header().memberId()).isNotEqualTo(victimId);
        }
        assertThat(client.lease().keepAliveOnce(session.leaseId()).header().memberId())
                .isNotEqualTo(victimId);
        assertThat(putWithCeteractl(all)).isEqualTo("OK\n");

        // No member has a leader.
        isolate(cluster, leader);
        await("no leader", SOON, () -> cluster.members().stream().allMatch(LeaderlessMemberInteropTest::hasNoLeader));
        for (var caller : callers) {
            var found = caller.kv().get(KeyRange.of(PREFIX + "before"), GetOption.DEFAULTS.withSerializable());
            assertThat(found.count()).isEqualTo(1);
        }

        network.heal();
        for (var caller : callers) {
            await(
                    "the member is used again",
                    SOON,
                    () -> caller.kv().get("k").header().memberId() == victimId);
        }
        await("all events", SOON, () -> {
            var stored = majority.kv().get(KeyRange.prefix(PREFIX)).kvs();
            assertThat(stored).allMatch(kv -> kv.version() == 1, "written once");
            return Stream.of(seen, seenByProxy)
                    .allMatch(events -> events.size() == stored.size() && events.containsAll(stored));
        });
        assertThat(seen.stream().map(KeyValue::modRevision)).isSorted();
        assertThat(seenByProxy).isEqualTo(seen);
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
        cluster.others(member).forEach(other -> network.setBetween(member.name(), other.name(), Conditions.SILENT));
    }

    private static void enableAuth(Member member) {
        try (var client = Client.connect(member.endpoint())) {
            var auth = client.auth().within(SOON);
            auth.addUser("root", "secret");
            auth.addRole("root");
            auth.grantRole("root", "root");
            auth.enable();
        }
    }

    private Client connect(List<String> endpoints) {
        return evidence.closing(Client.builder()
                .endpoints(endpoints)
                .login("root", "secret")
                .dialTimeout(SOON)
                .timeout(SOON)
                .connect());
    }

    private String startProxy(List<String> endpoints) throws IOException {
        var command = (CommandLine.Outcome.Proxy) CommandLine.read(List.of("grpc-proxy", "start"), Map.of());
        var proxy = evidence.closing(new GrpcProxy(
                evidence.closing(EventLoops.forProxy()),
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                endpoints,
                command.settings(),
                proxyFailures::add));
        return "127.0.0.1:" + proxy.address().getPort();
    }

    private static Watching watch(Client client, String prefix, List<KeyValue> seen) {
        return client.watch()
                .listen(
                        KeyRange.prefix(prefix),
                        WatchOption.DEFAULTS,
                        batch -> batch.events().forEach(event -> seen.add(event.kv())));
    }

    /// Opens watches, with different ranges so that they share nothing, until the proxy places one on the member.
    private static List<KeyValue> watchThroughProxy(Client proxied, long memberId) {
        for (int length = PREFIX.length(); length > 0; length--) {
            var seen = new CopyOnWriteArrayList<KeyValue>();
            var watch = watch(proxied, PREFIX.substring(0, length), seen);
            if (watch.created().join().memberId() == memberId) {
                return seen;
            }
            watch.close();
        }
        throw new AssertionError("the proxy never chose the member");
    }
}
