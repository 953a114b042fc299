package dev.cetera.metrics;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Peer traffic metrics under etcd's names, labeled by peer ID. Anyone who can reach the peer port can claim any ID, so
/// IDs beyond a limit share one label. Thread-safe.
public final class PeerMetrics {
    /// The maximum number of distinct peer labels. It exceeds the size of any cluster, including its former members.
    private static final int MAX_MEMBERS = 64;

    private static final String OTHERS = "others";

    private final Registry registry;
    private final AppendStats appends;
    private final ConcurrentHashMap<Long, SendMetrics> sendMetrics = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<Long, ReceiveMetrics> receiveMetrics = new ConcurrentHashMap<>();

    PeerMetrics(Registry registry, AppendStats appends) {
        this.appends = appends;
        this.registry = registry;
    }

    /// Records the bytes of messages and link heartbeats written to a member's connection.
    public void sent(long to, long bytes) {
        sendMetricsFor(to).bytes.add(bytes);
    }

    /// Records that a message to a member was dropped.
    public void sendFailed(long to) {
        sendMetricsFor(to).failures.increment();
        appends.sendFailed(to);
    }

    /// Records the bytes of received messages; `from` is 0 if the sender is unknown.
    public void received(long from, long bytes) {
        receiveMetricsFor(from).bytes.add(bytes);
    }

    /// Records that a message from a member was malformed or rejected.
    public void receiveFailed(long from) {
        receiveMetricsFor(from).failures.increment();
    }

    /// Records the round-trip time of a probe.
    public void recordRoundTrip(long to, long nanos) {
        sendMetricsFor(to).roundTrips.observeNanos(nanos);
    }

    public void snapshotSendStarted(long to) {
        sendMetricsFor(to).snapshots.started();
    }

    /// Records the end of a transfer started with [#snapshotSendStarted].
    public void snapshotSent(long to, boolean succeeded, long nanos) {
        sendMetricsFor(to).snapshots.ended(succeeded, nanos);
    }

    public void snapshotReceiveStarted(long from) {
        receiveMetricsFor(from).snapshots.started();
    }

    /// Records the end of a transfer started with [#snapshotReceiveStarted].
    public void snapshotReceived(long from, boolean succeeded, long nanos) {
        receiveMetricsFor(from).snapshots.ended(succeeded, nanos);
    }

    private SendMetrics sendMetricsFor(long member) {
        var existing = sendMetrics.get(member);
        if (existing != null) {
            return existing;
        }
        boolean hasOwnLabel = member != 0 && sendMetrics.size() < MAX_MEMBERS;
        return sendMetrics.computeIfAbsent(hasOwnLabel ? member : 0, id -> new SendMetrics(registry, label(id)));
    }

    private ReceiveMetrics receiveMetricsFor(long member) {
        var existing = receiveMetrics.get(member);
        if (existing != null) {
            return existing;
        }
        boolean hasOwnLabel = member != 0 && receiveMetrics.size() < MAX_MEMBERS;
        return receiveMetrics.computeIfAbsent(hasOwnLabel ? member : 0, id -> new ReceiveMetrics(registry, label(id)));
    }

    private static String label(long member) {
        return member == 0 ? OTHERS : Long.toHexString(member);
    }

    private static final class SendMetrics {
        final Counter bytes;
        final Counter failures;
        final Histogram roundTrips;
        final SnapshotMetrics snapshots;

        SendMetrics(Registry registry, String member) {
            bytes = registry.counter("etcd_network_peer_sent_bytes_total", "Bytes sent to members.", "To", member);
            failures = registry.counter(
                    "etcd_network_peer_sent_failures_total", "Messages to members that were lost.", "To", member);
            roundTrips = registry.histogram(
                    "etcd_network_peer_round_trip_time_seconds",
                    "Smoothed round-trip times of the probes of other members.",
                    Histogram.seconds(0.0001, 16),
                    "To",
                    member);
            snapshots = new SnapshotMetrics(registry, "send", "To", member);
        }
    }

    private static final class ReceiveMetrics {
        final Counter bytes;
        final Counter failures;
        final SnapshotMetrics snapshots;

        ReceiveMetrics(Registry registry, String member) {
            bytes = registry.counter(
                    "etcd_network_peer_received_bytes_total", "Bytes received from members.", "From", member);
            failures = registry.counter(
                    "etcd_network_peer_received_failures_total",
                    "Messages of members that were broken or refused.",
                    "From",
                    member);
            snapshots = new SnapshotMetrics(registry, "receive", "From", member);
        }
    }

    /// The metrics of snapshot transfers in one direction.
    private static final class SnapshotMetrics {
        private final Counter successes;
        private final Counter failures;
        private final Histogram durations;
        private final AtomicLong inFlight = new AtomicLong();

        SnapshotMetrics(Registry registry, String direction, String label, String member) {
            var family = "etcd_network_snapshot_" + direction;
            successes = registry.counter(family + "_success", "Snapshots that went through.", label, member);
            failures = registry.counter(family + "_failures", "Snapshots that did not.", label, member);
            registry.gauge(family + "_inflights_total", "Snapshots under way.", label, member)
                    .bind(inFlight::get);
            durations = registry.histogram(
                    family + "_total_duration_seconds",
                    "Durations of snapshots that went through.",
                    Histogram.seconds(0.1, 10),
                    label,
                    member);
        }

        void started() {
            inFlight.incrementAndGet();
        }

        void ended(boolean succeeded, long nanos) {
            inFlight.decrementAndGet();
            (succeeded ? successes : failures).increment();
            if (succeeded) {
                durations.observeNanos(nanos);
            }
        }
    }
}
