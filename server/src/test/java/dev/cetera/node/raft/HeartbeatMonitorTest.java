package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.metrics.Counter;
import dev.cetera.metrics.Metrics;
import dev.cetera.raft.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeartbeatMonitorTest {
    private static final long MILLI = 1_000_000;

    private final Metrics metrics = new Metrics(Metrics.Detail.BASIC);
    private final Counter late = metrics.server.heartbeatSendFailures;
    private final HeartbeatMonitor pace = new HeartbeatMonitor(100, metrics);

    private void beat(long to, long millis) {
        pace.sent(List.of(new Message.Heartbeat(to, 1, 1, 0, Message.NO_CONTEXT)), millis * MILLI);
    }

    @Test
    void aHeartbeatIsLateBeyondTwoIntervalsAfterTheLastOneToTheSameMember() {
        beat(2, 0);
        beat(3, 150);
        beat(2, 200);
        assertThat(late.value()).isEqualTo(0);
        beat(3, 351);
        assertThat(late.value()).isEqualTo(1);
        beat(2, 600);
        assertThat(late.value()).isEqualTo(2);
    }

    @Test
    void whatWasBeforeALeadershipDoesNotCount() {
        beat(2, 0);
        pace.reset();
        beat(2, 10_000);
        assertThat(late.value()).isEqualTo(0);
    }
}
