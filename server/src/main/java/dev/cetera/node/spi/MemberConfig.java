package dev.cetera.node.spi;

import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.config.Clustering;
import dev.cetera.config.Retention;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What a member is set to, already checked for form.
///
/// @param dataDir             holds `member/snap` and `member/wal`
/// @param walDir              instead of `member/wal`, null for that
/// @param clientUrls          advertised to clients
/// @param peerUrls            advertised to the other members
/// @param initialCluster      `name=url,name=url`; only read when the member is new
/// @param clusterToken        goes into the ids of a new cluster
/// @param tickMillis          length of a tick, which is a heartbeat interval
/// @param electionTicks       ticks without a leader before an election
/// @param fastForwardElection whether the first election comes at once, where nobody else could be leading
/// @param snapshotCount       entries applied between two snapshots; 0 becomes the default of 100,000
/// @param maxSnapshots        files kept, 0 for all
/// @param maxWals             files kept, 0 for all
/// @param quotaBytes          of the backend; 0 for the default of 2 GiB, negative for none
/// @param maxRequestBytes     of one proposal
/// @param clustering          how it takes part in its cluster
/// @param retention           how much of the keys' history a leader keeps
/// @param shrinking           when the backend file gets shorter by itself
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
        ShrinkPolicy shrinking) {
    /// What etcd takes for a quota of 0.
    static final long DEFAULT_QUOTA_BYTES = 2L << 30;

    /// What etcd takes for a snapshot count of 0.
    private static final long DEFAULT_SNAPSHOT_COUNT = 100_000;

    public MemberConfig {
        snapshotCount = snapshotCount == 0 ? DEFAULT_SNAPSHOT_COUNT : snapshotCount;
        clientUrls = List.copyOf(clientUrls);
        peerUrls = List.copyOf(peerUrls);
    }

    /// Takes part in its cluster by the defaults, keeps all history, and a file as long as it was.
    public MemberConfig(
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
            long maxRequestBytes) {
        this(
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
                snapshotCount,
                maxSnapshots,
                maxWals,
                quotaBytes,
                maxRequestBytes,
                Clustering.DEFAULTS,
                Retention.ALL,
                ShrinkPolicy.NEVER);
    }

    public MemberConfig withClustering(Clustering other) {
        return with(other, retention, shrinking);
    }

    public MemberConfig withRetention(Retention other) {
        return with(clustering, other, shrinking);
    }

    public MemberConfig withShrinking(ShrinkPolicy other) {
        return with(clustering, retention, other);
    }

    private MemberConfig with(Clustering newClustering, Retention newRetention, ShrinkPolicy newShrinking) {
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
                snapshotCount,
                maxSnapshots,
                maxWals,
                quotaBytes,
                maxRequestBytes,
                newClustering,
                newRetention,
                newShrinking);
    }

    public Path memberDir() {
        return dataDir.resolve("member");
    }

    public Path snapDir() {
        return memberDir().resolve("snap");
    }

    public Path backendFile() {
        return snapDir().resolve("db");
    }

    public Path logDir() {
        return walDir != null ? walDir : memberDir().resolve("wal");
    }

    public long electionNanos() {
        return 1_000_000L * tickMillis * electionTicks;
    }

    /// How long a client waits for its proposal or read: five seconds and two elections.
    public long requestTimeoutNanos() {
        return 5_000_000_000L + 2 * electionNanos();
    }

    /// The quota in force; [Long#MAX_VALUE] for none.
    public long effectiveQuotaBytes() {
        return quotaBytes < 0 ? Long.MAX_VALUE : shownQuotaBytes();
    }

    /// The quota as etcd's metric has it: negative for none.
    public long shownQuotaBytes() {
        return quotaBytes == 0 ? DEFAULT_QUOTA_BYTES : quotaBytes;
    }
}
