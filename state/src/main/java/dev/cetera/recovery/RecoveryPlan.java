package dev.cetera.recovery;

import static java.util.Objects.requireNonNull;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Decides whether a survivor may continue without the other members, and explains the consequences. Immutable.
///
/// @param self the survivor's report
/// @param members the members that the survivor knows, including itself
/// @param peers the states of the other members, by listed ID
/// @param revisionBump 0 to keep the revision
public record RecoveryPlan(MemberReport self, List<Member> members, Map<Long, PeerState> peers, long revisionBump) {
    public RecoveryPlan {
        members = List.copyOf(members);
        peers = Map.copyOf(peers);
    }

    /// Returns whether a survivor with a complete log has every write: it is one of two voters, and the other has
    /// never served a client, as after a mistyped `member add`.
    public static boolean keepsEveryWrite(long survivorId, Set<Long> voters, LongPredicate hasRun) {
        return voters.size() == 2
                && voters.contains(survivorId)
                && voters.stream().noneMatch(id -> id != survivorId && hasRun.test(id));
    }

    /// Like the other `keepsEveryWrite`, for a member list.
    public static boolean keepsEveryWrite(long survivorId, List<Member> members) {
        var voters = members.stream()
                .filter(member -> !member.learner())
                .collect(Collectors.toMap(Member::id, Member::hasRun));
        return keepsEveryWrite(survivorId, voters.keySet(), id -> voters.getOrDefault(id, true));
    }

    private boolean keepsEveryWrite() {
        return self.getCompleteLog() && keepsEveryWrite(self.getID(), members);
    }

    /// Returns the plan for a request. Unless that names a bump, the revision stays if no write can be lost.
    public RecoveryPlan forRequest(RecoveryFiles.Request request) {
        return new RecoveryPlan(
                self, members, peers, request.isDefaultBump() && keepsEveryWrite() ? 0 : request.revisionBump());
    }

    /// Returns why the recovery must not take place, or an empty string.
    public String refusal() {
        if (!prefersAnother()) {
            return obstacle();
        }
        var best = mostAdvanced();
        var reason = byProgress().compare(PeerState.of(self), stateOf(best)) < 0
                ? " is more advanced"
                : self.getDiverged() ? " has not diverged" : " is equally advanced, and has the lower ID";
        return name(best) + reason + "; run this command on its data directory";
    }

    /// Returns whether a recovery is possible, but another survivor takes precedence over this one.
    public boolean prefersAnother() {
        return obstacle().isEmpty() && !isSelf(mostAdvanced());
    }

    private String obstacle() {
        if (members.stream().noneMatch(this::isSelf)) {
            return "this member was removed, or has never caught up with its cluster; use another survivor";
        }
        if (self.getMayBeEmptied()) {
            return self.getAbstains()
                    ? "this member has lost its data; use another survivor or a backup"
                    : "this member has no data, because it was emptied or has never had a leader; use another survivor"
                            + " or a backup. To begin an empty cluster instead, start it with --force-new-cluster";
        }
        long voters = members.stream().filter(member -> !member.learner()).count();
        // One of two voters votes for the other even while it abstains.
        long surviving = survivors().stream()
                .filter(member -> !member.learner() && (voters == 2 || !abstains(member)))
                .count();
        if (2 * surviving > voters) {
            return survivors().stream()
                    .filter(member ->
                            requireNonNull(report(member)).getSplitIDsList().contains(self.getID()))
                    .findFirst()
                    .map(member ->
                            name(member) + " runs a second cluster with this ID; to recover this member, stop that one")
                    .orElse(surviving + " of " + voters
                            + " voters have their data, which is a quorum; no recovery is needed");
        }
        var unknownVoters = members.stream()
                .filter(member -> !member.learner() && stateOf(member).mayBeRunning())
                .toList();
        if (2 * (surviving + unknownVoters.size()) > voters) {
            return (surviving + unknownVoters.size()) + " of " + voters + " voters may be running, which is a quorum: "
                    + refusal(unknownVoters.getFirst());
        }
        for (var member : members) {
            var refusal = refusal(member);
            if (!refusal.isEmpty()) {
                return refusal;
            }
        }
        return "";
    }

    private String refusal(Member member) {
        var report = report(member);
        // Also in a minority, it may be more advanced, or be recovering itself.
        if (stateOf(member).mayBeRunning()) {
            return name(member) + " " + stateOf(member).describeFailure()
                    + "; repair the connection, or stop that process";
        }
        if (report == null || !stateOf(member).runsIn(self.getClusterID())) {
            return "";
        }
        if (report.getID() != member.id()) {
            return "a later member of this cluster runs at the URL of " + name(member)
                    + ", so this directory is outdated";
        }
        // A learner never campaigns, and so remembers a lost leader.
        if (!member.learner() && hasOtherLeader(report)) {
            return name(member) + " has a leader, so a quorum exists";
        }
        return commitIndex(member) > 0 || !isEtcd(report)
                ? ""
                : name(member)
                        + " does not report its progress; stop it, and compare the directories with 'cluster doctor --data-dir'";
    }

    /// Returns the state of each member and, unless the recovery is refused, its effects.
    public String describe() {
        return describe(false);
    }

    /// Returns the survivor's peer URLs in the member list.
    public List<String> listedUrls() {
        return members.stream()
                .filter(this::isSelf)
                .flatMap(member -> member.peerUrls().stream())
                .toList();
    }

