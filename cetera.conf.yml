# Sample configuration with every key at its default: bin/cetera --config-file cetera.conf.yml
#
# With a configuration file, all other flags and ETCD_* variables are ignored. Keys are flag names. An omitted key keeps its
# default, unless noted below. Types are strict: keep the quotes around quoted values, and do not quote numbers. Write a list
# of URLs as one comma-separated string. The file may also be JSON. See docs/configuration.md.
# docs/flags.md marks the settings that etcd lacks.

# ---- Member ----

# Member name, unique in the cluster. With a name other than "default" and no initial-cluster, the member bootstraps alone.
name: default
# Data directory; "" means <name>.etcd in the working directory.
data-dir: ""
# Separate directory for the WAL, for example on a dedicated disk; "" keeps it in the data directory.
wal-dir: ""
# Number of applied entries between raft snapshots. Unless set, it is 10000 from release 3.6.
# snapshot-count: 100000
# Heartbeat interval in milliseconds; about the round-trip time to the farthest member.
heartbeat-interval: 100
# Election timeout in milliseconds; at least five heartbeat intervals, at most 50000.
election-timeout: 1000
# Shorten the first election timeout after a start.
initial-election-tick-advance: true
# Use Raft's pre-vote phase, so that a rejoining member does not disrupt the leader. Unless set, it is true from release 3.5.
# pre-vote: false
# URLs to listen on for peers and for clients. Hosts must be IP addresses or localhost.
listen-peer-urls: http://localhost:2380
listen-client-urls: http://localhost:2379
# Number of snapshot files and WAL files to keep; 0 keeps all.
max-snapshots: 5
max-wals: 5
# Disk space beyond max-wals for members that catch up; 0 selects the default.
catch-up-wal-bytes: 0
# Comma-separated origins allowed by CORS; * allows any. Unless it is set, those on loopback.
# cors: ""
# Comma-separated host names accepted in HTTP requests without TLS; * accepts any.
# Unless it is set, programs may use any name, and browsers none that a web site could own.
# host-whitelist: ""
# Backend size that raises the NOSPACE alarm; 0 means 2 GiB, a negative value means no limit.
quota-backend-bytes: 0
# Shrink the backend file gradually while serving, when much of it is free.
online-defrag: true
# Maximum number of operations in one branch of a transaction.
max-txn-ops: 128
# Maximum size of a write request, in bytes.
max-request-bytes: 1572864
# Minimum interval between client pings, in nanoseconds; 0 means 5 minutes.
grpc-keepalive-min-time: 5000000000
# Interval and timeout of server pings, in nanoseconds; 0 for either disables them.
grpc-keepalive-interval: 7200000000000
grpc-keepalive-timeout: 20000000000

# ---- Network ----

# URLs for HTTP client traffic; if set, listen-client-urls serves only gRPC.
listen-client-http-urls: ""
# Serve the JSON gateway.
enable-grpc-gateway: true
# Maximum number of concurrent streams on one client connection.
max-concurrent-streams: 4294967295
# SO_REUSEADDR and SO_REUSEPORT on listeners.
socket-options:
  reuse-address: false
  reuse-port: false
# Timeouts of peer connections, in nanoseconds; at least 5 seconds. etcd accepts them only as flags.
raft-read-timeout: 5000000000
raft-write-timeout: 5000000000
# Interval of progress notifications on idle watches, in nanoseconds; at least 100000000, and 0 means the default.
watch-progress-notify-interval: 600000000000

# ---- Storage ----

# Longest time between backend commits, in nanoseconds, and number of pending changes that starts one; 0 means the default.
backend-batch-interval: 0
backend-batch-limit: 0
# Free space in the backend, in MiB, from which it is defragmented at startup; 0 disables this.
bootstrap-defrag-threshold-megabytes: 0
# Revisions in one compaction batch, and pause between batches in nanoseconds; 0 means the default.
compaction-batch-limit: 0
compaction-sleep-interval: 0
# Number of entries retained after a snapshot for slow followers.
snapshot-catchup-entries: 5000
# Lock the backend file in memory.
memory-mlock: false
# Interval at which the leader compares key hashes with its peers, in nanoseconds; 0 disables the check.
corrupt-check-time: 0
# Interval at which the leader compares compaction hashes, in nanoseconds, with the feature gate CompactHashCheck.
compact-hash-check-time: 60000000000
# Stage of the removal of the v2 store.
v2-deprecation: not-yet

