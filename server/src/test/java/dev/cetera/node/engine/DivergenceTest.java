package dev.cetera.node.engine;

import static dev.cetera.node.engine.Divergences.deleteLocally;
import static dev.cetera.node.engine.Divergences.divergedNames;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class DivergenceTest {
    private static final long DETECTION_MILLIS = 8_000;

    private static InMemoryCluster startCluster(String... flags) throws Exception {
        return InMemoryCluster.startedAt("3.7", List.of("a", "b", "c"), flags);
    }

    private static void write(InMemoryCluster cluster, String key) throws Exception {
        var _ = cluster.leader().put(key, "value");
        cluster.runUntilIdle();
    }

    @Test
    void leaderWithHigherRevisionIsDivergedAndStepsDown() throws Exception {
        try (var cluster = startCluster()) {
            var divergent = cluster.leader();
            write(cluster, "first");
            deleteLocally(divergent, "first");
            write(cluster, "second");
            cluster.advanceTime(DETECTION_MILLIS);

            assertThat(divergedNames(cluster)).containsExactly(divergent.name);
            assertThat(divergent.state().divergence()).contains("this member has revision 4 ", "has revision 3 ");
            assertThat(cluster.leader()).isNotSameAs(divergent);
        }
    }

    @Test
    void authRevisionDivergenceIsDetectedUnderWriteLoad() throws Exception {
        try (var cluster = startCluster()) {
            var divergent = cluster.follower();
            for (var member : cluster.members.values()) {
                if (member != divergent) {
                    assertThat(member.engine().machine().authStore().addRole("role"))
                            .isNull();
                }
            }
            for (long elapsedMillis = 0; elapsedMillis < DETECTION_MILLIS; elapsedMillis += 100) {
                var _ = cluster.leader().put("key", "value");
                cluster.advanceTime(100);
            }

            assertThat(divergedNames(cluster)).containsExactly(divergent.name);
            assertThat(divergent.state().divergence()).contains("auth revision 1 ", "auth revision 2 ");
        }
    }

    @Test
    void noDivergenceIsDeclaredWithoutMajority() throws Exception {
        try (var cluster = startCluster()) {
            var divergent = cluster.leader();
            var unreachable = cluster.follower();
            cluster.respondsToPeers = member -> member != unreachable;
            write(cluster, "first");
            deleteLocally(divergent, "first");
            cluster.partition(unreachable);
            write(cluster, "second");
            cluster.advanceTime(4 * DETECTION_MILLIS);

            assertThat(cluster.progressRequests).isPositive();
            assertThat(divergedNames(cluster)).isEmpty();
        }
    }

    @Test
    void laggingMemberIsNotDeclaredDiverged() throws Exception {
        try (var cluster = startCluster()) {
            var lagging = cluster.follower();
            lagging.stalledStages.add(Engine.Stage.APPLY);
            write(cluster, "key");
            cluster.advanceTime(4 * DETECTION_MILLIS);
            lagging.stalledStages.clear();
            cluster.advanceTime(DETECTION_MILLIS);

            assertThat(divergedNames(cluster)).isEmpty();
        }
    }

    @Test
    void divergenceCheckRunsOnlyOnceWhileIdle() throws Exception {
        try (var cluster = startCluster()) {
            cluster.advanceTime(2 * DETECTION_MILLIS);
            int requests = cluster.progressRequests;
            cluster.advanceTime(4 * DETECTION_MILLIS);

            assertThat(cluster.progressRequests).isPositive().isEqualTo(requests);
        }
    }

    @Test
    void featureGateDisablesDivergenceCheck() throws Exception {
        try (var cluster = startCluster("feature-gates", "DivergenceCheck=false")) {
            cluster.advanceTime(DETECTION_MILLIS);

            assertThat(cluster.progressRequests).isZero();
        }
    }
}
