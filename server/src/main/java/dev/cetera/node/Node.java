package dev.cetera.node;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.DefragmentResponse;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.DowngradeResponse;
import dev.cetera.api.etcdserverpb.HashResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberAddResponse;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteResponse;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveResponse;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateResponse;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The operations of one member, as the services use them.
///
/// Every operation returns at once, never blocks the caller (a Netty event loop), and completes its callback exactly
/// once, from any thread. The service validates a request's form (empty keys, duplicate keys, operation count, sizes);
/// the implementation checks whatever depends on state.
///
/// **Headers.** A response message has a header with only `revision` set. If the revision is 0 or the header is absent,
/// the service fills in the current revision. The service also adds the cluster ID, member ID and term. Responses that
/// have no revision (member list, alarm, defragment) need no header. The inner headers of a transaction are complete.
///
/// **Deadlines.** A proposal or linearizable read fails with `TIMED_OUT` after the member's own request timeout.
/// A read behind unconfirmed ones waits up to twice as long. Operations still pending when the member closes
/// fail with `STOPPED`.
///
/// Thread-safe.
public interface Node extends PeerRequestHandler {
    // Authentication and authorization

    /// Returns a view of this member restricted to the caller's permissions. While authentication is disabled,
    /// every caller may do everything. The node that a member exposes acts as the member itself and checks no
    /// permissions, so a service must call this before it serves a client.
    Node asCaller(Caller caller);

    /// Like [#asCaller(Caller)], for one call. Its scans take turns with those of other connections, and end with it.
    default Node asCaller(Caller caller, CallOrigin origin) {
        return asCaller(caller);
    }

    /// Returns whether authentication is enabled.
    boolean isAuthEnabled();

    /// Returns the auth revision, which increases with every change to users, roles or permissions.
    long authRevision();

    /// Resolves a token to the caller it was issued to.
    ///
    /// @param callback fails with `INVALID_TOKEN` if the token is not valid. From release 3.4 on, the caller is
    ///     anonymous instead while authentication is disabled. Fails with `TIMED_OUT` if the token is newer than
    ///     what this member has applied, so that it cannot be checked yet.
    void resolveToken(String token, Callback<Caller> callback);

    /// Checks a password and issues a token.
    void authenticate(AuthenticateRequest request, Callback<AuthenticateResponse> callback);

    /// Executes a user or role request, given as one of the `auth_...` fields.
    ///
    /// @param type the response type
    <T extends Message> void authRequest(InternalRaftRequest.Builder request, Class<T> type, Callback<T> callback);

    /// Returns why this caller may not watch the range, or null if it may. The range is encoded as in a request.
    @Nullable
    Refusal checkWatchPermission(byte[] key, byte[] rangeEnd);

    /// Returns whether this caller has the permissions for a range, put or transaction. Other requests yield true.
    boolean permits(Message request);

    /// Runs `action` if this caller has the root role, and fails the callback otherwise.
    void requireRoot(Callback<?> callback, Runnable action);

    // Member state, read from memory

    long clusterId();

    long memberId();

    /// Returns the latest raft term that this member knows.
    long term();

    /// Returns the store's current revision.
    long revision();

    /// Returns whether this member knows a leader, or [expects one][Availability#expectsLeader].
    boolean hasLeader();

    Availability availability();

    MemberHealth health();

    /// Registers a listener that runs once, after a prolonged period without a known leader. It must not block.
    void addNoLeaderListener(Runnable listener);

    /// Removes a listener registered with [#addNoLeaderListener].
    void removeNoLeaderListener(Runnable listener);

    /// Returns whether this member is the leader.
    boolean isLeader();

    /// Returns whether this member is a learner, as of the last applied entry.
    default boolean isLearner() {
        long self = memberId();
        for (var member : members()) {
            if (member.id() == self) {
                return member.learner();
            }
        }
        return false;
    }

    /// Returns the cluster version, such as `3.3.0`, or `not_decided` until the cluster has agreed on one.
    String clusterVersion();

    /// Returns the etcd release that this member presents.
    Version release();

    /// Returns the server version that clients see, which is ahead of [#release] before an automatic upgrade and during
    /// a downgrade.
    default Version reportedRelease() {
        return release();
    }

    /// Returns the release of `--auto-upgrade-release`, or null if that is off.
    default @Nullable Version autoUpgradeRelease() {
        return null;
    }

    /// Returns the CA flags that would stop requiring certificates at release 3.3; empty if there are none.
    default String caOnlyFlags() {
        return "";
    }

