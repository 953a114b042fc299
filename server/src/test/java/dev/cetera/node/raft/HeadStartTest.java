package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.engine.HandTurned;
import org.junit.jupiter.api.Test;

class HeadStartTest {
    private static final long SECOND = 1_000_000_000;

    private final HeadStart headStart = new HeadStart(1, HandTurned.Settings.DEFAULTS.config(), 0);

    @Test
    void silenceCountsFromWhenSomebodyCanBeReached() {
        assertThat(headStart.ticks(SECOND, 2, 0)).isZero();
        assertThat(headStart.ticks(2 * SECOND, 2, 1)).isEqualTo(1);
        assertThat(headStart.ticks(3 * SECOND, 2, 0)).as("lost again").isEqualTo(1);
    }

    @Test
    void halfOfTheTimeoutIsSkippedOnceWhenMoreThanOneOtherIsThere() {
        assertThat(headStart.ticks(SECOND, 2, 2)).isEqualTo(1 + 5);
        assertThat(headStart.isOpen()).isFalse();
        assertThat(headStart.ticks(SECOND, 2, 2)).isEqualTo(1);
    }

    @Test
    void whoeverFindsNobodyInFiveSecondsGoesOnByItself() {
        assertThat(headStart.ticks(5 * SECOND, 2, 0)).isEqualTo(1);
        assertThat(headStart.isOpen()).isFalse();
        assertThat(headStart.ticks(6 * SECOND, 2, 2)).isEqualTo(1);
    }

    @Test
    void aMemberWithoutOthersWaitsForNobody() {
        assertThat(headStart.ticks(SECOND, 0, 0)).isEqualTo(1);
    }
}
