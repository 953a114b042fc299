package dev.cetera.node.spi;

import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.config.CertificateDemand;
import dev.cetera.config.Clustering;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.ReleaseDefaults;
import dev.cetera.config.Retention;
import dev.cetera.config.Settings;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A member's settings, already syntactically validated. Immutable.
///
/// @param dataDir the directory that holds `member/snap` and `member/wal`
/// @param walDir a replacement for `member/wal`, or null
/// @param clientUrls the URLs advertised to clients
/// @param peerUrls the URLs advertised to other members
/// @param initialCluster `name=url,name=url`; read only by a new member
/// @param clusterToken an input to the IDs of a new cluster
/// @param tickMillis the length of a tick, which is the heartbeat interval
/// @param electionTicks the ticks without a leader before an election
/// @param fastForwardElection whether to hold the first election at once if no other member could be the leader
/// @param snapshotCount the entries applied between snapshots; 0 for the default of 100,000
/// @param maxSnapshots the number of snapshot files to keep; 0 for all
/// @param maxWals the number of WAL files to keep; 0 for all
/// @param quotaBytes the backend quota; 0 for the default of 2 GiB, negative for none
/// @param maxRequestBytes the maximum size of one proposal
/// @param clustering how the member takes part in its cluster
/// @param retention how much key history the leader keeps
/// @param shrinking when the backend file shrinks automatically
/// @param settings the flags that have no component here
public record MemberConfig(
        String name,
        Path dataDir,
        @Nullable Path walDir,
        List<String> clientUrls,
        List<String> peerUrls,
        String initialCluster,
        String clusterToken,
        int tickMillis,
        int electionTicks,
        boolean fastForwardElection,
        long snapshotCount,
        int maxSnapshots,
        int maxWals,
        long quotaBytes,
        long maxRequestBytes,
        Clustering clustering,
        Retention retention,
        ShrinkPolicy shrinking,
        Settings settings) {
    /// etcd's default, used when the quota is 0.
    static final long DEFAULT_QUOTA_BYTES = 2L << 30;

    /// etcd's default, used when the snapshot count is 0.
    private static final long DEFAULT_SNAPSHOT_COUNT = 100_000;

    public MemberConfig {
        snapshotCount = snapshotCount == 0 ? DEFAULT_SNAPSHOT_COUNT : snapshotCount;
        clientUrls = List.copyOf(clientUrls);
        peerUrls = List.copyOf(peerUrls);
    }

    public MemberConfig withClustering(Clustering newClustering) {
        return with(snapshotCount, newClustering, settings);
    }

    public MemberConfig withSettings(Settings newSettings) {
        return with(snapshotCount, clustering, newSettings);
    }

    private MemberConfig with(long newSnapshotCount, Clustering newClustering, Settings newSettings) {
        return new MemberConfig(
                name,
                dataDir,
                walDir,
                clientUrls,
                peerUrls,
                initialCluster,
                clusterToken,
                tickMillis,
                electionTicks,
                fastForwardElection,
                newSnapshotCount,
                maxSnapshots,
                maxWals,
                quotaBytes,
                maxRequestBytes,
                newClustering,
                retention,
                shrinking,
                newSettings);
    }

    /// Returns the release of a cluster that this member bootstraps.
    public Version initialRelease() {
        return Objects.requireNonNull(Releases.byName(settings.get(MemberSetting.INITIAL_CLUSTER_RELEASE)));
    }

    /// Returns the release to assume for existing data, or an existing cluster, that does not show its own. The
    /// default of [#initialRelease] would raise it, and so close the way back to its etcd.
    public Version assumedRelease() {
        return settings.isSet(MemberSetting.INITIAL_CLUSTER_RELEASE) ? initialRelease() : Releases.OLDEST;
    }

    /// Returns the release to which this member lets the cluster version rise, or null if it does not.
    public @Nullable Version autoUpgradeRelease() {
        return Releases.byName(settings.get(MemberSetting.AUTO_UPGRADE_RELEASE));
    }

    /// Returns the CA flags that would stop requiring certificates at release 3.3, joined by ` and `.
    public String caOnlyFlags() {
        return String.join(" and ", CertificateDemand.caOnlyFlags(settings));
    }

    /// Returns a copy with the defaults of a release for the flags that were not given.
    public MemberConfig withDefaultsOf(Version release) {
        var defaults = new ReleaseDefaults(settings, release);
        return with(
                defaults.snapshotCount(snapshotCount),
                clustering.withPreVote(defaults.preVote(clustering.preVote())),
                settings);
    }

    /// Returns the duration above which an apply or a read is logged as slow.
    public long slowApplyNanos() {
        return settings.positiveNanos(MemberSetting.WARNING_APPLY_DURATION);
    }

    public Path memberDir() {
        return dataDir.resolve("member");
    }

    public Path snapDir() {
        return memberDir().resolve("snap");
    }

    /// Returns the directory of the key index. etcd warns about unknown files in `snap` and in the data directory, but
    /// not here.
    public Path indexDir() {
        return memberDir().resolve("index");
    }

    public Path backendFile() {
        return snapDir().resolve("db");
    }

    public Path effectiveWalDir() {
        return walDir != null ? walDir : memberDir().resolve("wal");
    }

    public long electionNanos() {
        return 1_000_000L * tickMillis * electionTicks;
    }

    /// Returns the timeout of a proposal or read: five seconds plus two election timeouts.
    public long requestTimeoutNanos() {
        return 5_000_000_000L + 2 * electionNanos();
    }

    /// Returns the enforced quota, or [Long#MAX_VALUE] if there is none.
    public long effectiveQuotaBytes() {
        return quotaBytes < 0 ? Long.MAX_VALUE : reportedQuotaBytes();
    }

    /// Returns the quota as etcd's metric reports it: negative if there is none.
    public long reportedQuotaBytes() {
        return quotaBytes == 0 ? DEFAULT_QUOTA_BYTES : quotaBytes;
    }
}
