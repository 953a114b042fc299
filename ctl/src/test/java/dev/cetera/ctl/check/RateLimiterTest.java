package dev.cetera.ctl.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class RateLimiterTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void writesAreDueAtEvenIntervalsUntilTheTimeIsOver() {
        var rateLimiter = new RateLimiter(4, 2, 0, SECOND);
        for (long dueNanos = 0; dueNanos < SECOND; dueNanos += SECOND / 4) {
            assertThat(rateLimiter.next(0)).hasValue(dueNanos);
        }
        assertThat(rateLimiter.next(0)).isEmpty();
        assertThat(rateLimiter.next(0)).isEmpty();
    }

    @Test
    void catchUpAfterADelayIsLimitedToTheBacklog() {
        var rateLimiter = new RateLimiter(10, 2, 0, 60 * SECOND);
        assertThat(rateLimiter.next(0)).hasValue(0);
        // Ten writes were missed during a pause of one second.
        assertThat(rateLimiter.next(SECOND)).hasValue(8 * SECOND / 10);
        assertThat(rateLimiter.next(SECOND)).hasValue(9 * SECOND / 10);
        assertThat(rateLimiter.next(SECOND)).isEqualTo(OptionalLong.of(SECOND));
        assertThat(rateLimiter.next(SECOND)).hasValue(11 * SECOND / 10);
    }
}
