package dev.cetera.ctl.doctor;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.ctl.doctor.MemberState.Sample;
import java.util.List;

/// Finds a lost quorum, and members that have no leader or lag behind. Stateless.
final class AvailabilityChecks {
    static final long MAX_LAG_ENTRIES = 1000;

    private AvailabilityChecks() {}

    static void run(int listedMembers, List<Sample> samples, Findings findings) {
        if (samples.stream().allMatch(sample -> sample.last().hasNoLeader())) {
            reportNoQuorum("no member has a leader; " + samples.size() + " of " + listedMembers + " respond", findings);
            return;
        }
        // Each member has had time to apply what was committed at the first sample, however high the write rate is.
        long commitIndex = samples.stream()
                .mapToLong(sample -> sample.first().committedIndex())
                .max()
                .orElse(0);
        for (var sample : samples) {
            var member = sample.last();
            checkHiddenFaults(member, findings);
            long lag = commitIndex - member.appliedIndex();
            if (member.hasNoLeader()) {
                findings.add(
                        findings.unsafeWithTarget(),
                        Check.MEMBER_ISOLATED,
                        member.name(),
                        "has no leader, although other members have one",
                        "ceteractl member list --consistency=s  # check that its peer URLs are reachable, and read its log");
            } else if (member.appliedIndex() > 0 && lag > MAX_LAG_ENTRIES) {
                findings.add(
                        Severity.WARNING,
                        Check.MEMBER_LAGGING,
                        member.name(),
                        "is " + lag + " entries behind the cluster",
                        "ceteractl endpoint status --cluster  # if it does not catch up, check its disk and network");
            }
        }
    }

    /// Reports the faults that failover hides from clients.
    private static void checkHiddenFaults(MemberState member, Findings findings) {
        for (var peer : member.metrics().labelValues("cetera_failover_cut_link", "Remote")) {
            if (member.metrics()
                            .value("cetera_failover_cut_link{Remote=\"" + peer + "\"}")
                            .orElse(0)
                    == 0) {
                continue;
            }
            findings.add(
                    Severity.WARNING,
                    Check.LINK_CUT,
                    member.name(),
                    "has no link to member " + peer + ", which other members reach",
                    "ceteractl member list --consistency=s  # check routes and firewalls between the two peer URLs");
        }
        if (member.metrics().value("cetera_failover_slow_disk").orElse(0) > 0) {
            findings.add(
                    Severity.WARNING,
                    Check.SLOW_DISK,
                    member.name(),
                    "its WAL writes now take over 200 ms, or a disk hangs",
                    StorageChecks.SLOW_DISK_REMEDY);
        }
    }

    /// Reports the voters that respond, but by the cluster's own assessment have a stalled disk.
    static void checkStalledMembers(ClusterStatusResponse status, Findings findings) {
        for (var member : status.getMembersList()) {
            if (member.getHealth() == MemberStatus.Health.LAGGING
                    && member.getFaultsCount() > 0
                    && member.getRole() != MemberStatus.Role.LEARNER) {
                findings.add(
                        status.getHasQuorum() ? findings.unsafeWithTarget() : Severity.UNSAFE,
                        Check.MEMBER_STALLED,
                        member.getName(),
                        "does not count towards the failure tolerance: it is "
                                + String.join(", and ", member.getFaultsList()),
                        "ceteractl cluster status  # stop no other member before this one is repaired");
            }
        }
    }

    static void checkUnpromotedLearners(List<MemberState> reachable, List<Member> listed, Findings findings) {
        for (var member : reachable) {
            if (listed.stream().anyMatch(entry -> entry.getID() == member.id() && entry.getIsLearner())) {
                findings.add(
                        Severity.WARNING,
                        Check.LEARNER_NOT_PROMOTED,
                        member.name(),
                        "is a learner, so it does not count towards the quorum",
                        Remedies.promote(member.id()));
            }
        }
    }

    static void reportNoQuorum(String message, Findings findings) {
        findings.add(
                Severity.UNSAFE,
                Check.NO_QUORUM,
                Findings.CLUSTER,
                message,
                "# Start the missing members. If a majority is lost for good, stop the others and run:\n"
                        + "ceteractl cluster doctor --data-dir DIR1 --data-dir DIR2");
    }
}
