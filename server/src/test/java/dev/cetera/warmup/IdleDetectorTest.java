package dev.cetera.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class IdleDetectorTest {
    private final IdleDetector detector = new IdleDetector(0, 0);

    private boolean isIdleAt(long millis, long requests, long inFlight) {
        return detector.sample(millis * 1_000_000, requests, inFlight);
    }

    @Test
    void twoRequestsPerSecondAreALoad() {
        for (int millis = 0; millis <= 10_000; millis += 20) {
            assertThat(isIdleAt(millis, millis / 500, 0)).isFalse();
        }
        assertThat(isIdleAt(10_700, 20, 0)).isTrue();
    }

    @Test
    void oneRequestInFlightIsALoad() {
        assertThat(isIdleAt(10_000, 0, 1)).isFalse();
    }

    @Test
    void interruptionDoublesTheQuietPeriod() {
        assertThat(isIdleAt(700, 0, 0)).isTrue();
        assertThat(isIdleAt(1_000, 1, 0)).isFalse();
        assertThat(isIdleAt(2_399, 1, 0)).isFalse();
        assertThat(isIdleAt(2_400, 1, 0)).isTrue();
    }
}
