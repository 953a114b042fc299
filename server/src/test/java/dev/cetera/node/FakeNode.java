package dev.cetera.node;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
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
import dev.cetera.api.etcdserverpb.LeaseStatus;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.Member;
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
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.apply.ResponseOutline;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Counter;
import dev.cetera.schema.KeyValue;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A map-backed [Node] for testing services and HTTP endpoints. Like a real member, it completes callbacks on another
/// thread. Guarded by its own lock.
public final class FakeNode implements Node, AutoCloseable {
    private final Availability availability =
            new Availability(TimeSource.system(), 7_000_000_000L, Runnable::run, new Counter());
    private final MemberHealth health = new MemberHealth(TimeSource.system(), 7_000_000_000L);
    public volatile @Nullable String divergence;
    public volatile Version release = Releases.OLDEST;
    public volatile boolean downgrading;

    /// Defragmentations end when this completes.
    public volatile CompletableFuture<String> defragmentation = CompletableFuture.completedFuture("");

    private static final ByteString OPEN_END = ByteString.copyFrom(new byte[1]);

    private final ExecutorService responseExecutor;
    private final TreeMap<ByteString, KeyValue> keys = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    private final TreeMap<Long, Long> leases = new TreeMap<>();
    private long revision = 1;
    private final V2Backend v2 = new FakeV2Backend(() -> this.members);

    /// Requests that got through to the member.
    public final List<MessageLite> requests = new CopyOnWriteArrayList<>();

    public final List<AlarmMember> alarms = new CopyOnWriteArrayList<>();
    public volatile boolean hasLeader = true;
    /// The listeners for a prolonged period without a leader.
    public final List<Runnable> noLeaderListeners = new CopyOnWriteArrayList<>();
    public volatile byte[] snapshotData = new byte[100_000];
    public final AtomicInteger snapshotReadBytes = new AtomicInteger();
    /// The error that reading a snapshot throws, or null for none.
    public volatile @Nullable Error snapshotReadError;
    /// The snapshots that are open.
    public final Set<SnapshotSource> openSnapshots = ConcurrentHashMap.newKeySet();
    public volatile List<dev.cetera.cluster.Member> members =
            List.of(new dev.cetera.cluster.Member(-1, List.of("http://p"), "s1", List.of("http://c"), false));
    /// Whether it never catches up with what is committed.
    public volatile boolean lagging;
    /// The error of every promotion, or null for success.
    public volatile @Nullable Refusal promoteError;
    /// If not null, the key-values of every range response.
    public volatile @Nullable StreamedRange streamedRange;
    /// While true, requests get no response.
    public volatile boolean unresponsive;
    /// If not null, collects the renewals for the test to complete.
    public volatile @Nullable List<Callback<LeaseKeepAliveResponse>> heldRenewals;
    /// If not null, authentication is enabled, and this collects the checks of tokens for the test to complete.
    public volatile @Nullable List<Callback<Caller>> heldTokenChecks;

    /// Returns the streamed key-values of a range, or null to read the map.
    public volatile Function<RangeRequest, @Nullable StreamedRange> rangeSource = _ -> streamedRange;

    public FakeNode() {
        this(Executors.newSingleThreadExecutor());
    }

    /// @param responseExecutor completes the callbacks, and is closed with the node
    public FakeNode(ExecutorService responseExecutor) {
        this.responseExecutor = responseExecutor;
    }

    @Override
    public void close() {
        responseExecutor.close();
    }

    private <T> void respond(Callback<T> callback, T value) {
        if (!unresponsive) {
            responseExecutor.execute(() -> callback.onSuccess(value));
        }
    }

    private static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    @Override
    public V2Backend v2() {
        return v2;
    }

    @Override
    public Node asCaller(Caller caller) {
        return this;
    }

    @Override
    public boolean isAuthEnabled() {
        return heldTokenChecks != null;
    }

    @Override
    public long authRevision() {
        return 1;
    }

