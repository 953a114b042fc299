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
    private static final Pattern FLAG = Pattern.compile("--?([a-z0-9-]+)");

    private ReleaseChecks() {}

    static void run(ClusterClient client, Members members, Findings findings) throws InterruptedException {
        var reached = members.reached();
        var cluster = clusterVersion(client, reached);
        reached.forEach(member -> patches(member, findings));
        patchMix(reached, findings);
        learners(
                members.listed().stream()
                        .filter(Member::getIsLearner)
                        .map(Member::getID)
                        .toList(),
                findings);
        downgrade(client, reached, cluster, findings);
        if (!Feature.BACKEND_MEMBERSHIP.in(cluster)) {
            V2Check.run(client.http(), reached, findings);
        }
        var target = findings.target();
        if (target != null) {
            var goMembers = reached.stream()
                    .filter(member -> !member.metrics().isCetera())
                    .toList();
            var variables = ClusterClient.parallel(
                    goMembers,
                    member ->
                            client.http().get(member.endpoint(), "/debug/vars").json());
            for (int i = 0; i < goMembers.size(); i++) {
                flags(goMembers.get(i).name(), variables.get(i), target, findings);
            }
        }
        if (target != null
                && !target.withoutPatch().equals(cluster)
                && !reached.stream().allMatch(member -> member.metrics().isCetera())) {
            findings.notChecked(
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

    static void patches(MemberState member, Findings findings) {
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
        var needed = target == null ? null : PatchBugs.neededBeforeUpgrade(release, target);
        if (needed != null) {
            findings.add(
                    Severity.WARNING,
                    Check.UPGRADE_PATH,
                    member.name(),
                    "runs etcd " + release + ", but Go etcd should leave " + release.shortText() + " only from "
                            + needed + " or later",
                    restartWithLastPatch(release));
        }
    }

    /// Reports the flags that the target release lacks. Only the command line is visible, not the environment or a
    /// configuration file.
    private static void flags(String member, JsonObject variables, Version target, Findings findings) {
        if (!(variables.get("cmdline") instanceof JsonArray words)) {
            findings.notChecked(member, "its flags: it does not serve /debug/vars", "");
            return;
        }
        var lacking = words.asList().stream()
                .map(word -> FLAG.matcher(word.isJsonPrimitive() ? word.getAsString() : ""))
                .filter(Matcher::lookingAt)
                .map(match -> match.group(1))
                .filter(flag -> ReleaseFlags.lacks(target, flag))
                .distinct()
                .toList();
        if (!lacking.isEmpty()) {
            findings.add(
                    Severity.WARNING,
                    Check.TARGET_FLAGS,
                    member,
                    "runs with flags that Go etcd " + target.shortText() + " lacks: --" + String.join(", --", lacking),
                    "# Remove or rename them when you replace the program. Cetera accepts them all.");
        }
    }

    private static String restartWithLastPatch(Version release) {
        return "# Restart it with etcd " + Releases.presenting(release, Releases.DEFAULT) + " or with Cetera.";
    }

    static void patchMix(List<MemberState> members, Findings findings) {
        var known = members.stream().filter(member -> member.release() != null).toList();
        var rules = known.stream()
                .map(member -> PatchDifferences.inPermissionChecks(rulesOf(member)))
                .distinct();
        // The auth revision is 1 until the first user or role is added.
        boolean hasUsers = known.stream().anyMatch(member -> member.authRevision() > 1);
        if (hasUsers && rules.count() > 1) {
            findings.add(
                    Severity.WARNING,
                    Check.PATCH_MIX,
                    Findings.CLUSTER,
                    "these releases check permissions differently, so with authentication enabled their keys can diverge: "
                            + ConsistencyChecks.differences(
                                    known, MemberState::name, member -> String.valueOf(member.release())),
                    "# Run the same release on all members.");
        }
    }

    /// An earlier build of Cetera presents an earlier patch, but has the permission checks of the last one.
    private static Version rulesOf(MemberState member) {
        var release = Objects.requireNonNull(member.release());
        return member.metrics().isCetera() ? Releases.presenting(release, release) : release;
    }

    static void learners(List<Long> learners, Findings findings) {
        int limit = findings.targetLacks(Feature.LEARNERS) ? 0 : 1;
        if (learners.size() <= limit) {
            return;
        }
        var count = "the cluster has " + learners.size() + (learners.size() == 1 ? " learner" : " learners");
        var remedy = String.join(
                "\n", learners.stream().skip(limit).map(Remedies::promote).toList());
        var target = findings.target();
        if (target != null && !Feature.CONFIGURABLE_LEARNER_LIMIT.in(target)) {
            findings.add(
                    Severity.UNSAFE,
                    Check.LEARNERS,
                    Findings.CLUSTER,
                    count + ", and " + target.shortText() + " allows " + (limit == 0 ? "none" : "one"),
                    remedy);
        } else {
            findings.add(
                    Severity.INFO,
                    Check.LEARNERS,
                    Findings.CLUSTER,
                    count + ", so a member starts only with --max-learners=" + learners.size() + " or more",
                    remedy);
        }
    }

    private static void downgrade(
            ClusterClient client, List<MemberState> members, @Nullable Version cluster, Findings findings) {
        boolean reported = false;
        for (var member : members) {
            if (member.status() != null && member.status().hasDowngradeInfo()) {
                reported = true;
                var info = member.status().getDowngradeInfo();
                if (info.getEnabled()) {
                    downgradeEnabled(Version.parse(info.getTargetVersion()), findings);
                    return;
                }
            }
        }
        var voter = members.stream()
                .filter(member -> !member.members().isEmpty() && !member.lacksLeader())
                .findFirst();
        if (!reported && cluster != null && Feature.DOWNGRADE_CALL.in(cluster) && voter.isPresent()) {
            validateDowngrade(client, voter.get().endpoint(), cluster, findings);
        }
    }

    /// Detects an enabled downgrade on etcd 3.5, whose status has no downgrade state: validating another downgrade
    /// fails while one is enabled.
    private static void validateDowngrade(ClusterClient client, String endpoint, Version cluster, Findings findings) {
        var request = DowngradeRequest.newBuilder()
                .setAction(DowngradeRequest.DowngradeAction.VALIDATE)
                .setVersion(VersionPolicy.previous(cluster).text())
                .build();
        try {
            var _ = client.call(endpoint, MaintenanceGrpc.getDowngradeMethod(), request);
        } catch (RpcException e) {
            if (ClusterClient.is(e, Refusal.DOWNGRADE_IN_PROGRESS)) {
                downgradeEnabled(null, findings);
            } else if (ClusterClient.isDenied(e)) {
                findings.denied(Findings.CLUSTER, "whether a downgrade is enabled: only root may ask");
            }
        }
    }

    /// Reports an enabled downgrade.
    ///
    /// @param version the downgrade's target; null if it is unknown
    static void downgradeEnabled(@Nullable Version version, Findings findings) {
        findings.add(
                Severity.WARNING,
                Check.DOWNGRADE_ENABLED,
                Findings.CLUSTER,
                "a downgrade" + (version == null ? "" : " to " + version.shortText())
                        + " is enabled; no new Go member can join until it ends",
                "ceteractl downgrade cancel  # or finish the downgrade");
    }
}
