package dev.cetera.client.restore;

import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.UnreliableStore.Backup;
import dev.cetera.client.UnreliableStore.Restore;
import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// The promises of a coordinator's recipes across lost responses, broken streams, outages, paused holders, deleted
/// keys, compactions and each kind of restore. The scenarios run side by side, because they mostly wait for leases.
class CoordinatorHistoryTest {
    private enum Fault {
        BROKEN_STREAMS,
        SHORT_OUTAGE,
        LONG_OUTAGE,
        DELETED_KEYS,
        COMPACTION,
        RESTORE
    }

    @TestFactory
    List<DynamicTest> recipesKeepTheirPromises() {
        var threads = Executors.newCachedThreadPool();
        var tests = Stream.of(Restore.values())
                .map(kind -> {
                    var result = threads.submit(() ->
                            Seeds.forEach(1, seed -> run(seed * 31 + kind.name().hashCode(), kind)));
                    return DynamicTest.dynamicTest(kind.name(), result::get);
                })
                .toList();
        threads.shutdown();
        return tests;
    }

    private static void run(long seed, Restore kind) throws Exception {
        try (var scenario = new Scenario(seed);
                var workload = new CoordinatorWorkload(scenario.clients, Scenario.TTL, seed)) {
            var store = scenario.store;
            store.lossRate = 0.01;
            workload.awaitEveryoneServed();
            var faults = new ArrayList<>(List.of(Fault.values()));
            Collections.shuffle(faults, scenario.random);
            for (var fault : faults) {
                inject(fault, kind, scenario, workload);
                if (scenario.random.nextBoolean()) {
                    workload.awaitEveryoneServed();
                }
            }
            store.lossRate = 0;
            workload.check(scenario.clients.get(0));
        }
    }

    private static void inject(Fault fault, Restore kind, Scenario scenario, CoordinatorWorkload workload)
            throws InterruptedException {
        var store = scenario.store;
        switch (fault) {
            case BROKEN_STREAMS -> store.breakStreams();
            case SHORT_OUTAGE, LONG_OUTAGE -> {
                workload.pauseHolders();
                store.servesRenewals = false;
                Thread.sleep(Scenario.TTL.toMillis() * (fault == Fault.SHORT_OUTAGE ? 2 : 4) / 3);
                store.servesRenewals = true;
            }
            case DELETED_KEYS, COMPACTION -> {
                workload.pauseHolders();
                Thread.sleep(scenario.random.nextInt(300));
                for (var kv : store.content(CoordinatorWorkload.QUEUES)) {
                    if (scenario.random.nextBoolean()) {
                        store.commit(Txn.of(Op.delete(kv.key())));
                    }
                }
                if (fault == Fault.COMPACTION) {
                    store.commit(Txn.of(Op.put("after", "the deletions")));
                    store.compact();
                    store.breakStreams();
                }
            }
            case RESTORE -> {
                Backup backup = store.backup();
                workload.awaitEveryoneServed();
                workload.restore(() -> {
                    synchronized (store) {
                        store.restore(backup, kind);
                        return store.content(CoordinatorWorkload.COUNTER).stream()
                                .mapToLong(kv -> Long.parseLong(kv.value().string()))
                                .sum();
                    }
                });
            }
        }
    }
}
