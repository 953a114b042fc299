package dev.cetera.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VerdictTest {
    @Test
    void outcomeThatIsWorseInEveryRunIsConfirmed() {
        var verdict = new Verdict(List.of(run(2, 3), run(0, 3)));
        assertThat(verdict.confirmed()).containsExactly(new Outcomes.Key("reads", "client"));
        assertThat(verdict.report())
                .contains("WORSE: reads: timeout", "client(2 of 3, etcd 3)", "client(0 of 3, etcd 3)");
    }

    @Test
    void differenceThatDoesNotRecurIsReportedOnly() {
        var verdict = new Verdict(List.of(run(0, 3), run(3, 3)));
        assertThat(verdict.confirmed()).isEmpty();
        assertThat(verdict.report()).contains("not confirmed: reads");
    }

    @Test
    void outcomeThatEtcdHadInAnotherRunIsNotConfirmed() {
        assertThat(new Verdict(List.of(run(0, 1), run(1, 3))).confirmed()).isEmpty();
    }

    @Test
    void onlyNeverSometimesAndAlwaysDiffer() {
        assertThat(run(0, 1).worse()).hasSize(1);
        assertThat(run(1, 2).worse()).isEmpty();
        assertThat(run(3, 0).worse()).isEmpty();
    }

    @Test
    void onlyAffectedRoutesAreRepeated() {
        var cetera = new Outcomes();
        var etcd = new Outcomes();
        for (var subject : List.of("jetcd/haproxy-h2+leader", "any/etcd-proxy")) {
            cetera.of(subject).record("reads", false, "timeout");
            etcd.of(subject).record("reads", true, "");
        }
        var run =
                new Verdict.Run(new Side.Result(cetera.tallies(), Map.of()), new Side.Result(etcd.tallies(), Map.of()));
        assertThat(new Verdict(List.of(run)).routesToRepeat(Route.ALL))
                .map(Route::toString)
                .hasSize(6)
                .contains("jetcd/haproxy-h2", "go-3.4/etcd-proxy", "cetera/etcd-proxy");
    }

    private static Verdict.Run run(int ceteraSuccesses, int etcdSuccesses) {
        return new Verdict.Run(threeReads(ceteraSuccesses), threeReads(etcdSuccesses));
    }

    private static Side.Result threeReads(int successes) {
        var outcomes = new Outcomes();
        for (int i = 0; i < 3; i++) {
            outcomes.of("client").record("reads", i < successes, "timeout");
        }
        return new Side.Result(outcomes.tallies(), Map.of());
    }
}
