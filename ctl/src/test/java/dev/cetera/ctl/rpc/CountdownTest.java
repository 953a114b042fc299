package dev.cetera.ctl.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.ctl.rpc.SchedulerTimes.Times;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Runs countdowns of 2 s in simulated time.
class CountdownTest {
    private static final long SECOND = 1_000_000_000;

    private long now;

    /// Returns a countdown in a process whose threads are all busy at first, each with a share of a core.
    private Countdown countdown(int threads, int busySeconds, int cpuPercent) {
        return new Countdown(Duration.ofSeconds(2), () -> now, () -> {
            long busy = Math.min(now, busySeconds * SECOND);
            long running = busy * cpuPercent / 100;
            var times = new HashMap<String, Times>();
            for (int id = 0; id < threads; id++) {
                times.put(String.valueOf(id), new Times(running, busy - running));
            }
            return new SchedulerTimes(times);
        });
    }

    private CompletableFuture<String> responseAt(long arrival) {
        return new CompletableFuture<>() {
            @Override
            public String get(long timeout, TimeUnit unit) throws TimeoutException {
                now = Math.min(arrival, now + unit.toNanos(timeout));
                if (now < arrival) {
                    throw new TimeoutException();
                }
                complete("response");
                return join();
            }
        };
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "idle,             1,    0,   0,  2",
        "no statistics,    0,   10,  15,  2",
        "throttled start,  1,   10,  15, 12",
        "parallel threads, 4,   10,   4, 12",
        "always busy,      1, 1000, 100,  7",
    })
    void expiresAfterTheStartAndTheTimeout(String name, int threads, int busySeconds, int cpuPercent, int expiry) {
        var countdown = countdown(threads, busySeconds, cpuPercent);
        assertThatThrownBy(() -> countdown.await(responseAt(Long.MAX_VALUE))).isInstanceOf(TimeoutException.class);
        assertThat((double) now / SECOND).as(name).isBetween(expiry - 0.1, expiry + 0.25);
    }

    @Test
    void waitsShareTheTimeout() throws Exception {
        var countdown = countdown(1, 10, 15);
        assertThat(countdown.await(responseAt(11 * SECOND))).isEqualTo("response");
        assertThatThrownBy(() -> countdown.await(responseAt(25 * SECOND / 2))).isInstanceOf(TimeoutException.class);
    }

    @Test
    void aThreadThatEndsDoesNotHideTheTimeOfOthers() {
        var before = new SchedulerTimes(Map.of("ended", new Times(100, 100), "old", new Times(1, 2)));
        var after = new SchedulerTimes(Map.of("old", new Times(2, 4), "new", new Times(10, 20)));
        assertThat(after.since(before)).isEqualTo(new Times(11, 22));
    }
}
