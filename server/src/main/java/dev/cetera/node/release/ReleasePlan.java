package dev.cetera.node.release;

import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.api.ceterapb.MemberRelease;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.cluster.VersionRequirements;
import dev.cetera.node.spi.PeerClient.Versions;
import dev.cetera.raft.ConfState;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Derives the next step of a release change from the cluster's state and its members' reports.
///
/// Only the cluster version records progress, so any member can continue after any crash. A *fixed* member is one that
/// does not follow the cluster version: etcd, or a Cetera that presents only one release.
///
/// Immutable.
public final class ReleasePlan {
    public sealed interface Step {
        /// Sets the cluster version. Fixed members cannot evaluate a conditional entry.
        record SetVersion(Version version, boolean conditional) implements Step {}

        /// Enables etcd's downgrade protocol, or cancels it if the target is null.
        record SetDowngrade(@Nullable Version target) implements Step {}

        /// Returns the request that takes this step, which was planned for the membership `membership`.
        default InternalRaftRequest.Builder request(Membership membership) {
            return switch (this) {
                case SetDowngrade(var target) -> Members.setDowngrade(target);
                case SetVersion(var version, boolean conditional) ->
                    conditional ? Members.setVersionIf(membership, version) : Members.setVersionV3(version);
            };
        }
    }

    /// The report of a member that responded.
    ///
    /// @param newest the highest cluster version at which it can run
    /// @param reported the server version that its clients see
    private record Report(
            Member member,
            Version release,
            Version newest,
            boolean followsCluster,
            String readyVersion,
            Version reported) {
        Version minor() {
            return release.withoutPatch();
        }
    }

    private final Membership membership;
    private final Version current;
    private final Version target;
    private final boolean downgrade;
    private final List<Long> stalled;
    private final List<Report> reports = new ArrayList<>();
    private final List<String> obstacles = new ArrayList<>();
    private final @Nullable Step step;

    /// Computes the plan.
    ///
    /// @param target the target cluster version
    /// @param responses the reports by member ID; members that did not respond are absent
    /// @param stalled the members that make no entries durable, for which the change waits
    public ReleasePlan(
            Membership membership,
            ConfState conf,
            boolean hasV2Content,
            Version target,
            boolean downgrade,
            Map<Long, Versions> responses,
            List<Long> stalled) {
        this.stalled = stalled;
        this.membership = membership;
        this.current = Objects.requireNonNullElse(membership.version(), VersionPolicy.MIN_CLUSTER);
        this.target = target;
        this.downgrade = downgrade;
        membership.members().forEach(member -> addReport(member, responses.get(member.id())));
        if (downgrade ? isBelow(current, target) : isBelow(target, current)) {
            obstacles.add("the cluster version is " + current.shortText() + ", so " + target.shortText() + " is "
                    + (downgrade ? "an upgrade" : "a downgrade"));
        }
        obstacles.addAll(VersionRequirements.unmet(membership, hasV2Content, target));
        if (Feature.BACKEND_MEMBERSHIP.in(target) && !Feature.BACKEND_MEMBERSHIP.in(current)) {
            membership.members().forEach(member -> checkLearnerFlag(member, conf));
        }
        if (Feature.TRUSTED_CA_REQUIRES_CERTS.in(target) && !Feature.TRUSTED_CA_REQUIRES_CERTS.in(current)) {
            membership.members().forEach(member -> checkPeerCertificate(member, responses.get(member.id())));
        }
        if (Feature.TRUSTED_CA_REQUIRES_CERTS.in(current) && !Feature.TRUSTED_CA_REQUIRES_CERTS.in(target)) {
            membership.members().forEach(member -> checkCaOnlyFlags(member, responses.get(member.id())));
        }
        boolean areAllHealthy = reports.size() == membership.members().size()
                && reports.stream().noneMatch(this::isStalled);
        var next = obstacles.isEmpty() && areAllHealthy ? nextStep() : null;
        if (next != null) {
            fixedReleaseReports().stream()
                    .filter(report -> !toleratesStep(report, next))
                    .forEach(this::addObstacle);
        }
        this.step = obstacles.isEmpty() ? next : null;
    }

