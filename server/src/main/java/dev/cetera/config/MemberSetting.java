package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Support.IGNORED;
import static dev.cetera.config.FlagSpec.Support.UNSUPPORTED;

import java.time.Duration;
import java.util.List;

/// The member's flags, in the order of `--help`. See also [TlsSide] and [FeatureGate]. Immutable once initialized.
///
/// To add a flag, declare it in its group and read its value with [Settings#get]. A constant is public if another
/// package reads it that way. Declare a flag that no etcd release has with [FlagGroup#ceteraOnly].
public final class MemberSetting {
    static final String DEFAULT_INITIAL_CLUSTER = "default=http://localhost:2380";
    static final String DEFAULT_PEER_URL = "http://localhost:2380";
    static final String DEFAULT_CLIENT_URL = "http://localhost:2379";

    static final FlagGroup GENERAL = new FlagGroup();
    static final Setting<String> CONFIG_FILE = GENERAL.text(
            "config-file",
            "",
            "Path to a YAML or JSON configuration file. Other flags and variables are ignored, except for the initial release.");
    static final Setting<Boolean> VERSION =
            GENERAL.bool("version", "false", "Print the version of the initial cluster release and exit.");
    static final Setting<Boolean> CHECK_CONFIG = GENERAL.ceteraOnly()
            .bool(
                    "check-config",
                    "false",
                    "Check the settings and their key files as a start does, change nothing, and exit.");

    static final FlagGroup MEMBER = new FlagGroup();
    static final Setting<String> NAME =
            MEMBER.text("name", "default", "Human-readable name of this member, unique in its cluster.");
    public static final Setting<String> DATA_DIR = MEMBER.text("data-dir", "", "Path to the data directory.");
    static final Setting<String> WAL_DIR =
            MEMBER.text("wal-dir", "", "Path to a dedicated WAL directory, instead of the one in the data directory.");
    static final Setting<Long> SNAPSHOT_COUNT = MEMBER.unsigned(
            "snapshot-count",
            "100000",
            "Number of applied entries between two snapshots; the default is 10000 from release 3.6.");
    static final Setting<Long> HEARTBEAT_INTERVAL =
            MEMBER.unsigned("heartbeat-interval", "100", "Interval between the leader's heartbeats, in milliseconds.");
    static final Setting<Long> ELECTION_TIMEOUT = MEMBER.unsigned(
            "election-timeout", "1000", "Time without a heartbeat before an election starts, in milliseconds.");
    static final Setting<Boolean> PRE_VOTE = MEMBER.bool(
            "pre-vote",
            "false",
            "Run Raft's pre-vote phase so that a rejoining member does not disrupt the leader; on by default from release 3.5.");
    static final Setting<Boolean> INITIAL_ELECTION_TICK_ADVANCE = MEMBER.bool(
            "initial-election-tick-advance",
            "true",
            "Fast-forward election ticks at startup to shorten the first election timeout.");
    static final Setting<List<Url>> LISTEN_PEER_URLS =
            MEMBER.urls("listen-peer-urls", DEFAULT_PEER_URL, "Comma-separated URLs to listen on for peer traffic.");
    static final Setting<List<Url>> LISTEN_CLIENT_URLS = MEMBER.urls(
            "listen-client-urls", DEFAULT_CLIENT_URL, "Comma-separated URLs to listen on for client traffic.");
    public static final Setting<Long> MAX_SNAPSHOTS =
            MEMBER.unsigned("max-snapshots", "5", "Maximum number of snapshot files to retain; 0 retains all.");
    static final Setting<Long> MAX_WALS =
            MEMBER.unsigned("max-wals", "5", "Maximum number of WAL files to retain; 0 retains all.");
    public static final Setting<Long> CATCH_UP_WAL_BYTES = MEMBER.ceteraOnly()
            .unsigned(
                    "catch-up-wal-bytes",
                    "0",
                    "Disk space beyond --max-wals for members that catch up; 0 selects the default.");
    public static final Setting<String> CORS = MEMBER.text(
            "cors", "", "Comma-separated origins allowed by CORS; * allows any. Unless it is set, those on loopback.");
    public static final Setting<String> HOST_WHITELIST = MEMBER.text(
            "host-whitelist",
            "",
            "Comma-separated host names accepted in HTTP requests without TLS; * accepts any. Unless it is set,"
                    + " programs may use any name, and browsers none that a web site could own.");
    static final Setting<Long> QUOTA_BACKEND_BYTES = MEMBER.signed(
            "quota-backend-bytes",
            "0",
            "Backend size that raises the NOSPACE alarm; 0 means 2 GiB, a negative value means no limit.");
    static final Setting<Boolean> ONLINE_DEFRAG = MEMBER.ceteraOnly()
            .bool("online-defrag", "true", "Shrink the backend file gradually while serving, when much of it is free.");
    static final Setting<Long> MAX_TXN_OPS =
            MEMBER.unsigned("max-txn-ops", "128", "Maximum number of operations in one branch of a transaction.");
    static final Setting<Long> MAX_REQUEST_BYTES =
            MEMBER.unsigned("max-request-bytes", "1572864", "Maximum size of a write request, in bytes.");
    static final Setting<Duration> GRPC_KEEPALIVE_MIN_TIME = MEMBER.duration(
            "grpc-keepalive-min-time", "5s", "Minimum interval between client pings; 0 means 5 minutes.");
    static final Setting<Duration> GRPC_KEEPALIVE_INTERVAL =
            MEMBER.duration("grpc-keepalive-interval", "2h0m0s", "Interval between server pings; 0 disables them.");
    static final Setting<Duration> GRPC_KEEPALIVE_TIMEOUT = MEMBER.duration(
            "grpc-keepalive-timeout",
            "20s",
            "Time to wait for a ping response before closing the connection; 0 disables pings.");

