package dev.cetera.lab.sim.autopilot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.DedicatedPool;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.runner.SimCommand;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class AutopilotSimulationTest {
    private static final int SEEDS = 45;

    @BeforeAll
    static void disableLogging() {
        SimCommand.disableLogging();
    }

    @Test
    void clustersRepairThemselvesSafely() {
        var sum = DedicatedPool.call(() -> LongStream.range(0, SEEDS)
                .parallel()
                .mapToObj(seed -> AutopilotSimulation.run(seed, 1 + 2 * (int) (seed % 3)))
                .reduce(Report.EMPTY, Report::plus));

        var events = """
                WIPE BIT_FLIP WAL_LOST SET_ASIDE JOIN MEMBER_ADD MEMBER_REPLACE MEMBER_UPDATE MEMBER_PROMOTE MOVE_EMPTY
                VOLUME_RETURNS FAILING_DISK FORCE_LEFT_ON RESTORE_ALL RESTORE_ONE RESTORE_STRAY ADDRESS_REUSED
                NO_CREDENTIAL RECOVER CONCURRENT_RECOVER RIVAL_RECOVERIES CRASH_IN_RECOVERY
                """;
        for (var event : events.strip().split("\\s+", -1)) {
            assertThat(sum.count("autopilot", event)).as(event).isPositive();
        }
        assertThat(sum.count("autopilot", "recovered"))
                .as("runs that recover without --force-new-cluster")
                .isGreaterThan(SEEDS / 2);
        assertThat(sum.count("autopilot", "writes")).isGreaterThan(30L * SEEDS);
    }

    @Test
    void aSeedIsReproducible() {
        assertThat(AutopilotSimulation.run(1, 3)).isEqualTo(AutopilotSimulation.run(1, 3));
    }
}
