package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.metrics.Counter;
import dev.cetera.metrics.Metrics;
import dev.cetera.raft.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeartbeatMonitorTest {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final Metrics metrics = new Metrics(Metrics.Detail.BASIC);
    private final Counter lateHeartbeats = metrics.server.heartbeatSendFailures;
    private final HeartbeatMonitor monitor = new HeartbeatMonitor(100, metrics);

    private void sendHeartbeat(long to, long millis) {
        monitor.onSent(List.of(new Message.Heartbeat(to, 1, 1, 0, Message.NO_CONTEXT)), millis * NANOS_PER_MILLI);
    }

    @Test
    void aHeartbeatIsLateBeyondTwoIntervalsAfterTheLastOneToTheSameMember() {
        sendHeartbeat(2, 0);
        sendHeartbeat(3, 150);
        sendHeartbeat(2, 200);
        assertThat(lateHeartbeats.value()).isEqualTo(0);
        sendHeartbeat(3, 351);
        assertThat(lateHeartbeats.value()).isEqualTo(1);
        sendHeartbeat(2, 600);
        assertThat(lateHeartbeats.value()).isEqualTo(2);
    }

    @Test
    void resetForgetsHeartbeatsOfPreviousLeadership() {
        sendHeartbeat(2, 0);
        monitor.reset();
        sendHeartbeat(2, 10_000);
        assertThat(lateHeartbeats.value()).isEqualTo(0);
    }
}
