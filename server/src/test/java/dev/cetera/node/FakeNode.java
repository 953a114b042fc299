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
import org.jspecify.annotations.Nullable;

/// A map-backed [Node] for testing services and HTTP endpoints. Like a real member, it completes callbacks on another
/// thread. Guarded by its own lock.
public final class FakeNode implements Node, AutoCloseable {
    public volatile @Nullable String divergence;
    public volatile Version release = Releases.DEFAULT;
    public volatile boolean downgrading;

    /// Defragmentations end when this completes.
    public volatile CompletableFuture<String> defragmentation = CompletableFuture.completedFuture("");

    private static final ByteString OPEN_END = ByteString.copyFrom(new byte[1]);

    private final ExecutorService answers = Executors.newSingleThreadExecutor();
    private final TreeMap<ByteString, KeyValue> keys = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    private final TreeMap<Long, Long> leases = new TreeMap<>();
    private long revision = 1;
    private final V2Backend v2 = new FakeV2Backend(() -> this.members);

    /// Requests that got through to the member.
    public final List<MessageLite> seen = new CopyOnWriteArrayList<>();

    public final List<AlarmMember> alarms = new CopyOnWriteArrayList<>();
    public volatile boolean leader = true;
    /// The listeners for a prolonged period without a leader.
    public final List<Runnable> leaderless = new CopyOnWriteArrayList<>();
    public volatile byte[] image = new byte[100_000];
    /// The error that reading a snapshot throws, or null for none.
    public volatile @Nullable Error damage;
    /// The snapshots that are open.
    public final Set<SnapshotSource> images = ConcurrentHashMap.newKeySet();
    public volatile List<dev.cetera.cluster.Member> members =
            List.of(new dev.cetera.cluster.Member(-1, List.of("http://p"), "s1", List.of("http://c"), false));
    /// Whether it never catches up with what is committed.
    public volatile boolean behind;
    /// The error of every promotion, or null for success.
    public volatile @Nullable Refusal promotion;
    /// If not null, the key-values of every range response.
    public volatile @Nullable StreamedRange list;
    /// While true, requests get no response.
    public volatile boolean silent;
    /// If not null, collects the renewals for the test to complete.
    public volatile @Nullable List<Callback<LeaseKeepAliveResponse>> renewals;

    @Override
    public void close() {
        answers.close();
    }

