package dev.cetera.metrics;

import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.function.Supplier;

/// Declares all of a member's metric families under etcd's names. Callers fetch their group's field once and keep it.
/// Families that concern peers appear only when there are peers. Thread-safe.
public final class Metrics {
    private final Registry registry = new Registry();

    public final Server server = new Server(registry);
    public final Disk disk = new Disk(registry);
    public final Mvcc mvcc = new Mvcc(registry);
    public final V2Metrics v2 = new V2Metrics(registry);
    public final PeerMetrics peers = new PeerMetrics(registry, v2.appends);
    public final LearnerMetrics learners = new LearnerMetrics(registry);
    public final CatchUpMetrics catchUp = new CatchUpMetrics(registry);
    public final FailoverMetrics failover = new FailoverMetrics(registry);
    public final MemoryMetrics memory = new MemoryMetrics(registry);
    public final ProbeMetrics probes = new ProbeMetrics(registry);
    public final RequestMetrics requests = new RequestMetrics(registry);
    public final ClusterMetrics cluster = new ClusterMetrics(registry);
    public final FileMetrics files = new FileMetrics(registry);
    public final GrpcMetrics grpc;

    /// The level of detail of the RPC metrics.
    public enum Detail {
        BASIC,
        WITH_DURATIONS
    }

    public Metrics(Detail detail) {
        grpc = new GrpcMetrics(registry, detail);
        PlaceholderMetrics.register(registry);
        ProcessMetrics.register(registry);
    }

    public Registry registry() {
        return registry;
    }

    /// Provides the registry to field initializers, so that a metric is declared and registered in one statement.
    abstract static class Group {
        final Registry registry;

        Group(Registry registry) {
            this.registry = registry;
        }
    }

    /// The metrics of the member and its role in the cluster.
    public static final class Server extends Group {
        private volatile Supplier<Version> release = () -> Releases.OLDEST;

        public final Gauge hasLeader =
                registry.gauge("etcd_server_has_leader", "Whether some member leads: 1, else 0.");
        public final Gauge isLeader = registry.gauge("etcd_server_is_leader", "Whether this member leads: 1, else 0.");
        public final Counter leaderChanges =
                registry.counter("etcd_server_leader_changes_seen_total", "Changes of leader seen.");
        public final Counter heartbeatSendFailures = registry.counter(
                "etcd_server_heartbeat_send_failures_total", "Heartbeats that left too late (a slow disk).");
        public final Counter slowApply =
                registry.counter("etcd_server_slow_apply_total", "Applied requests that took too long.");
        public final Counter slowReadIndex =
                registry.counter("etcd_server_slow_read_indexes_total", "Read index rounds that ended too late.");
        public final Counter readIndexFailed =
                registry.counter("etcd_server_read_indexes_failed_total", "Read index rounds that failed.");
        public final Gauge proposalsCommitted =
                registry.gauge("etcd_server_proposals_committed_total", "Committed log index.");
        public final Gauge proposalsApplied =
                registry.gauge("etcd_server_proposals_applied_total", "Applied log index.");
        public final Gauge proposalsPending =
                registry.gauge("etcd_server_proposals_pending", "Proposals not yet applied.");
        public final Counter proposalsFailed =
                registry.counter("etcd_server_proposals_failed_total", "Proposals that failed.");
        public final Gauge quotaBytes =
                registry.gauge("etcd_server_quota_backend_bytes", "Size of the backend that stops writes.");
        public final Gauge snapshotApplyInProgress =
                registry.gauge("etcd_server_snapshot_apply_in_progress_total", "1 while a snapshot is applied.");
        public final Counter healthSuccess =
                registry.counter("etcd_server_health_success", "Health checks that succeeded.");
        public final Counter healthFailures =
                registry.counter("etcd_server_health_failures", "Health checks that failed.");
        public final Counter leaseExpired =
                registry.counter("etcd_debugging_server_lease_expired_total", "Leases that expired.");
        public final Counter clientReceivedBytes = registry.counter(
                "etcd_network_client_grpc_received_bytes_total", "Bytes of messages received from gRPC clients.");
        public final Counter clientSentBytes = registry.counter(
                "etcd_network_client_grpc_sent_bytes_total", "Bytes of messages sent to gRPC clients.");
        public final Gauge authRevision =
                registry.gauge("etcd_debugging_auth_revision", "Current revision of the auth store.");