    /// Returns whether a downgrade is enabled, as of the last applied entry.
    boolean isDowngrading();

    /// Returns how this member's state differs from that of the majority, or null if no difference has been found. A
    /// member that differs must not serve clients.
    default @Nullable String divergence() {
        return null;
    }

    /// Returns a description if this member refuses writes for lack of disk space, and otherwise null.
    default @Nullable String diskError() {
        return null;
    }

    /// Returns the active alarms in a stable order.
    List<AlarmMember> alarms();

    /// Returns the duration above which a unary RPC is logged as slow, or [Long#MAX_VALUE] if that logging is disabled.
    default long slowCallNanos() {
        return Long.MAX_VALUE;
    }

    /// Returns the operations behind the v2 API, to which the permissions of [#asCaller] do not apply.
    V2Backend v2();

    // Key-value operations

    /// Reads a range. The read is linearizable unless the request is marked serializable.
    void range(RangeRequest request, Callback<RawRangeResponse> callback);

    void put(PutRequest request, Callback<PutResponse> callback);

    void deleteRange(DeleteRangeRequest request, Callback<StreamedResponse<DeleteRangeResponse>> callback);

    /// Executes a transaction. One that contains only ranges is a read, and is linearizable unless every range is
    /// serializable.
    void txn(TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback);

    /// Compacts the key history. With `physical`, completes only after the old data is removed from the backend
    /// file.
    void compact(CompactionRequest request, Callback<CompactionResponse> callback);

    /// Waits until this member has applied everything committed before the call, then completes with the store's
    /// revision. This is the wait of a linearizable read, without the read.
    void linearize(Callback<Long> callback);

    // Leases

    void leaseGrant(LeaseGrantRequest request, Callback<LeaseGrantResponse> callback);

    void leaseRevoke(LeaseRevokeRequest request, Callback<LeaseRevokeResponse> callback);

    /// Renews one lease. An unknown or expired lease is not an error: the response has TTL 0. The header is
    /// captured before the renewal. Calls may overlap and complete in any order.
    void leaseRenew(long leaseId, Callback<LeaseKeepAliveResponse> callback);

    /// Reports a lease's remaining TTL. An unknown lease is not an error: the response has TTL -1.
    void leaseTimeToLive(LeaseTimeToLiveRequest request, Callback<StreamedResponse<LeaseTimeToLiveResponse>> callback);

    void leaseLeases(Callback<LeaseLeasesResponse> callback);

    // Cluster and maintenance

    void alarm(AlarmRequest request, Callback<AlarmResponse> callback);

    void memberList(Callback<MemberListResponse> callback);

    /// Adds a member with the given peer URLs. The response has the new member, whose process is started
    /// afterwards, and the updated member list.
    void memberAdd(MemberAddRequest request, Callback<MemberAddResponse> callback);

    /// Removes a member permanently. Its process stops by itself.
    void memberRemove(MemberRemoveRequest request, Callback<MemberRemoveResponse> callback);

    /// Replaces a member's peer URLs.
    void memberUpdate(MemberUpdateRequest request, Callback<MemberUpdateResponse> callback);

    /// Promotes a learner to a voting member. A follower forwards the request to the leader.
    ///
    /// @param token the caller's token, by which the leader authorizes a forwarded request; null if it has none
    void memberPromote(MemberPromoteRequest request, @Nullable String token, Callback<MemberPromoteResponse> callback);

    /// Transfers leadership and completes once the target is the leader. Fails if this member is not the leader.
    void moveLeader(MoveLeaderRequest request, Callback<MoveLeaderResponse> callback);

    /// Reports this member's status, except for the version, which the service fills in.
    void status(Callback<StatusResponse> callback);

    void defragment(Callback<DefragmentResponse> callback);

    void hash(Callback<HashResponse> callback);

    /// Opens a snapshot of the backend. The callback's receiver must close it.
    void snapshot(Callback<SnapshotSource> callback);

    /// Validates, enables or cancels a downgrade of the cluster.
    void downgrade(DowngradeRequest request, Callback<DowngradeResponse> callback);

    /// Performs the next step of changing the cluster's release, and reports the remaining steps.
    void changeRelease(ChangeReleaseRequest request, Callback<ChangeReleaseResponse> callback);

    /// Queries all members, and reports their health and the work of autopilot. It needs no quorum.
    void clusterStatus(ClusterStatusRequest request, Callback<ClusterStatusResponse> callback);
}