    private <T> void answer(Callback<T> callback, T value) {
        if (!silent) {
            answers.execute(() -> callback.done(value));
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
    public Node as(Caller caller) {
        return this;
    }

    @Override
    public boolean asksWho() {
        return false;
    }

    @Override
    public long authRevision() {
        return 1;
    }

    @Override
    public void identify(String token, Callback<Caller> callback) {
        answer(callback, new Caller.User(token));
    }

    @Override
    public void authenticate(AuthenticateRequest request, Callback<AuthenticateResponse> callback) {
        callback.refused(Refusal.AUTH_NOT_ENABLED);
    }

    @Override
    public <T extends Message> void account(InternalRaftRequest.Builder request, Class<T> type, Callback<T> callback) {
        callback.refused(Refusal.USER_NOT_FOUND);
    }

    @Override
    public @Nullable Refusal mayWatch(byte[] key, byte[] rangeEnd) {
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
        return leader;
    }

    @Override
    public void whenLeaderless(Runnable then) {
        leaderless.add(then);
    }

    @Override
    public void notWhenLeaderless(Runnable then) {
        leaderless.remove(then);
    }

    @Override
    public boolean isLeader() {
        return leader;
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
        seen.add(request);
        if (request.getRevision() > revision) {
            answers.execute(() -> callback.refused(Refusal.FUTURE_REVISION));
            return;
        }
        answer(callback, ranged(request));
    }

    private RawRangeResponse ranged(RangeRequest request) {
        var rest = list;
        if (rest != null) {
            return new RawRangeResponse(revision, List.of(), rest, false, rest.number());
        }
        var found = matching(request.getKey(), request.getRangeEnd());
        boolean cut = request.getLimit() > 0 && found.size() > request.getLimit();
        var kvs =
                request.getCountOnly() ? List.<KeyValue>of() : cut ? found.subList(0, (int) request.getLimit()) : found;
        var told =
                request.getKeysOnly() ? kvs.stream().map(KeyValue::withoutValue).toList() : List.copyOf(kvs);
        return new RawRangeResponse(revision, told, cut, found.size());
    }

    private static dev.cetera.api.mvccpb.KeyValue message(KeyValue kv) {
        try {
            return dev.cetera.api.mvccpb.KeyValue.parseFrom(kv.encoded());
        } catch (InvalidProtocolBufferException damaged) {
            throw new AssertionError(damaged);
        }
    }

    private List<KeyValue> matching(ByteString key, ByteString end) {
        if (end.isEmpty()) {
            var one = keys.get(key);
            return one == null ? List.of() : List.of(one);
        }
        var tail = keys.tailMap(key, true);
        return new ArrayList<>((end.equals(OPEN_END) ? tail : tail.headMap(end, false)).values());
    }

    @Override
    public synchronized void put(PutRequest request, Callback<PutResponse> callback) {
        seen.add(request);
        if (request.getLease() != 0 && !leases.containsKey(request.getLease())) {
            answers.execute(() -> callback.refused(Refusal.LEASE_NOT_FOUND));
            return;
        }
        revision++;
        putting(request);
        answer(callback, PutResponse.newBuilder().setHeader(header(revision)).build());
    }

    private void putting(PutRequest request) {
        var before = keys.get(request.getKey());
        var kv = KeyValue.put(
                request.getKey().toByteArray(),
                before == null ? revision : before.createRevision(),
                revision,
                before == null ? 1 : before.version() + 1,
                request.getValue().toByteArray(),
                request.getLease());
        keys.put(request.getKey(), kv);
    }

    @Override
    public synchronized void deleteRange(
            DeleteRangeRequest request, Callback<StreamedResponse<DeleteRangeResponse>> callback) {
        seen.add(request);
        var found = matching(request.getKey(), request.getRangeEnd());
        if (!found.isEmpty()) {
            revision++;
        }
        found.forEach(kv -> keys.remove(ByteString.copyFrom(kv.key())));
        answer(
                callback,
                streamed(DeleteRangeResponse.newBuilder()
                        .setDeleted(found.size())
                        .build()));
    }

    @Override
    public synchronized void txn(TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        seen.add(request);
        revision++;
        var response = TxnResponse.newBuilder().setSucceeded(true).setHeader(header(revision));
        for (RequestOp op : request.getSuccessList()) {
            var answered = ResponseOp.newBuilder();
            if (op.hasRequestPut()) {
                putting(op.getRequestPut());
                answered.setResponsePut(PutResponse.newBuilder().setHeader(header(revision)));
            } else if (op.hasRequestRange()) {
                var asked = op.getRequestRange();
                answered.setResponseRange(RangeResponse.newBuilder()
                        .setHeader(header(revision))
                        .addAllKvs(matching(asked.getKey(), asked.getRangeEnd()).stream()
                                .map(FakeNode::message)
                                .toList()));
            }
            response.addResponses(answered);
        }
        answer(callback, streamed(response.build()));
    }

    /// Adds [#list], if there is one, to the first operation of a response.
    private <M extends Message> StreamedResponse<M> streamed(M message) {
        var rest = list;
        if (rest == null) {
            return StreamedResponse.complete(message);
        }
        var gap = new ResponseOutline.Gap(0, rest.number(), rest.bytes());
        return new StreamedResponse<>(new ResponseOutline<>(message, List.of(gap)), rest);
    }

    @Override
    public synchronized void compact(CompactionRequest request, Callback<CompactionResponse> callback) {
        if (request.getRevision() > revision) {
            answers.execute(() -> callback.refused(Refusal.FUTURE_REVISION));
            return;
        }
        answer(callback, CompactionResponse.getDefaultInstance());
    }

    @Override
    public void linearize(Callback<Long> callback) {
        if (behind) {
            answers.execute(() -> callback.refused(Refusal.TIMED_OUT));
        } else {
            answer(callback, revision());
        }
    }

    @Override
    public synchronized void leaseGrant(LeaseGrantRequest request, Callback<LeaseGrantResponse> callback) {
        leases.put(request.getID(), request.getTTL());
        answer(
                callback,
                LeaseGrantResponse.newBuilder()
                        .setID(request.getID())
                        .setTTL(request.getTTL())
                        .build());
    }

    @Override
    public synchronized void leaseRevoke(LeaseRevokeRequest request, Callback<LeaseRevokeResponse> callback) {
        if (leases.remove(request.getID()) == null) {
            answers.execute(() -> callback.refused(Refusal.LEASE_NOT_FOUND));
            return;
        }
        answer(callback, LeaseRevokeResponse.getDefaultInstance());
    }

    @Override
    public synchronized void leaseRenew(long leaseId, Callback<LeaseKeepAliveResponse> callback) {
        var held = renewals;
        if (held != null) {
            held.add(callback);
            return;
        }
        if (!leader) {
            answers.execute(() -> callback.refused(Refusal.NO_LEADER));
            return;
        }
        answer(
                callback,
                LeaseKeepAliveResponse.newBuilder()
                        .setID(leaseId)
                        .setTTL(leases.getOrDefault(leaseId, 0L))
                        .build());
    }

    @Override
    public synchronized void leaseTimeToLive(
            LeaseTimeToLiveRequest request, Callback<StreamedResponse<LeaseTimeToLiveResponse>> callback) {
        answer(
                Callback.<LeaseTimeToLiveResponse>onTheWayTo(
                        callback, done -> callback.done(StreamedResponse.complete(done))),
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
    public void caughtUp(Callback<Long> callback) {
        if (behind) {
            answers.execute(() -> callback.refused(Refusal.TIMED_OUT));
        } else {
            answer(callback, 9L);
        }
    }

    @Override
    public synchronized void renewAsPrimary(long lease, Callback<Long> callback) {
        if (!leader) {
            answers.execute(() -> callback.refused(behind ? Refusal.TIMED_OUT : Refusal.NOT_LEADER));
        } else {
            answer(callback, leases.getOrDefault(lease, 0L));
        }
    }

    @Override
    public void timeToLiveHere(LeaseTimeToLiveRequest request, Callback<LeaseTimeToLiveResponse> callback) {
        callback.done(timeToLiveHere(request));
    }

    private synchronized LeaseTimeToLiveResponse timeToLiveHere(LeaseTimeToLiveRequest request) {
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
        answer(callback, response.build());
    }

    @Override
    public void alarm(AlarmRequest request, Callback<AlarmResponse> callback) {
        answer(callback, AlarmResponse.newBuilder().addAllAlarms(alarms).build());
    }

    @Override
    public void memberList(Callback<MemberListResponse> callback) {
        var member = Member.newBuilder()
                .setID(-1)
                .setName("s1")
                .addPeerURLs("http://p")
                .addClientURLs("http://c");
        answer(callback, MemberListResponse.newBuilder().addMembers(member).build());
    }

    @Override
    public void memberAdd(MemberAddRequest request, Callback<MemberAddResponse> callback) {
        seen.add(request);
        answer(callback, MemberAddResponse.getDefaultInstance());
    }

    @Override
    public void memberRemove(MemberRemoveRequest request, Callback<MemberRemoveResponse> callback) {
        seen.add(request);
        answer(callback, MemberRemoveResponse.getDefaultInstance());
    }

    @Override
    public void memberUpdate(MemberUpdateRequest request, Callback<MemberUpdateResponse> callback) {
        seen.add(request);
        answer(callback, MemberUpdateResponse.getDefaultInstance());
    }

    @Override
    public void promoteAsLeader(
            long learner, @Nullable String token, Callback<List<dev.cetera.cluster.Member>> callback) {
        memberPromote(
                MemberPromoteRequest.newBuilder().setID(learner).build(),
                token,
                Callback.onTheWayTo(callback, _ -> callback.done(members())));
    }

    @Override
    public void memberPromote(
            MemberPromoteRequest request, @Nullable String token, Callback<MemberPromoteResponse> callback) {
        seen.add(request);
        var why = promotion;
        if (why != null) {
            answers.execute(() -> callback.refused(why));
        } else {
            answer(callback, MemberPromoteResponse.getDefaultInstance());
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
        seen.add(request);
        answer(callback, ChangeReleaseResponse.getDefaultInstance());
    }

    @Override
    public void clusterStatus(ClusterStatusRequest request, Callback<ClusterStatusResponse> callback) {
        seen.add(request);
        answer(callback, ClusterStatusResponse.getDefaultInstance());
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
        seen.add(request);
        answer(
                callback,
                JoinResponse.newBuilder()
                        .setRefused(!credentials.peerCertificate())
                        .build());
    }

    @Override
    public boolean isDowngrading() {
        return downgrading;
    }

    @Override
    public void downgrade(DowngradeRequest request, Callback<DowngradeResponse> callback) {
        seen.add(request);
        answer(callback, DowngradeResponse.getDefaultInstance());
    }

    @Override
    public void moveLeader(MoveLeaderRequest request, Callback<MoveLeaderResponse> callback) {
        seen.add(request);
        answer(callback, MoveLeaderResponse.getDefaultInstance());
    }

    @Override
    public void status(Callback<StatusResponse> callback) {
        answer(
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
        var _ = defragmentation.thenRun(() -> answer(callback, DefragmentResponse.getDefaultInstance()));
    }

    @Override
    public void hash(Callback<HashResponse> callback) {
        answer(callback, HashResponse.newBuilder().setHash(7).build());
    }

    @Override
    public void hashKv(long atRevision, Callback<HashKVResponse> callback) {
        if (atRevision > revision()) {
            answers.execute(() -> callback.refused(Refusal.FUTURE_REVISION));
            return;
        }
        answer(
                callback,
                HashKVResponse.newBuilder().setHash(8).setCompactRevision(-1).build());
    }

    @Override
    public void snapshot(Callback<SnapshotSource> callback) {
        var rest = ByteBuffer.wrap(image);
        var source = new SnapshotSource() {
            @Override
            public long size() {
                return image.length;
            }

            @Override
            public int read(ByteBuffer into) {
                var why = damage;
                if (why != null) {
                    throw why;
                }
                if (!rest.hasRemaining()) {
                    return -1;
                }
                int length = Math.min(1000, Math.min(rest.remaining(), into.remaining()));
                into.put(rest.slice(rest.position(), length));
                rest.position(rest.position() + length);
                return length;
            }

            @Override
            public void close() {
                rest.position(rest.limit());
                images.remove(this);
            }
        };
        images.add(source);
        answer(callback, source);
    }

    @Override
    public boolean permits(Message request) {
        return true;
    }

    @Override
    public void ifRoot(Callback<?> callback, Runnable then) {
        then.run();
    }
}
