package dev.cetera.config;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.cetera.config.Clustering.Beginning;
import dev.cetera.config.Clustering.Caution;
import dev.cetera.config.Clustering.Restart;
import dev.cetera.config.FlagReader.ConflictException;
import dev.cetera.config.FlagReader.FatalConfigException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The configuration of a member. Create one with [#ofFlags] or [#builder]. Immutable.
///
/// The components of this record and of its nested records are fixed. New flags are added to [Settings].
///
/// @param name       the member's human-readable name, unique in the cluster
/// @param dataDir    the data directory; never empty
/// @param walDir     a dedicated WAL directory, or null for the one inside the data directory
/// @param addresses  the listen and advertise URLs
/// @param bootstrap  the initial cluster
/// @param clustering how the member joins and checks its cluster
/// @param raft       Raft timing and log retention
/// @param limits     the backend quota and request limits
/// @param keepAlive  gRPC keepalive on client connections
/// @param logging    log levels and destination
/// @param metrics    the level of detail of the metrics
/// @param security   TLS and authentication tokens
/// @param web        CORS and host name checks
/// @param retention  how much history auto-compaction keeps
/// @param freeSpace  whether the backend file shrinks online
/// @param progressIntervalNanos the interval of progress notifications to idle watches that request them
/// @param profiling  whether the profiling endpoints are served
/// @param settings   the flags that have no component of their own
public record Config(
        String name,
        String dataDir,
        @Nullable String walDir,
        Addresses addresses,
        Bootstrap bootstrap,
        Clustering clustering,
        Raft raft,
        Limits limits,
        KeepAlive keepAlive,
        Logging logging,
        MetricsDetail metrics,
        Security security,
        Web web,
        Retention retention,
        FreeSpace freeSpace,
        long progressIntervalNanos,
        Profiling profiling,
        Settings settings) {
    private static final long DEFAULT_PROGRESS_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final long MIN_PROGRESS_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /// Creates a configuration with [Settings#DEFAULTS]. To copy a configuration, use [#toBuilder].
    public Config(
            String name,
            String dataDir,
            @Nullable String walDir,
            Addresses addresses,
            Bootstrap bootstrap,
            Clustering clustering,
            Raft raft,
            Limits limits,
            KeepAlive keepAlive,
            Logging logging,
            MetricsDetail metrics,
            Security security,
            Web web,
            Retention retention,
            FreeSpace freeSpace,
            long progressIntervalNanos,
            Profiling profiling) {
        this(
                name,
                dataDir,
                walDir,
                addresses,
                bootstrap,
                clustering,
                raft,
                limits,
                keepAlive,
                logging,
                metrics,
                security,
                web,
                retention,
                freeSpace,
                progressIntervalNanos,
                profiling,
                Settings.DEFAULTS);
    }

    /// The URLs that the member listens on and advertises. The lists are sorted; only `listenMetrics` may be empty.
    public record Addresses(
            List<Url> listenPeer,
            List<Url> listenClient,
            List<Url> listenMetrics,
            List<Url> advertisePeer,
            List<Url> advertiseClient) {}

    /// How a member without data bootstraps.
    ///
    /// @param initialCluster the initial members as `name=url,...`
    /// @param token          the cluster token, an input to the cluster ID
    public record Bootstrap(String initialCluster, String token) {}

    /// Raft timing and log retention.
    ///
    /// @param heartbeatMillis  the heartbeat interval
    /// @param electionMillis   the election timeout
    /// @param tickAdvance      whether a new or restarted member may skip most of its first election timeout
    /// @param snapshotCount    the number of applied entries between two snapshots
    /// @param maxSnapshotFiles the number of snapshot files to retain; 0 retains all
    /// @param maxWalFiles      the number of WAL files to retain; 0 retains all
    public record Raft(
            long heartbeatMillis,
            long electionMillis,
            TickAdvance tickAdvance,
            long snapshotCount,
            long maxSnapshotFiles,
            long maxWalFiles) {}

    /// Whether election ticks are fast-forwarded at startup.
    public enum TickAdvance {
        /// Skips most of the first election timeout.
        FAST_FORWARD,
        /// Waits for a full election timeout.
        WAIT
    }

    /// The backend quota and request limits.
    ///
    /// @param quotaBytes      the backend size that stops writes; 0 selects 2 GiB, and a negative value means no
    ///     limit
    /// @param maxTxnOps       the maximum number of compares, and of operations in one branch, of a transaction
    /// @param maxRequestBytes the maximum size of a proposal as it is written to the Raft log
    public record Limits(long quotaBytes, int maxTxnOps, int maxRequestBytes) {}

    /// What happens to free space in the backend file: `--online-defrag`.
    public enum FreeSpace {
        /// The file shrinks gradually while the member serves requests.
        GIVEN_BACK,
        /// The space stays in the file until new data reuses it or the backend is defragmented.
        KEPT
    }

    /// gRPC keepalive on client connections.
    ///
    /// @param minTimeNanos  clients that ping more often are disconnected; 0 selects gRPC's default
    /// @param intervalNanos the interval of server pings; 0 disables them
    /// @param timeoutNanos  the time after which an unacknowledged ping closes the connection; 0 disables pings
    public record KeepAlive(long minTimeNanos, long intervalNanos, long timeoutNanos) {}

    /// Log levels and destination.
    ///
    /// @param packageLevels levels per package as `package=LEVEL,...`; may be empty
    public record Logging(Verbosity verbosity, String packageLevels, Output output) {}

    /// The log level of packages that have no level of their own.
    public enum Verbosity {
        INFO,
        DEBUG
    }

    /// The log destination.
    public enum Output {
        /// The journal under systemd, otherwise standard error.
        DEFAULT,
        STDOUT,
        STDERR
    }

    /// The level of detail of the metrics.
    public enum MetricsDetail {
        BASIC,
        /// Adds latency histograms for RPCs.
        EXTENSIVE
    }

    /// Whether the client URLs serve `/debug/pprof/`.
    public enum Profiling {
        NONE,
        SERVED
    }

    /// TLS and authentication tokens.
    ///
    /// @param clients      TLS for client connections
    /// @param peers        TLS for peer connections
    /// @param peerName     the common name required in peer certificates; empty allows any
    /// @param peerAddress  whether the subject alternative names in peer certificates are verified
    /// @param cipherSuites TLS cipher suites by Go's names; empty selects the TLS library's defaults
    /// @param token        the token type: `simple`, or `jwt,` followed by its options; empty for none
    /// @param tokenSeconds the time after which an unused simple token expires
    public record Security(
            Tls clients,
            Tls peers,
            String peerName,
            PeerAddress peerAddress,
            List<String> cipherSuites,
            String token,
            long tokenSeconds) {}

    /// Whether a peer's certificate must name the address that the peer connects from. `ANY` is
    /// `--peer-skip-client-san-verification`.
    public enum PeerAddress {
        MUST_BE_NAMED,
        ANY
    }

    /// TLS settings for client or peer connections. A path is empty if it is not set.
    ///
    /// @param certificate the certificate file
    /// @param key         the private key file
    /// @param authority   the deprecated `--ca-file`: trusted CAs, which also makes client certificates required
    /// @param trust       `--trusted-ca-file`: the trusted CA certificates
    /// @param revoked     `--client-crl-file` or `--peer-crl-file`: the certificate revocation list
    /// @param demand      `--client-cert-auth`: whether client certificates are required
    /// @param auto        `--auto-tls`: whether a self-signed certificate is generated if none is set
    public record Tls(
            String certificate,
            String key,
            String authority,
            String trust,
            String revoked,
            boolean demand,
            boolean auto) {
        /// No TLS.
        public static final Tls NONE = new Tls("", "", "", "", "", false, false);

        /// Returns whether neither a certificate nor a key is set.
        public boolean isEmpty() {
            return certificate.isEmpty() && key.isEmpty();
        }

        /// Returns a copy that does not generate a certificate.
        public Tls withoutAuto() {
            return new Tls(certificate, key, authority, trust, revoked, demand, false);
        }
    }

    /// Access rules for browsers: `--cors` and `--host-whitelist`.
    ///
    /// @param origins the origins allowed by CORS; `*` allows any, and an empty list none
    /// @param hosts   the host names accepted in HTTP requests without TLS; `*` or an empty list accepts any
    public record Web(List<String> origins, List<String> hosts) {}

    /// Returns the configuration that the server would run with, given these flags and no environment variables.
    ///
    /// @throws IllegalArgumentException if the server would not start a member; the message gives the reason
    public static Config ofFlags(String... flags) {
        try {
            return of(new FlagReader().read(List.of(flags), Map.of()));
        } catch (Flags.HelpRequested | FlagReader.VersionRequested _) {
            throw new IllegalArgumentException("--help and --version do not start a member");
        } catch (Flags.BadFlag | ConflictException | FatalConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /// Returns a builder that starts from the default of every flag.
    public static Builder builder() {
        return ofFlags().toBuilder();
    }

    /// Returns a builder that starts from this configuration.
    public Builder toBuilder() {
        return new Builder(this);
    }

    /// Builds a [Config]. Each method replaces the component of the same name.
    ///
    /// Like the constructors, and unlike [Config#ofFlags], the builder neither checks components against each other
    /// nor derives one from another: a new name changes neither the data directory nor the initial cluster.
    ///
    /// Confined to one thread.
    public static final class Builder {
        private String name;
        private String dataDir;
        private @Nullable String walDir;
        private Addresses addresses;
        private Bootstrap bootstrap;
        private Clustering clustering;
        private Raft raft;
        private Limits limits;
        private KeepAlive keepAlive;
        private Logging logging;
        private MetricsDetail metrics;
        private Security security;
        private Web web;
        private Retention retention;
        private FreeSpace freeSpace;
        private long progressIntervalNanos;
        private Profiling profiling;
        private Settings settings;

        private Builder(Config source) {
            name = source.name();
            dataDir = source.dataDir();
            walDir = source.walDir();
            addresses = source.addresses();
            bootstrap = source.bootstrap();
            clustering = source.clustering();
            raft = source.raft();
            limits = source.limits();
            keepAlive = source.keepAlive();
            logging = source.logging();
            metrics = source.metrics();
            security = source.security();
            web = source.web();
            retention = source.retention();
            freeSpace = source.freeSpace();
            progressIntervalNanos = source.progressIntervalNanos();
            profiling = source.profiling();
            settings = source.settings();
        }

        @CanIgnoreReturnValue
        public Builder name(String name) {
            this.name = Objects.requireNonNull(name);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder dataDir(String dataDir) {
            this.dataDir = Objects.requireNonNull(dataDir);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder walDir(@Nullable String walDir) {
            this.walDir = walDir;
            return this;
        }

        @CanIgnoreReturnValue
        public Builder addresses(Addresses addresses) {
            this.addresses = Objects.requireNonNull(addresses);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder bootstrap(Bootstrap bootstrap) {
            this.bootstrap = Objects.requireNonNull(bootstrap);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder clustering(Clustering clustering) {
            this.clustering = Objects.requireNonNull(clustering);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder raft(Raft raft) {
            this.raft = Objects.requireNonNull(raft);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder limits(Limits limits) {
            this.limits = Objects.requireNonNull(limits);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder keepAlive(KeepAlive keepAlive) {
            this.keepAlive = Objects.requireNonNull(keepAlive);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder logging(Logging logging) {
            this.logging = Objects.requireNonNull(logging);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder metrics(MetricsDetail metrics) {
            this.metrics = Objects.requireNonNull(metrics);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder security(Security security) {
            this.security = Objects.requireNonNull(security);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder web(Web web) {
            this.web = Objects.requireNonNull(web);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder retention(Retention retention) {
            this.retention = Objects.requireNonNull(retention);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder freeSpace(FreeSpace freeSpace) {
            this.freeSpace = Objects.requireNonNull(freeSpace);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder progressIntervalNanos(long progressIntervalNanos) {
            this.progressIntervalNanos = progressIntervalNanos;
            return this;
        }

        @CanIgnoreReturnValue
        public Builder profiling(Profiling profiling) {
            this.profiling = Objects.requireNonNull(profiling);
            return this;
        }

        @CanIgnoreReturnValue
        public Builder settings(Settings settings) {
            this.settings = Objects.requireNonNull(settings);
            return this;
        }

        /// Changes one of the [Settings], as [Settings#with] does.
        @CanIgnoreReturnValue
        public Builder set(String flag, String value) {
            return settings(settings.with(flag, value));
        }

        public Config build() {
            return new Config(
                    name,
                    dataDir,
                    walDir,
                    addresses,
                    bootstrap,
                    clustering,
                    raft,
                    limits,
                    keepAlive,
                    logging,
                    metrics,
                    security,
                    web,
                    retention,
                    freeSpace,
                    progressIntervalNanos,
                    profiling,
                    settings);
        }
    }

    /// Converts flags that [FlagReader] has validated.
    static Config of(Flags flags) throws FatalConfigException {
        var walDir = flags.get(MemberSetting.WAL_DIR);
        var tickAdvance =
                flags.get(MemberSetting.INITIAL_ELECTION_TICK_ADVANCE) ? TickAdvance.FAST_FORWARD : TickAdvance.WAIT;
        return new Config(
                flags.get(MemberSetting.NAME),
                flags.get(MemberSetting.DATA_DIR),
                walDir.isEmpty() ? null : walDir,
                new Addresses(
                        flags.get(MemberSetting.LISTEN_PEER_URLS),
                        flags.get(MemberSetting.LISTEN_CLIENT_URLS),
                        flags.urls(MemberSetting.LISTEN_METRICS_URLS),
                        flags.get(MemberSetting.INITIAL_ADVERTISE_PEER_URLS),
                        flags.get(MemberSetting.ADVERTISE_CLIENT_URLS)),
                new Bootstrap(flags.get(MemberSetting.INITIAL_CLUSTER), flags.get(MemberSetting.INITIAL_CLUSTER_TOKEN)),
                clustering(flags),
                new Raft(
                        flags.get(MemberSetting.HEARTBEAT_INTERVAL),
                        flags.get(MemberSetting.ELECTION_TIMEOUT),
                        tickAdvance,
                        flags.get(MemberSetting.SNAPSHOT_COUNT),
                        flags.get(MemberSetting.MAX_SNAPSHOTS),
                        flags.get(MemberSetting.MAX_WALS)),
                new Limits(
                        flags.get(MemberSetting.QUOTA_BACKEND_BYTES),
                        Math.toIntExact(flags.get(MemberSetting.MAX_TXN_OPS)),
                        Math.toIntExact(flags.get(MemberSetting.MAX_REQUEST_BYTES))),
                new KeepAlive(
                        flags.get(MemberSetting.GRPC_KEEPALIVE_MIN_TIME).toNanos(),
                        flags.get(MemberSetting.GRPC_KEEPALIVE_INTERVAL).toNanos(),
                        flags.get(MemberSetting.GRPC_KEEPALIVE_TIMEOUT).toNanos()),
                new Logging(
                        flags.get(MemberSetting.DEBUG) ? Verbosity.DEBUG : Verbosity.INFO,
                        flags.get(MemberSetting.LOG_PACKAGE_LEVELS),
                        Output.valueOf(flags.get(MemberSetting.LOG_OUTPUT).toUpperCase(Locale.ROOT))),
                flags.get(MemberSetting.METRICS).equals("extensive") ? MetricsDetail.EXTENSIVE : MetricsDetail.BASIC,
                security(flags),
                new Web(
                        FlagValues.parseSet(flags.get(MemberSetting.CORS)),
                        FlagValues.parseSet(flags.get(MemberSetting.HOST_WHITELIST))),
                FlagValidator.retention(flags),
                flags.get(MemberSetting.ONLINE_DEFRAG) ? FreeSpace.GIVEN_BACK : FreeSpace.KEPT,
                progressIntervalNanos(flags),
                flags.get(MemberSetting.ENABLE_PPROF) || flags.get(MemberSetting.DEBUG)
                        ? Profiling.SERVED
                        : Profiling.NONE,
                Settings.of(flags));
    }

    /// As in etcd, 0 and negative values select the default.
    private static long progressIntervalNanos(Flags flags) {
        long nanos = flags.get(MemberSetting.WATCH_PROGRESS_NOTIFY_INTERVAL).toNanos();
        return nanos <= 0 ? DEFAULT_PROGRESS_NANOS : Math.max(nanos, MIN_PROGRESS_NANOS);
    }

    private static Security security(Flags flags) {
        return new Security(
                tls(flags, TlsSide.CLIENT),
                tls(flags, TlsSide.PEER),
                flags.text(MemberSetting.PEER_CERT_ALLOWED_CN),
                flags.get(MemberSetting.PEER_SKIP_CLIENT_SAN_VERIFICATION)
                        ? PeerAddress.ANY
                        : PeerAddress.MUST_BE_NAMED,
                flags.get(MemberSetting.CIPHER_SUITES),
                flags.get(MemberSetting.AUTH_TOKEN),
                flags.get(MemberSetting.AUTH_TOKEN_TTL));
    }

    private static Tls tls(Flags flags, TlsSide side) {
        return new Tls(
                flags.get(side.certFile),
                flags.get(side.keyFile),
                flags.get(side.caFile),
                flags.get(side.trustedCaFile),
                flags.get(side.crlFile),
                flags.get(side.clientCertAuth),
                flags.get(side.autoTls));
    }

    private static Clustering clustering(Flags flags) {
        return new Clustering(
                flags.get(MemberSetting.INITIAL_CLUSTER_STATE).equals(FlagValidator.EXISTING)
                        ? Beginning.JOIN
                        : Beginning.FOUND,
                flags.get(MemberSetting.FORCE_NEW_CLUSTER) ? Restart.ALONE : Restart.AS_MEMBER,
                flags.get(MemberSetting.STRICT_RECONFIG_CHECK) ? Caution.STRICT : Caution.NONE,
                flags.get(MemberSetting.PRE_VOTE),
                FeatureGate.INITIAL_CORRUPT_CHECK.isEnabled(Settings.of(flags)),
                flags.get(MemberSetting.CORRUPT_CHECK_TIME).toNanos());
    }
}
