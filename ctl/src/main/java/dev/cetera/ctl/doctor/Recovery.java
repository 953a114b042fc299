package dev.cetera.ctl.doctor;

import static dev.cetera.ctl.doctor.Remedies.quote;

import dev.cetera.cluster.Member;
import dev.cetera.recovery.RecoveryPlan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Chooses the directory from which a cluster without a quorum should be rebuilt, and writes the steps. Stateless.
final class Recovery {
    /// Orders members by the entries that a recovery keeps, as `cluster recover` does.
    private static final Comparator<StoppedMember> BY_PROGRESS = Comparator.comparing(
            StoppedMember::log,
            Comparator.comparingLong(StoppedMember.Log::recoverableTerm)
                    .thenComparingLong(StoppedMember.Log::recoverableIndex)
                    .thenComparingLong(StoppedMember.Log::commitIndex));

    /// A placeholder for the flags that a directory does not record, such as listen URLs and TLS files.
    private static final String OTHER_FLAGS = "OTHER_FLAGS";

    private Recovery() {}

    /// Reports the recovery steps. Must run after all other checks, because it skips the members that they found
    /// faulty.
    static void report(List<StoppedMember> members, Findings findings) {
        var usable = members.stream()
                .filter(member -> member.configuration().contains(member.id()))
                .filter(member -> !findings.isUnsafe(
                        member.name(),
                        Check.HASH_MISMATCH,
                        Check.MEMBER_DIVERGED,
                        Check.ALARM_CORRUPT,
                        Check.DIRECTORY_DAMAGED))
                .toList();
        var best = usable.stream()
                .filter(member -> !member.logStatus().mayBeEmptied())
                .max(BY_PROGRESS.thenComparing(member -> !isLearner(member)))
                .orElse(null);
        if (best == null || best.configuration().v2Store().members().size() < 2) {
            return;
        }
        var voters = best.configuration().confState().voters();
        long presentVoters = usable.stream()
                .filter(member -> voters.size() == 2 || !member.logStatus().abstains())
                .map(StoppedMember::id)
                .distinct()
                .filter(voters::contains)
                .count();
        var message = new StringBuilder(best.directory().path().toString())
                .append(
                        members.size() == 1
                                ? " has the writes"
                                : " is the most advanced usable directory, with the writes")
                .append(" up to index " + best.log().recoverableIndex());
        for (var other : members) {
            if (!other.directory().equals(best.directory())) {
                message.append("; " + other.name() + " up to " + other.log().recoverableIndex());
            }
        }
        var steps = new ArrayList<String>();
        if (2 * presentVoters > voters.size()) {
            steps.add("# These directories hold " + presentVoters + " of " + voters.size()
                    + " voters. Starting their members restores the quorum and loses nothing.");
            steps.add("# Continue only if that is impossible.");
        } else {
            steps.add("# Continue only if a majority of the " + voters.size() + " voters is lost for good.");
        }
        if (!best.logStatus().isComplete()
                || !RecoveryPlan.keepsEveryWrite(
                        best.id(), best.configuration().v2Store().members())) {
            steps.add("# Writes after index " + best.log().recoverableIndex() + " are lost, even acknowledged ones.");
        }
        if (findings.isUnsafe(Findings.CLUSTER, Check.HASH_MISMATCH, Check.REVISION_MISMATCH)) {
            steps.add("# The directories differ in their keys, and it is not known which one is correct.");
        }
        steps.addAll(steps(best, members));
        findings.add(Severity.INFO, Check.RECOVERY, best.name(), message.toString(), String.join("\n", steps));
    }

    private static boolean isLearner(StoppedMember member) {
        return member.configuration().confState().learners().contains(member.id());
    }

    private static List<String> steps(StoppedMember best, List<StoppedMember> stoppedMembers) {
        var membership = best.configuration().v2Store();
        var self = membership.member(best.id());
        var steps = new ArrayList<String>();
        steps.add("# 1. Stop all members, and copy the directory.");
        for (var path : paths(best.directory())) {
            steps.add("cp -a " + quote(path) + " " + quote(path + ".backup"));
        }
        steps.add("# 2. Recover this member, and start it. " + OTHER_FLAGS + " are a member's usual ones.");
        steps.add("ceteractl cluster recover " + flags(best.directory()) + " --yes");
        steps.add(startCommand(best.name(), flags(best.directory())));
        if (best.directory().hasAutopilot()) {
            steps.add("# 3. Start the others with empty directories and their usual flags.");
            return steps;
        }
        steps.add(
                "# 3. Add and start the others one at a time. Repeat `member add` while it reports an unhealthy cluster.");
        var endpoints =
                self == null || self.clientUrls().isEmpty() ? "URL" : quote(String.join(",", self.clientUrls()));
        var cluster = new ArrayList<>(self == null ? List.<String>of() : initialCluster(self));
        for (var member : membership.members()) {
            if (member.id() == best.id()
                    || !member.isStarted()
                    || !best.configuration().contains(member.id())) {
                continue;
            }
            cluster.addAll(initialCluster(member));
            var directory = stoppedMembers.stream()
                    .filter(stopped -> stopped.id() == member.id())
                    .map(StoppedMember::directory)
                    .findFirst();
            for (var path : directory.map(Recovery::paths).orElse(List.of())) {
                steps.add("mv " + quote(path) + " " + quote(path + ".old"));
            }
            steps.add("ceteractl --endpoints " + endpoints + " member add " + quote(member.name()) + " --peer-urls "
                    + quote(String.join(",", member.peerUrls())) + (member.learner() ? " --learner" : ""));
            steps.add(startCommand(member.name(), directory.map(Recovery::flags).orElse("--data-dir EMPTY_DIR"))
                    + " --initial-cluster-state existing --initial-cluster " + quote(String.join(",", cluster)));
        }
        return steps;
    }

    private static String startCommand(String name, String directoryFlags) {
        return "cetera " + OTHER_FLAGS + " --name " + quote(name) + " " + directoryFlags;
    }

    private static List<String> paths(DataDirectory directory) {
        return directory.wal().startsWith(directory.path())
                ? List.of(directory.path().toString())
                : List.of(directory.path().toString(), directory.wal().toString());
    }

    private static String flags(DataDirectory directory) {
        return "--data-dir " + quote(directory.path().toString())
                + (directory.equals(DataDirectory.of(directory.path()))
                        ? ""
                        : " --wal-dir " + quote(directory.wal().toString()));
    }

    private static List<String> initialCluster(Member member) {
        return member.peerUrls().stream().map(url -> member.name() + "=" + url).toList();
    }
}
