package dev.cetera.node.release;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.loop.RetryGuard;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import dev.cetera.version.Feature;
import dev.cetera.version.PresentedRelease;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Makes the leader request every member's release, and propose the cluster version that [VersionPolicy] derives from
/// them. It also ends a downgrade once all members report its target to their clients.
///
/// Cetera members present the cluster version as their release, so only [ReleaseUpgrader] or the operator upgrades a
/// cluster with a Cetera member. They may change the version at any time, so a decision holds only for the version and
/// the term of its round.
///
/// Thread-safe: an atomic admits one round of requests at a time.
public final class VersionMonitor {
    /// The interval between rounds. It is shorter than the 5 s after which members close an idle connection, so
    /// that the next round can reuse it.
    static final long ROUND_NANOS = 4_000_000_000L;

    /// How long a bootstrapping cluster waits for unresponsive members. It cannot serve clients until it has a version.
    private static final long BOOTSTRAP_TIMEOUT_NANOS = 1_000_000_000L;

    private static final Log LOG = Log.of("etcdserver");

    private final long memberId;
    private final Members members;
    private final PeerClient peerClient;
    private final TimeSource time;
    private final Supplier<Status> status;
    private final Proposer proposer;
    private final PresentedRelease presentedRelease;
    private final Consumer<Callback<Long>> linearize;
    private final RetryGuard adoptionGuard = new RetryGuard();
    private final long downgradeCheckNanos;

    private final PatchReleaseWarnings patchWarnings = new PatchReleaseWarnings(LOG::warning);
    private final AtomicBoolean roundInFlight = new AtomicBoolean();

    /// Whether the result of the current round has yet to be acted on.
    private final AtomicBoolean decisionPending = new AtomicBoolean();

    /// Whether a new term began while a round was in flight.
    private final AtomicBoolean repeatRound = new AtomicBoolean();

    /// The last term that this member led with all earlier entries applied.
    private volatile long term;

    private volatile long lastRoundNanos;
    private volatile long nextDowngradeCheckNanos;

    /// The membership that the last round queried.
    private volatile @Nullable Membership queriedMembership;

    public VersionMonitor(
            long memberId,
            Members members,
            PeerClient peerClient,
            TimeSource time,
            Supplier<Status> status,
            Proposer proposer,
            Consumer<Callback<Long>> linearize,
            PresentedRelease presentedRelease,
            long downgradeCheckNanos) {
        this.memberId = memberId;
        this.members = members;
        this.peerClient = peerClient;
        this.time = time;
        this.status = status;
        this.proposer = proposer;
        this.linearize = linearize;
        this.presentedRelease = presentedRelease;
        this.downgradeCheckNanos = downgradeCheckNanos;
        this.nextDowngradeCheckNanos = time.nanos();
        this.lastRoundNanos = time.nanos() - ROUND_NANOS;
    }

    /// Starts a round if one is due; called frequently. A membership change also triggers a round, because every
    /// member publishes its name at startup and may now run the release that an upgrade was waiting for.
    public void check() {
        if (members.current().version() == null) {
            adoptLeadersVersion();
        }
        if (members.current().version() == null
                && time.nanos() - lastRoundNanos >= BOOTSTRAP_TIMEOUT_NANOS
                && decisionPending.compareAndSet(true, false)) {
            applyDecision(null);
        }
        if (time.nanos() - lastRoundNanos >= ROUND_NANOS
                || (!members.current().equals(queriedMembership) && mayChange())) {
            startRound();
        }
    }

    private Version ownRelease() {
        return Releases.presentedAt(members.current().version(), presentedRelease.get());
    }

    private boolean mayChange() {
        var version = members.current().version();
        return version == null
                || members.current().downgradeTarget() != null
                || VersionPolicy.isUpgrade(version, ownRelease().withoutPatch());
    }

    /// Starts a round immediately when this member becomes the leader.
    public void onNewTerm(long newTerm) {
        term = newTerm;
        repeatRound.set(true);
        startRound();
    }

    private boolean isLeader() {
        var raftStatus = status.get();
        return raftStatus.role() == Role.LEADER && raftStatus.term() == term;
    }

    private void startRound() {
        if (!isLeader() || !roundInFlight.compareAndSet(false, true)) {
            return;
        }
        repeatRound.set(false);
        lastRoundNanos = time.nanos();
        decisionPending.set(true);
        var responses = new ArrayList<CompletableFuture<Release>>();
        var membership = members.current();
        queriedMembership = membership;
        for (var member : membership.members()) {
            responses.add(fetchRelease(member, membership.version()));
        }
        var _ = CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
                .thenRun(() -> {
                    var releases =
                            responses.stream().map(CompletableFuture::join).toList();
                    patchWarnings.check(releases, membership.version());
                    var decision = decide(releases, ownRelease());
                    if (decisionPending.compareAndSet(true, false)
                            && Objects.equals(
                                    membership.version(), members.current().version())) {
                        applyDecision(decision);
                        endDowngradeIfComplete(releases);
                    }
                })
                .whenComplete((_, _) -> {
                    roundInFlight.set(false);
                    if (repeatRound.get()) {
                        startRound();
                    }
                });
    }

    /// The release of one member.
    ///
    /// @param text the release, or null if the request failed
    /// @param reported the server version that its clients see, or null if the request failed
    record Release(
            long member, @Nullable String text, @Nullable String reported) {
        Release(long member, @Nullable String text) {
            this(member, text, text);
        }
    }

