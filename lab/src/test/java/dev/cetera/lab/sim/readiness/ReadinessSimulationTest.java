package dev.cetera.lab.sim.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.DedicatedPool;
import dev.cetera.lab.sim.host.DiskCondition;
import dev.cetera.lab.sim.runner.SimCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class ReadinessSimulationTest {
    @BeforeAll
    static void disableLogging() {
        SimCommand.disableLogging();
    }

    @Test
    void readinessHoldsForEachFaultOfThreeVoters() {
        // The pairs of the release tier include each single fault under every load.
        check(FaultStates.ofThreeVoters(1).stream()
                .filter(state -> state.load() == FaultState.Load.STEADY || state.seed() % 4 == 0)
                .toList());
    }

    @Test
    void anIdleClusterKeepsALeaderWithACutLinkBesideASlowWal() {
        var cut = new FaultState.Link(0, 1, FaultState.LinkCondition.CUT);
        var states = FaultStates.ofThreeVoters(2).stream()
                .filter(state ->
                        state.load() == FaultState.Load.IDLE && state.faults().contains(cut))
                .filter(state -> state.faults().contains(new FaultState.Wal(2, DiskCondition.SYNC_2500_MS))
                        || state.faults().contains(new FaultState.Wal(2, DiskCondition.HUNG)))
                .toList();
        assertThat(states).extracting(FaultState::hasPreVote).containsExactly(false, true, false, true);
        assertThat(states).noneMatch(ReadinessSimulationTest::stopsMembers);
    }

    @Test
    void readinessHoldsInLargerClusters() {
        check(LongStream.range(0, 4).mapToObj(FaultStates::sample).toList());
    }

    @Test
    void readinessHoldsIfTheOnlyFitSuccessorHasNoLinkToALearner() {
        var faults = List.<FaultState.Fault>of(
                new FaultState.Link(4, 5, FaultState.LinkCondition.CUT),
                new FaultState.Wal(1, DiskCondition.SYNC_400_MS),
                new FaultState.Link(0, 3, FaultState.LinkCondition.CUT_ONE_WAY));
        assertThat(stopsMembers(new FaultState(5, 1, faults, FaultState.Load.STEADY, 108)))
                .as("the voters promise that any one can stop")
                .isFalse();
    }

    @Test
    void readinessHoldsIfOnlyTheEndsOfACutLinkReachALearner() {
        assertThat(stopsMembers(withCutLearner(0, 3, 4)))
                .as("the voters promise that any one can stop")
                .isFalse();
    }

    @Test
    void aLearnerThatOnlyTheLeaderReachesWithdrawsNoVoter() {
        assertThat(stopsMembers(withCutLearner(1, 2, 3, 4)))
                .as("the voters promise that any one can stop")
                .isTrue();
    }

    @Test
    @Tag("release")
    @Timeout(value = 60, unit = TimeUnit.MINUTES)
    void readinessHoldsForEachPairOfFaultsAndManySamples() {
        check(FaultStates.ofThreeVoters(2));
        check(LongStream.range(0, 200).mapToObj(FaultStates::sample).toList());
    }

    /// Returns five voters with a cut between two followers, and a learner that is cut off from the given voters.
    private static FaultState withCutLearner(int... voters) {
        var faults = new ArrayList<FaultState.Fault>();
        faults.add(new FaultState.Link(1, 2, FaultState.LinkCondition.CUT));
        for (int voter : voters) {
            faults.add(new FaultState.Link(voter, 5, FaultState.LinkCondition.CUT));
        }
        return new FaultState(5, 1, faults, FaultState.Load.STEADY, 108);
    }

    private static void check(List<FaultState> states) {
        long promises = DedicatedPool.call(() -> states.parallelStream()
                .filter(ReadinessSimulationTest::stopsMembers)
                .count());
        assertThat(promises).as("states in which members were stopped").isPositive();
    }

    private static boolean stopsMembers(FaultState state) {
        try {
            return ReadinessSimulation.check(state);
        } catch (Exception e) {
            throw new IllegalStateException(state.toString(), e);
        }
    }
}
