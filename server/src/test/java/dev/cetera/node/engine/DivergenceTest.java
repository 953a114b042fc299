package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.engine.InMemoryCluster.One;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class DivergenceTest {
    private static final long DETECTION_MILLIS = 8_000;

    private static InMemoryCluster cluster(String... flags) throws Exception {
        return InMemoryCluster.startedAt("3.7", List.of("a", "b", "c"), flags);
    }

    /// Changes a member's keys outside of the log.
    private static void deleteLocally(One one, String key) throws Exception {
        var txn = one.engine().machine().store().begin();
        txn.deleteRange(key.getBytes(StandardCharsets.UTF_8), new byte[0]);
        var _ = txn.end();
    }

    private static void write(InMemoryCluster cluster, String key) throws Exception {
        var _ = cluster.leader().put(key, "value");
        cluster.settle();
    }

    private static List<String> diverged(InMemoryCluster cluster) {
        return cluster.all.values().stream()
                .filter(one -> one.state().divergence() != null)
                .map(one -> one.name)
                .toList();
    }

    @Test
    void aLeaderWithAHigherRevisionStopsAndStepsDown() throws Exception {
        try (var cluster = cluster()) {
            var odd = cluster.leader();
            write(cluster, "first");
            deleteLocally(odd, "first");
            write(cluster, "second");
            cluster.pass(DETECTION_MILLIS);

            assertThat(diverged(cluster)).containsExactly(odd.name);
            assertThat(odd.state().divergence()).contains("this member has revision 4 ", "has revision 3 ");
            assertThat(cluster.leader()).isNotSameAs(odd);
        }
    }

    @Test
    void aMemberWithALowerAuthRevisionStopsWhileWritesGoOn() throws Exception {
        try (var cluster = cluster()) {
            var odd = cluster.follower();
            for (var one : cluster.all.values()) {
                if (one != odd) {
                    assertThat(one.engine().machine().accounts().addRole("role"))
                            .isNull();
                }
            }
            for (long passed = 0; passed < DETECTION_MILLIS; passed += 100) {
                var _ = cluster.leader().put("key", "value");
                cluster.pass(100);
            }

            assertThat(diverged(cluster)).containsExactly(odd.name);
            assertThat(odd.state().divergence()).contains("auth revision 1 ", "auth revision 2 ");
        }
    }

    @Test
    void noMemberStopsWithoutAMajorityAgainstIt() throws Exception {
        try (var cluster = cluster()) {
            var odd = cluster.leader();
            var unreachable = cluster.follower();
            cluster.asking = one -> one != unreachable;
            write(cluster, "first");
            deleteLocally(odd, "first");
            cluster.cutOff(unreachable);
            write(cluster, "second");
            cluster.pass(4 * DETECTION_MILLIS);

            assertThat(cluster.progressRequests).isPositive();
            assertThat(diverged(cluster)).isEmpty();
        }
    }

    @Test
    void aMemberThatLagsDoesNotStop() throws Exception {
        try (var cluster = cluster()) {
            var slow = cluster.follower();
            slow.stuck.add(Engine.Stage.APPLY);
            write(cluster, "key");
            cluster.pass(4 * DETECTION_MILLIS);
            slow.stuck.clear();
            cluster.pass(DETECTION_MILLIS);

            assertThat(diverged(cluster)).isEmpty();
        }
    }

    @Test
    void anIdleClusterIsComparedOnce() throws Exception {
        try (var cluster = cluster()) {
            cluster.pass(2 * DETECTION_MILLIS);
            int requests = cluster.progressRequests;
            cluster.pass(4 * DETECTION_MILLIS);

            assertThat(cluster.progressRequests).isPositive().isEqualTo(requests);
        }
    }

    @Test
    void theFeatureGateTurnsTheCheckOff() throws Exception {
        try (var cluster = cluster("feature-gates", "DivergenceCheck=false")) {
            cluster.pass(DETECTION_MILLIS);

            assertThat(cluster.progressRequests).isZero();
        }
    }
}
