package dev.cetera.config;

import java.time.Duration;
import java.util.List;

/// The names and types of the member's flags that code reads. [ServerFlags] adds their defaults and descriptions.
///
/// A constant is public if [Settings] holds its value. Other packages read the remaining flags from [Config]. See also
/// [TlsSide] and [FeatureGate]. Stateless.
public final class MemberSetting {

    // Member and clustering

    static final Setting<String> CONFIG_FILE = Setting.text("config-file");
    static final Setting<Boolean> VERSION = Setting.bool("version");
    static final Setting<String> NAME = Setting.text("name");
    static final Setting<String> DATA_DIR = Setting.text("data-dir");
    static final Setting<String> WAL_DIR = Setting.text("wal-dir");
    static final Setting<Long> SNAPSHOT_COUNT = Setting.unsigned("snapshot-count");
    static final Setting<Long> HEARTBEAT_INTERVAL = Setting.unsigned("heartbeat-interval");
    static final Setting<Long> ELECTION_TIMEOUT = Setting.unsigned("election-timeout");
    static final Setting<Boolean> PRE_VOTE = Setting.bool("pre-vote");
    static final Setting<Boolean> INITIAL_ELECTION_TICK_ADVANCE = Setting.bool("initial-election-tick-advance");
    static final Setting<List<Url>> LISTEN_PEER_URLS = Setting.urls("listen-peer-urls");
    static final Setting<List<Url>> LISTEN_CLIENT_URLS = Setting.urls("listen-client-urls");
    public static final Setting<Long> MAX_SNAPSHOTS = Setting.unsigned("max-snapshots");
    static final Setting<Long> MAX_WALS = Setting.unsigned("max-wals");
    static final Setting<String> CORS = Setting.text("cors");
    static final Setting<String> HOST_WHITELIST = Setting.text("host-whitelist");
    static final Setting<Long> QUOTA_BACKEND_BYTES = Setting.signed("quota-backend-bytes");
    static final Setting<Boolean> ONLINE_DEFRAG = Setting.bool("online-defrag");
    static final Setting<Long> MAX_TXN_OPS = Setting.unsigned("max-txn-ops");
    static final Setting<Long> MAX_REQUEST_BYTES = Setting.unsigned("max-request-bytes");
    static final Setting<Duration> GRPC_KEEPALIVE_MIN_TIME = Setting.duration("grpc-keepalive-min-time");
    static final Setting<Duration> GRPC_KEEPALIVE_INTERVAL = Setting.duration("grpc-keepalive-interval");
    static final Setting<Duration> GRPC_KEEPALIVE_TIMEOUT = Setting.duration("grpc-keepalive-timeout");
    static final Setting<List<Url>> INITIAL_ADVERTISE_PEER_URLS = Setting.urls("initial-advertise-peer-urls");
    static final Setting<List<Url>> ADVERTISE_CLIENT_URLS = Setting.urls("advertise-client-urls");
    static final Setting<String> INITIAL_CLUSTER = Setting.text("initial-cluster");
    static final Setting<String> INITIAL_CLUSTER_STATE = Setting.choice("initial-cluster-state");
    static final Setting<String> INITIAL_CLUSTER_TOKEN = Setting.text("initial-cluster-token");
    public static final Setting<String> INITIAL_CLUSTER_RELEASE = Setting.choice("initial-cluster-release");
    public static final Setting<String> AUTO_UPGRADE_RELEASE = Setting.choice("auto-upgrade-release");
    public static final Setting<Long> MAX_LEARNERS = Setting.signed("max-learners");
    public static final Setting<Duration> DOWNGRADE_CHECK_TIME = Setting.duration("downgrade-check-time");
    public static final Setting<String> DISCOVERY = Setting.text("discovery");
    public static final Setting<String> DISCOVERY_FALLBACK = Setting.choice("discovery-fallback");
    public static final Setting<String> DISCOVERY_PROXY = Setting.text("discovery-proxy");
    public static final Setting<String> DISCOVERY_SRV = Setting.text("discovery-srv");
    static final Setting<Boolean> STRICT_RECONFIG_CHECK = Setting.bool("strict-reconfig-check");
    public static final Setting<Boolean> STRICT_JOIN_CHECK = Setting.bool("strict-join-check");
    public static final Setting<Boolean> AUTOPILOT = Setting.bool("autopilot");
    public static final Setting<List<Url>> JOIN = Setting.urls("join");
    public static final Setting<String> JOIN_USER = Setting.text("join-user");
    public static final Setting<String> JOIN_PASSWORD = Setting.text("join-password");
    public static final Setting<Boolean> ENABLE_V2 = Setting.bool("enable-v2");
    static final Setting<String> AUTO_COMPACTION_RETENTION = Setting.text("auto-compaction-retention");
    static final Setting<String> AUTO_COMPACTION_MODE = Setting.text("auto-compaction-mode");

