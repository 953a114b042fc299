package dev.cetera.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.failover.Scenario.Auth;
import dev.cetera.lab.failover.Scenario.Length;
import dev.cetera.lab.failover.Scenario.Tokens;
import dev.cetera.lab.failover.Scenario.Variant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ScenariosTest {
    @Test
    void setCoversEveryPairOfCompatibleValues() {
        var missing = pairs(Scenarios.ALL, Scenario::routes);
        missing.removeAll(pairs(Scenarios.COVERING_SET, Scenario::coveringRoutes));
        assertThat(missing).isEmpty();
    }

    @Test
    void everyValueOccurs() {
        assertThat(pairs(Scenarios.COVERING_SET, Scenario::coveringRoutes).stream()
                        .flatMap(List::stream)
                        .distinct()
                        .toList())
                .contains(1, 2, 3, 5)
                .containsAll(Stream.<Object[]>of(
                                Variant.values(),
                                Auth.values(),
                                Tokens.values(),
                                MemberFault.OF_SCENARIOS.toArray(),
                                Length.values(),
                                Route.ClientKind.values(),
                                Route.PathKind.values())
                        .flatMap(Stream::of)
                        .toList());
    }

    @Test
    void setHasTheSmallestPossibleSize() {
        assertThat(Scenarios.COVERING_SET).hasSize(MemberFault.OF_SCENARIOS.size() * Auth.values().length);
    }

    @Test
    void batchesHaveEachRouteOnceAndKeepPathsTogether() {
        for (var scenario : Scenarios.COVERING_SET) {
            var batches = Route.batches(scenario.routes());

            assertThat(batches).allSatisfy(batch -> assertThat(batch).hasSizeBetween(1, Route.MAX_BATCH));
            assertThat(batches.stream().flatMap(List::stream)).containsExactlyInAnyOrderElementsOf(scenario.routes());
            assertThat(batches.stream()
                            .flatMap(batch -> batch.stream().map(Route::path).distinct()))
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void coveringRoutesNeedOneBatch() {
        for (var scenario : Scenarios.COVERING_SET) {
            assertThat(Route.batches(scenario.coveringRoutes()))
                    .as("%s", scenario)
                    .hasSize(1);
        }
    }

    private static Set<List<Object>> pairs(List<Scenario> scenarios, Function<Scenario, List<Route>> routes) {
        var pairs = new HashSet<List<Object>>();
        for (var scenario : scenarios) {
            var values = new HashSet<>(scenario.values());
            for (var route : routes.apply(scenario)) {
                pairs.add(List.of(route.client(), route.path()));
                values.addAll(List.of(route.client(), route.path()));
            }
            scenario.values().forEach(first -> values.forEach(second -> pairs.add(List.of(first, second))));
        }
        return pairs;
    }
}
