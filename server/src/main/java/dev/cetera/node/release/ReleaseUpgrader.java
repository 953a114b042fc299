package dev.cetera.node.release;

import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.logs.Log;
import dev.cetera.loop.RetryGuard;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.spi.PeerClient.Versions;
import dev.cetera.raft.ConfState;
import dev.cetera.version.PresentedRelease;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Raises the cluster version to the lowest server version that the members report to their clients, as etcd does.
///
/// A Cetera member reports more than the cluster version in two cases: it has `--auto-upgrade-release`, or it *keeps*
/// the release from before a downgrade, so that a cancellation restores it. It keeps that release until it restarts or
/// serves a requested change, or until the downgrade has ended and some member reports less.
///
/// The Cetera member with the lowest ID proposes the step of the [ReleasePlan], so the leader may run etcd, and the
/// checks are those of a requested change. Each round starts with a linearizable read.
///
/// Thread-safe: guarded by its own lock, which is not held during a request.
public final class ReleaseUpgrader {
    /// The sources of a [ReleasePlan] beyond the state machine.
    ///
    /// @param versions fetches the reports of the members that respond, by member ID
    public record Reports(
            Supplier<CompletableFuture<Map<Long, Versions>>> versions,
            Supplier<ConfState> confState,
            Supplier<List<Long>> stalledMembers) {}

    private static final Log LOG = Log.of("etcdserver");

    private final long memberId;
    private final @Nullable Version autoUpgradeRelease;
    private final StateMachine machine;
    private final Reports reports;
    private final Proposer proposer;
    private final Consumer<Callback<Long>> linearize;
    private final PresentedRelease release;
    private final TimeSource time;
    private final RetryGuard roundGuard = new RetryGuard();

    /// The release from before a downgrade; null if none is kept.
    private @Nullable Version keptRelease;

    /// The membership at the last check. A change starts a round at once.
    private @Nullable Membership checkedMembership;

    private boolean hintLogged;
    private String loggedReason = "";

    /// Creates the task.
    ///
    /// @param autoUpgradeRelease the release of `--auto-upgrade-release`, or null
    public ReleaseUpgrader(
            long memberId,
            @Nullable Version autoUpgradeRelease,
            StateMachine machine,
            Reports reports,
            Proposer proposer,
            Consumer<Callback<Long>> linearize,
            PresentedRelease release,
            TimeSource time) {
        this.memberId = memberId;
        this.autoUpgradeRelease = autoUpgradeRelease;
        this.machine = machine;
        this.reports = reports;
        this.proposer = proposer;
        this.linearize = linearize;
        this.release = release;
        this.time = time;
        release.reportAtLeast(autoUpgradeRelease);
    }

    /// Keeps the presented release if a downgrade is about to lower it. Must be called before that happens.
    public synchronized void keepReleaseIfDowngrading() {
        var target = machine.members().current().downgradeTarget();
        var presented = release.get();
        if (target != null && VersionPolicy.isUpgrade(target, presented.withoutPatch())) {
            keptRelease = presented;
            release.reportAtLeast(VersionPolicy.max(autoUpgradeRelease, presented));
        }
    }

    /// Stops reporting the release from before a downgrade, so that the cluster does not return to it.
    public synchronized void abandonKeptRelease() {
        keptRelease = null;
        release.reportAtLeast(autoUpgradeRelease);
    }

    /// Starts a round if one is due; called frequently once the member has caught up.
    public void check() {
        if (isRoundDue(machine.members().current())) {
            // A member that lags could otherwise propose a version that the cluster has left behind.
            linearize.accept(Callback.andThen(Callback.noop(), _ -> runRound()));
        }
    }

    private synchronized boolean isRoundDue(Membership membership) {
        var version = membership.version();
        if (version == null || !VersionPolicy.isDecided(version) || membership.downgradeTarget() != null) {
            checkedMembership = null;
            return false;
        }
        logUpgradeHintOnce(version);
        if (keptRelease == null
                && (autoUpgradeRelease == null
                        || !VersionPolicy.isUpgrade(version, autoUpgradeRelease.withoutPatch()))) {
            return false;
        }
        if (!membership.equals(checkedMembership)) {
            checkedMembership = membership;
            roundGuard.end();
        }
        return roundGuard.tryBegin(time.nanos(), VersionMonitor.ROUND_NANOS);
    }

