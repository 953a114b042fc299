package dev.cetera.rpc.concurrency;

import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.lockRequest;
import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.v3electionpb.CampaignRequest;
import dev.cetera.api.v3electionpb.CampaignResponse;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3electionpb.LeaderKey;
import dev.cetera.api.v3electionpb.LeaderRequest;
import dev.cetera.api.v3electionpb.LeaderResponse;
import dev.cetera.api.v3electionpb.ProclaimRequest;
import dev.cetera.api.v3electionpb.ResignRequest;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockResponse;
import dev.cetera.api.v3lockpb.UnlockRequest;
import dev.cetera.embed.RunningMember;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the lock and election services through gRPC stubs. The tests share one member and use distinct names.
final class LocksAndElectionsTest {
    private static RunningMember member;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        member = new RunningMember(dir);
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    private static long grantLease() {
        return LeaseGrpc.newBlockingStub(member.channel())
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build())
                .getID();
    }

    private static ListenableFuture<LockResponse> lock(String name, long lease) {
        return LockGrpc.newFutureStub(member.channel()).lock(lockRequest(bytes(name), lease));
    }

    private static void unlock(ByteString key) {
        LockGrpc.newBlockingStub(member.channel())
                .unlock(UnlockRequest.newBuilder().setKey(key).build());
    }

    private static <T> T awaitResult(ListenableFuture<T> future) throws Exception {
        return future.get(20, TimeUnit.SECONDS);
    }

    private static Status errorStatus(ListenableFuture<?> future) {
        var error = catchThrowableOfType(ExecutionException.class, () -> awaitResult(future));
        return Status.fromThrowable(error.getCause());
    }

    /// Watches a prefix, and returns a queue of its events.
    private static BlockingQueue<String> watchPrefix(String prefix) throws Exception {
        var events = new LinkedBlockingQueue<String>();
        var requests = WatchGrpc.newStub(member.channel()).watch(new StreamObserver<>() {
            @Override
            public void onNext(WatchResponse response) {
                if (response.getCreated()) {
                    events.add("watching");
                }
                response.getEventsList()
                        .forEach(event -> events.add(
                                event.getType() + " " + event.getKv().getKey().toStringUtf8()));
            }

            @Override
            public void onError(Throwable error) {}

            @Override
            public void onCompleted() {}
        });
        var create = WatchCreateRequest.newBuilder().setKey(bytes(prefix + "/")).setRangeEnd(bytes(prefix + "0"));
        requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
        assertThat(next(events)).isEqualTo("watching");
        return events;
    }

    private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
        return queue.poll(20, TimeUnit.SECONDS);
    }

    private static String key(String name, long lease) {
        return name + "/" + Long.toHexString(lease);
    }

    // Locks

    @Test
    void lockIsExclusiveAndGrantedInFifoOrder() throws Exception {
        var events = watchPrefix("order");
        long first = grantLease();
        long second = grantLease();
        long third = grantLease();
        var held = awaitResult(lock("order", first));
        assertThat(held.getKey().toStringUtf8()).isEqualTo(key("order", first));
        assertThat(next(events)).isEqualTo("PUT " + key("order", first));
        var waiting = lock("order", second);
        assertThat(next(events)).isEqualTo("PUT " + key("order", second));
        var last = lock("order", third);
        assertThat(next(events)).isEqualTo("PUT " + key("order", third));
        assertThat(waiting.isDone()).isFalse();

        unlock(held.getKey());
        var secondLock = awaitResult(waiting);
        assertThat(secondLock.getKey().toStringUtf8()).isEqualTo(key("order", second));
        assertThat(secondLock.getHeader().getRevision())
                .isGreaterThan(held.getHeader().getRevision());
        assertThat(last.isDone()).isFalse();
        unlock(secondLock.getKey());
        assertThat(awaitResult(last).getKey().toStringUtf8()).isEqualTo(key("order", third));
    }

    @Test
    void lockIsReentrantForTheSameLease() throws Exception {
        long lease = grantLease();
        var held = awaitResult(lock("again", lease));
        assertThat(awaitResult(lock("again", lease)).getKey()).isEqualTo(held.getKey());
    }

    @Test
    void canceledLockWaiterDeletesItsKey() throws Exception {
        var events = watchPrefix("leave");
        awaitResult(lock("leave", grantLease()));
        next(events);
        long lease = grantLease();
        var waiting = lock("leave", lease);
        assertThat(next(events)).isEqualTo("PUT " + key("leave", lease));
        waiting.cancel(true);
        assertThat(next(events)).isEqualTo("DELETE " + key("leave", lease));
    }

    @Test
    void lockWaiterWithARevokedLeaseIsSkipped() throws Exception {
        var events = watchPrefix("gone");
        var held = awaitResult(lock("gone", grantLease()));
        long revokedLease = grantLease();
        var revokedWaiter = lock("gone", revokedLease);
        next(events);
        assertThat(next(events)).isEqualTo("PUT " + key("gone", revokedLease));
        long liveLease = grantLease();
        var waiting = lock("gone", liveLease);
        assertThat(next(events)).isEqualTo("PUT " + key("gone", liveLease));
        LeaseGrpc.newBlockingStub(member.channel())
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(revokedLease).build());
        unlock(held.getKey());
        assertThat(awaitResult(waiting).getKey().toStringUtf8()).isEqualTo(key("gone", liveLease));
        assertThat(errorStatus(revokedWaiter).getDescription()).isEqualTo("mutex: session is expired");
    }

    @Test
    void lockWithoutALeaseGetsA60SecondLease() throws Exception {
        var held = awaitResult(lock("own", 0));
        var name = held.getKey().toStringUtf8();
        long lease = Long.parseLong(name.substring("own/".length()), 16);
        var timeToLive = LeaseGrpc.newBlockingStub(member.channel()).leaseTimeToLive(timeToLiveWithKeysRequest(lease));
        assertThat(timeToLive.getGrantedTTL()).isEqualTo(60);
        assertThat(timeToLive.getKeysList()).containsExactly(held.getKey());
    }

    @Test
    void lockWithAMissingLeaseFailsWithCodeUnknown() {
        var status = errorStatus(lock("unknown", 77));
        assertThat(status.getCode()).isEqualTo(Status.Code.UNKNOWN);
        assertThat(status.getDescription()).isEqualTo("etcdserver: requested lease not found");
    }

    @Test
    void lockKeyOfNegativeLeaseIdHasMinusSign() {
        assertThat(QueueKeys.of(bytes("n"), -255).toStringUtf8()).isEqualTo("n/-ff");
    }

    @Test
    void unlockOfAnUnheldKeySucceeds() {
        unlock(bytes("nobody/1"));
    }

    // Elections

    private static ListenableFuture<CampaignResponse> campaign(String name, long lease, String value) {
        return ElectionGrpc.newFutureStub(member.channel())
                .campaign(CampaignRequest.newBuilder()
                        .setName(bytes(name))
                        .setLease(lease)
                        .setValue(bytes(value))
                        .build());
    }

    private static String leader(String name) {
        return ElectionGrpc.newBlockingStub(member.channel())
                .leader(LeaderRequest.newBuilder().setName(bytes(name)).build())
                .getKv()
                .getValue()
                .toStringUtf8();
    }

    private static void proclaim(LeaderKey leader, String value) {
        var request = ProclaimRequest.newBuilder().setLeader(leader).setValue(bytes(value));
        ElectionGrpc.newBlockingStub(member.channel()).proclaim(request.build());
    }

    private static void resign(LeaderKey leader) {
        ElectionGrpc.newBlockingStub(member.channel())
                .resign(ResignRequest.newBuilder().setLeader(leader).build());
    }

    private static String failure(Runnable call) {
        var error = catchThrowableOfType(StatusRuntimeException.class, call::run);
        assertThat(error.getStatus().getCode()).isEqualTo(Status.Code.UNKNOWN);
        return String.valueOf(error.getStatus().getDescription());
    }

    @Test
    void theFirstToCampaignLeadsUntilItResigns() throws Exception {
        long lease = grantLease();
        var first = awaitResult(campaign("office", lease, "one")).getLeader();
        assertThat(first.getKey().toStringUtf8()).isEqualTo(key("office", lease));
        assertThat(first.getName()).isEqualTo(bytes("office"));
        assertThat(first.getLease()).isEqualTo(lease);
        var second = campaign("office", grantLease(), "two");
        assertThat(leader("office")).isEqualTo("one");
        proclaim(first, "uno");
        assertThat(leader("office")).isEqualTo("uno");
        awaitResult(campaign("office", lease, "eins"));
        assertThat(leader("office")).isEqualTo("eins");
        assertThat(second.isDone()).isFalse();

        resign(first);
        assertThat(awaitResult(second).getLeader().getRev()).isGreaterThan(first.getRev());
        assertThat(leader("office")).isEqualTo("two");
        assertThat(failure(() -> proclaim(first, "no"))).isEqualTo("election: not leader");
        resign(first); // does nothing
        assertThat(leader("office")).isEqualTo("two");
    }

    /// An Erlang client waits for `grpc-message`, and would otherwise not learn that it has won.
    @Test
    void successfulCampaignSendsAnEmptyGrpcMessageTrailer() throws Exception {
        var closeStatus = new CompletableFuture<Status>();
        var call = member.channel().newCall(ElectionGrpc.getCampaignMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        closeStatus.complete(status);
                    }
                },
                new Metadata());
        call.sendMessage(CampaignRequest.newBuilder()
                .setName(bytes("text"))
                .setLease(grantLease())
                .build());
        call.halfClose();
        call.request(1);
        var status = closeStatus.get(20, TimeUnit.SECONDS);
        assertThat(status.getCode()).isEqualTo(Status.Code.OK);
        assertThat(status.getDescription()).isEmpty();
    }

    @Test
    void canceledCampaignDeletesItsKey() throws Exception {
        var events = watchPrefix("candidate");
        awaitResult(campaign("candidate", grantLease(), "one"));
        next(events);
        long lease = grantLease();
        var waiting = campaign("candidate", lease, "two");
        assertThat(next(events)).isEqualTo("PUT " + key("candidate", lease));
        waiting.cancel(true);
        assertThat(next(events)).isEqualTo("DELETE " + key("candidate", lease));
    }

    @Test
    void observeReportsEachLeaderAndProclamation() throws Exception {
        var first = awaitResult(campaign("seen", grantLease(), "one")).getLeader();
        Iterator<LeaderResponse> responses = ElectionGrpc.newBlockingStub(member.channel())
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .observe(LeaderRequest.newBuilder().setName(bytes("seen")).build());
        assertThat(responses.next().getKv().getValue()).isEqualTo(bytes("one"));
        proclaim(first, "uno");
        assertThat(responses.next().getKv().getValue()).isEqualTo(bytes("uno"));
        resign(first);
        var second = awaitResult(campaign("seen", grantLease(), "two")).getLeader();
        var response = responses.next();
        assertThat(response.getKv().getKey()).isEqualTo(second.getKey());
        assertThat(response.getHeader().getRevision()).isEqualTo(second.getRev());
        proclaim(second, "due");
        assertThat(responses.next().getKv().getValue()).isEqualTo(bytes("due"));
    }

    @Test
    void leaderProclaimAndResignFailWithoutALeader() {
        assertThat(failure(() -> leader("vacant"))).isEqualTo("election: no leader");
        assertThat(failure(() ->
                        ElectionGrpc.newBlockingStub(member.channel()).proclaim(ProclaimRequest.getDefaultInstance())))
                .isEqualTo("\"leader\" field must be provided");
        assertThat(failure(() ->
                        ElectionGrpc.newBlockingStub(member.channel()).resign(ResignRequest.getDefaultInstance())))
                .isEqualTo("\"leader\" field must be provided");
    }
}