        Server(Registry registry) {
            super(registry);
            registry.info(
                    "etcd_server_version",
                    "The release this member runs, as a label.",
                    "server_version",
                    () -> release.get().text());
            registry.gauge(
                            "etcd_server_go_version",
                            "The runtime this member runs on, as a label.",
                            "server_go_version",
                            "java" + Runtime.version())
                    .set(1);
        }

        /// Exports the member ID, once it is known.
        public void setMemberId(long memberId) {
            registry.gauge("etcd_server_id", "This member's id, as a label.", "server_id", Long.toHexString(memberId))
                    .set(1);
        }

        /// Exports the cluster version, such as `3.3`. The supplier returns an empty string until the version
        /// is decided.
        public void bindClusterVersion(Supplier<String> version) {
            registry.info(
                    "etcd_cluster_version", "The version the cluster runs at, as a label.", "cluster_version", version);
        }

        public void bindRelease(Supplier<Version> presentedRelease) {
            release = presentedRelease;
        }
    }

    /// The metrics of the WAL, the backend and the snapshot files.
    public static final class Disk extends Group {

        public final Histogram walSync = registry.histogram(
                "etcd_disk_wal_fsync_duration_seconds", "Durations of syncing the log.", Histogram.seconds(0.001, 14));
        public final Histogram walWrite = registry.histogram(
                "etcd_disk_wal_write_duration_seconds",
                "Durations of writing to the log.",
                Histogram.seconds(0.001, 14));
        public final Histogram snapshotSync = registry.histogram(
                "etcd_snap_fsync_duration_seconds",
                "Durations of writing and syncing a snapshot file.",
                Histogram.seconds(0.001, 14));
        public final Gauge defragInFlight = registry.gauge("etcd_disk_defrag_inflight", "1 during a defragmentation.");
        public final Gauge walWriteBytes =
                registry.gauge("etcd_disk_wal_write_bytes_total", "Bytes written to the log.");
        public final Histogram backendCommit = registry.histogram(
                "etcd_disk_backend_commit_duration_seconds",
                "Durations of committing to the backend.",
                Histogram.seconds(0.001, 14));
        public final Histogram commitRebalance = commitPhase("rebalance", "Durations of merging nodes in a commit.");
        public final Histogram commitSpill = commitPhase("spill", "Durations of laying out pages in a commit.");
        public final Histogram commitWrite =
                commitPhase("write", "Durations of writing and syncing pages in a commit.");
        public final Histogram backendDefrag = registry.histogram(
                "etcd_disk_backend_defrag_duration_seconds",
                "Durations of defragmentations.",
                Histogram.seconds(0.1, 13));
        public final Histogram backendSnapshot = registry.histogram(
                "etcd_disk_backend_snapshot_duration_seconds",
                "Durations of sending the backend as a snapshot.",
                Histogram.seconds(0.01, 17));
        public final Histogram snapshotMarshal = registry.histogram(
                "etcd_debugging_snap_save_marshalling_duration_seconds",
                "Durations of encoding a snapshot file.",
                Histogram.seconds(0.001, 14));
        public final Histogram snapshotSave = registry.histogram(
                "etcd_debugging_snap_save_total_duration_seconds",
                "Durations of saving a snapshot file.",
                Histogram.seconds(0.001, 14));
        public final Histogram receivedSnapshotSync = registry.histogram(
                "etcd_snap_db_fsync_duration_seconds",
                "Durations of syncing a received backend.",
                Histogram.seconds(0.001, 14));
        public final Histogram receivedSnapshotSave = registry.histogram(
                "etcd_snap_db_save_total_duration_seconds",
                "Durations of saving a received backend.",
                Histogram.seconds(0.1, 10));

