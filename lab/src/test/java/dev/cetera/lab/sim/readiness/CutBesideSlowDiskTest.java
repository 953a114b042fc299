package dev.cetera.lab.sim.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.DiskCondition;
import dev.cetera.lab.sim.runner.SimCommand;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// An idle cluster has a cut link at its leader, and a WAL whose syncs outlast the election timeout.
class CutBesideSlowDiskTest {
    private static final long DURATION = 40 * EventQueue.SECOND;

    @BeforeAll
    static void disableLogging() {
        SimCommand.disableLogging();
    }

    static LongStream seeds() {
        return LongStream.range(0, 6);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void theLeaderStaysUntilItsSuccessorsDiskIsRepaired(long seed) throws Exception {
        try (var cluster = withSlowWal(2, DiskCondition.SYNC_2500_MS, seed)) {
            var leader = cluster.voters().getFirst();
            var slow = cluster.voters().get(2);
            assertThat(cluster.runUntil(DURATION, () -> !leader.isLeader()))
                    .as("the leader changes")
                    .isFalse();

            slow.diskConditions.set(DiskCondition.FAST, DiskCondition.FAST);

            assertThat(cluster.runUntil(DURATION, slow::isLeader))
                    .as("the repaired member leads")
                    .isTrue();
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void theFormerLeaderPassesHealthIfWritesWouldDependOnTheSlowDisk(long seed) throws Exception {
        try (var cluster = withSlowWal(1, DiskCondition.SYNC_6_S, seed)) {
            cluster.runFor(DURATION);
            var former = cluster.voters().getFirst();
            assertThat(former.isLeader()).isFalse();
            assertThat(former.state().health().current().probes().isHealthy()).isTrue();
        }
    }

    private static FaultyCluster withSlowWal(int member, DiskCondition condition, long seed) throws Exception {
        var faults = List.<FaultState.Fault>of(
                new FaultState.Link(0, 1, FaultState.LinkCondition.CUT), new FaultState.Wal(member, condition));
        var cluster = new FaultyCluster(new FaultState(3, 0, faults, FaultState.Load.IDLE, seed));
        cluster.start();
        cluster.injectFaults();
        return cluster;
    }
}
