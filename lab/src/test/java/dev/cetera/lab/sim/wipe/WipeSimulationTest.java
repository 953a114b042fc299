package dev.cetera.lab.sim.wipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.DedicatedPool;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.runner.SimCommand;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class WipeSimulationTest {
    private static final int SEEDS = 60;

    @BeforeAll
    static void disableLogging() {
        SimCommand.disableLogging();
    }

    @Test
    void emptiedMembersLoseNoWriteAndIntactClustersElectALeader() {
        var sum = DedicatedPool.call(() -> LongStream.range(0, SEEDS)
                .parallel()
                .mapToObj(seed -> WipeSimulation.run(seed, 1 + 2 * (int) (seed % 3)))
                .reduce(Report.EMPTY, Report::plus));

        var events = """
                WIPE WIPE_UNUSED WIPE_BESIDE_LAGGING WIPE_BESIDE_DEPOSED CAUGHT_UP ADD REMOVE PROMOTE
                BOOTSTRAP_INTERRUPTED CRASH_IN_RECOVERY RESTORED_AGAIN RUN_OF_ETCD RECOVERY_OF_EMPTIED
                FORCE_OF_EMPTIED CALLED_AT_START SECOND_BOOTSTRAP SECOND_CLUSTER_STOPPED
                """;
        assertThat(List.of(events.strip().split("\\s+", -1)))
                .allSatisfy(
                        event -> assertThat(sum.count("wipe", event)).as(event).isPositive());
        assertThat(sum.count("wipe", "uncommitted writes kept")).isPositive();
        assertThat(sum.count("wipe", "writes")).isGreaterThan(30L * SEEDS);
    }

    @Test
    void aSeedIsReproducible() {
        assertThat(WipeSimulation.run(1, 3)).isEqualTo(WipeSimulation.run(1, 3));
    }
}
