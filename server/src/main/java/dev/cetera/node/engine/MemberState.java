package dev.cetera.node.engine;

import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.Membership;
import dev.cetera.config.ReleaseDefaults;
import dev.cetera.node.MemberHealth;
import dev.cetera.node.Progress;
import dev.cetera.node.apply.AppliedState;
import dev.cetera.node.bootstrap.Bootstrap;
import dev.cetera.node.integrity.DivergenceCheck;
import dev.cetera.node.integrity.DivergenceVerdict;
import dev.cetera.node.raft.RaftState;
import dev.cetera.node.release.PeerReleases;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Status;
import dev.cetera.version.Feature;
import dev.cetera.version.PresentedRelease;
import dev.cetera.version.Version;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// What a member knows about itself and its cluster, as its loops have last published it. Readable from any thread.
public final class MemberState {
    private final MemberConfig config;
    private final long memberId;
    private final long clusterId;
    private final StateMachine machine;
    private final PresentedRelease release;
    private final PeerReleases peerReleases;
    private final RaftState raft;
    private final AppliedState applied;
    private final Supplier<@Nullable Version> readyVersion;
    private final BooleanSupplier isOutOfDiskSpace;
    private final DivergenceCheck divergenceCheck;
    private final DivergenceVerdict verdict;
    private final MemberHealth health;
    private final AtomicLong slowCallNanos;

    MemberState(
            MemberConfig config,
            Bootstrap.Result result,
            PresentedRelease release,
            PeerReleases peerReleases,
            RaftState raft,
            AppliedState applied,
            Supplier<@Nullable Version> readyVersion,
            BooleanSupplier isOutOfDiskSpace,
            DivergenceCheck divergenceCheck,
            DivergenceVerdict verdict,
            MemberHealth health) {
        this.config = config;
        this.memberId = result.memberId();
        this.clusterId = result.clusterId();
        this.machine = result.machine();
        this.release = release;
        this.peerReleases = peerReleases;
        this.raft = raft;
        this.applied = applied;
        this.readyVersion = readyVersion;
        this.isOutOfDiskSpace = isOutOfDiskSpace;
        this.divergenceCheck = divergenceCheck;
        this.verdict = verdict;
        this.health = health;
        var threshold = new AtomicLong(new ReleaseDefaults(config.settings(), release.get()).slowCallNanos());
        release.onChange(next -> threshold.set(new ReleaseDefaults(config.settings(), next).slowCallNanos()));
        this.slowCallNanos = threshold;
    }

    public MemberConfig config() {
        return config;
    }

    public long memberId() {
        return memberId;
    }

    public long clusterId() {
        return clusterId;
    }

    public StateMachine machine() {
        return machine;
    }

    public Membership membership() {
        return machine.members().current();
    }

    public Status status() {
        return raft.status();
    }

    /// Returns raft's configuration as of the last applied conf change.
    public ConfState confState() {
        return raft.confState();
    }

    /// Returns the first index of the raft log, in memory or in the WAL, as of the end of the raft loop's last batch.
    public long firstIndex() {
        return raft.firstIndex();
    }

    /// Returns the first index of the raft log in memory, as of the end of the raft loop's last batch.
    public long firstIndexInMemory() {
        return raft.firstIndexInMemory();
    }

    /// See [RaftState#recoverableIndex].
    public long recoverableIndex() {
        return raft.recoverableIndex();
    }

    public long recoverableTerm() {
        return raft.recoverableTerm();
    }

    public long appliedIndex() {
        return applied.index();
    }

    public long appliedTerm() {
        return applied.term();
    }

    public Progress progress() {
        return applied.progress();
    }

    public MemberHealth health() {
        return health;
    }

    /// See [dev.cetera.node.Node#diskError].
    public @Nullable String diskError() {
        return isOutOfDiskSpace.getAsBoolean() ? "the disk of the data directory is full" : null;
    }

    // Releases

    /// Returns the etcd release that this member presents.
    public Version release() {
        return release.get();
    }

    /// See [PresentedRelease#reported].
    public Version reportedRelease() {
        return release.reported();
    }

    public PeerReleases peerReleases() {
        return peerReleases;
    }

    /// See [PeerReleases#usableVersion].
    public Version usableVersion() {
        return peerReleases.usableVersion(release());
    }

    /// Returns whether the cluster version, or the release of an etcd member that is ahead of it, has a feature.
    public boolean anyMemberMayHave(Feature feature) {
        return feature.in(usableVersion()) || peerReleases.anyEtcdHas(feature);
    }

    /// See [dev.cetera.node.apply.HandoverReadiness].
    public @Nullable Version readyVersion() {
        return readyVersion.get();
    }

    /// Returns what this member reports to its peers about releases.
    public PeerClient.Versions versions() {
        return PeerClient.Versions.ofCetera(
                        release(), membership().version(), readyVersion(), peerReleases.lowestEtcdRelease())
                .withSettings(reportedRelease(), config.autoUpgradeRelease(), config.caOnlyFlags());
    }

    /// See [dev.cetera.node.Node#slowCallNanos].
    public long slowCallNanos() {
        return slowCallNanos.get();
    }

    // Divergence

    /// See [dev.cetera.node.Node#divergence].
    public @Nullable String divergence() {
        return verdict.difference();
    }

    /// See [DivergenceVerdict#onDeclared].
    public void onDiverged(Runnable action) {
        verdict.onDeclared(action);
    }

    /// See [DivergenceCheck#sawDifference].
    public boolean sawDifference() {
        return divergenceCheck.sawDifference();
    }
}
