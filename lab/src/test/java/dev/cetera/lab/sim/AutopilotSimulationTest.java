package dev.cetera.lab.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.OwnPool;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class AutopilotSimulationTest {
    private static final int SEEDS = 30;

    @BeforeAll
    static void silence() {
        SimCommand.silence();
    }

    @Test
    void clustersRepairThemselvesSafely() {
        var sum = OwnPool.call(() -> LongStream.range(0, SEEDS)
                .parallel()
                .mapToObj(seed -> AutopilotSimulation.run(seed, 1 + 2 * (int) (seed % 3)))
                .reduce(Report.NOTHING, Report::plus));

        for (var event : List.of("WIPE", "BIT_FLIP", "WAL_LOST", "SET_ASIDE", "JOIN", "recovered", "quorum at risk")) {
            assertThat(sum.of("autopilot", event)).as(event).isPositive();
        }
        assertThat(sum.of("autopilot", "writes")).isGreaterThan(30L * SEEDS);
    }

    @Test
    void aSeedIsReproducible() {
        assertThat(AutopilotSimulation.run(1, 3)).isEqualTo(AutopilotSimulation.run(1, 3));
    }
}