    @Override
    public void resolveToken(String token, Callback<Caller> callback) {
        var held = heldTokenChecks;
        if (held != null) {
            held.add(callback);
        } else {
            respond(callback, new Caller.User(token));
        }
    }

    @Override
    public void authenticate(AuthenticateRequest request, Callback<AuthenticateResponse> callback) {
        callback.onError(Refusal.AUTH_NOT_ENABLED);
    }

    @Override
    public <T extends Message> void authRequest(
            InternalRaftRequest.Builder request, Class<T> type, Callback<T> callback) {
        callback.onError(Refusal.USER_NOT_FOUND);
    }

    @Override
    public @Nullable Refusal checkWatchPermission(byte[] key, byte[] rangeEnd) {
        return null;
    }

    @Override
    public long clusterId() {
        return 0xc1;
    }

    @Override
    public long memberId() {
        return 0xa1;
    }

    @Override
    public long term() {
        return 2;
    }

    @Override
    public synchronized long revision() {
        return revision;
    }

    @Override
    public boolean hasLeader() {
        return hasLeader;
    }

    @Override
    public void addNoLeaderListener(Runnable listener) {
        noLeaderListeners.add(listener);
    }

    @Override
    public void removeNoLeaderListener(Runnable listener) {
        noLeaderListeners.remove(listener);
    }

    @Override
    public boolean isLeader() {
        return hasLeader;
    }

    @Override
    public String clusterVersion() {
        return "3.3.0";
    }

    @Override
    public Progress progress() {
        return new Progress(0, revision(), authRevision());
    }

    @Override
    public @Nullable String divergence() {
        return divergence;
    }

    @Override
    public List<AlarmMember> alarms() {
        return alarms;
    }

    @Override
    public synchronized void range(RangeRequest request, Callback<RawRangeResponse> callback) {
        requests.add(request);
        if (request.getRevision() > revision) {
            responseExecutor.execute(() -> callback.onError(Refusal.FUTURE_REVISION));
            return;
        }
        respond(callback, readRange(request));
    }

    private RawRangeResponse readRange(RangeRequest request) {
        var stream = rangeSource.apply(request);
        if (stream != null) {
            return new RawRangeResponse(revision, List.of(), stream, false, stream.kvCount());
        }
        var matches = matching(request.getKey(), request.getRangeEnd());
        boolean truncated = request.getLimit() > 0 && matches.size() > request.getLimit();
        var kvs = request.getCountOnly()
                ? List.<KeyValue>of()
                : truncated ? matches.subList(0, (int) request.getLimit()) : matches;
        var responseKvs =
                request.getKeysOnly() ? kvs.stream().map(KeyValue::withoutValue).toList() : List.copyOf(kvs);
        return new RawRangeResponse(revision, responseKvs, truncated, matches.size());
    }