    private void logUpgradeHintOnce(Version version) {
        var presented = Releases.presentedAt(version, Releases.OLDEST);
        if (!hintLogged && autoUpgradeRelease == null && keptRelease == null && !presented.equals(Releases.NEWEST)) {
            var newest = Releases.NEWEST.shortText();
            LOG.notice("this member presents release " + presented.shortText() + " and could present " + newest
                    + ", but the cluster version does not rise to it by itself; run 'ceteractl cluster upgrade "
                    + newest
                    + "', or start every member with --auto-upgrade-release=" + newest);
        }
        hintLogged = true;
    }

    private void runRound() {
        var membership = machine.members().current();
        var _ = reports.versions()
                .get()
                .thenAccept(responses -> {
                    var step = decide(membership, responses);
                    if (step != null) {
                        proposer.proposeInternal(step.request(membership), Callback.noop());
                    }
                })
                .exceptionally(error -> {
                    LOG.error("failed to plan the upgrade of the cluster version (" + error + ")");
                    return null;
                });
    }

    /// Returns the step that this member proposes, if any.
    ///
    /// @param membership the membership from before the reports were requested
    private synchronized ReleasePlan.@Nullable Step decide(Membership membership, Map<Long, Versions> responses) {
        var current = membership.version();
        if (current == null
                || membership.downgradeTarget() != null
                || !membership.equals(machine.members().current())) {
            return null;
        }
        var limits = new ArrayList<>(List.of(release.reported()));
        var reasons = new ArrayList<String>();
        for (var member : membership.members()) {
            var response = responses.get(member.id());
            var limit = response == null ? null : Version.parse(response.serverForClients());
            if (response == null || limit == null) {
                reasons.add("member " + ReleasePlan.name(member) + " does not respond");
                continue;
            }
            limits.add(limit);
            if (reports.stalledMembers().get().contains(member.id())) {
                reasons.add("member " + ReleasePlan.name(member) + " does not make entries durable");
            }
            if (!VersionPolicy.isUpgrade(current, limit.withoutPatch())) {
                reasons.add("member " + ReleasePlan.name(member)
                        + (response.followsCluster()
                                ? " has no higher --auto-upgrade-release"
                                : " runs etcd " + limit));
            }
        }
        var target = VersionPolicy.commonVersion(limits);
        if (keptRelease != null && !VersionPolicy.isUpgrade(current, target)) {
            endRestoration(current, keptRelease);
            return null;
        }
        if (!reasons.isEmpty()) {
            logReasons(current, reasons, LOG::notice);
            return null;
        }
        var plan = new ReleasePlan(
                membership,
                reports.confState().get(),
                machine.v2().hasUserKeys(),
                target,
                false,
                responses,
                reports.stalledMembers().get());
        var step = plan.step();
        if (step == null) {
            logReasons(current, plan.describe().getObstaclesList(), LOG::warning);
            return null;
        }
        if (!isProposer(membership, responses)) {
            return null;
        }
        LOG.notice("every member can present release " + target.shortText() + "; raising the cluster version from "
                + current.shortText());
        return step;
    }

    private void endRestoration(Version current, Version previousRelease) {
        if (autoUpgradeRelease == null && VersionPolicy.isUpgrade(current, previousRelease.withoutPatch())) {
            LOG.notice("the downgrade has ended at cluster version " + current.shortText()
                    + "; 'ceteractl cluster upgrade " + previousRelease.shortText() + "' reverses it");
        }
        abandonKeptRelease();
    }

    private boolean isProposer(Membership membership, Map<Long, Versions> responses) {
        return membership.members().stream()
                .map(Member::id)
                .filter(id -> Objects.requireNonNull(responses.get(id)).followsCluster())
                .limit(1)
                .anyMatch(id -> id == memberId);
    }

    /// Logs why the cluster version does not rise, unless the last line said the same.
    private void logReasons(Version current, List<String> reasons, Consumer<String> log) {
        var line = "the cluster version stays at " + current.shortText() + ": " + String.join("; ", reasons);
        if (!reasons.isEmpty() && !line.equals(loggedReason)) {
            loggedReason = line;
            log.accept(line);
        }
    }
}