# ---- Cluster ----

# URLs that this member advertises to its peers and to clients.
initial-advertise-peer-urls: http://localhost:2380
advertise-client-urls: http://localhost:2379
# Initial members, as name=url,name=url. This key and the next two are read only by a member without data.
initial-cluster: default=http://localhost:2380
# "new" bootstraps a cluster; "existing" joins one to which this member has been added.
initial-cluster-state: new
# Makes cluster and member IDs differ from those of other clusters.
initial-cluster-token: etcd-cluster
# etcd release of a new cluster: 3.3 to 3.7, or latest. If set, also of data or a cluster whose release cannot be determined.
# initial-cluster-release: latest
# Release to which the cluster version rises once every member has this setting or runs that etcd: 3.4 to 3.7, latest or off.
auto-upgrade-release: "off"
# Maximum number of learners, from cluster version 3.6 on.
max-learners: 1
# Interval at which the leader checks whether a downgrade is complete, in nanoseconds; 0 disables the check.
downgrade-check-time: 5000000000
# Reject membership changes that could cause a loss of quorum.
strict-reconfig-check: true
# Refuse to join with an empty data directory under the ID of a member that has run before.
strict-join-check: false
# Preference for this member as the leader, from -100 to 100. The highest fit member leads.
leader-priority: 0
# Join, replace and promote members, and stay below the quota, automatically.
autopilot: false
# Comma-separated peer URLs of the cluster to join. Needs autopilot; ignored when the member has data.
# join: http://10.0.0.1:2380,http://10.0.0.2:2380
# User with the role root, to join a cluster with authentication but without peer certificates.
# join-user: root
# join-password: ""
# History to keep, always quoted; "0" keeps all. In periodic mode, "24" is hours and "90m" is a duration. In revision mode,
# "1000" is a number of revisions.
auto-compaction-retention: "0"
# periodic or revision. Without this key, a numeric retention counts hours, but etcd before 3.6 ignores it.
auto-compaction-mode: periodic
# Serve the v2 API. If this key is present, the v2 store is served even while only v3 auth is enabled.
# enable-v2: true
# Alternatives to initial-cluster: a discovery URL, a DNS domain, or a v3 discovery service. See docs/discovery.md.
discovery: ""
discovery-fallback: proxy
discovery-proxy: ""
discovery-srv: ""
discovery-srv-name: ""
discovery-config:
  token: ""
  client:
    endpoints: []
    # In nanoseconds.
    dial-timeout: 2000000000
    request-timeout: 5000000000
    keepalive-time: 2000000000
    keepalive-timeout: 6000000000
    secure:
      insecure-transport: true
      insecure-skip-tls-verify: false
      cert: ""
      key: ""
      cacert: ""
    auth:
      username: ""
      password: ""

# ---- v2 proxy (docs/proxies.md); times are in milliseconds ----

proxy: "off"
proxy-failure-wait: 5000
proxy-refresh-interval: 30000
proxy-dial-timeout: 1000
proxy-write-timeout: 5000
proxy-read-timeout: 0

# ---- Security ----

# The file of "ceteractl ca init". It gives all https URLs mutual TLS, instead of the two sections below.
cluster-ca: ""
# Host names and IP addresses for the member's certificates, besides those of its URLs.
cluster-ca-san: []
# Validity of these certificates, in nanoseconds.
cluster-ca-cert-validity: 86400000000000
# TLS for clients. client-cert-auth requires client certificates signed by trusted-ca-file. auto-tls generates a self-signed
# certificate. ca-file is the deprecated name of trusted-ca-file, and also makes client certificates mandatory.
# client-cert-file and client-key-file are for outgoing connections. allowed-cn and allowed-hostname list the common names
# and SANs of which a certificate must have one; an empty list accepts any.
client-transport-security:
  cert-file: ""
  key-file: ""
  client-cert-auth: false
  trusted-ca-file: ""
  auto-tls: false
  ca-file: ""
  client-cert-file: ""
  client-key-file: ""
  allowed-cn: []
  allowed-hostname: []