    private void addReport(Member member, @Nullable Versions response) {
        var release = response == null ? null : Version.parse(response.server());
        if (response != null && release != null) {
            var newest = Objects.requireNonNullElse(Version.parse(response.newestRelease()), release);
            var reported = Objects.requireNonNullElse(Version.parse(response.reported()), release);
            reports.add(new Report(
                    member,
                    release,
                    newest.withoutPatch(),
                    response.followsCluster(),
                    response.readyVersion(),
                    reported));
            var autoUpgradeRelease = Version.parse(response.autoUpgrade());
            if (downgrade && autoUpgradeRelease != null && isBelow(target, autoUpgradeRelease.withoutPatch())) {
                obstacles.add("member " + name(member) + " has --auto-upgrade-release=" + autoUpgradeRelease.shortText()
                        + ", which could undo the downgrade; restart it without that setting");
            }
        }
    }

    /// Checks a member's learner flag. etcd 3.4 and 3.5 can leave a flag that contradicts raft's configuration, and
    /// from 3.6 on the flag decides which members vote.
    private void checkLearnerFlag(Member member, ConfState conf) {
        if (member.learner() && conf.voters().contains(member.id())) {
            obstacles.add("member " + name(member) + " votes but is listed as a learner; use ceteractl member promote");
        } else if (!member.learner() && conf.learners().contains(member.id())) {
            obstacles.add(
                    "member " + name(member) + " is a learner but is listed as a voter; remove it and add it again");
        }
    }

    /// Checks that peers will accept a member's certificate. Open connections outlive the change, so an unsuitable
    /// certificate would break the quorum only at a later restart.
    private void checkPeerCertificate(Member member, @Nullable Versions response) {
        boolean dialsWithTls = membership.members().stream()
                .filter(other -> other.id() != member.id())
                .flatMap(other -> other.peerUrls().stream())
                .anyMatch(url -> url.startsWith("https:") || url.startsWith("unixs:"));
        if (dialsWithTls && response != null && !response.certificateRejection().isEmpty()) {
            obstacles.add("from 3.4 on, peers with --peer-trusted-ca-file would reject member " + name(member) + " ("
                    + response.certificateRejection() + "); give it a peer certificate that is valid for clients too");
        }
    }

    /// Checks that a member goes on requiring certificates.
    private void checkCaOnlyFlags(Member member, @Nullable Versions response) {
        if (response != null && !response.caOnlyFlags().isEmpty()) {
            var flags = response.caOnlyFlags();
            obstacles.add("member " + name(member) + " requires certificates by " + flags + " alone, so at "
                    + target.shortText() + " it would admit every caller; restart it with "
                    + flags.replace("trusted-ca-file", "client-cert-auth"));
        }
    }

    private void addObstacle(Report report) {
        obstacles.add("member " + name(report.member()) + " runs etcd " + report.release()
                + ", which cannot take part in a change from " + current.shortText() + " to " + target.shortText()
                + "; replace it by Cetera first");
    }

    private List<Report> fixedReleaseReports() {
        return reports.stream().filter(report -> !report.followsCluster()).toList();
    }

    private @Nullable Step nextStep() {
        boolean byEtcdProtocol =
                downgrade && fixedReleaseReports().stream().anyMatch(report -> isBelow(target, report.minor()));
        if (membership.downgradeTarget() != null) {
            return byEtcdProtocol && target.equals(membership.downgradeTarget()) ? null : new Step.SetDowngrade(null);
        }
        // The leader raises older versions by itself, and its entry could arrive after ours.
        if (current.equals(target) || isBelow(current, Releases.OLDEST.withoutPatch())) {
            return null;
        }
        if (downgrade) {
            return fixedReleaseReports().isEmpty() ? new Step.SetVersion(target, true) : new Step.SetDowngrade(target);
        }
        var next = highestCommonVersion();
        return isBelow(current, next)
                ? new Step.SetVersion(next, fixedReleaseReports().isEmpty())
                : null;
    }

