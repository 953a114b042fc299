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

    /// The metrics of the member and its role in the cluster.
    public static final class Server {
        private volatile Supplier<Version> release = () -> Releases.DEFAULT;

        private final Registry registry;
        public final Gauge hasLeader;
        public final Gauge isLeader;
        public final Counter leaderChanges;
        public final Counter heartbeatSendFailures;
        public final Counter slowApply;
        public final Counter slowReadIndex;
        public final Counter readIndexFailed;
        public final Gauge proposalsCommitted;
        public final Gauge proposalsApplied;
        public final Gauge proposalsPending;
        public final Counter proposalsFailed;
        public final Gauge quotaBytes;
        public final Gauge snapshotApplyInProgress;
        public final Gauge authRevision;
        public final Counter healthSuccess;
        public final Counter healthFailures;
        public final Counter leaseExpired;
        public final Counter clientReceivedBytes;
        public final Counter clientSentBytes;

        Server(Registry registry) {
            this.registry = registry;
            hasLeader = registry.gauge("etcd_server_has_leader", "Whether some member leads: 1, else 0.");
            isLeader = registry.gauge("etcd_server_is_leader", "Whether this member leads: 1, else 0.");
            leaderChanges = registry.counter("etcd_server_leader_changes_seen_total", "Changes of leader seen.");
            heartbeatSendFailures = registry.counter(
                    "etcd_server_heartbeat_send_failures_total", "Heartbeats that left too late (a slow disk).");
            slowApply = registry.counter("etcd_server_slow_apply_total", "Applied requests that took too long.");
            slowReadIndex =
                    registry.counter("etcd_server_slow_read_indexes_total", "Read index rounds that ended too late.");
            readIndexFailed =
                    registry.counter("etcd_server_read_indexes_failed_total", "Read index rounds that failed.");
            proposalsCommitted = registry.gauge("etcd_server_proposals_committed_total", "Committed log index.");
            proposalsApplied = registry.gauge("etcd_server_proposals_applied_total", "Applied log index.");
            proposalsPending = registry.gauge("etcd_server_proposals_pending", "Proposals not yet applied.");
            proposalsFailed = registry.counter("etcd_server_proposals_failed_total", "Proposals that failed.");
            quotaBytes = registry.gauge("etcd_server_quota_backend_bytes", "Size of the backend that stops writes.");
            snapshotApplyInProgress =
                    registry.gauge("etcd_server_snapshot_apply_in_progress_total", "1 while a snapshot is applied.");
            healthSuccess = registry.counter("etcd_server_health_success", "Health checks that succeeded.");
            healthFailures = registry.counter("etcd_server_health_failures", "Health checks that failed.");
            leaseExpired = registry.counter("etcd_debugging_server_lease_expired_total", "Leases that expired.");
            clientReceivedBytes = registry.counter(
                    "etcd_network_client_grpc_received_bytes_total", "Bytes of messages received from gRPC clients.");
            clientSentBytes = registry.counter(
                    "etcd_network_client_grpc_sent_bytes_total", "Bytes of messages sent to gRPC clients.");
            authRevision = registry.gauge("etcd_debugging_auth_revision", "Current revision of the auth store.");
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
        public void identify(long memberId) {
            registry.gauge("etcd_server_id", "This member's id, as a label.", "server_id", Long.toHexString(memberId))
                    .set(1);
        }

        /// Exports the cluster version, such as `3.3`. The supplier returns an empty string until the version
        /// is decided.
        public void clusterVersion(Supplier<String> version) {
            registry.info(
                    "etcd_cluster_version", "The version the cluster runs at, as a label.", "cluster_version", version);
        }

        public void release(Supplier<Version> presented) {
            release = presented;
        }
    }

    /// The metrics of the WAL, the backend and the snapshot files.
    public static final class Disk {
        public final Histogram walSync;
        public final Histogram walWrite;
        public final Histogram snapshotSync;
        public final Gauge defragInFlight;
        public final Gauge walWriteBytes;
        public final Histogram backendCommit;
        public final Histogram commitRebalance;
        public final Histogram commitSpill;
        public final Histogram commitWrite;
        public final Histogram backendDefrag;
        public final Histogram backendSnapshot;
        public final Histogram snapshotMarshal;
        public final Histogram snapshotSave;
        public final Histogram receivedSnapshotSync;
        public final Histogram receivedSnapshotSave;

        Disk(Registry registry) {
            walSync = registry.histogram(
                    "etcd_disk_wal_fsync_duration_seconds",
                    "Durations of syncing the log.",
                    Histogram.seconds(0.001, 14));
            walWrite = registry.histogram(
                    "etcd_disk_wal_write_duration_seconds",
                    "Durations of writing to the log.",
                    Histogram.seconds(0.001, 14));
            snapshotSync = registry.histogram(
                    "etcd_snap_fsync_duration_seconds",
                    "Durations of writing and syncing a snapshot file.",
                    Histogram.seconds(0.001, 14));
            defragInFlight = registry.gauge("etcd_disk_defrag_inflight", "1 during a defragmentation.");
            walWriteBytes = registry.gauge("etcd_disk_wal_write_bytes_total", "Bytes written to the log.");
            backendCommit = registry.histogram(
                    "etcd_disk_backend_commit_duration_seconds",
                    "Durations of committing to the backend.",
                    Histogram.seconds(0.001, 14));
            commitRebalance = commitPhase(registry, "rebalance", "Durations of merging nodes in a commit.");
            commitSpill = commitPhase(registry, "spill", "Durations of laying out pages in a commit.");
            commitWrite = commitPhase(registry, "write", "Durations of writing and syncing pages in a commit.");
            backendDefrag = registry.histogram(
                    "etcd_disk_backend_defrag_duration_seconds",
                    "Durations of defragmentations.",
                    Histogram.seconds(0.1, 13));
            backendSnapshot = registry.histogram(
                    "etcd_disk_backend_snapshot_duration_seconds",
                    "Durations of sending the backend as a snapshot.",
                    Histogram.seconds(0.01, 17));
            snapshotMarshal = registry.histogram(
                    "etcd_debugging_snap_save_marshalling_duration_seconds",
                    "Durations of encoding a snapshot file.",
                    Histogram.seconds(0.001, 14));
            snapshotSave = registry.histogram(
                    "etcd_debugging_snap_save_total_duration_seconds",
                    "Durations of saving a snapshot file.",
                    Histogram.seconds(0.001, 14));
            receivedSnapshotSync = registry.histogram(
                    "etcd_snap_db_fsync_duration_seconds",
                    "Durations of syncing a received backend.",
                    Histogram.seconds(0.001, 14));
            receivedSnapshotSave = registry.histogram(
                    "etcd_snap_db_save_total_duration_seconds",
                    "Durations of saving a received backend.",
                    Histogram.seconds(0.1, 10));
        }

        private static Histogram commitPhase(Registry registry, String phase, String help) {
            var name = "etcd_debugging_disk_backend_commit_" + phase + "_duration_seconds";
            return registry.histogram(name, help, Histogram.seconds(0.001, 14));
        }
    }

    /// The metrics of the key-value store and its watchers.
    public static final class Mvcc {
        public final Gauge backendBytes;
        public final Gauge backendBytesInUse;
        public final Histogram hash;
        public final Histogram hashRevision;
        public final Gauge openReadTransactions;
        public final Gauge lastCompaction;
        public final Gauge currentRevision;
        public final Gauge compactRevision;
        public final Gauge keys;
        public final Gauge watchStreams;
        public final Gauge watchers;
        public final Gauge slowWatchers;
        public final Gauge pendingEvents;
        public final Counter putBytes;
        public final Counter puts;
        public final Counter deletes;
        public final Counter ranges;
        public final Counter txns;
        public final Gauge events;
        public final Counter compactedKeys;
        public final Histogram compactionPause;
        public final Histogram compactionTotal;
        public final Histogram indexCompactionPause;

        Mvcc(Registry registry) {
            backendBytes = registry.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the backend file.");
            registry.gauge("etcd_debugging_mvcc_db_total_size_in_bytes", "Size of the backend file.")
                    .follow(backendBytes::value);
            backendBytesInUse = registry.gauge(
                    "etcd_mvcc_db_total_size_in_use_in_bytes", "Size of the backend without free pages.");
            hash = registry.histogram(
                    "etcd_mvcc_hash_duration_seconds", "Durations of Hash.", Histogram.seconds(0.01, 15));
            hashRevision = registry.histogram(
                    "etcd_mvcc_hash_rev_duration_seconds", "Durations of HashKV.", Histogram.seconds(0.01, 15));
            currentRevision = debugging(registry, "current_revision", "Current revision of the store.");
            compactRevision = debugging(registry, "compact_revision", "Last compacted revision.");
            keys = debugging(registry, "keys_total", "Keys in the store.");
            watchStreams = debugging(registry, "watch_stream_total", "Watch streams.");
            watchers = debugging(registry, "watcher_total", "Watchers.");
            slowWatchers = debugging(registry, "slow_watcher_total", "Watchers that read history.");
            pendingEvents = debugging(registry, "pending_events_total", "Events waiting to be sent.");
            putBytes = registry.countingGauge(
                    "etcd_debugging_mvcc_total_put_size_in_bytes", "Bytes of keys and values put.");
            puts = counting(registry, "put_total", "Puts.");
            deletes = counting(registry, "delete_total", "Deletions.");
            ranges = counting(registry, "range_total", "Ranges.");
            txns = counting(registry, "txn_total", "Transactions.");
            registry.counter("etcd_mvcc_put_total", "Puts.", puts::value);
            registry.counter("etcd_mvcc_delete_total", "Deletions.", deletes::value);
            registry.counter("etcd_mvcc_range_total", "Ranges.", ranges::value);
            registry.counter("etcd_mvcc_txn_total", "Transactions.", txns::value);
            openReadTransactions =
                    registry.gauge("etcd_mvcc_db_open_read_transactions", "Open read transactions of the backend.");
            lastCompaction = debugging(
                    registry, "db_compaction_last", "Unix time at which the last compaction ended; 0 if none has.");
            events = registry.followingCounter("etcd_debugging_mvcc_events_total", "Events sent to watchers.");
            compactedKeys = counting(registry, "db_compaction_keys_total", "Key-values removed by compactions.");
            compactionPause = registry.histogram(
                    "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
                    "Pauses that compactions of the backend made.",
                    Histogram.milliseconds(1, 13));
            compactionTotal = registry.histogram(
                    "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
                    "Durations of compactions of the backend.",
                    Histogram.milliseconds(100, 14));
            indexCompactionPause = registry.histogram(
                    "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
                    "Pauses that compactions of the index made.",
                    Histogram.milliseconds(0.5, 14));
        }

        private static Gauge debugging(Registry registry, String name, String help) {
            return registry.gauge("etcd_debugging_mvcc_" + name, help);
        }

        private static Counter counting(Registry registry, String name, String help) {
            return registry.counter("etcd_debugging_mvcc_" + name, help);
        }
    }
}