# TLS for peers, with the same keys. skip-client-san-verification does not check a peer's address against its certificate.
peer-transport-security:
  cert-file: ""
  key-file: ""
  client-cert-auth: false
  trusted-ca-file: ""
  auto-tls: false
  ca-file: ""
  client-cert-file: ""
  client-key-file: ""
  allowed-cn: []
  allowed-hostname: []
  skip-client-san-verification: false
# Certificate revocation lists. etcd accepts these two settings only as flags.
client-crl-file: ""
peer-crl-file: ""
# Lowest and highest TLS version: TLS1.2 or TLS1.3.
tls-min-version: TLS1.2
tls-max-version: ""
# Validity of generated certificates, in years.
self-signed-cert-validity: 1
# TLS cipher suites, by their Go names; an empty list uses the JDK's defaults.
cipher-suites: []
# Token type: simple, or jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256.
auth-token: simple
# Seconds after which an unused simple token expires.
auth-token-ttl: 300
# Cost of new password hashes, from 4 to 31.
bcrypt-cost: 10

# ---- Logging and monitoring ----

# Enable debug logging, and profiling under /debug/pprof/ on the client URLs.
debug: false
# Log levels per package, for example etcdserver=WARNING,etcdmain=DEBUG.
log-package-levels: ""
# default, stdout or stderr; default is the journal under systemd, otherwise stderr.
log-output: default
# zap for structured logs or capnslog for text; "" selects zap from release 3.5.
logger: ""
# Format of structured logs: json or console. Setting it selects structured logs at any release.
# log-format: json
# debug, info, warn, error, panic or fatal.
log-level: info
# Any of stderr, stdout, systemd/journal and file paths, or default alone.
log-outputs: [default]
# Rotate the one file in log-outputs: at maxsize MiB, retaining maxbackups old files for maxage days (0 means no limit).
enable-log-rotation: false
log-rotation-config-json: '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}'
# Times to apply a request and to serve a unary RPC above which a warning is logged, in nanoseconds.
warning-apply-duration: 100000000
# Unless set, slow RPCs are logged only from release 3.4.
# warning-unary-request-duration: 300000000
# Enable profiling without debug logging.
enable-pprof: false
# basic, or extensive for latency histograms of all gRPC methods.
metrics: basic
# Additional URLs that serve only /metrics, /health, /livez and /readyz.
listen-metrics-urls: ""

# ---- Usage and tracing ----

# Path segments of the prefixes in `ceteractl top`.
usage-prefix-depth: 2
# A file with quotas and rate limits; see docs/usage.md.
limits-file: ""
# The audit log: a file, or - for standard output. It is rotated at maxsize MiB, and maxbackup old files are retained.
audit-log-path: ""
audit-log-reads: false
audit-log-maxsize: 100
audit-log-maxbackup: 10
# Export OpenTelemetry traces by OTLP over gRPC. The rate is per million requests that have no trace context.
enable-distributed-tracing: false
distributed-tracing-address: localhost:4317
distributed-tracing-service-name: etcd
distributed-tracing-instance-id: ""
distributed-tracing-sampling-rate: 0

# ---- Recovery and experimental settings ----

# Remove all other members and continue alone. Use it for one start only, after a permanent loss of quorum.
force-new-cluster: false
# Never sync files to disk. A power loss or kernel crash loses or corrupts data.
unsafe-no-fsync: false
# Feature gates as one string, such as "InitialCorruptCheck=true,LeaseCheckpoint=true". See docs/flags.md.
feature-gates: ""
# Not implemented; keep the default.
experimental-enable-v2v3: ""
