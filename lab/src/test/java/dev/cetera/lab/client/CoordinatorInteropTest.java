package dev.cetera.lab.client;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.client.concurrency.Coordinator;
import dev.cetera.client.restore.CoordinatorWorkload;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// The promises of a coordinator's recipes at three real members, which are killed, frozen and cut off while holders
/// pause and an operator deletes keys and compacts.
@Tag("interop")
class CoordinatorInteropTest {
    private static final Duration TTL = Duration.ofSeconds(4);

    private enum Fault {
        KILLED_LEADER,
        FROZEN_MEMBER,
        ISOLATED_LEADER,
        LOST_QUORUM,
        DELETED_KEYS
    }

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Network network = scope.closing(new Network());

    @ParameterizedTest
    @Variants(
            eachChange = "cetera",
            daily = {"etcd-3.3", "etcd-3.4", "etcd-3.5", "etcd-3.6", "etcd-3.7"})
    void recipesKeepTheirPromises(String name) throws Exception {
        var program = Program.underTest(name).withDefaultRelease();
        var cluster = scope.closing(Cluster.withProxies(network, scope.directory(), 3, List.of()));
        cluster.start(List.of(program, program, program)).registerIds(network);
        var clients = Stream.generate(() -> connect(cluster)).limit(2).toList();
        checkThatOnlyLocksPreferTheLeader(cluster);
        long seed = Seeds.of(1)[0];
        var random = new Random(seed);
        var workload = scope.closing(new CoordinatorWorkload(clients, TTL, seed));
        var faults = new ArrayList<>(List.of(Fault.values()));
        Collections.shuffle(faults, random);
        for (var fault : faults) {
            workload.awaitEveryoneServed();
            workload.pauseHolders();
            var leader = cluster.leader();
            switch (fault) {
                case KILLED_LEADER -> {
                    leader.kill();
                    workload.awaitEveryoneServed();
                    leader.start(program);
                }
                case FROZEN_MEMBER -> {
                    var victim = cluster.member(random.nextInt(3));
                    victim.suspend();
                    workload.awaitEveryoneServed();
                    victim.resume();
                }
                case ISOLATED_LEADER -> {
                    isolate(cluster, leader);
                    workload.awaitEveryoneServed();
                }
                case LOST_QUORUM -> {
                    cluster.members().forEach(member -> isolate(cluster, member));
                    Thread.sleep(TTL.plusSeconds(1));
                }
                case DELETED_KEYS -> {
                    var kv = clients.getFirst().kv();
                    kv.compact(kv.delete(KeyRange.prefix(CoordinatorWorkload.QUEUES))
                            .header()
                            .revision());
                }
            }
            network.heal();
            for (var member : cluster.members()) {
                member.awaitHealthy(Cluster.WAIT_TIMEOUT);
            }
        }
        workload.check(clients.getFirst());
    }

    private static void checkThatOnlyLocksPreferTheLeader(Cluster cluster) throws Exception {
        var callees = new ConcurrentHashMap<String, Set<String>>();
        var endpoints = cluster.members().stream().map(Member::endpoint).toList();
        try (var client = Client.builder()
                        .endpoints(endpoints)
                        .observer((method, endpoint, _, _, _) -> callees.computeIfAbsent(
                                        method.replaceFirst(".*/", ""), _ -> ConcurrentHashMap.newKeySet())
                                .add(endpoint))
                        .connect();
                var coordinator = Coordinator.of(client)) {
            Await.await("locks go to the leader, and puts to all", Cluster.WAIT_TIMEOUT, () -> {
                callees.clear();
                for (int i = 0; i < 10; i++) {
                    coordinator.semaphore("s", 1).acquire().close();
                    client.kv().put("k", "");
                }
                return Set.of(cluster.leader().endpoint()).equals(callees.get("Txn"))
                        && Set.copyOf(endpoints).equals(callees.get("Put"));
            });
        }
    }

    private Client connect(Cluster cluster) {
        return scope.closing(Client.builder()
                .endpoints(cluster.members().stream().map(Member::endpoint).toList())
                .keepAlive(Duration.ofMillis(500), Duration.ofSeconds(1))
                .connect());
    }

    private void isolate(Cluster cluster, Member member) {
        cluster.membersExcept(member)
                .forEach(other -> network.setBetween(member.name(), other.name(), Conditions.SILENT));
    }
}