    static final FlagGroup CLUSTERING = new FlagGroup();
    static final Setting<List<Url>> INITIAL_ADVERTISE_PEER_URLS = CLUSTERING.urls(
            "initial-advertise-peer-urls",
            DEFAULT_PEER_URL,
            "Comma-separated peer URLs of this member to advertise to the cluster.");
    static final Setting<List<Url>> ADVERTISE_CLIENT_URLS = CLUSTERING.urls(
            "advertise-client-urls",
            DEFAULT_CLIENT_URL,
            "Comma-separated client URLs of this member to advertise to clients.");
    static final Setting<String> INITIAL_CLUSTER = CLUSTERING.text(
            "initial-cluster",
            DEFAULT_INITIAL_CLUSTER,
            "Members of the initial cluster, as comma-separated name=peer-URL pairs.");
    static final Setting<String> INITIAL_CLUSTER_STATE = CLUSTERING.choice(
            "initial-cluster-state",
            "new",
            "Whether to bootstrap a new cluster or join an existing one",
            "new",
            "existing");
    static final Setting<String> INITIAL_CLUSTER_TOKEN = CLUSTERING.text(
            "initial-cluster-token", "etcd-cluster", "Token that makes the cluster ID unique at bootstrap.");
    public static final Setting<String> INITIAL_CLUSTER_RELEASE = CLUSTERING
            .ceteraOnly()
            .choice(
                    "initial-cluster-release",
                    "latest",
                    "etcd release of a new cluster. If set, also of data or a cluster whose release cannot be determined",
                    "3.3",
                    "3.4",
                    "3.5",
                    "3.6",
                    "3.7",
                    "latest");
    public static final Setting<String> AUTO_UPGRADE_RELEASE = CLUSTERING
            .ceteraOnly()
            .choice(
                    "auto-upgrade-release",
                    "off",
                    "Release to which the cluster version rises once every member has this setting or runs that etcd",
                    "off",
                    "3.4",
                    "3.5",
                    "3.6",
                    "3.7",
                    "latest");
    public static final Setting<Long> MAX_LEARNERS = CLUSTERING.signed(
            "max-learners",
            "1",
            "Maximum number of learners, from cluster version 3.6 on. Must be equal on all members.");
    public static final Setting<Duration> DOWNGRADE_CHECK_TIME = CLUSTERING.duration(
            "downgrade-check-time",
            "5s",
            "Interval at which the leader checks whether a downgrade is complete; 0 disables the check.");
    public static final Setting<String> DISCOVERY =
            CLUSTERING.text("discovery", "", "Discovery URL used to bootstrap the cluster.");
    public static final Setting<String> DISCOVERY_FALLBACK = CLUSTERING.choice(
            "discovery-fallback", "proxy", "Action when the cluster of the discovery URL is full", "proxy", "exit");
    public static final Setting<String> DISCOVERY_PROXY =
            CLUSTERING.text("discovery-proxy", "", "HTTP proxy for requests to the discovery service.");
    public static final Setting<String> DISCOVERY_SRV =
            CLUSTERING.text("discovery-srv", "", "DNS domain whose SRV records are used to bootstrap the cluster.");
    static final Setting<Boolean> STRICT_RECONFIG_CHECK =
            CLUSTERING.bool("strict-reconfig-check", "true", "Reject membership changes that would cause quorum loss.");
    public static final Setting<Boolean> STRICT_JOIN_CHECK = CLUSTERING
            .ceteraOnly()
            .bool(
                    "strict-join-check",
                    "false",
                    "Refuse to join with an empty data directory under the ID of a member that has run before.");
    public static final Setting<Long> LEADER_PRIORITY = CLUSTERING
            .ceteraOnly()
            .signed(
                    "leader-priority",
                    "0",
                    "Preference for this member as the leader, from -100 to 100. The highest fit member leads.");
    public static final Setting<Boolean> AUTOPILOT = CLUSTERING
            .ceteraOnly()
            .bool("autopilot", "false", "Join, replace and promote members, and stay below the quota, automatically.");
    public static final Setting<List<Url>> JOIN = CLUSTERING
            .ceteraOnly()
            .urls(
                    "join",
                    "",
                    "Comma-separated peer URLs of the cluster to join. Needs --autopilot; ignored when the member has data.");
    public static final Setting<String> JOIN_USER = CLUSTERING
            .ceteraOnly()
            .text(
                    "join-user",
                    "",
                    "User with the role root, to join a cluster with authentication but without peer certificates.");
    public static final Setting<String> JOIN_PASSWORD =
            CLUSTERING.ceteraOnly().text("join-password", "", "Password of --join-user.");
    public static final Setting<Boolean> ENABLE_V2 = CLUSTERING.bool(
            "enable-v2",
            "true",
            "Serve the v2 API. The default is false at releases 3.4 and 3.5; from 3.6 on there is no v2 API.");
    static final Setting<String> AUTO_COMPACTION_RETENTION = CLUSTERING.text(
            "auto-compaction-retention",
            "0",
            "History to keep: hours (24), a duration (90m) or, in revision mode, revisions; 0 keeps all.");
    static final Setting<String> AUTO_COMPACTION_MODE = CLUSTERING.text(
            "auto-compaction-mode",
            "periodic",
            "Unit of --auto-compaction-retention: 'periodic' for time, 'revision' for revisions.");