    private CompletableFuture<Release> fetchRelease(Member member, @Nullable Version clusterVersion) {
        if (member.id() == memberId) {
            return CompletableFuture.completedFuture(new Release(
                    memberId, ownRelease().text(), presentedRelease.reported().text()));
        }
        return peerClient.versions(member).handle((versions, error) -> {
            if (versions != null) {
                return new Release(
                        member.id(),
                        isCatchingUp(versions, clusterVersion) ? ownRelease().text() : lastPatchIfCetera(versions),
                        versions.serverForClients());
            }
            LOG.warning("cannot get the version of member " + MemberId.text(member.id()) + " ("
                    + PeerException.of(error).getMessage() + ")");
            return new Release(member.id(), null);
        });
    }

    /// An earlier build of Cetera presents an earlier patch, but lacks that patch's bugs.
    private static String lastPatchIfCetera(PeerClient.Versions versions) {
        var release = Version.parse(versions.server());
        var lastPatch = release == null ? null : Releases.byName(release.shortText());
        return lastPatch != null && versions.etcdRelease() == null ? lastPatch.text() : versions.server();
    }

    /// Returns whether a member still presents the release from before an upgrade, which must not lower the version.
    private static boolean isCatchingUp(PeerClient.Versions versions, @Nullable Version clusterVersion) {
        var release = Version.parse(versions.server());
        return versions.followsCluster()
                && clusterVersion != null
                && release != null
                && VersionPolicy.isTooNew(clusterVersion, release);
    }

    /// Returns the lowest of the releases without its patch level, or null if any release is unknown.
    ///
    /// @param localRelease this member's release; a warning is logged for each higher one
    static @Nullable Version decide(List<Release> releases, Version localRelease) {
        var versions = new ArrayList<Version>();
        for (var release : releases) {
            var text = release.text();
            if (text == null) {
                return null;
            }
            var version = Version.parse(text);
            if (version == null) {
                LOG.error("cannot understand the version of member " + MemberId.text(release.member()) + " (" + text
                        + ")");
                return null;
            }
            if (VersionPolicy.isUpgrade(localRelease, version)) {
                LOG.warning("the local etcd version " + localRelease.text() + " is not up-to-date");
                LOG.warning("member " + MemberId.text(release.member()) + " has a higher version " + text);
            }
            versions.add(version);
        }
        return versions.isEmpty() ? null : VersionPolicy.commonVersion(versions);
    }

    private void applyDecision(@Nullable Version decision) {
        var current = members.current().version();
        if (!isLeader()) {
            return;
        }
        if (current == null) {
            var initialVersion = decision == null ? VersionPolicy.MIN_CLUSTER : decision;
            LOG.info("setting up the initial cluster version to " + initialVersion.shortText());
            propose(initialVersion);
            return;
        }
        var next = decision == null
                ? null
                : VersionPolicy.nextClusterVersion(
                        current, decision, members.current().downgradeTarget());
        if (next != null) {
            LOG.info(
                    "updating the cluster version from " + current.shortText() + " to " + next.shortText(),
                    LogEvent.of("updating cluster version using "
                                    + (Feature.V3_MEMBERSHIP_ENTRIES.in(current) ? "v3" : "v2") + " API")
                            .with("from", current.shortText())
                            .with("to", next.shortText()));
            propose(next);
        }
    }

    private void propose(Version version) {
        proposer.proposeInternal(Members.setVersionV3(version), term, Callback.noop());
    }

    /// Proposes the leader's cluster version if this follower is up to date and still has none. After a restore,
    /// etcd 3.6 and later take the cluster version from the backup, so their leader proposes none.
    private void adoptLeadersVersion() {
        var leader = members.current().member(status.get().leader());
        if (leader == null || leader.id() == memberId || !adoptionGuard.tryBegin(time.nanos(), ROUND_NANOS)) {
            return;
        }
        var _ = peerClient.versions(leader).thenAccept(versions -> {
            var version = Version.parse(versions.cluster());
            if (version == null) {
                adoptionGuard.end();
                return;
            }
            linearize.accept(new Callback<>() {
                @Override
                public void onSuccess(Long index) {
                    if (members.current().version() == null) {
                        LOG.info("proposing the leader's cluster version " + version.shortText()
                                + ", which is not in the log");
                        proposer.proposeInternal(Members.setVersionV3(version), Callback.noop());
                    }
                }

                @Override
                public void onError(Refusal error) {
                    adoptionGuard.end();
                }
            });
        });
    }

    private void endDowngradeIfComplete(List<Release> releases) {
        var target = members.current().downgradeTarget();
        if (target == null
                || downgradeCheckNanos <= 0
                || time.nanos() - nextDowngradeCheckNanos < 0
                || status.get().role() != Role.LEADER) {
            return;
        }
        if (releases.stream().allMatch(release -> reportsVersion(release, target))) {
            nextDowngradeCheckNanos = time.nanos() + downgradeCheckNanos;
            LOG.info(
                    "the cluster has been downgraded to " + target.shortText(),
                    LogEvent.of("the cluster has been downgraded").with("cluster-version", target.text()));
            proposer.proposeInternal(Members.setDowngrade(null), Callback.noop());
        }
    }

    private static boolean reportsVersion(Release release, Version target) {
        var version = release.reported() == null ? null : Version.parse(release.reported());
        return version != null && version.withoutPatch().equals(target);
    }
}
