package dev.cetera.node.raft;

import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.metrics.Metrics;
import dev.cetera.raft.Message;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Warns when the leader sends heartbeats late, a sign that it is overloaded and about to lose leadership.
///
/// Confined to the "raft" loop.
final class HeartbeatMonitor {
    private static final Log LOG = Log.of("etcdserver");

    private final int heartbeatMillis;
    private final Metrics metrics;
    private final Map<Long, Long> lastSentNanos = new HashMap<>();

    HeartbeatMonitor(int heartbeatMillis, Metrics metrics) {
        this.heartbeatMillis = heartbeatMillis;
        this.metrics = metrics;
    }

    /// Discards the recorded send times. Called when leadership begins or ends.
    void reset() {
        lastSentNanos.clear();
    }

    void onSent(List<Message> messages, long nowNanos) {
        for (var message : messages) {
            if (!(message instanceof Message.Heartbeat)) {
                continue;
            }
            var previousNanos = lastSentNanos.put(message.to(), nowNanos);
            long lateNanos = previousNanos == null ? 0 : nowNanos - previousNanos - 2_000_000L * heartbeatMillis;
            if (lateNanos > 0) {
                metrics.server.heartbeatSendFailures.increment();
                LOG.warning("failed to send out heartbeat on time (exceeded the "
                        + GoDuration.format(1_000_000L * heartbeatMillis) + " timeout for "
                        + GoDuration.format(lateNanos)
                        + ", to " + Long.toHexString(message.to()) + ")");
                LOG.warning("server is likely overloaded");
            }
        }
    }
}