    static final FlagGroup NETWORK = new FlagGroup();
    public static final Setting<List<Url>> LISTEN_CLIENT_HTTP_URLS = NETWORK.urls(
            "listen-client-http-urls",
            "",
            "Comma-separated URLs for HTTP client traffic; --listen-client-urls then serves only gRPC.");
    public static final Setting<Boolean> ENABLE_GRPC_GATEWAY =
            NETWORK.bool("enable-grpc-gateway", "true", "Serve the JSON gateway.");
    public static final Setting<Long> MAX_CONCURRENT_STREAMS = NETWORK.unsigned(
            "max-concurrent-streams", "4294967295", "Maximum number of concurrent streams on one client connection.");
    static final Setting<Boolean> SOCKET_REUSE_ADDRESS =
            NETWORK.bool("socket-reuse-address", "false", "Has no effect: listeners always have SO_REUSEADDR.");
    public static final Setting<Boolean> SOCKET_REUSE_PORT =
            NETWORK.bool("socket-reuse-port", "false", "Set SO_REUSEPORT on listeners.");
    public static final Setting<Duration> RAFT_READ_TIMEOUT =
            NETWORK.duration("raft-read-timeout", "5s", "Read timeout of peer connections; at least 5s.");
    public static final Setting<Duration> RAFT_WRITE_TIMEOUT =
            NETWORK.duration("raft-write-timeout", "5s", "Write timeout of peer connections; at least 5s.");
    static final Setting<Duration> WATCH_PROGRESS_NOTIFY_INTERVAL = NETWORK.duration(
            "watch-progress-notify-interval", "10m0s", "Interval between progress notifications to idle watches.");

