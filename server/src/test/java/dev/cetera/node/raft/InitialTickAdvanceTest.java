package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.engine.SteppedEngine;
import org.junit.jupiter.api.Test;

class InitialTickAdvanceTest {
    private static final long SECOND = 1_000_000_000;

    private final InitialTickAdvance initialTickAdvance =
            new InitialTickAdvance(1, SteppedEngine.Settings.DEFAULTS.config(), 0);

    @Test
    void electionTicksStartOncePeerIsReachable() {
        assertThat(initialTickAdvance.ticks(SECOND, 2, 0)).isZero();
        assertThat(initialTickAdvance.ticks(2 * SECOND, 2, 1)).isEqualTo(1);
        assertThat(initialTickAdvance.ticks(3 * SECOND, 2, 0)).as("lost again").isEqualTo(1);
    }

    @Test
    void halfOfElectionTimeoutIsSkippedOnceWithTwoActivePeers() {
        assertThat(initialTickAdvance.ticks(SECOND, 2, 2)).isEqualTo(1 + 5);
        assertThat(initialTickAdvance.isActive()).isFalse();
        assertThat(initialTickAdvance.ticks(SECOND, 2, 2)).isEqualTo(1);
    }

    @Test
    void ticksRunNormallyAfterFiveSecondsWithoutPeers() {
        assertThat(initialTickAdvance.ticks(5 * SECOND, 2, 0)).isEqualTo(1);
        assertThat(initialTickAdvance.isActive()).isFalse();
        assertThat(initialTickAdvance.ticks(6 * SECOND, 2, 2)).isEqualTo(1);
    }

    @Test
    void soleMemberTicksWithoutWaitingForPeers() {
        assertThat(initialTickAdvance.ticks(SECOND, 0, 0)).isEqualTo(1);
    }
}
