package dev.cetera.node.request;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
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
import dev.cetera.api.etcdserverpb.HashKVResponse;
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
import dev.cetera.auth.Authorization;
import dev.cetera.node.Availability;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.CallOrigin;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.JoinCredentials;
import dev.cetera.node.MemberHealth;
import dev.cetera.node.Node;
import dev.cetera.node.Progress;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.SnapshotSource;
import dev.cetera.node.StreamedResponse;
import dev.cetera.node.V2Backend;
import dev.cetera.node.autopilot.Autopilot;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.MemberState;
import dev.cetera.raft.Role;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Implements [Node] on an [Engine]. Requests go to their handlers on the calling thread, and long operations go to
/// executors. It has no thread or clock of its own, so it works the same in the simulator and in a process.
///
/// Each instance serves one caller. The first acts as the member itself, and [#asCaller] creates the others. The state
/// that they share is independent of the caller.
///
/// Thread-safe.
public final class LocalNode implements Node {
    private final MemberState state;
    private final RequestHandlers handlers;
    private final Authorizer authorizer;
    private final LocalNode anonymousNode;

    /// Creates the node that acts as the member itself.
    ///
    /// @param executor the executor for long operations
    public LocalNode(Engine engine, BlockingExecutor executor) {
        this(engine, executor, executor, executor, executor);
    }

    /// Creates the member's own node with separate executors for work that must not delay other long operations.
    ///
    /// @param passwordExecutor hashes and checks passwords
    /// @param maintenanceExecutor runs operations that may have to wait for a defragmentation
    /// @param hashExecutor computes hashes of all keys
    public LocalNode(
            Engine engine,
            BlockingExecutor executor,
            BlockingExecutor passwordExecutor,
            BlockingExecutor maintenanceExecutor,
            BlockingExecutor hashExecutor) {
        this.state = engine.state();
        this.handlers = RequestHandlers.of(engine, executor, passwordExecutor, maintenanceExecutor, hashExecutor);
        this.authorizer = new Authorizer(state.machine(), new Caller.Member());
        this.anonymousNode = new LocalNode(state, handlers);
    }

    /// Creates the node for anonymous callers.
    private LocalNode(MemberState state, RequestHandlers handlers) {
        this.state = state;
        this.handlers = handlers;
        this.authorizer = new Authorizer(state.machine(), new Caller.Anonymous());
        this.anonymousNode = this;
    }

    private LocalNode(
            MemberState state, RequestHandlers handlers, Caller caller, CallOrigin origin, LocalNode anonymousNode) {
        this.state = state;
        this.handlers = handlers;
        this.authorizer = new Authorizer(state.machine(), caller, origin);
        this.anonymousNode = anonymousNode;
    }

    // Authentication and authorization

    @Override
    public Node asCaller(Caller caller) {
        return caller instanceof Caller.Anonymous
                ? anonymousNode
                : new LocalNode(state, handlers, caller, CallOrigin.NONE, anonymousNode);
    }

    @Override
    public Node asCaller(Caller caller, CallOrigin origin) {
        return new LocalNode(state, handlers, caller, origin, anonymousNode);
    }

    @Override
    public boolean isAuthEnabled() {
        return authorizer.authSnapshot().isEnabled();
    }

    @Override
    public long authRevision() {
        return authorizer.authSnapshot().revision();
    }

    @Override
    public void resolveToken(String token, Callback<Caller> callback) {
        handlers.authenticator().resolveToken(token, callback);
    }

    @Override
    public void authenticate(AuthenticateRequest request, Callback<AuthenticateResponse> callback) {
        handlers.authenticator().authenticate(request, authorizer.origin(), callback);
    }

    @Override
    public <T extends Message> void authRequest(
            InternalRaftRequest.Builder request, Class<T> type, Callback<T> callback) {
        handlers.auth().propose(authorizer, request, type, callback);
    }

