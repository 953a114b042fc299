package dev.cetera.node;

import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.cluster.Member;
import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The server side of [dev.cetera.node.spi.PeerClient]: handles requests from other members. Every request is served
/// locally and never forwarded to a third member.
///
/// Thread-safe. No method blocks, and each callback completes exactly once within a bounded time.
public interface PeerRequestHandler {
    /// Returns the cluster's members as of the last applied entry, in ascending order of unsigned ID.
    List<Member> members();

    /// Returns the cluster version for which etcd can take over this member's directory; null if there is none yet.
    @Nullable
    Version readyVersion();

    /// Returns the lowest known release of the cluster's etcd members; null if none is known.
    default @Nullable Version lowestEtcdRelease() {
        return null;
    }

    /// Returns the applied index with the revisions at that index.
    Progress progress();

    /// Completes once everything committed before the call is applied.
    ///
    /// @param callback fails with `TIMED_OUT` after one second
    void awaitApplied(Callback<Long> callback);

    /// Renews a lease if this member is the primary, the one that tracks lease expiry. For an expired lease,
    /// completes only after the revocation.
    ///
    /// @param callback receives the remaining TTL in seconds, or 0 if the lease does not exist; fails with
    ///     `NOT_LEADER` if another member is the primary, or with `TIMED_OUT` if this member cannot determine that
    ///     in time
    void renewAsPrimary(long leaseId, ForwarderTerm forwarder, Callback<Long> callback);

    /// Reports a lease as the primary. The TTL is -1 if the lease does not exist.
    ///
    /// @param callback fails with `NOT_LEADER` if this member is not the primary, and with `ANSWER_TOO_LARGE` if
    ///     the requested keys do not fit in memory
    void localTimeToLive(LeaseTimeToLiveRequest request, Callback<LeaseTimeToLiveResponse> callback);

    /// Promotes a learner if this member is the leader.
    ///
    /// @param token the client's token, which must be root's while authentication is enabled; null if it has none
    /// @param callback receives the members after the promotion; fails with `NOT_LEADER` on a follower
    void promoteAsLeader(long learnerId, @Nullable String token, Callback<List<Member>> callback);

    /// Hashes the keys up to a revision, or the current revision if it is 0. Fails with `COMPACTED` or
    /// `FUTURE_REVISION` if the revision is unavailable.
    void hashKv(long revision, Callback<HashKVResponse> callback);

    /// Returns this member's state, for autopilot and the cluster status.
    MemberReport report();

    /// Handles a request to join the cluster, which its sender repeats until the member list contains its ID.
    ///
    /// @param callback fails with `NOT_CAPABLE` unless this member runs autopilot
    void join(JoinRequest request, JoinCredentials credentials, Callback<JoinResponse> callback);
}