    // Network

    public static final Setting<List<Url>> LISTEN_CLIENT_HTTP_URLS = Setting.urls("listen-client-http-urls");
    public static final Setting<Boolean> ENABLE_GRPC_GATEWAY = Setting.bool("enable-grpc-gateway");
    public static final Setting<Long> MAX_CONCURRENT_STREAMS = Setting.unsigned("max-concurrent-streams");
    public static final Setting<Boolean> SOCKET_REUSE_PORT = Setting.bool("socket-reuse-port");
    public static final Setting<Duration> RAFT_READ_TIMEOUT = Setting.duration("raft-read-timeout");
    public static final Setting<Duration> RAFT_WRITE_TIMEOUT = Setting.duration("raft-write-timeout");
    static final Setting<Duration> WATCH_PROGRESS_NOTIFY_INTERVAL = Setting.duration("watch-progress-notify-interval");

    // Storage

    public static final Setting<Duration> BACKEND_BATCH_INTERVAL = Setting.duration("backend-batch-interval");
    public static final Setting<Long> BACKEND_BATCH_LIMIT = Setting.signed("backend-batch-limit");
    public static final Setting<Long> BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES =
            Setting.unsigned("bootstrap-defrag-threshold-megabytes");
    public static final Setting<Long> COMPACTION_BATCH_LIMIT = Setting.signed("compaction-batch-limit");
    public static final Setting<Duration> COMPACTION_SLEEP_INTERVAL = Setting.duration("compaction-sleep-interval");
    public static final Setting<Long> SNAPSHOT_CATCHUP_ENTRIES = Setting.unsigned("snapshot-catchup-entries");
    public static final Setting<Long> CATCH_UP_WAL_BYTES = Setting.unsigned("catch-up-wal-bytes");
    public static final Setting<Boolean> WARM_UP = Setting.bool("warm-up");
    public static final Setting<Boolean> MEMORY_MLOCK = Setting.bool("memory-mlock");
    static final Setting<Duration> CORRUPT_CHECK_TIME = Setting.duration("corrupt-check-time");
    public static final Setting<Duration> COMPACT_HASH_CHECK_TIME = Setting.duration("compact-hash-check-time");
    public static final Setting<String> V2_DEPRECATION = Setting.choice("v2-deprecation");
    static final Setting<Boolean> FORCE_NEW_CLUSTER = Setting.bool("force-new-cluster");
    public static final Setting<Boolean> UNSAFE_NO_FSYNC = Setting.bool("unsafe-no-fsync");

    // Discovery

    public static final Setting<List<String>> DISCOVERY_ENDPOINTS = Setting.list("discovery-endpoints");
    public static final Setting<String> DISCOVERY_TOKEN = Setting.text("discovery-token");
    public static final Setting<String> DISCOVERY_SRV_NAME = Setting.text("discovery-srv-name");
    public static final Setting<Duration> DISCOVERY_DIAL_TIMEOUT = Setting.duration("discovery-dial-timeout");
    public static final Setting<Duration> DISCOVERY_REQUEST_TIMEOUT = Setting.duration("discovery-request-timeout");
    public static final Setting<Duration> DISCOVERY_KEEPALIVE_TIME = Setting.duration("discovery-keepalive-time");
    public static final Setting<Duration> DISCOVERY_KEEPALIVE_TIMEOUT = Setting.duration("discovery-keepalive-timeout");
    public static final Setting<Boolean> DISCOVERY_INSECURE_TRANSPORT = Setting.bool("discovery-insecure-transport");
    public static final Setting<Boolean> DISCOVERY_INSECURE_SKIP_TLS_VERIFY =
            Setting.bool("discovery-insecure-skip-tls-verify");
    public static final Setting<String> DISCOVERY_CERT = Setting.text("discovery-cert");
    public static final Setting<String> DISCOVERY_KEY = Setting.text("discovery-key");
    public static final Setting<String> DISCOVERY_CACERT = Setting.text("discovery-cacert");
    public static final Setting<String> DISCOVERY_USER = Setting.text("discovery-user");
    public static final Setting<String> DISCOVERY_PASSWORD = Setting.text("discovery-password");

    // v2 proxy

