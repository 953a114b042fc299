package dev.cetera.lab.sim.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.runner.SimCommand;
import dev.cetera.node.Callback;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Beside a cut between two followers, what happens to a learner does not change which voters are ready.
class StableReadinessTest {
    private static final long DURATION = 10 * EventQueue.SECOND;

    @BeforeAll
    static void disableLogging() {
        SimCommand.disableLogging();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aLearnersRestartWithdrawsNoVoter(long seed) throws Exception {
        try (var cluster = withCutAndLearner(5, seed)) {
            var learner = cluster.learners().getFirst();

            learner.kill();
            assertUnreadyVotersStay(cluster, 0);
            learner.start();
            assertUnreadyVotersStay(cluster, 0);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aVoterStaysWithdrawnWhenALearnerIsRemoved(long seed) throws Exception {
        try (var cluster = withCutAndLearner(3, seed)) {
            var leader = cluster.voters().getFirst();
            var learner = cluster.learners().getFirst();
            var request = MemberRemoveRequest.newBuilder().setID(learner.memberId());

            leader.node().memberRemove(request.build(), Callback.noop());

            assertUnreadyVotersStay(cluster, 1);
            assertThat(learner.isUp()).as("the removed learner runs").isFalse();
        }
    }

    private static FaultyCluster withCutAndLearner(int voters, long seed) throws Exception {
        var cut = new FaultState.Link(1, 2, FaultState.LinkCondition.CUT);
        var cluster = new FaultyCluster(new FaultState(voters, 1, List.of(cut), FaultState.Load.IDLE, seed));
        cluster.start();
        cluster.injectFaults();
        cluster.runFor(DURATION);
        return cluster;
    }

    private static void assertUnreadyVotersStay(FaultyCluster cluster, int count) throws Exception {
        var _ = cluster.runUntil(DURATION, () -> unreadyVoters(cluster).size() != count);
        assertThat(unreadyVoters(cluster)).hasSize(count);
    }

    private static List<Host> unreadyVoters(FaultyCluster cluster) {
        return cluster.voters().stream()
                .filter(host -> !host.state().health().current().probes().isReady())
                .toList();
    }
}
