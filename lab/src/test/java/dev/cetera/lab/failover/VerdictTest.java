package dev.cetera.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VerdictTest {
    private static final List<Route> JETCD = List.of(new Route(Route.ClientKind.JETCD, Route.PathKind.HAPROXY_H2));

    @Test
    void outcomeIsRepeatedUntilItIsConfirmed() {
        var verdict = new Verdict(List.of(run(JETCD, 2, 3), run(JETCD, 0, 3)));
        assertThat(verdict.alwaysWorse()).containsExactly(new Outcomes.Key("reads", "jetcd/haproxy-h2"));
        assertThat(verdict.report()).contains("WORSE x2: reads: timeout", "(2 of 3, etcd 3)", "(0 of 3, etcd 3)");
        assertThat(verdict.routesToRepeat(3)).isEqualTo(JETCD);
        assertThat(verdict.routesToRepeat(2)).isEmpty();
    }

    @Test
    void differenceThatDoesNotRecurIsOnlyReported() {
        var verdict = new Verdict(List.of(run(JETCD, 0, 3), run(JETCD, 3, 3)));
        assertThat(verdict.alwaysWorse()).isEmpty();
        assertThat(verdict.report()).contains("did not recur: reads");
    }

    @Test
    void outcomeThatEtcdHadInAnotherRunIsNotWorse() {
        assertThat(new Verdict(List.of(run(JETCD, 0, 1), run(JETCD, 1, 3))).alwaysWorse())
                .isEmpty();
    }

    @Test
    void onlyNeverSometimesAndAlwaysDiffer() {
        assertThat(run(JETCD, 0, 1).worse()).hasSize(1);
        assertThat(run(JETCD, 1, 2).worse()).isEmpty();
        assertThat(run(JETCD, 3, 0).worse()).isEmpty();
    }

    @Test
    void everyAffectedRouteIsRepeatedInASmallRun() {
        var runs = new ArrayList<>(List.of(run(Route.ALL, 0, 3)));
        var repeated = new ArrayList<Route>();
        while (!new Verdict(runs).alwaysWorse().isEmpty()) {
            var routes = new Verdict(runs).routesToRepeat(3);
            assertThat(routes).hasSizeBetween(1, 13).noneMatch(repeated::contains);
            repeated.addAll(routes);
            runs.add(run(routes, 3, 3));
        }
        assertThat(repeated).containsExactlyInAnyOrderElementsOf(Route.ALL);
    }

    private static Verdict.Run run(List<Route> routes, int ceteraSuccesses, int etcdSuccesses) {
        return new Verdict.Run(routes, threeReads(routes, ceteraSuccesses), threeReads(routes, etcdSuccesses));
    }

    private static Side.Result threeReads(List<Route> routes, int successes) {
        var outcomes = new Outcomes();
        for (var route : routes) {
            for (int i = 0; i < 3; i++) {
                outcomes.of(route.callSubject()).record("reads", i < successes, "timeout");
            }
        }
        return new Side.Result(outcomes.tallies(), Map.of());
    }
}
