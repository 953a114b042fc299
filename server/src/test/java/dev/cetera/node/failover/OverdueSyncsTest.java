package dev.cetera.node.failover;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OverdueSyncsTest {
    /// A positive number is a sync of so many ticks, 0 is one between two ticks, and a negative number is a pause.
    @ParameterizedTest
    @CsvSource({
        "300, false",
        "20 20 20, false",
        "20 20 20 20, true",
        "60 11, true",
        "60 -30 60, true",
        "60 60 0, false",
        "60 60 5 60, false",
        "60 60 -141, false",
        "20 20 -60, false",
        "10 10 10 10 10 10 10 10, false",
        "20 -50 20, true"
    })
    void onlyConsecutiveOverdueSyncsCount(String history, boolean isLasting) {
        var syncs = new OverdueSyncs(10, new Thresholds(100, 2, 6, 4, 8, 10, 50, 100, 70, 280));
        for (var step : history.split(" ", -1)) {
            int ticks = Integer.parseInt(step);
            for (int i = 0; i < Math.abs(ticks); i++) {
                syncs.tick(ticks > 0, false);
            }
            syncs.tick(false, ticks >= 0);
        }
        assertThat(syncs.isLasting()).isEqualTo(isLasting);
    }

    @ParameterizedTest
    @CsvSource({
        "12, 0, false",
        "23, 0, false",
        "25, 0, true",
        "25, 1, true",
        "25, 3, false",
        "60, 0, true",
        "60, 40, false"
    })
    void onlyLongSyncsWithoutAPauseSaturateADisk(int syncTicks, int pauseTicks, boolean isSaturated) {
        var thresholds = new Thresholds(100, 2, 6, 4, 8, 10, 50, 100, 70, 280);
        var syncs = new OverdueSyncs(10, thresholds);
        for (int tick = 0; tick < 400; tick++) {
            int period = syncTicks + pauseTicks;
            syncs.tick(tick % period < syncTicks, tick % period == syncTicks % period);
            assertThat(syncs.isSaturated(thresholds.overloadedSync()) && tick >= 200)
                    .isEqualTo(isSaturated && tick >= 200);
        }
    }
}
