package dev.cetera.ctl.doctor;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.ctl.doctor.MemberDiscovery.Members;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.version.Feature;
import dev.cetera.version.PatchBugs;
import dev.cetera.version.PatchDifferences;
import dev.cetera.version.ReleaseFlags;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Checks the releases of a live cluster's members, and whether the target release supports the cluster's data.
/// Stateless.
final class ReleaseChecks {
    private static final Pattern FLAG_PATTERN = Pattern.compile("--?([a-z0-9-]+)");

    private ReleaseChecks() {}

    static void run(ClusterClient client, Members members, Findings findings) throws InterruptedException {
        var reachable = members.reachable();
        var clusterVersion = clusterVersion(client, reachable);
        reachable.forEach(member -> checkPatchRelease(member, findings));
        checkPatchMix(reachable, findings);
        checkLearners(
                members.listed().stream()
                        .filter(Member::getIsLearner)
                        .map(Member::getID)
                        .toList(),
                findings);
        checkDowngrade(client, reachable, clusterVersion, findings);
        if (!Feature.BACKEND_MEMBERSHIP.in(clusterVersion)) {
            V2Check.run(client.http(), reachable, findings);
        }
        var target = findings.target();
        if (target != null) {
            var goMembers = reachable.stream()
                    .filter(member -> !member.metrics().isCetera())
                    .toList();
            var variables = ClusterClient.inParallel(
                    goMembers,
                    member ->
                            client.http().get(member.endpoint(), "/debug/vars").json());
            for (int i = 0; i < goMembers.size(); i++) {
                checkFlags(goMembers.get(i).name(), variables.get(i), target, findings);
            }
        }
        if (target != null
                && !target.withoutPatch().equals(clusterVersion)
                && !reachable.stream().allMatch(member -> member.metrics().isCetera())) {
            findings.addNotChecked(
                    Findings.CLUSTER,
                    "the membership records and WAL entries of Go members, which the client API does not show",
                    Remedies.examineDirectory(target));
        }
    }

    /// Returns the cluster version, or the lowest member release if `/version` is not served.
    private static @Nullable Version clusterVersion(ClusterClient client, List<MemberState> members)
            throws InterruptedException {
        var json = client.http().get(members.getFirst().endpoint(), "/version").json();
        if (json.get("etcdcluster") instanceof JsonPrimitive text) {
            return Version.parse(text.getAsString());
        }
        var releases = members.stream()
                .map(MemberState::release)
                .filter(Objects::nonNull)
                .toList();
        return releases.isEmpty() ? null : VersionPolicy.commonVersion(releases);
    }

    static void checkPatchRelease(MemberState member, Findings findings) {
        var release = member.release();
        if (release == null) {
            return;
        }
        var bugs = PatchBugs.of(release);
        if (!bugs.isEmpty()) {
            findings.add(
                    Severity.WARNING,
                    Check.PATCH_BUGS,
                    member.name(),
                    "etcd " + release + " " + String.join("; ", bugs),
                    restartWithLastPatch(release));
        }
        var target = findings.target();
        var requiredPatch = target == null ? null : PatchBugs.patchRequiredForUpgrade(release, target);
        if (requiredPatch != null) {
            findings.add(
                    Severity.WARNING,
                    Check.UPGRADE_PATH,
                    member.name(),
                    "runs etcd " + release + ", but Go etcd should leave " + release.shortText() + " only from "
                            + requiredPatch + " or later",
                    restartWithLastPatch(release));
        }
    }

    /// Reports the flags that the target release lacks. Only the command line is visible, not the environment or a
    /// configuration file.
    private static void checkFlags(String member, JsonObject variables, Version target, Findings findings) {
        if (!(variables.get("cmdline") instanceof JsonArray arguments) || arguments.isEmpty()) {
            findings.addNotChecked(member, "its flags: it does not serve /debug/vars", "");
            return;
        }
        var unsupportedFlags = arguments.asList().stream()
                .map(argument -> FLAG_PATTERN.matcher(argument.isJsonPrimitive() ? argument.getAsString() : ""))
                .filter(Matcher::lookingAt)
                .map(match -> match.group(1))
                .filter(flag -> ReleaseFlags.isUnsupported(target, flag))
                .distinct()
                .toList();
        if (!unsupportedFlags.isEmpty()) {
            findings.add(
                    Severity.WARNING,
                    Check.TARGET_FLAGS,
                    member,
                    "runs with flags that Go etcd " + target.shortText() + " lacks: --"
                            + String.join(", --", unsupportedFlags),
                    "# Remove or rename them when you replace the program. Cetera accepts them all.");
        }
    }

