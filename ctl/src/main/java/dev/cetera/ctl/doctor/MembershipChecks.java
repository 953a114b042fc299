package dev.cetera.ctl.doctor;

import dev.cetera.cluster.Member;
import dev.cetera.ctl.doctor.StoppedMember.Configuration;
import dev.cetera.version.Feature;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Compares a stopped member's three records of the membership: raft's configuration, the v2 store and the backend's
/// rows. Raft's configuration is authoritative. The rows are unused up to 3.5, define the peers in 3.6, and define the
/// voters in 3.7. Confined to one thread.
record MembershipChecks(StoppedMember stopped, Findings findings) {
    void run() {
        var rows = stopped.backend().membership();
        var current = stopped.configuration();
        if (current.v2Store().isRemoved(stopped.id())) {
            findings.add(
                    Severity.UNSAFE,
                    Check.MEMBER_REMOVED,
                    stopped.name(),
                    "was removed from its cluster, so " + stopped.directory().path() + " cannot be started again",
                    "# To use the host again, add a new member with an empty data directory.");
            return;
        }
        var self = current.v2Store().member(stopped.id());
        if (stopped.log().lastTerm() <= 1
                && stopped.backend().revision() <= 1
                && (self == null || self.clientUrls().isEmpty())) {
            findings.add(
                    Severity.WARNING,
                    Check.MEMBER_NEVER_JOINED,
                    stopped.name(),
                    "has never been in contact with a leader, so "
                            + stopped.directory().path() + " holds its member ID and no data",
                    "# If the member was added again or its bootstrap flags have changed since, delete the directory.\n# Otherwise start the member.");
        }
        rows.members().forEach(this::checkRow);
        Stream.concat(current.confState().voters().stream(), current.confState().learners().stream())
                .forEach(this::checkMember);
    }

    private void checkRow(Member row) {
        long id = row.id();
        if (inNoConfiguration(configuration -> configuration.contains(id))) {
            report(
                    Check.ZOMBIE_MEMBER,
                    "its backend lists " + describe(row)
                            + ", which is not in the raft configuration; 3.6 treats it as a peer and 3.7 as a voter",
                    usesBackendMembership() ? Remedies.remove(id) : repairRemedy());
            return;
        }
        if (inNoConfiguration(configuration -> configuration.contains(id)
                && configuration.confState().learners().contains(id) == row.learner())) {
            report(Check.LEARNER_MISMATCH, learnerMismatch("backend", row), repairRemedy());
        }
        if (isStale(row, member -> Set.copyOf(member.peerUrls()))) {
            report(Check.STALE_MEMBER_ROW, "its backend has old peer URLs for " + describe(row), repairRemedy());
        } else if (hasPublished(id)
                && (isStale(row, Member::name) || isStale(row, member -> Set.copyOf(member.clientUrls())))) {
            findings.add(
                    Severity.WARNING,
                    Check.STALE_MEMBER_ROW,
                    stopped.name(),
                    "its backend has an old name or old client URLs for " + describe(row),
                    repairRemedy());
        }
    }

    private void checkMember(long id) {
        var rows = stopped.backend().membership();
        var name = "member " + stopped.nameOf(id);
        if (rows.isRemoved(id)) {
            report(Check.STALE_MEMBER_ROW, "its backend marks " + name + " as removed", repairRemedy());
        } else if (rows.member(id) == null && inNoConfiguration(configuration -> !configuration.contains(id))) {
            report(Check.STALE_MEMBER_ROW, "its backend has no row for " + name, repairRemedy());
        }
        var v2Member = stopped.configuration().v2Store().member(id);
        if (v2Member != null
                && v2Member.learner()
                        != stopped.configuration().confState().learners().contains(id)) {
            report(Check.LEARNER_MISMATCH, learnerMismatch("v2 store", v2Member), findings.replacementRemedy(id));
        }
    }

    private static String learnerMismatch(String record, Member member) {
        return "its " + record + " lists " + describe(member)
                + (member.learner() ? " as a learner, but it is a voter" : " as a voter, but it is a learner");
    }

    /// The v2 store has a member's name and client URLs only once the member has served. The row of a restored or
    /// an initial member has the name before that.
    private boolean hasPublished(long id) {
        return inNoConfiguration(configuration -> {
            var member = configuration.v2Store().member(id);
            return member != null && member.name().isEmpty();
        });
    }

    private boolean isStale(Member row, Function<Member, Object> field) {
        var values = stopped.configurations().stream()
                .map(configuration -> configuration.v2Store().member(row.id()))
                .filter(Objects::nonNull)
                .map(field)
                .toList();
        return !values.isEmpty() && !values.contains(field.apply(row));
    }

    private boolean inNoConfiguration(Predicate<Configuration> condition) {
        return stopped.configurations().stream().noneMatch(condition);
    }

    private static String describe(Member member) {
        return "member " + Long.toHexString(member.id()) + " ("
                + (member.name() + " " + String.join(",", member.peerUrls())).strip() + ")";
    }

    private boolean usesBackendMembership() {
        return Feature.BACKEND_MEMBERSHIP.in(stopped.clusterVersion());
    }

    private String repairRemedy() {
        return usesBackendMembership()
                ? findings.replacementRemedy(stopped.id())
                : "# Start Cetera on the directory. It rewrites the rows at cluster version 3.4 and later.";
    }

    private void report(Check check, String message, String remedy) {
        boolean unsafe = usesBackendMembership() || findings.targetHas(Feature.BACKEND_MEMBERSHIP);
        findings.add(unsafe ? Severity.UNSAFE : Severity.WARNING, check, stopped.name(), message, remedy);
    }
}
