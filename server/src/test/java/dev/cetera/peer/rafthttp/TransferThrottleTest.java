package dev.cetera.peer.rafthttp;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

class TransferThrottleTest {
    /// Returns the paused milliseconds of ten seconds in which entry N is appended at millisecond N.
    ///
    /// @param commitAt the commit index at each millisecond
    private static int pausedMillis(LongUnaryOperator commitAt) {
        var throttle = new TransferThrottle(0);
        int paused = 0;
        for (long millis = 1; millis <= 10_000; millis++) {
            paused += throttle.mustPause(millis, commitAt.applyAsLong(millis), millis * 1_000_000) ? 1 : 0;
        }
        return paused;
    }

    @Test
    void aSteadyLatencyCausesNoPause() {
        assertThat(pausedMillis(millis -> millis - 2)).isZero();
        assertThat(pausedMillis(millis -> millis - 80)).isZero();
    }

    @Test
    void aRisenLatencyPausesTheTransferForAtMostAThirdOfTheTime() {
        assertThat(pausedMillis(millis -> millis - (millis < 100 ? 2 : 80))).isBetween(3000, 3334);
    }

    @Test
    void lostQuorumPausesTheTransferOnlyBriefly() {
        assertThat(pausedMillis(millis -> Math.min(100, millis - 2))).isLessThan(400);
    }
}
