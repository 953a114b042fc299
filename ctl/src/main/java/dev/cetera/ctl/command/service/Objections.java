package dev.cetera.ctl.command.service;

import dev.cetera.ctl.doctor.DataDirectory;
import dev.cetera.ctl.doctor.Doctor;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.ctl.doctor.Severity;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Selects the doctor's findings by which etcd could not start on a directory, would serve wrong data, or would vote
/// with a lost log. The doctor also calls findings unsafe that only prevent a change of release, and these must not
/// block the way back. Stateless.
final class Objections {
    private static final Set<String> PREVENT_START = Set.of(
            "directory-damaged",
            "member-removed",
            "zombie-member",
            "learner-mismatch",
            "stale-member-row",
            "v2-entries",
            "newer-entries",
            "newer-version");

    /// Cetera stops serving data that differs from the majority's, and such a member is not handed back.
    private static final Set<String> SHOW_DIVERGENCE = Set.of(
            "hash-mismatch",
            "revision-mismatch",
            "auth-revision-mismatch",
            "cluster-id-mismatch",
            "split-cluster",
            "alarm-corrupt");

    /// Cetera records these in files that etcd ignores.
    private static final Set<String> NEED_CETERA = Set.of("member-diverged", "member-emptied", "split-cluster");

    private Objections() {}

    /// Selects among the findings of a member's directory. A CORRUPT alarm objects only if it names this member.
    static List<Finding> ofDirectory(DataDirectory directory, List<Finding> findings, Version etcd) throws IOException {
        var objections = new ArrayList<Finding>();
        for (var finding : findings) {
            if (preventsStart(finding, etcd)
                    || NEED_CETERA.contains(finding.check())
                    || (finding.check().equals("alarm-corrupt")
                            && finding.member().equals(Doctor.memberName(directory)))) {
                objections.add(finding);
            }
        }
        return objections;
    }

    /// Selects among the findings of the live cluster. Under NOSPACE, no lease is granted.
    static List<Finding> ofCluster(List<Finding> findings, Version etcd) {
        return findings.stream()
                .filter(finding -> preventsStart(finding, etcd)
                        || SHOW_DIVERGENCE.contains(finding.check())
                        || finding.check().equals("alarm-nospace"))
                .toList();
    }

    private static boolean preventsStart(Finding finding, Version etcd) {
        return finding.severity() == Severity.UNSAFE
                && (PREVENT_START.contains(finding.check())
                        || (finding.check().equals("v2-content") && Feature.V2_CONTENT_REFUSED.in(etcd)));
    }
}
