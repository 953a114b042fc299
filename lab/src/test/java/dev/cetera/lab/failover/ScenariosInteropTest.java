package dev.cetera.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.failover.Scenario.Auth;
import dev.cetera.lab.failover.Scenario.Length;
import dev.cetera.lab.failover.Scenario.Tokens;
import dev.cetera.lab.failover.Scenario.Variant;
import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Three scenarios of `bin/lab failover check` in which a follower is cut off. They have few routes, because other
/// tests share the machine.
@Tag("interop")
@Tag("release")
class ScenariosInteropTest {
    /// One more than the command's default, for the same reason.
    private static final int CONFIRMATIONS = 4;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void readsOutlastALongCutAndWatchesReplayNothing() throws Exception {
        assertNoWorseThanEtcd(
                Auth.NONE,
                Tokens.VALID,
                Length.LONG,
                "go-3.7/one-endpoint",
                "go-3.5/haproxy-tcp",
                "cetera/all-endpoints");
    }

    @Test
    void streamsWithAPasswordSurviveACut() throws Exception {
        assertNoWorseThanEtcd(Auth.SIMPLE, Tokens.VALID, Length.LONG, "go-3.7/two-endpoints", "gateway/one-endpoint");
    }

    @Test
    void streamsWithExpiredTokensSurviveACut() throws Exception {
        assertNoWorseThanEtcd(Auth.JWT, Tokens.EXPIRED, Length.MEDIUM, "go-3.4/all-endpoints", "jetcd/one-endpoint");
    }

    private void assertNoWorseThanEtcd(Auth auth, Tokens tokens, Length length, String... routeNames) throws Exception {
        var scenario = new Scenario(3, Variant.PLAIN, auth, tokens, MemberFault.FOLLOWER_ISOLATED, length);
        var routes = scenario.routes().stream()
                .filter(route -> List.of(routeNames).contains(route.toString()))
                .toList();
        assertThat(routes).hasSameSizeAs(routeNames);

        var verdict = new Comparison(scenario, routes, Program.underTest()).run(CONFIRMATIONS, scope.directory());

        var baseline = verdict.runs().getFirst().etcd().tally(new Outcomes.Key("quiet watch survives", routeNames[0]));
        assertThat(baseline.held()).as("a watch with etcd: %s", baseline).isPositive();
        assertThat(verdict.alwaysWorse()).withFailMessage(verdict::report).isEmpty();
    }
}