    /// Like [#describe()].
    ///
    /// @param hasMoved whether the survivor may have left one of its [listed URLs][#listedUrls]. If all
    ///     members have moved, each of them gets a plan that makes it the only one
    public String describe(boolean hasMoved) {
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
            lines.addAll(effectsOnWrites());
            lines.add(
                    "Members that do not respond must stay off while they have their data, or they may form a second cluster.");
            lines.add(
                    "Removed members return with empty directories: by themselves with --autopilot, otherwise after 'member add'.");
            if (hasMoved && members.size() > 1) {
                lines.add("");
                lines.add("This member's listed peer URL " + String.join(",", listedUrls())
                        + " is not what it advertises, or is no address of this host.");
                lines.add("If it has moved, the others may have moved too, and still have their data.");
                lines.add("Only one host may run this plan. On several, it creates a separate cluster on each.");
            }
        }
        return String.join("\n", lines);
    }

    private List<String> effectsOnWrites() {
        var best = mostAdvanced();
        var lines = new ArrayList<String>();
        lines.add(
                keepsEveryWrite()
                        ? "Every acknowledged write is kept, because the other voter has never run."
                        : "Writes after index " + lastIndex(best) + " are lost, even if they were acknowledged.");
        if (lastIndex(best) > commitIndex(best)) {
            lines.add((keepsEveryWrite() ? "Writes" : "Those") + " after index " + commitIndex(best)
                    + " are kept, although their clients may have had a timeout.");
        }
        if (revisionBump > 0) {
            lines.add("The revision rises by " + revisionBump + " and is marked as compacted.");
        } else if (keepsEveryWrite()) {
            lines.add("The revision and the history stay as they are.");
        } else {
            lines.add(
                    "Their revisions are used again. If clients watch keys or use revisions for fencing, omit --bump-revision=0.");
        }
        return lines;
    }

    private String state(Member member) {
        var report = report(member);
        if (report == null) {
            return stateOf(member).describeFailure();
        }
        if (survivors().contains(member)) {
            long index = commitIndex(member);
            return (isSelf(member) ? "this member" : "responds")
                    + (index > 0 ? ", committed up to index " + index : "")
                    + (report.getLastIndex() > index
                            ? ", stored up to index " + report.getLastIndex() + " of term " + report.getLastTerm()
                            : "")
                    + (report.getAbstains() ? ", has lost its data and does not vote" : "")
                    + (report.getDiverged() ? ", diverged" : "");
        }
        return switch (report.getState()) {
            case EMPTY -> "responds, and has no data";
            case DAMAGED -> "responds, and its data is damaged";
            case RUNNING -> "another member responds at its URL";
            case UNKNOWN, UNRECOGNIZED -> "responds with an unknown state";
        };
    }

    private List<Member> survivors() {
        return members.stream()
                .filter(member -> {
                    var report = report(member);
                    return report != null
                            && stateOf(member).runsIn(self.getClusterID())
                            && report.getID() == member.id();
                })
                .toList();
    }

    /// The order does not depend on the member that plans, so all survivors choose the same one. In a tie, a running
    /// etcd comes last, because it cannot recover.
    private Member mostAdvanced() {
        return survivors().stream()
                .min(Comparator.comparing((Member member) ->
                                requireNonNull(report(member)).getDiverged())
                        .thenComparing(this::stateOf, byProgress().reversed())
                        .thenComparing(member -> !isSelf(member) && isEtcd(requireNonNull(report(member))))
                        .thenComparing(Member::id, Long::compareUnsigned))
                .orElseThrow();
    }

    /// Compares logs as an election does, because a member learns of a commit late, and stores it later still. etcd
    /// reports no last entry, and beside it the commit indexes are all that can be compared.
    private Comparator<PeerState> byProgress() {
        return survivors().stream()
                        .filter(member -> !abstains(member))
                        .allMatch(member -> stateOf(member).lastIndex() > 0)
                ? Comparator.comparingLong(PeerState::lastTerm).thenComparingLong(PeerState::lastIndex)
                : Comparator.comparingLong(PeerState::commitIndex);
    }

    private boolean abstains(Member survivor) {
        return requireNonNull(report(survivor)).getAbstains();
    }

    private long lastIndex(Member member) {
        return Math.max(stateOf(member).lastIndex(), commitIndex(member));
    }

    /// For etcd, this is known only if its metrics were read.
    private boolean hasOtherLeader(MemberReport report) {
        return isEtcd(report)
                ? report.getAppliedIndex() > 0 && !report.getEtcdWithoutLeader()
                : report.getLeader() != 0 && report.getLeader() != self.getID();
    }

    private static boolean isEtcd(MemberReport report) {
        return report.getName().isEmpty();
    }

    private long commitIndex(Member member) {
        return stateOf(member).commitIndex();
    }

    private @Nullable MemberReport report(Member member) {
        return stateOf(member).report();
    }

    public PeerState stateOf(Member member) {
        return isSelf(member) ? PeerState.of(self) : peers.getOrDefault(member.id(), new PeerState(null, "", ""));
    }

    private boolean isSelf(Member member) {
        return member.id() == self.getID();
    }

    /// Returns how a plan refers to a member.
    public static String name(Member member) {
        return MemberId.text(member.id()) + " (" + GoStrconv.quote(member.name()) + ")";
    }
}