    static final FlagGroup STORAGE = new FlagGroup();
    public static final Setting<Duration> BACKEND_BATCH_INTERVAL = STORAGE.duration(
            "backend-batch-interval", "0s", "Longest time between backend commits; 0s selects the default.");
    public static final Setting<Long> BACKEND_BATCH_LIMIT = STORAGE.signed(
            "backend-batch-limit",
            "0",
            "Number of pending changes that starts a backend commit; 0 selects the default.");
    static final Setting<String> BACKEND_BBOLT_FREELIST_TYPE = STORAGE.withSupport(IGNORED)
            .text("backend-bbolt-freelist-type", "map", "Data structure of bbolt's free list.");
    public static final Setting<Long> BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES = STORAGE.unsigned(
            "bootstrap-defrag-threshold-megabytes",
            "0",
            "Free space in the backend, in MiB, from which it is defragmented at startup; 0 disables this.");
    public static final Setting<Long> COMPACTION_BATCH_LIMIT = STORAGE.signed(
            "compaction-batch-limit",
            "0",
            "Maximum number of revisions in one compaction batch; 0 selects the default.");
    public static final Setting<Duration> COMPACTION_SLEEP_INTERVAL = STORAGE.duration(
            "compaction-sleep-interval", "0s", "Pause between compaction batches; 0s selects the default.");
    public static final Setting<Long> SNAPSHOT_CATCHUP_ENTRIES = STORAGE.unsigned(
            "snapshot-catchup-entries", "5000", "Number of entries retained after a snapshot for slow followers.");
    public static final Setting<Boolean> MEMORY_MLOCK =
            STORAGE.bool("memory-mlock", "false", "Lock the backend file in memory.");
    static final Setting<Duration> CORRUPT_CHECK_TIME = STORAGE.duration(
            "corrupt-check-time", "0s", "Interval between the leader's corruption checks; 0s disables them.");
    public static final Setting<Duration> COMPACT_HASH_CHECK_TIME = STORAGE.duration(
            "compact-hash-check-time",
            "1m0s",
            "Interval between the leader's comparisons of compaction hashes, with the gate CompactHashCheck.");
    public static final Setting<String> V2_DEPRECATION = STORAGE.choice(
            "v2-deprecation",
            "not-yet",
            "Stage of the removal of the v2 store",
            "not-yet",
            "write-only",
            "write-only-skip-check",
            "write-only-drop-data",
            "gone");
    static final Setting<Boolean> NEXT_CLUSTER_VERSION_COMPATIBLE = STORAGE.withSupport(IGNORED)
            .bool("next-cluster-version-compatible", "false", "Let etcd 3.4 run in a 3.5 cluster.");

