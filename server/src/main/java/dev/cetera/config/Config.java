package dev.cetera.config;

import dev.cetera.config.Clustering.Beginning;
import dev.cetera.config.Clustering.Caution;
import dev.cetera.config.Clustering.Restart;
import dev.cetera.config.FlagReader.ConflictException;
import dev.cetera.config.FlagReader.FatalConfigException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The validated configuration of a member. Create one with [#ofFlags] or `Cetera.builder()`.
///
/// [#settings] has the value of every flag. The other methods group related flags. Immutable.
public final class Config {
    private static final long DEFAULT_PROGRESS_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final long MIN_PROGRESS_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Settings settings;
    private final Retention retention;

    private Config(Settings settings, Retention retention) {
        this.settings = settings;
        this.retention = retention;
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
    /// @param origins the origins allowed by CORS; `*` allows any. Unless the flag is set, loopback is allowed
    /// @param hosts   the host names accepted in HTTP requests without TLS; `*` or an empty list accepts any.
    ///     Unless the flag is set, a browser may use no name that a web site could own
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

    /// Converts flags that [FlagReader] has validated.
    static Config of(Flags flags) throws FatalConfigException {
        return new Config(Settings.of(flags), FlagValidator.retention(flags));
    }

    /// Returns a copy with the initial cluster that discovery has found. A start validates it.
    public Config withDiscovered(Bootstrap bootstrap) {
        return new Config(
                settings.with(MemberSetting.INITIAL_CLUSTER.name(), bootstrap.initialCluster())
                        .with(MemberSetting.INITIAL_CLUSTER_TOKEN.name(), bootstrap.token()),
                retention);
    }

    /// Returns a copy without `--discovery-srv`.
    public Config withoutSrvDiscovery() {
        return new Config(settings.with(MemberSetting.DISCOVERY_SRV.name(), ""), retention);
    }

    public Settings settings() {
        return settings;
    }

    /// Returns the member's human-readable name, which is unique in the cluster.
    public String name() {
        return settings.get(MemberSetting.NAME);
    }

    /// Returns the data directory; never empty.
    public String dataDir() {
        return settings.get(MemberSetting.DATA_DIR);
    }

    /// Returns a dedicated WAL directory, or null for the one inside the data directory.
    public @Nullable String walDir() {
        var walDir = settings.get(MemberSetting.WAL_DIR);
        return walDir.isEmpty() ? null : walDir;
    }

    public Addresses addresses() {
        return new Addresses(
                settings.get(MemberSetting.LISTEN_PEER_URLS),
                settings.get(MemberSetting.LISTEN_CLIENT_URLS),
                Flags.parseUrls(settings.get(MemberSetting.LISTEN_METRICS_URLS)),
                settings.get(MemberSetting.INITIAL_ADVERTISE_PEER_URLS),
                settings.get(MemberSetting.ADVERTISE_CLIENT_URLS));
    }

    public Bootstrap bootstrap() {
        return new Bootstrap(
                settings.get(MemberSetting.INITIAL_CLUSTER), settings.get(MemberSetting.INITIAL_CLUSTER_TOKEN));
    }

    public Clustering clustering() {
        return new Clustering(
                settings.get(MemberSetting.INITIAL_CLUSTER_STATE).equals(FlagValidator.EXISTING)
                        ? Beginning.JOIN
                        : Beginning.FOUND,
                settings.get(MemberSetting.FORCE_NEW_CLUSTER) ? Restart.ALONE : Restart.AS_MEMBER,
                settings.get(MemberSetting.STRICT_RECONFIG_CHECK) ? Caution.STRICT : Caution.NONE,
                settings.get(MemberSetting.PRE_VOTE),
                FeatureGate.INITIAL_CORRUPT_CHECK.isEnabled(settings),
                settings.get(MemberSetting.CORRUPT_CHECK_TIME).toNanos());
    }

    public Raft raft() {
        return new Raft(
                settings.get(MemberSetting.HEARTBEAT_INTERVAL),
                settings.get(MemberSetting.ELECTION_TIMEOUT),
                settings.get(MemberSetting.INITIAL_ELECTION_TICK_ADVANCE) ? TickAdvance.FAST_FORWARD : TickAdvance.WAIT,
                settings.get(MemberSetting.SNAPSHOT_COUNT),
                settings.get(MemberSetting.MAX_SNAPSHOTS),
                settings.get(MemberSetting.MAX_WALS));
    }

    public Limits limits() {
        return new Limits(
                settings.get(MemberSetting.QUOTA_BACKEND_BYTES),
                Math.toIntExact(settings.get(MemberSetting.MAX_TXN_OPS)),
                Math.toIntExact(settings.get(MemberSetting.MAX_REQUEST_BYTES)));
    }

    public KeepAlive keepAlive() {
        return new KeepAlive(
                settings.get(MemberSetting.GRPC_KEEPALIVE_MIN_TIME).toNanos(),
                settings.get(MemberSetting.GRPC_KEEPALIVE_INTERVAL).toNanos(),
                settings.get(MemberSetting.GRPC_KEEPALIVE_TIMEOUT).toNanos());
    }

    public Logging logging() {
        return new Logging(
                settings.get(MemberSetting.DEBUG) ? Verbosity.DEBUG : Verbosity.INFO,
                settings.get(MemberSetting.LOG_PACKAGE_LEVELS),
                Output.valueOf(settings.get(MemberSetting.LOG_OUTPUT).toUpperCase(Locale.ROOT)));
    }

    public MetricsDetail metrics() {
        return settings.get(MemberSetting.METRICS).equals("extensive") ? MetricsDetail.EXTENSIVE : MetricsDetail.BASIC;
    }

    public Security security() {
        return new Security(
                tls(TlsSide.CLIENT),
                tls(TlsSide.PEER),
                String.join(",", settings.get(MemberSetting.PEER_CERT_ALLOWED_CN)),
                settings.get(MemberSetting.PEER_SKIP_CLIENT_SAN_VERIFICATION)
                        ? PeerAddress.ANY
                        : PeerAddress.MUST_BE_NAMED,
                settings.get(MemberSetting.CIPHER_SUITES),
                settings.get(MemberSetting.AUTH_TOKEN),
                settings.get(MemberSetting.AUTH_TOKEN_TTL));
    }

    private Tls tls(TlsSide side) {
        return new Tls(
                settings.get(side.certFile),
                settings.get(side.keyFile),
                settings.get(side.caFile),
                settings.get(side.trustedCaFile),
                settings.get(side.crlFile),
                settings.get(side.clientCertAuth),
                settings.get(side.autoTls));
    }

    public Web web() {
        return new Web(
                FlagValues.parseSet(settings.get(MemberSetting.CORS)),
                FlagValues.parseSet(settings.get(MemberSetting.HOST_WHITELIST)));
    }

    /// Returns how much history auto-compaction keeps.
    public Retention retention() {
        return retention;
    }

    public FreeSpace freeSpace() {
        return settings.get(MemberSetting.ONLINE_DEFRAG) ? FreeSpace.GIVEN_BACK : FreeSpace.KEPT;
    }

    /// Returns the interval of progress notifications to idle watches. As in etcd, a flag of 0 or less selects the
    /// default.
    public long progressIntervalNanos() {
        long nanos = settings.get(MemberSetting.WATCH_PROGRESS_NOTIFY_INTERVAL).toNanos();
        return nanos <= 0 ? DEFAULT_PROGRESS_NANOS : Math.max(nanos, MIN_PROGRESS_NANOS);
    }

    public Profiling profiling() {
        return settings.get(MemberSetting.ENABLE_PPROF) || settings.get(MemberSetting.DEBUG)
                ? Profiling.SERVED
                : Profiling.NONE;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Config that && settings.equals(that.settings);
    }

    @Override
    public int hashCode() {
        return settings.hashCode();
    }

    @Override
    public String toString() {
        return settings.toString();
    }
}