    /// Returns the highest version up to the target that all reporting members support.
    private Version highestCommonVersion() {
        var limits = new ArrayList<>(reports.stream().map(Report::newest).toList());
        limits.add(target);
        return VersionPolicy.commonVersion(limits);
    }

    private boolean toleratesStep(Report report, Step next) {
        return switch (next) {
            case Step.SetVersion _ -> true;
            case Step.SetDowngrade(var downgradeTarget) ->
                downgradeTarget == null
                        ? Feature.READS_V3_MEMBERSHIP_ENTRIES.in(report.release())
                        : Feature.DOWNGRADE.in(current)
                                && downgradeTarget.equals(VersionPolicy.previousMinor(current))
                                && report.minor().equals(current);
        };
    }

    /// Returns the next step, or null if the change is complete, impossible, or waiting for members.
    public @Nullable Step step() {
        return step;
    }

    public ChangeReleaseResponse.Builder describe() {
        var response = ChangeReleaseResponse.newBuilder()
                .setClusterVersion(current.shortText())
                .addAllObstacles(obstacles)
                .setStep(describeStep());
        membership.members().forEach(member -> response.addMembers(describe(member)));
        return response.setComplete(obstacles.isEmpty()
                && step == null
                && current.equals(target)
                && response.getMembersList().stream()
                        .allMatch(member -> member.getPending().isEmpty()));
    }

    private String describeStep() {
        return switch (step) {
            case null -> "";
            case Step.SetVersion(var version, var _) -> "set the cluster version to " + version.shortText();
            case Step.SetDowngrade(var downgradeTarget) ->
                downgradeTarget == null
                        ? "cancel the downgrade that is enabled"
                        : "enable etcd's downgrade to " + downgradeTarget.shortText();
        };
    }

    private MemberRelease describe(Member member) {
        var builder = MemberRelease.newBuilder().setID(member.id()).setName(name(member));
        return reports.stream()
                .filter(report -> report.member().id() == member.id())
                .findFirst()
                .map(report -> builder.setRelease(report.release().text())
                        .setFollowsCluster(report.followsCluster())
                        .setPending(pendingReason(report)))
                .orElseGet(() -> builder.setPending("does not respond"))
                .build();
    }

    private boolean isStalled(Report report) {
        return stalled.contains(report.member().id());
    }

    private String pendingReason(Report report) {
        if (isStalled(report)) {
            return "does not make entries durable";
        }
        if (report.followsCluster() && !isBelow(report.newest(), target)) {
            boolean isReady = report.readyVersion().equals(current.text())
                    && report.minor().equals(current);
            if (!current.equals(target)) {
                return "";
            }
            boolean reportsOldRelease = downgrade
                    && membership.downgradeTarget() == null
                    && isBelow(target, report.reported().withoutPatch());
            return !isReady
                    ? "is saving a snapshot"
                    : reportsOldRelease ? "still reports release " + report.reported() : "";
        }
        if (report.followsCluster()) {
            return "must be restarted with a Cetera that supports " + target.shortText();
        }
        if (downgrade) {
            // An older etcd cannot start before the version is lowered.
            boolean needsRestart = current.equals(target) && isBelow(target, report.minor());
            return needsRestart ? "must be restarted with etcd " + target.shortText() : "";
        }
        // etcd goes through each minor version, and only when the cluster has reached the previous one.
        boolean needsRestart = isBelow(report.minor(), target) && !isBelow(current, report.minor());
        return needsRestart
                ? "must be restarted with etcd "
                        + VersionPolicy.nextMinor(report.minor()).shortText() + " or with Cetera"
                : "";
    }

    private static boolean isBelow(Version version, Version other) {
        return VersionPolicy.isUpgrade(version, other);
    }

    /// Returns how messages name a member.
    public static String name(Member member) {
        return member.name().isEmpty() ? MemberId.text(member.id()) : member.name();
    }
}
