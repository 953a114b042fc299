package dev.cetera.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CoalescingTickerTest {
    private static final class FakeTimeSource implements TimeSource {
        private long millis;

        @Override
        public long nanos() {
            return millis * 1_000_000;
        }

        @Override
        public long unixNanos() {
            return 0;
        }
    }

    @Test
    void missedRunsAreCoalescedAndLaterTicksRunNormally() {
        var time = new FakeTimeSource();
        var runs = new AtomicInteger();
        var coalescingTicker = new CoalescingTicker(runs::incrementAndGet, time, 100);
        for (int i = 0; i < 10; i++) {
            time.millis += 100;
            coalescingTicker.run();
        }
        assertThat(runs).hasValue(10);
        time.millis += 60_000;
        for (int i = 0; i < 600; i++) {
            coalescingTicker.run();
        }
        assertThat(runs).hasValue(11);
        time.millis += 90;
        coalescingTicker.run();
        time.millis += 110;
        coalescingTicker.run();
        assertThat(runs).as("a little early or late is still a beat").hasValue(13);
    }
}
