package dev.cetera.ctl.health;

import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What one endpoint has responded. Immutable. A number is 0 if it is unknown.
///
/// @param failure why it does not serve, beginning with the URL; empty if it serves
/// @param members its member list; empty if it returned none, as a learner does
public record Endpoint(
        String url,
        State state,
        String failure,
        long memberId,
        long clusterId,
        long revision,
        @Nullable Version release,
        List<Member> members) {
    /// How far the requests got.
    public enum State {
        /// A voter has served a linearizable read, or a learner has a leader.
        SERVING,
        /// A Cetera member whose data differs from that of the majority.
        DIVERGED,
        /// It responds, but the read or the login failed, as without a quorum.
        FAILING,
        NO_LEADER,
        /// The caller is no user, or lacks a permission.
        DENIED,
        /// It has refused the caller's TLS settings, or the caller its certificate.
        REJECTED,
        /// No response has arrived, which shows nothing about the member or its cluster.
        SILENT
    }

    public boolean serves() {
        return state == State.SERVING;
    }

    /// Returns whether its response shows that it belongs to another cluster than this one.
    public boolean isOutside(long cluster) {
        return clusterId != 0 && cluster != 0 && clusterId != cluster;
    }
}
