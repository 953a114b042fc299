package dev.cetera.lab.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SeedWatchdogTest {
    private final SeedWatchdog seeds = new SeedWatchdog();

    @Test
    void aSeedThatDoesNotEndIsNamedWithItsPlace() {
        look();
        seeds.begin(7, 3);
        look();
        assertThat(seeds.stuck())
                .startsWith("seed 7 does not end; replay it with 'bin/lab sim --members 3 --seed 7 --seeds 1'")
                .contains(SeedWatchdogTest.class.getName());
    }

    @Test
    void aSeedThatEndsIsNotLookedFor() {
        seeds.begin(7, 3);
        look();
        seeds.end();
        look();
    }

    private void look() {
        for (int i = 0; i < SeedWatchdog.PATIENCE; i++) {
            assertThat(seeds.stuck()).isNull();
        }
    }
}