    @Override
    public @Nullable Refusal checkWatchPermission(byte[] key, byte[] rangeEnd) {
        return authorizer.check(authorization -> authorization.checkWatch(key, rangeEnd));
    }

    // Member state

    @Override
    public long clusterId() {
        return state.clusterId();
    }

    @Override
    public long memberId() {
        return state.memberId();
    }

    @Override
    public long term() {
        return state.status().term();
    }

    @Override
    public long revision() {
        return state.machine().store().view().revision();
    }

    @Override
    public boolean hasLeader() {
        return state.status().leader() != 0 || availability().expectsLeader();
    }

    @Override
    public Availability availability() {
        return handlers.availability();
    }

    @Override
    public MemberHealth health() {
        return state.health();
    }

    @Override
    public void addNoLeaderListener(Runnable listener) {
        handlers.tasks().noLeaderNotifier().addListener(listener);
    }

    @Override
    public void removeNoLeaderListener(Runnable listener) {
        handlers.tasks().noLeaderNotifier().removeListener(listener);
    }

    @Override
    public boolean isLeader() {
        return state.status().role() == Role.LEADER;
    }

    @Override
    public String clusterVersion() {
        var version = state.machine().members().current().version();
        return version == null ? "not_decided" : version.text();
    }

    @Override
    public Version release() {
        return state.release();
    }

    @Override
    public Version reportedRelease() {
        return state.reportedRelease();
    }

    @Override
    public @Nullable Version autoUpgradeRelease() {
        return state.config().autoUpgradeRelease();
    }

    @Override
    public String caOnlyFlags() {
        return state.config().caOnlyFlags();
    }

    @Override
    public @Nullable Version readyVersion() {
        return state.readyVersion();
    }

    @Override
    public @Nullable Version lowestEtcdRelease() {
        return state.peerReleases().lowestEtcdRelease();
    }

    @Override
    public Progress progress() {
        return state.progress();
    }

    @Override
    public @Nullable String divergence() {
        return state.divergence();
    }

    @Override
    public @Nullable String diskError() {
        return state.diskError();
    }

    @Override
    public boolean isDowngrading() {
        return state.membership().downgradeTarget() != null;
    }

    @Override
    public List<AlarmMember> alarms() {
        return state.machine().alarms().list();
    }

    @Override
    public long slowCallNanos() {
        return state.slowCallNanos();
    }

    @Override
    public V2Backend v2() {
        return handlers.v2();
    }

    // Key-value operations

    @Override
    public void range(RangeRequest request, Callback<RawRangeResponse> callback) {
        handlers.keys().range(authorizer, request, callback);
    }

    @Override
    public void put(PutRequest request, Callback<PutResponse> callback) {
        handlers.proposals()
                .propose(authorizer, InternalRaftRequest.newBuilder().setPut(request), PutResponse.class, callback);
    }

    @Override
    public void deleteRange(DeleteRangeRequest request, Callback<StreamedResponse<DeleteRangeResponse>> callback) {
        handlers.keys().deleteRange(authorizer, request, callback);
    }

    @Override
    public void txn(TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        handlers.keys().txn(authorizer, request, callback);
    }

    @Override
    public void compact(CompactionRequest request, Callback<CompactionResponse> callback) {
        handlers.keys().compact(authorizer, request, callback);
    }

    @Override
    public void linearize(Callback<Long> callback) {
        handlers.keys().linearize(callback);
    }

    // Leases

    @Override
    public void leaseGrant(LeaseGrantRequest request, Callback<LeaseGrantResponse> callback) {
        handlers.leases().grant(authorizer, request, callback);
    }

    @Override
    public void leaseRevoke(LeaseRevokeRequest request, Callback<LeaseRevokeResponse> callback) {
        handlers.leases().revoke(authorizer, request, callback);
    }

    @Override
    public void leaseRenew(long leaseId, Callback<LeaseKeepAliveResponse> callback) {
        handlers.leases().renew(authorizer, leaseId, callback);
    }

