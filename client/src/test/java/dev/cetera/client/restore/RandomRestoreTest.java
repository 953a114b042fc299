package dev.cetera.client.restore;

import dev.cetera.client.UnreliableStore.Restore;
import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.function.Function;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// Runs each recipe's [Workload] across each kind of restore. The scenarios run side by side, because they mostly wait
/// for leases to expire.
class RandomRestoreTest {
    private record Recipe(String name, Function<Scenario, Workload> workload) {}

    private static final List<Recipe> RECIPES = List.of(
            new Recipe("persistent key", PersistentKeyWorkload::new),
            new Recipe("barrier", BarrierWorkload::new),
            new Recipe("queue", scenario -> new QueueWorkload(scenario, false)),
            new Recipe("priority queue", scenario -> new QueueWorkload(scenario, true)),
            new Recipe("mutex", scenario -> new LockWorkload(scenario, LockWorkload.Kind.MUTEX)),
            new Recipe("read-write lock", scenario -> new LockWorkload(scenario, LockWorkload.Kind.READ_WRITE)),
            new Recipe("election", scenario -> new LockWorkload(scenario, LockWorkload.Kind.ELECTION)),
            new Recipe("leasing", LeasingWorkload::new),
            new Recipe("double barrier", DoubleBarrierWorkload::new),
            new Recipe("STM", StmWorkload::new));

    @TestFactory
    List<DynamicTest> recipeKeepsItsPromise() {
        var threads = Executors.newFixedThreadPool(20);
        var tests = new ArrayList<DynamicTest>();
        for (var recipe : RECIPES) {
            for (var kind : Restore.values()) {
                var name = recipe.name() + ", " + kind;
                var result = threads.submit(() -> Seeds.forEach(1, seed -> {
                    try (var scenario = new Scenario(seed + name.hashCode())) {
                        scenario.run(recipe.workload().apply(scenario), kind);
                    }
                }));
                tests.add(DynamicTest.dynamicTest(name, result::get));
            }
        }
        threads.shutdown();
        return tests;
    }
}