    static final FlagGroup V3_DISCOVERY = new FlagGroup();
    public static final Setting<List<String>> DISCOVERY_ENDPOINTS =
            V3_DISCOVERY.list("discovery-endpoints", "", "Comma-separated endpoints of the v3 discovery service.");
    public static final Setting<String> DISCOVERY_TOKEN =
            V3_DISCOVERY.text("discovery-token", "", "Token of this cluster in the v3 discovery service.");
    public static final Setting<String> DISCOVERY_SRV_NAME =
            V3_DISCOVERY.text("discovery-srv-name", "", "Suffix of the SRV service name for --discovery-srv.");
    public static final Setting<Duration> DISCOVERY_DIAL_TIMEOUT =
            V3_DISCOVERY.duration("discovery-dial-timeout", "2s", "Dial timeout of the discovery client.");
    public static final Setting<Duration> DISCOVERY_REQUEST_TIMEOUT =
            V3_DISCOVERY.duration("discovery-request-timeout", "5s", "Request timeout of the discovery client.");
    public static final Setting<Duration> DISCOVERY_KEEPALIVE_TIME =
            V3_DISCOVERY.duration("discovery-keepalive-time", "2s", "Ping interval of the discovery client.");
    public static final Setting<Duration> DISCOVERY_KEEPALIVE_TIMEOUT =
            V3_DISCOVERY.duration("discovery-keepalive-timeout", "6s", "Ping timeout of the discovery client.");
    public static final Setting<Boolean> DISCOVERY_INSECURE_TRANSPORT =
            V3_DISCOVERY.bool("discovery-insecure-transport", "true", "Connect to the discovery service without TLS.");
    public static final Setting<Boolean> DISCOVERY_INSECURE_SKIP_TLS_VERIFY = V3_DISCOVERY.bool(
            "discovery-insecure-skip-tls-verify", "false", "Do not verify the discovery service's certificate.");
    public static final Setting<String> DISCOVERY_CERT =
            V3_DISCOVERY.text("discovery-cert", "", "Path to the certificate of the discovery client.");
    public static final Setting<String> DISCOVERY_KEY =
            V3_DISCOVERY.text("discovery-key", "", "Path to the private key of the discovery client.");
    public static final Setting<String> DISCOVERY_CACERT =
            V3_DISCOVERY.text("discovery-cacert", "", "Path to the CA certificates of the discovery service.");
    public static final Setting<String> DISCOVERY_USER =
            V3_DISCOVERY.text("discovery-user", "", "User name for the discovery service.");
    public static final Setting<String> DISCOVERY_PASSWORD =
            V3_DISCOVERY.text("discovery-password", "", "Password for the discovery service.");

    static final FlagGroup V2_PROXY = new FlagGroup();
    public static final Setting<String> PROXY =
            V2_PROXY.choice("proxy", "off", "Mode of the v2 proxy", "off", "readonly", "on");
    public static final Setting<Long> PROXY_FAILURE_WAIT = V2_PROXY.unsigned(
            "proxy-failure-wait", "5000", "Time before a failed endpoint is retried, in milliseconds.");
    public static final Setting<Long> PROXY_REFRESH_INTERVAL = V2_PROXY.unsigned(
            "proxy-refresh-interval", "30000", "Interval between endpoint refreshes, in milliseconds.");
    public static final Setting<Long> PROXY_DIAL_TIMEOUT = V2_PROXY.unsigned(
            "proxy-dial-timeout", "1000", "Timeout for connecting to a member, in milliseconds; 0 for none.");
    public static final Setting<Long> PROXY_WRITE_TIMEOUT = V2_PROXY.unsigned(
            "proxy-write-timeout", "5000", "Timeout for sending a request, in milliseconds; 0 for none.");
    public static final Setting<Long> PROXY_READ_TIMEOUT = V2_PROXY.unsigned(
            "proxy-read-timeout",
            "0",
            "Longest silence of a member, also during a watch, in milliseconds; 0 for none.");

    static final FlagGroup SECURITY = new FlagGroup();
    public static final Setting<String> CLUSTER_CA = SECURITY.ceteraOnly()
            .text(
                    "cluster-ca",
                    "",
                    "Path to the file of 'ceteractl ca init'. Enables mutual TLS with certificates that the member issues.");
    public static final Setting<List<String>> CLUSTER_CA_SAN = SECURITY.ceteraOnly()
            .list(
                    "cluster-ca-san",
                    "",
                    "Comma-separated host names and IP addresses for these certificates, besides those of the URLs.");
    public static final Setting<Duration> CLUSTER_CA_CERT_VALIDITY = SECURITY.ceteraOnly()
            .duration(
                    "cluster-ca-cert-validity",
                    "24h0m0s",
                    "Validity of these certificates. They are renewed after half of it.");