    @Override
    public void leaseTimeToLive(
            LeaseTimeToLiveRequest request, Callback<StreamedResponse<LeaseTimeToLiveResponse>> callback) {
        handlers.leases().timeToLive(authorizer, request, callback);
    }

    @Override
    public void leaseLeases(Callback<LeaseLeasesResponse> callback) {
        handlers.leases().list(authorizer, callback);
    }

    // Peer requests

    @Override
    public List<dev.cetera.cluster.Member> members() {
        return state.machine().members().current().members();
    }

    @Override
    public void awaitApplied(Callback<Long> callback) {
        handlers.tasks().awaitApplied(callback);
    }

    @Override
    public void renewAsPrimary(long leaseId, ForwarderTerm forwarder, Callback<Long> callback) {
        handlers.tasks().renewAsPrimary(leaseId, forwarder, callback);
    }

    @Override
    public void localTimeToLive(LeaseTimeToLiveRequest request, Callback<LeaseTimeToLiveResponse> callback) {
        handlers.leases().localTimeToLive(request, callback);
    }

    @Override
    public void promoteAsLeader(
            long learnerId, @Nullable String token, Callback<List<dev.cetera.cluster.Member>> callback) {
        Callback<Caller> callerCallback = Callback.andThen(
                callback,
                caller -> handlers.promotions()
                        .promoteAsLeader(new Authorizer(state.machine(), caller), learnerId, callback));
        if (token != null && isAuthEnabled()) {
            resolveToken(token, callerCallback);
        } else {
            callerCallback.onSuccess(new Caller.Anonymous());
        }
    }

    /// Returns the member's autopilot, which its owner must tick, or null without `--autopilot`.
    public @Nullable Autopilot autopilot() {
        return handlers.autopilot();
    }

    @Override
    public MemberReport report() {
        return handlers.observer().report();
    }

    @Override
    public void join(JoinRequest request, JoinCredentials credentials, Callback<JoinResponse> callback) {
        var autopilot = autopilot();
        if (autopilot == null) {
            callback.onError(Refusal.NOT_CAPABLE);
        } else {
            autopilot.join(request, credentials, callback);
        }
    }

    // Cluster and maintenance

    @Override
    public void alarm(AlarmRequest request, Callback<AlarmResponse> callback) {
        handlers.maintenance().alarm(authorizer, request, callback);
    }

    @Override
    public void status(Callback<StatusResponse> callback) {
        if (Feature.STATUS_NEEDS_ROOT.in(release())) {
            requireRoot(callback, () -> handlers.maintenance().status(callback));
        } else {
            requireInspectAccess(callback, () -> handlers.maintenance().status(callback));
        }
    }

    @Override
    public void defragment(Callback<DefragmentResponse> callback) {
        requireRootForMaintenance(callback, () -> handlers.maintenance().defragment(callback));
    }

    @Override
    public void hash(Callback<HashResponse> callback) {
        requireRootForMaintenance(callback, () -> handlers.maintenance().hash(callback));
    }

    @Override
    public void hashKv(long revision, Callback<HashKVResponse> callback) {
        // Peer requests are served by the member's own node.
        boolean forPeer = authorizer.caller() instanceof Caller.Member;
        requireRootForMaintenance(callback, () -> handlers.maintenance().hashKv(revision, forPeer, callback));
    }

    @Override
    public void snapshot(Callback<SnapshotSource> callback) {
        requireRootForMaintenance(callback, () -> handlers.maintenance().snapshot(callback));
    }

    @Override
    public void memberList(Callback<MemberListResponse> callback) {
        requireInspectAccess(
                callback,
                () -> callback.onSuccess(MemberListResponse.newBuilder()
                        .addAllMembers(MemberRequests.toProtoList(state.membership()))
                        .build()));
    }