    private static String restartWithLastPatch(Version release) {
        return "# Restart it with etcd " + Releases.presentedAt(release, Releases.OLDEST) + " or with Cetera.";
    }

    static void checkPatchMix(List<MemberState> members, Findings findings) {
        var withKnownRelease =
                members.stream().filter(member -> member.release() != null).toList();
        var rules = withKnownRelease.stream()
                .map(member -> PatchDifferences.permissionChecksOf(permissionRelease(member)))
                .distinct();
        // The auth revision is 1 until the first user or role is added.
        boolean hasUsers = withKnownRelease.stream().anyMatch(member -> member.authRevision() > 1);
        if (hasUsers && rules.count() > 1) {
            findings.add(
                    Severity.WARNING,
                    Check.PATCH_MIX,
                    Findings.CLUSTER,
                    "these releases check permissions differently, so with authentication enabled their keys can diverge: "
                            + ConsistencyChecks.differences(
                                    withKnownRelease, MemberState::name, member -> String.valueOf(member.release())),
                    "# Run the same release on all members.");
        }
    }

    /// An earlier build of Cetera presents an earlier patch, but has the permission checks of the last one.
    private static Version permissionRelease(MemberState member) {
        var release = Objects.requireNonNull(member.release());
        return member.metrics().isCetera() ? Releases.presentedAt(release, release) : release;
    }

    static void checkLearners(List<Long> learners, Findings findings) {
        int limit = findings.targetLacks(Feature.LEARNERS) ? 0 : 1;
        if (learners.size() <= limit) {
            return;
        }
        var message = "the cluster has " + learners.size() + (learners.size() == 1 ? " learner" : " learners");
        var remedy = String.join(
                "\n", learners.stream().skip(limit).map(Remedies::promote).toList());
        var target = findings.target();
        if (target != null && !Feature.CONFIGURABLE_LEARNER_LIMIT.in(target)) {
            findings.add(
                    Severity.UNSAFE,
                    Check.LEARNERS,
                    Findings.CLUSTER,
                    message + ", and " + target.shortText() + " allows " + (limit == 0 ? "none" : "one"),
                    remedy);
        } else {
            findings.add(
                    Severity.INFO,
                    Check.LEARNERS,
                    Findings.CLUSTER,
                    message + ", so a member starts only with --max-learners=" + learners.size() + " or more",
                    remedy);
        }
    }

    private static void checkDowngrade(
            ClusterClient client, List<MemberState> members, @Nullable Version clusterVersion, Findings findings) {
        boolean hasDowngradeInfo = false;
        for (var member : members) {
            if (member.status() != null && member.status().hasDowngradeInfo()) {
                hasDowngradeInfo = true;
                var info = member.status().getDowngradeInfo();
                if (info.getEnabled()) {
                    reportDowngradeEnabled(Version.parse(info.getTargetVersion()), findings);
                    return;
                }
            }
        }
        var voter = members.stream()
                .filter(member -> !member.members().isEmpty() && !member.hasNoLeader())
                .findFirst();
        if (!hasDowngradeInfo
                && clusterVersion != null
                && Feature.DOWNGRADE_CALL.in(clusterVersion)
                && voter.isPresent()) {
            validateDowngrade(client, voter.get().endpoint(), clusterVersion, findings);
        }
    }

    /// Detects an enabled downgrade on etcd 3.5, whose status has no downgrade state: validating another downgrade
    /// fails while one is enabled.
    private static void validateDowngrade(
            ClusterClient client, String endpoint, Version clusterVersion, Findings findings) {
        var request = DowngradeRequest.newBuilder()
                .setAction(DowngradeRequest.DowngradeAction.VALIDATE)
                .setVersion(VersionPolicy.previousMinor(clusterVersion).text())
                .build();
        try {
            var _ = client.call(endpoint, MaintenanceGrpc.getDowngradeMethod(), request);
        } catch (RpcException e) {
            if (ClusterClient.isError(e, Refusal.DOWNGRADE_IN_PROGRESS)) {
                reportDowngradeEnabled(null, findings);
            } else if (ClusterClient.isDenied(e)) {
                findings.addDenied(Findings.CLUSTER, "whether a downgrade is enabled: only root may ask");
            }
        }
    }

    /// Reports an enabled downgrade.
    ///
    /// @param version the downgrade's target; null if it is unknown
    static void reportDowngradeEnabled(@Nullable Version version, Findings findings) {
        findings.add(
                Severity.WARNING,
                Check.DOWNGRADE_ENABLED,
                Findings.CLUSTER,
                "a downgrade" + (version == null ? "" : " to " + version.shortText())
                        + " is enabled; no new Go member can join until it ends",
                "ceteractl downgrade cancel  # or finish the downgrade");
    }
}