    static {
        SECURITY.include(TlsSide.flags());
    }

    static final Setting<List<String>> PEER_CERT_ALLOWED_CN = SECURITY.list(
            "peer-cert-allowed-cn", "", "Comma-separated common names, one of which a peer certificate must have.");
    static final Setting<Boolean> PEER_SKIP_CLIENT_SAN_VERIFICATION = SECURITY.bool(
            "peer-skip-client-san-verification",
            "false",
            "Do not verify a peer's address against the SANs in its certificate.");
    static final Setting<List<String>> CIPHER_SUITES = SECURITY.list(
            "cipher-suites", "", "Comma-separated TLS cipher suites, by Go's names; empty selects the defaults.");
    public static final Setting<List<String>> CLIENT_CERT_ALLOWED_CN = SECURITY.ceteraOnly()
            .list(
                    "client-cert-allowed-cn",
                    "",
                    "Comma-separated common names, one of which a client certificate must have (a file key in etcd).");
    public static final Setting<String> TLS_MIN_VERSION =
            SECURITY.text("tls-min-version", "TLS1.2", "Lowest TLS version: TLS1.2 or TLS1.3.");
    public static final Setting<String> TLS_MAX_VERSION =
            SECURITY.text("tls-max-version", "", "Highest TLS version: TLS1.2 or TLS1.3; empty means no limit.");
    public static final Setting<Long> SELF_SIGNED_CERT_VALIDITY =
            SECURITY.unsigned("self-signed-cert-validity", "1", "Validity of generated certificates, in years.");