    public static final Setting<String> PROXY = Setting.choice("proxy");
    public static final Setting<Long> PROXY_FAILURE_WAIT = Setting.unsigned("proxy-failure-wait");
    public static final Setting<Long> PROXY_REFRESH_INTERVAL = Setting.unsigned("proxy-refresh-interval");
    public static final Setting<Long> PROXY_DIAL_TIMEOUT = Setting.unsigned("proxy-dial-timeout");
    public static final Setting<Long> PROXY_WRITE_TIMEOUT = Setting.unsigned("proxy-write-timeout");
    public static final Setting<Long> PROXY_READ_TIMEOUT = Setting.unsigned("proxy-read-timeout");

    // Security

    static final Setting<List<String>> PEER_CERT_ALLOWED_CN = Setting.list("peer-cert-allowed-cn");
    static final Setting<Boolean> PEER_SKIP_CLIENT_SAN_VERIFICATION = Setting.bool("peer-skip-client-san-verification");
    static final Setting<List<String>> CIPHER_SUITES = Setting.list("cipher-suites");
    public static final Setting<List<String>> CLIENT_CERT_ALLOWED_CN = Setting.list("client-cert-allowed-cn");
    public static final Setting<String> CLUSTER_CA = Setting.text("cluster-ca");
    public static final Setting<List<String>> CLUSTER_CA_SAN = Setting.list("cluster-ca-san");
    public static final Setting<Duration> CLUSTER_CA_CERT_VALIDITY = Setting.duration("cluster-ca-cert-validity");
    public static final Setting<String> TLS_MIN_VERSION = Setting.text("tls-min-version");
    public static final Setting<String> TLS_MAX_VERSION = Setting.text("tls-max-version");
    public static final Setting<Long> SELF_SIGNED_CERT_VALIDITY = Setting.unsigned("self-signed-cert-validity");
    static final Setting<String> AUTH_TOKEN = Setting.text("auth-token");
    static final Setting<Long> AUTH_TOKEN_TTL = Setting.unsigned("auth-token-ttl");
    public static final Setting<Long> BCRYPT_COST = Setting.unsigned("bcrypt-cost");

    // Monitoring

    static final Setting<Boolean> DEBUG = Setting.bool("debug");
    static final Setting<String> LOG_PACKAGE_LEVELS = Setting.text("log-package-levels");
    static final Setting<String> LOG_OUTPUT = Setting.text("log-output");
    public static final Setting<String> LOGGER = Setting.text("logger");
    public static final Setting<String> LOG_FORMAT = Setting.text("log-format");
    public static final Setting<String> LOG_LEVEL = Setting.text("log-level");
    public static final Setting<List<String>> LOG_OUTPUTS = Setting.list("log-outputs");
    public static final Setting<Boolean> ENABLE_LOG_ROTATION = Setting.bool("enable-log-rotation");
    public static final Setting<String> LOG_ROTATION_CONFIG_JSON = Setting.text("log-rotation-config-json");
    public static final Setting<Duration> WARNING_APPLY_DURATION = Setting.duration("warning-apply-duration");
    public static final Setting<Duration> WARNING_UNARY_REQUEST_DURATION =
            Setting.duration("warning-unary-request-duration");
    static final Setting<Boolean> ENABLE_PPROF = Setting.bool("enable-pprof");
    static final Setting<String> METRICS = Setting.text("metrics");
    static final Setting<String> LISTEN_METRICS_URLS = Setting.text("listen-metrics-urls");
    public static final Setting<Boolean> ENABLE_DISTRIBUTED_TRACING = Setting.bool("enable-distributed-tracing");
    public static final Setting<String> DISTRIBUTED_TRACING_ADDRESS = Setting.text("distributed-tracing-address");
    public static final Setting<String> DISTRIBUTED_TRACING_SERVICE_NAME =
            Setting.text("distributed-tracing-service-name");
    public static final Setting<String> DISTRIBUTED_TRACING_INSTANCE_ID =
            Setting.text("distributed-tracing-instance-id");
    public static final Setting<Long> DISTRIBUTED_TRACING_SAMPLING_RATE =
            Setting.signed("distributed-tracing-sampling-rate");

    // Usage

    public static final Setting<Long> USAGE_PREFIX_DEPTH = Setting.signed("usage-prefix-depth");
    public static final Setting<String> LIMITS_FILE = Setting.text("limits-file");
    public static final Setting<String> AUDIT_LOG_PATH = Setting.text("audit-log-path");
    public static final Setting<Boolean> AUDIT_LOG_READS = Setting.bool("audit-log-reads");
    public static final Setting<Long> AUDIT_LOG_MAXSIZE = Setting.signed("audit-log-maxsize");
    public static final Setting<Long> AUDIT_LOG_MAXBACKUP = Setting.signed("audit-log-maxbackup");

    private MemberSetting() {}
}
