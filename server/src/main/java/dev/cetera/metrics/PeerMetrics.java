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
    private final ConcurrentHashMap<Long, Sending> sending = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<Long, Receiving> receiving = new ConcurrentHashMap<>();

    PeerMetrics(Registry registry, AppendStats appends) {
        this.appends = appends;
        this.registry = registry;
    }

    /// Records the bytes of messages and link heartbeats written to a member's connection.
    public void sent(long to, long bytes) {
        to(to).bytes.add(bytes);
    }

    /// Records that a message to a member was dropped.
    public void sendFailed(long to) {
        to(to).failures.increment();
        appends.sendFailed(to);
    }

    /// Records the bytes of received messages; `from` is 0 if the sender is unknown.
    public void received(long from, long bytes) {
        from(from).bytes.add(bytes);
    }

    /// Records that a message from a member was malformed or rejected.
    public void receiveFailed(long from) {
        from(from).failures.increment();
    }

    /// Records the round-trip time of a probe.
    public void roundTrip(long to, long nanos) {
        to(to).roundTrips.observeNanos(nanos);
    }

    public void snapshotSendBegan(long to) {
        to(to).snapshots.began();
    }

    /// Records the end of a transfer started with [#snapshotSendBegan].
    public void snapshotSent(long to, boolean succeeded, long nanos) {
        to(to).snapshots.ended(succeeded, nanos);
    }

    public void snapshotReceiveBegan(long from) {
        from(from).snapshots.began();
    }

    /// Records the end of a transfer started with [#snapshotReceiveBegan].
    public void snapshotReceived(long from, boolean succeeded, long nanos) {
        from(from).snapshots.ended(succeeded, nanos);
    }

    private Sending to(long member) {
        var known = sending.get(member);
        if (known != null) {
            return known;
        }
        boolean hasOwnLabel = member != 0 && sending.size() < MAX_MEMBERS;
        return sending.computeIfAbsent(hasOwnLabel ? member : 0, id -> new Sending(registry, label(id)));
    }

    private Receiving from(long member) {
        var known = receiving.get(member);
        if (known != null) {
            return known;
        }
        boolean hasOwnLabel = member != 0 && receiving.size() < MAX_MEMBERS;
        return receiving.computeIfAbsent(hasOwnLabel ? member : 0, id -> new Receiving(registry, label(id)));
    }

    private static String label(long member) {
        return member == 0 ? OTHERS : Long.toHexString(member);
    }

    private static final class Sending {
        final Counter bytes;
        final Counter failures;
        final Histogram roundTrips;
        final Snapshots snapshots;

        Sending(Registry registry, String member) {
            bytes = registry.counter("etcd_network_peer_sent_bytes_total", "Bytes sent to members.", "To", member);
            failures = registry.counter(
                    "etcd_network_peer_sent_failures_total", "Messages to members that were lost.", "To", member);
            roundTrips = registry.histogram(
                    "etcd_network_peer_round_trip_time_seconds",
                    "Smoothed round-trip times of the probes of other members.",
                    Histogram.seconds(0.0001, 16),
                    "To",
                    member);
            snapshots = new Snapshots(registry, "send", "To", member);
        }
    }

    private static final class Receiving {
        final Counter bytes;
        final Counter failures;
        final Snapshots snapshots;

        Receiving(Registry registry, String member) {
            bytes = registry.counter(
                    "etcd_network_peer_received_bytes_total", "Bytes received from members.", "From", member);
            failures = registry.counter(
                    "etcd_network_peer_received_failures_total",
                    "Messages of members that were broken or refused.",
                    "From",
                    member);
            snapshots = new Snapshots(registry, "receive", "From", member);
        }
    }

    /// The metrics of snapshot transfers in one direction.
    private static final class Snapshots {
        private final Counter successes;
        private final Counter failures;
        private final Histogram durations;
        private final AtomicLong inFlight = new AtomicLong();

        Snapshots(Registry registry, String verb, String label, String member) {
            var family = "etcd_network_snapshot_" + verb;
            successes = registry.counter(family + "_success", "Snapshots that went through.", label, member);
            failures = registry.counter(family + "_failures", "Snapshots that did not.", label, member);
            registry.gauge(family + "_inflights_total", "Snapshots under way.", label, member)
                    .follow(inFlight::get);
            durations = registry.histogram(
                    family + "_total_duration_seconds",
                    "Durations of snapshots that went through.",
                    Histogram.seconds(0.1, 10),
                    label,
                    member);
        }

        void began() {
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
