package dev.cetera.ctl.doctor;

import dev.cetera.api.ceterapb.ClusterCaStatus;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import java.time.Duration;
import java.time.Instant;

/// Checks the cluster CA files that the members report. Stateless.
final class ClusterCaCheck {
    /// Longer than for a certificate, because a rotation involves every client.
    private static final Duration WARNING_PERIOD = Duration.ofDays(90);

    private static final String COPY_REMEDY = "# Copy the current cluster CA file to each member.";

    private ClusterCaCheck() {}

    static void run(ClusterStatusResponse status, Instant now, Findings findings) {
        var members = status.getMembersList().stream()
                .filter(MemberStatus::hasClusterCa)
                .toList();
        for (var member : members) {
            var error = member.getClusterCa().getReloadError();
            if (!error.isEmpty()) {
                var message = "it keeps its previous CAs, and could not restart: " + error;
                findings.add(Severity.WARNING, Check.CLUSTER_CA, member.getName(), message, COPY_REMEDY);
            }
        }
        var files = members.stream()
                .map(member ->
                        member.getClusterCa().toBuilder().clearReloadError().build())
                .distinct()
                .toList();
        if (files.size() > 1) {
            var message = "the members have different cluster CA files; 'cluster status' shows them";
            findings.add(Severity.WARNING, Check.CLUSTER_CA, Findings.CLUSTER, message, COPY_REMEDY);
        }
        for (var file : files) {
            checkFile(file, now, findings);
        }
    }

    private static void checkFile(ClusterCaStatus file, Instant now, Findings findings) {
        boolean rotating = !file.getRetiringID().isEmpty();
        var remedy = rotating
                ? "# Once all clients have new certificates; then copy the file:\nceteractl ca rotate FILE --drop"
                : "# Start a rotation, and follow the steps that it prints:\nceteractl ca rotate FILE";
        if (rotating) {
            var message = "a rotation is in progress: the old CA " + file.getRetiringID() + " is still trusted";
            findings.add(Severity.WARNING, Check.CLUSTER_CA, Findings.CLUSTER, message, remedy);
        }
        var expiry = Instant.ofEpochSecond(file.getExpiry());
        if (!now.isBefore(expiry.minus(WARNING_PERIOD))) {
            boolean expired = now.isAfter(expiry);
            findings.add(
                    expired ? Severity.UNSAFE : Severity.WARNING,
                    Check.CERTIFICATE_EXPIRY,
                    Findings.CLUSTER,
                    "the cluster CA " + file.getActiveID() + (rotating ? " or " + file.getRetiringID() : "")
                            + (expired ? " expired at " : " expires at ") + expiry,
                    remedy);
        }
    }
}