    static final FlagGroup LOGGING = new FlagGroup();
    static final Setting<Boolean> DEBUG = LOGGING.bool(
            "debug", "false", "Enable debug logging, and profiling under /debug/pprof/ on the client URLs.");
    static final Setting<String> LOG_PACKAGE_LEVELS = LOGGING.text(
            "log-package-levels", "", "Log levels per package, for example etcdserver=WARNING,etcdmain=DEBUG.");
    static final Setting<String> LOG_OUTPUT = LOGGING.text(
            "log-output",
            "default",
            "Log destination: 'stdout', 'stderr' or 'default' (the journal under systemd, otherwise stderr).");
    public static final Setting<String> LOGGER = LOGGING.text(
            "logger", "", "'zap' for structured logs or 'capnslog' for text; empty selects zap from release 3.5.");
    public static final Setting<String> LOG_FORMAT =
            LOGGING.text("log-format", "json", "Format of structured logs: 'json' or 'console'.");
    public static final Setting<String> LOG_LEVEL =
            LOGGING.text("log-level", "info", "Lowest level that is logged: debug, info, warn, error, panic or fatal.");
    public static final Setting<List<String>> LOG_OUTPUTS = LOGGING.list(
            "log-outputs",
            "default",
            "Comma-separated log destinations: 'default', 'stderr', 'stdout', 'systemd/journal' or files.");
    public static final Setting<Boolean> ENABLE_LOG_ROTATION =
            LOGGING.bool("enable-log-rotation", "false", "Rotate the one file in --log-outputs.");
    public static final Setting<String> LOG_ROTATION_CONFIG_JSON = LOGGING.text(
            "log-rotation-config-json",
            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}",
            "Log rotation: file size in MiB, and the days and number of old files to retain (0 retains all).");
    public static final Setting<Duration> WARNING_APPLY_DURATION = LOGGING.duration(
            "warning-apply-duration", "100ms", "Time to apply a request above which a warning is logged.");
    public static final Setting<Duration> WARNING_UNARY_REQUEST_DURATION = LOGGING.duration(
            "warning-unary-request-duration", "300ms", "Time to serve a unary RPC above which a warning is logged.");

    static final FlagGroup UNSAFE = new FlagGroup();
    static final Setting<Boolean> FORCE_NEW_CLUSTER = UNSAFE.bool(
            "force-new-cluster",
            "false",
            "Remove all other members and restart as a cluster of one; ignored if repeated while a quorum responds.");
    public static final Setting<Boolean> UNSAFE_NO_FSYNC = UNSAFE.bool(
            "unsafe-no-fsync",
            "false",
            "Never sync files to disk. A power loss or kernel crash loses or corrupts data.");

    static final FlagGroup PROFILING = new FlagGroup();
    static final Setting<Boolean> ENABLE_PPROF =
            PROFILING.bool("enable-pprof", "false", "Enable profiling under /debug/pprof/ on the client URLs.");
    static final Setting<String> METRICS = PROFILING.text(
            "metrics",
            "basic",
            "Level of detail of the metrics: 'basic', or 'extensive' for latency histograms of all RPCs.");
    static final Setting<String> LISTEN_METRICS_URLS = PROFILING.text(
            "listen-metrics-urls",
            "",
            "Comma-separated additional URLs that serve /metrics, /health, /livez and /readyz.");

    static final FlagGroup TRACING = new FlagGroup();
    public static final Setting<Boolean> ENABLE_DISTRIBUTED_TRACING =
            TRACING.bool("enable-distributed-tracing", "false", "Export OpenTelemetry traces.");
    public static final Setting<String> DISTRIBUTED_TRACING_ADDRESS = TRACING.text(
            "distributed-tracing-address",
            "localhost:4317",
            "Host and port of the collector, which takes OTLP over gRPC without TLS.");
    public static final Setting<String> DISTRIBUTED_TRACING_SERVICE_NAME =
            TRACING.text("distributed-tracing-service-name", "etcd", "Service name in traces.");
    public static final Setting<String> DISTRIBUTED_TRACING_INSTANCE_ID =
            TRACING.text("distributed-tracing-instance-id", "", "Instance ID in traces.");
    public static final Setting<Long> DISTRIBUTED_TRACING_SAMPLING_RATE = TRACING.signed(
            "distributed-tracing-sampling-rate",
            "0",
            "Requests sampled per million, among those without a trace context.");

    static final FlagGroup USAGE = new FlagGroup().ceteraOnly();
    public static final Setting<Long> USAGE_PREFIX_DEPTH =
            USAGE.signed("usage-prefix-depth", "2", "Path segments of the prefixes in 'ceteractl top', from 1 to 16.");
    public static final Setting<String> LIMITS_FILE =
            USAGE.text("limits-file", "", "YAML file with quotas and rate limits, reloaded when it changes.");
    public static final Setting<String> AUDIT_LOG_PATH =
            USAGE.text("audit-log-path", "", "File of the audit log, or '-' for standard output.");
    public static final Setting<Boolean> AUDIT_LOG_READS =
            USAGE.bool("audit-log-reads", "false", "Also write reads to the audit log.");
    public static final Setting<Long> AUDIT_LOG_MAXSIZE =
            USAGE.signed("audit-log-maxsize", "100", "Size in MiB at which the audit log is rotated.");
    public static final Setting<Long> AUDIT_LOG_MAXBACKUP =
            USAGE.signed("audit-log-maxbackup", "10", "Number of rotated audit logs to retain; 0 retains all.");

    static final FlagGroup AUTH = new FlagGroup();
    static final Setting<String> AUTH_TOKEN = AUTH.text(
            "auth-token", "simple", "Token type: simple, or jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256.");
    static final Setting<Long> AUTH_TOKEN_TTL =
            AUTH.unsigned("auth-token-ttl", "300", "Time after which an unused simple token expires, in seconds.");
    public static final Setting<Long> BCRYPT_COST = AUTH.unsigned(
            "bcrypt-cost", "10", "Cost of new password hashes, from 4 to 31; other values select the default.");

    static final FlagGroup EXPERIMENTAL = new FlagGroup().include(FeatureGate.flags());
    static final Setting<String> EXPERIMENTAL_ENABLE_V2V3 = EXPERIMENTAL
            .withSupport(UNSUPPORTED)
            .text("experimental-enable-v2v3", "", "Key prefix under which the v2 API is served from the v3 store.");

    private MemberSetting() {}
}
