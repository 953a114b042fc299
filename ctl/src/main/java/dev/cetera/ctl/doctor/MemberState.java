package dev.cetera.ctl.doctor;

import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.prometheus.MemberMetrics;
import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state that a reachable member reported at one point in time. Immutable.
///
/// @param name the name used in findings
/// @param status null if the user lacks permission to request it; the accessors then fall back to the metrics
/// @param members the member's view of the membership; empty if it returned none, as with a learner
public record MemberState(
        long id,
        String name,
        String endpoint,
        @Nullable StatusResponse status,
        MemberMetrics metrics,
        List<Member> members) {
    MemberState withIdentity(long memberId, String memberName) {
        return new MemberState(memberId, memberName, endpoint, status, metrics, members);
    }

    public @Nullable Version release() {
        if (status != null) {
            return Version.parse(status.getVersion());
        }
        return metrics.labelValues("etcd_server_version", "server_version").stream()
                .findFirst()
                .map(version -> Version.parse(version))
                .orElse(null);
    }

    /// Returns whether the member is known to have no leader.
    public boolean hasNoLeader() {
        return status != null
                ? status.getLeader() == 0
                : metrics.value("etcd_server_has_leader").orElse(1) == 0;
    }

    /// Returns the commit index, or 0 if it is unknown.
    long committedIndex() {
        return status != null
                ? status.getRaftIndex()
                : metrics.value("etcd_server_proposals_committed_total").orElse(0);
    }

    /// Returns the applied index, or 0 if it is unknown. Before 3.4, `raftIndex` is the applied index.
    long appliedIndex() {
        if (status == null) {
            return metrics.value("etcd_server_proposals_applied_total").orElse(0);
        }
        return status.getRaftAppliedIndex() != 0 ? status.getRaftAppliedIndex() : status.getRaftIndex();
    }

    /// Returns the current revision, or 0 if it is unknown.
    long revision() {
        return status != null
                ? status.getHeader().getRevision()
                : metrics.value("etcd_debugging_mvcc_current_revision").orElse(0);
    }

    /// Returns the auth revision, or 0 if it is unknown.
    long authRevision() {
        return metrics.value("etcd_debugging_auth_revision").orElse(0);
    }

    /// Returns the size of the backend without its free pages, or 0 if it is unknown.
    long bytesInUse() {
        return status != null && status.getDbSizeInUse() > 0
                ? status.getDbSizeInUse()
                : metrics.value("etcd_mvcc_db_total_size_in_use_in_bytes").orElse(0);
    }

    /// Two states of one member. A difference between members counts only if both states show it, because members are
    /// not sampled at the same instant.
    record Sample(MemberState first, MemberState last) {}
}