        Disk(Registry registry) {
            super(registry);
        }

        private Histogram commitPhase(String phase, String help) {
            var name = "etcd_debugging_disk_backend_commit_" + phase + "_duration_seconds";
            return registry.histogram(name, help, Histogram.seconds(0.001, 14));
        }
    }

    /// The metrics of the key-value store and its watchers.
    public static final class Mvcc extends Group {

        public final Gauge backendBytes =
                registry.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the backend file.");
        public final Gauge backendBytesInUse =
                registry.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Size of the backend without free pages.");
        public final Histogram hash = registry.histogram(
                "etcd_mvcc_hash_duration_seconds", "Durations of Hash.", Histogram.seconds(0.01, 15));
        public final Histogram hashRevision = registry.histogram(
                "etcd_mvcc_hash_rev_duration_seconds", "Durations of HashKV.", Histogram.seconds(0.01, 15));
        public final Gauge currentRevision = debugGauge("current_revision", "Current revision of the store.");
        public final Gauge compactRevision = debugGauge("compact_revision", "Last compacted revision.");
        public final Gauge keys = debugGauge("keys_total", "Keys in the store.");
        public final Gauge watchStreams = debugGauge("watch_stream_total", "Watch streams.");
        public final Gauge watchers = debugGauge("watcher_total", "Watchers.");
        public final Gauge slowWatchers = debugGauge("slow_watcher_total", "Watchers that read history.");
        public final Gauge pendingEvents = debugGauge("pending_events_total", "Events waiting to be sent.");
        public final Counter putBytes = registry.gaugeTypedCounter(
                "etcd_debugging_mvcc_total_put_size_in_bytes", "Bytes of keys and values put.");
        public final Counter puts = debugCounter("put_total", "Puts.");
        public final Counter deletes = debugCounter("delete_total", "Deletions.");
        public final Counter ranges = debugCounter("range_total", "Ranges.");
        public final Counter txns = debugCounter("txn_total", "Transactions.");
        public final Gauge openReadTransactions =
                registry.gauge("etcd_mvcc_db_open_read_transactions", "Open read transactions of the backend.");
        public final Gauge lastCompaction =
                debugGauge("db_compaction_last", "Unix time at which the last compaction ended; 0 if none has.");
        public final Gauge events =
                registry.gaugeBackedCounter("etcd_debugging_mvcc_events_total", "Events sent to watchers.");
        public final Counter compactedKeys =
                debugCounter("db_compaction_keys_total", "Key-values removed by compactions.");
        public final Histogram compactionPause = registry.histogram(
                "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
                "Pauses that compactions of the backend made.",
                Histogram.milliseconds(1, 13));
        public final Histogram compactionTotal = registry.histogram(
                "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
                "Durations of compactions of the backend.",
                Histogram.milliseconds(100, 14));
        public final Histogram indexCompactionPause = registry.histogram(
                "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
                "Pauses that compactions of the index made.",
                Histogram.milliseconds(0.5, 14));

        Mvcc(Registry registry) {
            super(registry);
            registry.gauge("etcd_debugging_mvcc_db_total_size_in_bytes", "Size of the backend file.")
                    .bind(backendBytes::value);
            registry.counter("etcd_mvcc_put_total", "Puts.", puts::value);
            registry.counter("etcd_mvcc_delete_total", "Deletions.", deletes::value);
            registry.counter("etcd_mvcc_range_total", "Ranges.", ranges::value);
            registry.counter("etcd_mvcc_txn_total", "Transactions.", txns::value);
        }

        private Gauge debugGauge(String name, String help) {
            return registry.gauge("etcd_debugging_mvcc_" + name, help);
        }

        private Counter debugCounter(String name, String help) {
            return registry.counter("etcd_debugging_mvcc_" + name, help);
        }
    }
}