    private static dev.cetera.api.mvccpb.KeyValue toProto(KeyValue kv) {
        try {
            return dev.cetera.api.mvccpb.KeyValue.parseFrom(kv.encoded());
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    private List<KeyValue> matching(ByteString key, ByteString end) {
        if (end.isEmpty()) {
            var kv = keys.get(key);
            return kv == null ? List.of() : List.of(kv);
        }
        var tail = keys.tailMap(key, true);
        return new ArrayList<>((end.equals(OPEN_END) ? tail : tail.headMap(end, false)).values());
    }

    @Override
    public synchronized void put(PutRequest request, Callback<PutResponse> callback) {
        requests.add(request);
        if (request.getLease() != 0 && !leases.containsKey(request.getLease())) {
            responseExecutor.execute(() -> callback.onError(Refusal.LEASE_NOT_FOUND));
            return;
        }
        revision++;
        applyPut(request);
        respond(callback, PutResponse.newBuilder().setHeader(header(revision)).build());
    }

    private void applyPut(PutRequest request) {
        var previous = keys.get(request.getKey());
        var kv = KeyValue.put(
                request.getKey().toByteArray(),
                previous == null ? revision : previous.createRevision(),
                revision,
                previous == null ? 1 : previous.version() + 1,
                request.getValue().toByteArray(),
                request.getLease());
        keys.put(request.getKey(), kv);
    }

    @Override
    public synchronized void deleteRange(
            DeleteRangeRequest request, Callback<StreamedResponse<DeleteRangeResponse>> callback) {
        requests.add(request);
        var matches = matching(request.getKey(), request.getRangeEnd());
        if (!matches.isEmpty()) {
            revision++;
        }
        matches.forEach(kv -> keys.remove(ByteString.copyFrom(kv.key())));
        respond(
                callback,
                toStreamedResponse(DeleteRangeResponse.newBuilder()
                        .setDeleted(matches.size())
                        .build()));
    }

    @Override
    public synchronized void txn(TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        requests.add(request);
        revision++;
        var response = TxnResponse.newBuilder().setSucceeded(true).setHeader(header(revision));
        for (RequestOp op : request.getSuccessList()) {
            var responseOp = ResponseOp.newBuilder();
            if (op.hasRequestPut()) {
                applyPut(op.getRequestPut());
                responseOp.setResponsePut(PutResponse.newBuilder().setHeader(header(revision)));
            } else if (op.hasRequestRange()) {
                var rangeRequest = op.getRequestRange();
                responseOp.setResponseRange(RangeResponse.newBuilder()
                        .setHeader(header(revision))
                        .addAllKvs(matching(rangeRequest.getKey(), rangeRequest.getRangeEnd()).stream()
                                .map(FakeNode::toProto)
                                .toList()));
            }
            response.addResponses(responseOp);
        }
        respond(callback, toStreamedResponse(response.build()));
    }

    /// Adds [#streamedRange], if there is one, to the first operation of a response.
    private <M extends Message> StreamedResponse<M> toStreamedResponse(M message) {
        var stream = streamedRange;
        if (stream == null) {
            return StreamedResponse.complete(message);
        }
        var gap = new ResponseOutline.Gap(0, stream.kvCount(), stream.bytes());
        return new StreamedResponse<>(new ResponseOutline<>(message, List.of(gap)), stream);
    }

    @Override
    public synchronized void compact(CompactionRequest request, Callback<CompactionResponse> callback) {
        if (request.getRevision() > revision) {
            responseExecutor.execute(() -> callback.onError(Refusal.FUTURE_REVISION));
            return;
        }
        respond(callback, CompactionResponse.getDefaultInstance());
    }

    @Override
    public void linearize(Callback<Long> callback) {
        if (lagging) {
            responseExecutor.execute(() -> callback.onError(Refusal.TIMED_OUT));
        } else {
            respond(callback, revision());
        }
    }

    @Override
    public synchronized void leaseGrant(LeaseGrantRequest request, Callback<LeaseGrantResponse> callback) {
        leases.put(request.getID(), request.getTTL());
        respond(
                callback,
                LeaseGrantResponse.newBuilder()
                        .setID(request.getID())
                        .setTTL(request.getTTL())
                        .build());
    }

    @Override
    public synchronized void leaseRevoke(LeaseRevokeRequest request, Callback<LeaseRevokeResponse> callback) {
        if (leases.remove(request.getID()) == null) {
            responseExecutor.execute(() -> callback.onError(Refusal.LEASE_NOT_FOUND));
            return;
        }
        respond(callback, LeaseRevokeResponse.getDefaultInstance());
    }

    @Override
    public synchronized void leaseRenew(long leaseId, Callback<LeaseKeepAliveResponse> callback) {
        var held = heldRenewals;
        if (held != null) {
            held.add(callback);
            return;
        }
        if (!hasLeader) {
            responseExecutor.execute(() -> callback.onError(Refusal.NO_LEADER));
            return;
        }
        respond(
                callback,
                LeaseKeepAliveResponse.newBuilder()
                        .setID(leaseId)
                        .setTTL(leases.getOrDefault(leaseId, 0L))
                        .build());
    }

    @Override
    public synchronized void leaseTimeToLive(
            LeaseTimeToLiveRequest request, Callback<StreamedResponse<LeaseTimeToLiveResponse>> callback) {
        respond(
                Callback.<LeaseTimeToLiveResponse>andThen(
                        callback, response -> callback.onSuccess(StreamedResponse.complete(response))),
                LeaseTimeToLiveResponse.newBuilder()
                        .setID(request.getID())
                        .setTTL(leases.getOrDefault(request.getID(), -1L))
                        .build());
    }

    @Override
    public List<dev.cetera.cluster.Member> members() {
        return members;
    }

    @Override
    public void awaitApplied(Callback<Long> callback) {
        if (lagging) {
            responseExecutor.execute(() -> callback.onError(Refusal.TIMED_OUT));
        } else {
            respond(callback, 9L);
        }
    }

    @Override
    public synchronized void renewAsPrimary(long lease, ForwarderTerm forwarder, Callback<Long> callback) {
        if (!hasLeader) {
            responseExecutor.execute(() -> callback.onError(lagging ? Refusal.TIMED_OUT : Refusal.NOT_LEADER));
        } else {
            respond(callback, leases.getOrDefault(lease, 0L));
        }
    }

    @Override
    public void localTimeToLive(LeaseTimeToLiveRequest request, Callback<LeaseTimeToLiveResponse> callback) {
        if (hasLeader) {
            callback.onSuccess(readTimeToLive(request));
        } else {
            callback.onError(Refusal.NOT_LEADER);
        }
    }

    private synchronized LeaseTimeToLiveResponse readTimeToLive(LeaseTimeToLiveRequest request) {
        return LeaseTimeToLiveResponse.newBuilder()
                .setID(request.getID())
                .setTTL(leases.getOrDefault(request.getID(), -1L))
                .setGrantedTTL(leases.getOrDefault(request.getID(), 0L))
                .build();
    }

    @Override
    public synchronized void leaseLeases(Callback<LeaseLeasesResponse> callback) {
        var response = LeaseLeasesResponse.newBuilder();
        leases.keySet()
                .forEach(id -> response.addLeases(LeaseStatus.newBuilder().setID(id)));
        respond(callback, response.build());
    }

    @Override
    public void alarm(AlarmRequest request, Callback<AlarmResponse> callback) {
        respond(callback, AlarmResponse.newBuilder().addAllAlarms(alarms).build());
    }

    @Override
    public void memberList(Callback<MemberListResponse> callback) {
        var member = Member.newBuilder()
                .setID(-1)
                .setName("s1")
                .addPeerURLs("http://p")
                .addClientURLs("http://c");
        respond(callback, MemberListResponse.newBuilder().addMembers(member).build());
    }

    @Override
    public void memberAdd(MemberAddRequest request, Callback<MemberAddResponse> callback) {
        requests.add(request);
        respond(callback, MemberAddResponse.getDefaultInstance());
    }

    @Override
    public void memberRemove(MemberRemoveRequest request, Callback<MemberRemoveResponse> callback) {
        requests.add(request);
        respond(callback, MemberRemoveResponse.getDefaultInstance());
    }

    @Override
    public void memberUpdate(MemberUpdateRequest request, Callback<MemberUpdateResponse> callback) {
        requests.add(request);
        respond(callback, MemberUpdateResponse.getDefaultInstance());
    }

    @Override
    public void promoteAsLeader(
            long learner, @Nullable String token, Callback<List<dev.cetera.cluster.Member>> callback) {
        memberPromote(
                MemberPromoteRequest.newBuilder().setID(learner).build(),
                token,
                Callback.andThen(callback, _ -> callback.onSuccess(members())));
    }

    @Override
    public void memberPromote(
            MemberPromoteRequest request, @Nullable String token, Callback<MemberPromoteResponse> callback) {
        requests.add(request);
        var error = promoteError;
        if (error != null) {
            responseExecutor.execute(() -> callback.onError(error));
        } else {
            respond(callback, MemberPromoteResponse.getDefaultInstance());
        }
    }

    @Override
    public Version release() {
        return release;
    }

    @Override
    public Version readyVersion() {
        return release().withoutPatch();
    }

    @Override
    public void changeRelease(ChangeReleaseRequest request, Callback<ChangeReleaseResponse> callback) {
        requests.add(request);
        respond(callback, ChangeReleaseResponse.getDefaultInstance());
    }

    @Override
    public void clusterStatus(ClusterStatusRequest request, Callback<ClusterStatusResponse> callback) {
        requests.add(request);
        respond(callback, ClusterStatusResponse.getDefaultInstance());
    }

    @Override
    public MemberReport report() {
        return MemberReport.newBuilder()
                .setState(MemberReport.State.RUNNING)
                .setID(memberId())
                .build();
    }

    @Override
    public void join(JoinRequest request, JoinCredentials credentials, Callback<JoinResponse> callback) {
        requests.add(request);
        respond(
                callback,
                JoinResponse.newBuilder()
                        .setRefused(!credentials.hasPeerCertificate())
                        .build());
    }

    @Override
    public boolean isDowngrading() {
        return downgrading;
    }

    @Override
    public void downgrade(DowngradeRequest request, Callback<DowngradeResponse> callback) {
        requests.add(request);
        respond(callback, DowngradeResponse.getDefaultInstance());
    }

    @Override
    public void moveLeader(MoveLeaderRequest request, Callback<MoveLeaderResponse> callback) {
        requests.add(request);
        respond(callback, MoveLeaderResponse.getDefaultInstance());
    }

    @Override
    public void status(Callback<StatusResponse> callback) {
        respond(
                callback,
                StatusResponse.newBuilder()
                        .setDbSize(20480)
                        .setLeader(memberId())
                        .setRaftIndex(9)
                        .setRaftTerm(2)
                        .build());
    }

    @Override
    public void defragment(Callback<DefragmentResponse> callback) {
        var _ = defragmentation.thenRun(() -> respond(callback, DefragmentResponse.getDefaultInstance()));
    }

    @Override
    public void hash(Callback<HashResponse> callback) {
        respond(callback, HashResponse.newBuilder().setHash(7).build());
    }

    @Override
    public void hashKv(long atRevision, Callback<HashKVResponse> callback) {
        if (atRevision > revision()) {
            responseExecutor.execute(() -> callback.onError(Refusal.FUTURE_REVISION));
            return;
        }
        respond(
                callback,
                HashKVResponse.newBuilder().setHash(8).setCompactRevision(-1).build());
    }

    @Override
    public void snapshot(Callback<SnapshotSource> callback) {
        var unread = ByteBuffer.wrap(snapshotData);
        var source = new SnapshotSource() {
            @Override
            public long size() {
                return snapshotData.length;
            }

            @Override
            public int read(ByteBuffer buffer) {
                var error = snapshotReadError;
                if (error != null) {
                    throw error;
                }
                if (!unread.hasRemaining()) {
                    return -1;
                }
                int length = Math.min(1000, Math.min(unread.remaining(), buffer.remaining()));
                buffer.put(unread.slice(unread.position(), length));
                unread.position(unread.position() + length);
                snapshotReadBytes.addAndGet(length);
                return length;
            }

            @Override
            public void close() {
                unread.position(unread.limit());
                openSnapshots.remove(this);
            }
        };
        openSnapshots.add(source);
        respond(callback, source);
    }

    @Override
    public boolean permits(Message request) {
        return true;
    }

    @Override
    public void requireRoot(Callback<?> callback, Runnable action) {
        action.run();
    }

    @Override
    public Availability availability() {
        return availability;
    }

    @Override
    public MemberHealth health() {
        return health;
    }
}
