package dev.cetera.metrics;

import dev.cetera.metrics.Registry.Sample;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/// The metrics of cluster members, peer connections, alarms and feature gates, as seen by one member. Thread-safe.
public final class ClusterMetrics {
    /// An active alarm.
    public record Alarm(long member, String type) {}

    public final Gauge splitPeers;

    private final Registry registry;
    private final Map<Long, Counter> disconnects = new ConcurrentHashMap<>();
    private final Map<String, Counter> autopilotActions = new ConcurrentHashMap<>();
    private volatile String localId = "";

    ClusterMetrics(Registry registry) {
        this.registry = registry;
        splitPeers = registry.gauge(
                "cetera_split_peers",
                "Members that a recovery has removed, and that have called in the last ten minutes.");
    }

    /// Registers the gauges, which are read at each scrape.
    ///
    /// @param members the IDs of all members, including `self`
    public void bind(long self, Supplier<List<Long>> members, LongPredicate connected, Supplier<List<Alarm>> alarms) {
        localId = Long.toHexString(self);
        registry.collectedGauge(
                "etcd_network_known_peers",
                "1 for each member of the cluster.",
                () -> members.get().stream().map(id -> peerSample(id, true)).toList());
        registry.collectedGauge(
                "etcd_network_active_peers",
                "Whether the peer is connected: 1, else 0.",
                () -> members.get().stream()
                        .filter(id -> id != self)
                        .map(id -> peerSample(id, connected.test(id)))
                        .toList());
        registry.collectedGauge(
                "etcd_debugging_server_alarms",
                "1 for each active alarm.",
                () -> alarms.get().stream().map(ClusterMetrics::alarmSample).toList());
    }

    private Sample peerSample(long id, boolean isSet) {
        return new Sample(isSet ? 1 : 0, List.of("Local", localId, "Remote", Long.toHexString(id)));
    }

    private static Sample alarmSample(Alarm alarm) {
        return new Sample(1, List.of("alarm_type", alarm.type(), "server_id", Long.toHexString(alarm.member())));
    }

    /// Records that a connected peer became inactive.
    public void recordDisconnect(long peer) {
        disconnects
                .computeIfAbsent(
                        peer,
                        _ -> registry.counter(
                                "etcd_network_disconnected_peers_total",
                                "Connections to the peer that were lost.",
                                "Local",
                                localId,
                                "Remote",
                                Long.toHexString(peer)))
                .increment();
    }

    /// Registers the counter of an action of autopilot at 0, so that its first increase is visible.
    public Counter autopilotActions(String action) {
        return autopilotActions.computeIfAbsent(
                action,
                _ -> registry.counter(
                        "cetera_autopilot_actions_total", "Actions that autopilot has taken.", "action", action));
    }

    public void recordAutopilotAction(String action) {
        autopilotActions(action).increment();
    }

    /// Reports a feature gate.
    ///
    /// @param stage `ALPHA` or `BETA`
    public void setFeatureGate(String name, String stage, boolean enabled) {
        registry.gauge(
                        "etcd_server_feature_enabled",
                        "Whether the feature gate is on: 1, else 0.",
                        "name",
                        name,
                        "stage",
                        stage)
                .set(enabled ? 1 : 0);
    }
}