    @Override
    public void memberAdd(MemberAddRequest request, Callback<MemberAddResponse> callback) {
        requireRoot(callback, () -> handlers.members().add(authorizer, request, callback));
    }

    @Override
    public void memberRemove(MemberRemoveRequest request, Callback<MemberRemoveResponse> callback) {
        requireRoot(callback, () -> handlers.members().remove(authorizer, request, callback));
    }

    @Override
    public void memberUpdate(MemberUpdateRequest request, Callback<MemberUpdateResponse> callback) {
        requireRoot(callback, () -> handlers.members().update(authorizer, request, callback));
    }

    @Override
    public void memberPromote(
            MemberPromoteRequest request, @Nullable String token, Callback<MemberPromoteResponse> callback) {
        Callback<List<dev.cetera.cluster.Member>> promotionCallback = Callback.andThen(
                callback,
                members -> callback.onSuccess(MemberPromoteResponse.newBuilder()
                        .addAllMembers(
                                members.stream().map(MemberRequests::toProto).toList())
                        .build()));
        requireRoot(
                callback, () -> handlers.promotions().promote(authorizer, request.getID(), token, promotionCallback));
    }

    @Override
    public void moveLeader(MoveLeaderRequest request, Callback<MoveLeaderResponse> callback) {
        requireRoot(callback, () -> transferLeader(request, callback));
    }

    @Override
    public void downgrade(DowngradeRequest request, Callback<DowngradeResponse> callback) {
        handlers.downgrades().downgrade(authorizer, request, callback);
    }

    @Override
    public void changeRelease(ChangeReleaseRequest request, Callback<ChangeReleaseResponse> callback) {
        handlers.releases().change(authorizer, request, callback);
    }

    @Override
    public void clusterStatus(ClusterStatusRequest request, Callback<ClusterStatusResponse> callback) {
        requireInspectAccess(callback, () -> {
            if (request.getSelfCheck()) {
                var _ = handlers.observer().selfCheck().thenAccept(callback::onSuccess);
                return;
            }
            var autopilot = autopilot();
            var _ = (autopilot == null ? handlers.observer().status() : autopilot.status())
                    .thenAccept(callback::onSuccess);
        });
    }

    private void transferLeader(MoveLeaderRequest request, Callback<MoveLeaderResponse> callback) {
        var target = state.membership().member(request.getTargetID());
        if (isLeader() && (target == null || target.learner())) {
            callback.onError(Refusal.BAD_TRANSFEREE);
            return;
        }
        handlers.consensus()
                .transferLeader(
                        request.getTargetID(),
                        Callback.andThen(callback, _ -> callback.onSuccess(MoveLeaderResponse.getDefaultInstance())));
    }

    /// Authorizes Status and MemberList, which are open to anonymous callers at release 3.3.
    private void requireInspectAccess(Callback<?> callback, Runnable action) {
        if (Feature.STATUS_NEEDS_USER.in(release())) {
            authorizer.authorize(Authorization::requireAuthenticated, callback, action);
        } else {
            action.run();
        }
    }

    @Override
    public boolean permits(Message request) {
        var refusal = authorizer.check(authorization -> switch (request) {
            case RangeRequest range -> authorization.checkRange(range);
            case PutRequest put -> authorization.checkPut(put);
            case TxnRequest txn -> authorization.checkTxn(txn);
            default -> null;
        });
        return refusal == null;
    }

    @Override
    public void requireRoot(Callback<?> callback, Runnable action) {
        authorizer.authorize(Authorization::requireRoot, callback, action);
    }

    /// Like [#requireRoot], but reports the error as etcd's Maintenance service does, without a status code.
    private void requireRootForMaintenance(Callback<?> callback, Runnable action) {
        var refusal = authorizer.check(Authorization::requireRoot);
        if (refusal == null) {
            action.run();
        } else {
            callback.onError(refusal.raw());
        }
    }
}
