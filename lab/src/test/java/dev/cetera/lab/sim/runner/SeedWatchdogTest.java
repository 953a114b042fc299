package dev.cetera.lab.sim.runner;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class SeedWatchdogTest {
    private final SeedWatchdog watchdog = new SeedWatchdog();

    @Test
    void stuckSeedIsReportedWithItsStackTrace() {
        pollExpectingNoneStuck();
        watchdog.register(7, 3);
        pollExpectingNoneStuck();
        assertThat(watchdog.pollForStuckSeed())
                .startsWith("seed 7 does not end; replay it with 'bin/lab sim --members 3 --seed 7 --seeds 1'")
                .contains(SeedWatchdogTest.class.getName());
    }

    @Test
    void finishedSeedIsNotReportedAsStuck() {
        watchdog.register(7, 3);
        pollExpectingNoneStuck();
        watchdog.unregister();
        pollExpectingNoneStuck();
    }

    private void pollExpectingNoneStuck() {
        for (int i = 0; i < SeedWatchdog.MAX_POLLS; i++) {
            assertThat(watchdog.pollForStuckSeed()).isNull();
        }
    }
}
