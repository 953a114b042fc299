package dev.cetera.lab.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.client.WatchOption;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Kills, freezes and restarts members under watches, leases and locks. No write or event is lost or duplicated,
/// and no lock has two holders.
@Tag("interop")
class ClientUnderFaultsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    /// Below the 7 s after which a member times out a proposal that was lost with its leader. The callers here
    /// tolerate unknown outcomes.
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration TTL = Duration.ofSeconds(15);
    private static final int ROUNDS = 4;
    private static final int WRITES_PER_PHASE = 15;
    private static final Key GUARDED = Key.of("guarded");

    @RegisterExtension
    final TestScope scope = new TestScope();

    static long[] ceteraSeeds() {
        return Seeds.of(1);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("ceteraSeeds")
    void watchesLeasesAndLocksSurviveFaultsOfCeteraMembers(long seed) throws Exception {
        runWithFaults(Program.underTest(), seed);
    }

    static long[] etcdSeeds() {
        return Seeds.of(2);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("etcdSeeds")
    @Tag("release")
    void watchesLeasesAndLocksSurviveFaultsOfGoMembers(long seed) throws Exception {
        runWithFaults(Program.etcd(), seed);
    }

    private void runWithFaults(Program program, long seed) throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 3));
        cluster.start(List.of(program, program, program));
        var stop = new AtomicBoolean();
        var failures = new CopyOnWriteArrayList<Throwable>();
        var threads = new ArrayList<Thread>();
        var acknowledged = new AtomicInteger();
        var lockCount = new AtomicInteger();
        var watchedKvs = new ConcurrentLinkedQueue<KeyValue>();
        var guardedKvs = new ConcurrentLinkedQueue<KeyValue>();
        var holders = new AtomicInteger();

        var client = client(cluster);
        var leaseErrors = new CopyOnWriteArrayList<EtcdException>();
        var lease = client.lease().hold(TTL, leaseErrors::add);
        var watch = client.watch()
                .listen(
                        KeyRange.prefix("w/"),
                        WatchOption.DEFAULTS,
                        batch -> batch.events().forEach(event -> watchedKvs.add(event.kv())));
        var guardedWatch = client.watch()
                .listen(
                        KeyRange.of(GUARDED),
                        WatchOption.DEFAULTS,
                        batch -> batch.events().forEach(event -> guardedKvs.add(event.kv())));
        watch.created().join();
        guardedWatch.created().join();
        try {
            threads.add(start(failures, () -> write(client, stop, acknowledged)));
            for (int i = 0; i < 3; i++) {
                var contender = client(cluster);
                threads.add(start(failures, () -> lock(contender, stop, holders, lockCount)));
            }
            injectFaults(cluster, program, new Random(seed), acknowledged, lockCount, failures);
        } finally {
            stop.set(true);
        }
        for (var thread : threads) {
            thread.join(TIMEOUT.toMillis());
            assertThat(thread.isAlive()).as(thread.getName() + " still runs").isFalse();
        }
        assertThat(failures).isEmpty();

        var stored = client.kv().within(TIMEOUT).get(KeyRange.prefix("w/"));
        assertThat(stored.count()).isEqualTo(acknowledged.get());
        Await.await("the watch has seen all", TIMEOUT, () -> watchedKvs.size() >= stored.count());
        assertThat(watchedKvs.stream().map(KeyValue::modRevision)).isSorted().doesNotHaveDuplicates();
        assertThat(watchedKvs.stream().map(KeyValue::key))
                .containsExactlyElementsOf(
                        stored.kvs().stream().map(KeyValue::key).toList());

        long writes =
                client.kv().within(TIMEOUT).get(GUARDED).first().orElseThrow().version();
        Await.await("the watch of the guarded key has seen all", TIMEOUT, () -> guardedKvs.size() >= writes);
        assertThat(guardedKvs).hasSize((int) writes);
        // A write with a fencing token excludes all lower tokens, so the writes are in token order.
        assertThat(guardedKvs.stream().map(kv -> Long.parseLong(kv.value().string())))
                .isSorted();

        assertThat(leaseErrors).isEmpty();
        assertThat(lease.isAlive()).isTrue();
        assertThat(client.lease().within(TIMEOUT).timeToLive(lease.leaseId()).expired())
                .isFalse();
    }

    private Client client(Cluster cluster) {
        return scope.closing(Client.builder()
                .endpoints(cluster.members().stream().map(Member::endpoint).toList())
                .keepAlive(Duration.ofMillis(500), Duration.ofSeconds(1))
                .dialTimeout(TIMEOUT)
                .waitUntilConnected()
                .connect());
    }

    private static Thread start(List<Throwable> failures, Runnable work) {
        var thread = new Thread(() -> {
            try {
                work.run();
            } catch (RuntimeException | AssertionError e) {
                failures.add(e);
            }
        });
        thread.start();
        return thread;
    }

    /// Writes one key after another. Each put is conditional, so it is safe to retry after an unknown outcome.
    private static void write(Client client, AtomicBoolean stop, AtomicInteger acknowledged) {
        var kv = client.kv().within(CALL_TIMEOUT);
        for (int i = 0; !stop.get(); i++) {
            var key = Key.of("w/%06d".formatted(i));
            var putIfAbsent = Txn.when(Compare.missing(key)).then(Op.put(key, Value.of("x")));
            boolean written = false;
            while (!written) {
                try {
                    kv.commit(putIfAbsent);
                    written = true;
                } catch (EtcdException e) {
                    written = false;
                }
            }
            acknowledged.incrementAndGet();
        }
    }

    private static void lock(Client client, AtomicBoolean stop, AtomicInteger holders, AtomicInteger lockCount) {
        try (var session = Session.open(client, TTL)) {
            var mutex = new Mutex(session, "lock");
            while (!stop.get()) {
                try (var held = mutex.lock()) {
                    assertThat(holders.incrementAndGet()).as("holders").isEqualTo(1);
                    try {
                        guardedWrite(client, held);
                    } finally {
                        holders.decrementAndGet();
                    }
                    lockCount.incrementAndGet();
                }
            }
        }
    }

    private static void guardedWrite(Client client, Mutex.Held held) {
        var token = Value.of(Long.toString(held.fencingToken()));
        try {
            var response = client.kv()
                    .within(CALL_TIMEOUT)
                    .commit(Txn.when(held.isHeld()).then(Op.put(GUARDED, token)));
            assertThat(response.succeeded()).as("the lock is held").isTrue();
        } catch (EtcdException e) {
            // The outcome is unknown. The watch checks the token if the write was applied.
            assertThat(e.fate()).isNotNull();
        }
    }

    /// Each round kills, freezes or gracefully stops one member, and restores it once the clients have made progress.
    private static void injectFaults(
            Cluster cluster,
            Program program,
            Random random,
            AtomicInteger acknowledged,
            AtomicInteger lockCount,
            List<Throwable> failures)
            throws Exception {
        var kinds = new ArrayList<>(List.of(0, 1, 2, 1));
        Collections.shuffle(kinds, random);
        awaitProgress("before any fault", acknowledged, lockCount, failures);
        for (int round = 0; round < ROUNDS; round++) {
            var victim = round % 2 == 0 ? cluster.leader() : cluster.member(random.nextInt(3));
            int kind = kinds.get(round);
            switch (kind) {
                case 0 -> victim.kill();
                case 1 -> victim.suspend();
                default -> victim.terminate();
            }
            awaitProgress("round " + round + " without " + victim.name(), acknowledged, lockCount, failures);
            if (kind == 1) {
                victim.resume();
                victim.awaitHealthy(TIMEOUT);
            } else {
                victim.start(program);
            }
            awaitProgress("round " + round + " with all", acknowledged, lockCount, failures);
        }
    }

    private static void awaitProgress(
            String phase, AtomicInteger acknowledged, AtomicInteger lockCount, List<Throwable> failures) {
        int writes = acknowledged.get() + WRITES_PER_PHASE;
        int locks = lockCount.get() + 2;
        Await.await(
                "writes and locks go on, " + phase + ", from " + acknowledged + " and " + lockCount,
                TIMEOUT,
                () -> !failures.isEmpty() || (acknowledged.get() >= writes && lockCount.get() >= locks));
        assertThat(failures).isEmpty();
    }
}
