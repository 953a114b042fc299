package dev.cetera.recovery;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Decides whether a survivor may continue without the other members, and explains the consequences. Immutable.
///
/// @param self the survivor's report
/// @param members the members that the survivor knows, including itself
/// @param reports what has responded at the other members' URLs, by listed ID; `UNKNOWN` if the query was rejected
/// @param revisionBump 0 to keep the revision
public record RecoveryPlan(
        MemberReport self, List<Member> members, Map<Long, MemberReport> reports, long revisionBump) {
    public RecoveryPlan {
        members = List.copyOf(members);
        reports = Map.copyOf(reports);
    }

    /// Returns why the recovery must not take place, or an empty string.
    public String refusal() {
        if (members.stream().noneMatch(this::isSelf)) {
            return "this member was removed, or has never caught up with its cluster; use another survivor";
        }
        long voters = members.stream().filter(member -> !member.learner()).count();
        long surviving =
                survivors().stream().filter(member -> !member.learner()).count();
        if (2 * surviving > voters) {
            return surviving + " of " + voters + " voters have their data, which is a quorum; no recovery is needed";
        }
        for (var member : members) {
            var refusal = refusal(member);
            if (!refusal.isEmpty()) {
                return refusal;
            }
        }
        var best = mostAdvanced();
        return isSelf(best) ? "" : name(best) + " is more advanced; run this command on its data directory";
    }

    private String refusal(Member member) {
        var report = report(member);
        if (report == null || !isRunningInCluster(report)) {
            return "";
        }
        if (report.getID() != member.id()) {
            return "a later member of this cluster runs at the URL of " + name(member)
                    + ", so this directory is outdated";
        }
        // A learner never campaigns, and so remembers a lost leader.
        if (!member.learner() && report.getLeader() != 0 && report.getLeader() != self.getID()) {
            return name(member) + " has a leader, so a quorum exists";
        }
        return commitIndex(member) > 0 || !report.getName().isEmpty()
                ? ""
                : name(member)
                        + " does not report its progress; stop it, and compare the directories with 'cluster doctor --data-dir'";
    }

    /// Returns the state of each member and, unless the recovery is refused, its effects.
    public String describe() {
        var lines = new ArrayList<String>();
        members.forEach(
                member -> lines.add(name(member) + (member.learner() ? ", a learner: " : ": ") + state(member)));
        if (refusal().isEmpty()) {
            var best = mostAdvanced();
            lines.add("");
            lines.add(name(best) + " is the most advanced survivor, and becomes the only member.");
            members.stream()
                    .filter(member -> !isSelf(member))
                    .forEach(member -> lines.add(name(member) + " is removed."));
            lines.add("Writes after index " + commitIndex(best) + " are lost, even if they were acknowledged.");
            lines.add(
                    revisionBump > 0
                            ? "The revision rises by " + revisionBump + " and is marked as compacted."
                            : "Their revisions are used again. If clients watch or cache keys, add --bump-revision and --mark-compacted.");
            lines.add(
                    "Members that do not respond must stay off while they have their data, or they may form a second cluster.");
            lines.add(
                    "Removed members return with empty directories: by themselves with --autopilot, otherwise after 'member add'.");
        }
        return String.join("\n", lines);
    }

    private String state(Member member) {
        var report = report(member);
        if (report == null) {
            return "does not respond";
        }
        if (survivors().contains(member)) {
            long index = commitIndex(member);
            return (isSelf(member) ? "this member" : "responds")
                    + (index > 0 ? ", committed up to index " + index : "")
                    + (report.getDiverged() ? ", diverged" : "");
        }
        return switch (report.getState()) {
            case EMPTY -> "responds, and has no data";
            case DAMAGED -> "responds, and its data is damaged";
            case RUNNING -> "another member responds at its URL";
            case UNKNOWN, UNRECOGNIZED -> "cannot be queried from here; this member checks it when it starts";
        };
    }

    private List<Member> survivors() {
        return members.stream()
                .filter(member -> {
                    var report = report(member);
                    return report != null && isRunningInCluster(report) && report.getID() == member.id();
                })
                .toList();
    }

    private Member mostAdvanced() {
        return survivors().stream()
                .filter(member -> isSelf(member)
                        || !reports.getOrDefault(member.id(), self).getDiverged())
                .max(Comparator.comparingLong(this::commitIndex).thenComparing(this::isSelf))
                .orElseThrow();
    }

    /// etcd reports no cluster ID.
    private boolean isRunningInCluster(MemberReport report) {
        return report.getState() == MemberReport.State.RUNNING
                && (report.getClusterID() == 0 || report.getClusterID() == self.getClusterID());
    }

    /// etcd and earlier builds report only the applied index.
    private long commitIndex(Member member) {
        var report = report(member);
        return report == null ? 0 : Math.max(report.getCommitIndex(), report.getAppliedIndex());
    }

    private @Nullable MemberReport report(Member member) {
        return isSelf(member) ? self : reports.get(member.id());
    }

    private boolean isSelf(Member member) {
        return member.id() == self.getID();
    }

    private static String name(Member member) {
        return MemberId.text(member.id()) + " (" + GoStrconv.quote(member.name()) + ")";
    }
}
