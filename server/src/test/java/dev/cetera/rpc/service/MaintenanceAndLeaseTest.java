package dev.cetera.rpc.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.listener.TestServer;
import dev.cetera.node.Callback;
import dev.cetera.rpc.FakeCall;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.rpc.call.RequestInterceptor;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class MaintenanceAndLeaseTest {
    private TestServer server;

    @BeforeEach
    void start() throws Exception {
        server = new TestServer();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /// Records the responses and the status of one keep-alive stream.
    private static final class KeepAliveObserver implements StreamObserver<LeaseKeepAliveResponse> {
        private final List<Long> ids = new ArrayList<>();
        private final List<Long> ttls = new ArrayList<>();
        private final CompletableFuture<Status> closeStatus = new CompletableFuture<>();

        @Override
        public void onNext(LeaseKeepAliveResponse value) {
            ids.add(value.getID());
            ttls.add(value.getTTL());
        }

        @Override
        public void onError(Throwable thrown) {
            closeStatus.complete(Status.fromThrowable(thrown));
        }

        @Override
        public void onCompleted() {
            closeStatus.complete(Status.OK);
        }

        Status awaitStatus() throws Exception {
            return closeStatus.get(10, TimeUnit.SECONDS);
        }
    }

    private static LeaseKeepAliveRequest keepAlive(long id) {
        return LeaseKeepAliveRequest.newBuilder().setID(id).build();
    }

    @Test
    void keepAliveResponsesFollowRequestOrder() throws Exception {
        LeaseGrpc.newBlockingStub(server.channel())
                .leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build());
        var responses = new KeepAliveObserver();
        var requests = LeaseGrpc.newStub(server.channel()).leaseKeepAlive(responses);
        var expected = new ArrayList<Long>();
        for (long id = 0; id < 50; id++) {
            requests.onNext(keepAlive(id));
            expected.add(id);
        }
        requests.onCompleted();
        assertThat(responses.awaitStatus().getCode()).isEqualTo(Status.Code.OK);
        assertThat(responses.ids).isEqualTo(expected);
        assertThat(responses.ttls.get(7)).isEqualTo(60);
        assertThat(responses.ttls.get(8)).isZero();
    }

    @Test
    void aRefusedKeepAliveEndsTheStream() throws Exception {
        server.node.hasLeader = false;
        var responses = new KeepAliveObserver();
        LeaseGrpc.newStub(server.channel()).leaseKeepAlive(responses).onNext(keepAlive(1));
        assertThat(responses.awaitStatus().getDescription()).isEqualTo(Refusal.NO_LEADER.text());
    }

    private static LeaseKeepAliveResponse renewalResponse(long id) {
        return LeaseKeepAliveResponse.newBuilder().setID(id).setTTL(60).build();
    }

    private static void send(ServerCall.Listener<InputStream> stream, long lease) {
        stream.onMessage(new ByteArrayInputStream(keepAlive(lease).toByteArray()));
    }

    /// Otherwise later leases could expire while the first renewal is pending.
    @Test
    void leasesOnOneKeepAliveStreamAreRenewedConcurrently() throws Exception {
        var pendingRenewals = new ArrayList<Callback<LeaseKeepAliveResponse>>();
        server.node.heldRenewals = pendingRenewals;
        var call = new FakeCall<LeaseKeepAliveResponse>();
        var stream = new KeepAliveStream(server.node, 1000, RequestInterceptor.NONE).startCall(call, new Metadata());
        assertThat(call.requested).hasValueGreaterThanOrEqualTo(4);
        for (long lease = 1; lease <= 4; lease++) {
            send(stream, lease);
        }
        assertThat(pendingRenewals).hasSize(4);
        pendingRenewals.get(3).onError(Refusal.PERMISSION_DENIED);
        pendingRenewals.get(2).onSuccess(renewalResponse(3));
        pendingRenewals.get(1).onSuccess(renewalResponse(2));
        assertThat(call.sent).isEmpty();
        pendingRenewals.getFirst().onSuccess(renewalResponse(1));
        assertThat(call.sent).extracting(LeaseKeepAliveResponse::getID).containsExactly(1L, 2L, 3L);
        assertThat(call.awaitStatusCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
    }

    /// Clients repeat requests that get no prompt response, especially when the member is overloaded.
    @Test
    void repeatedKeepAliveWaitsForThePreviousRenewal() throws Exception {
        var pendingRenewals = new ArrayList<Callback<LeaseKeepAliveResponse>>();
        server.node.heldRenewals = pendingRenewals;
        var call = new FakeCall<LeaseKeepAliveResponse>();
        var stream = new KeepAliveStream(server.node, 1000, RequestInterceptor.NONE).startCall(call, new Metadata());
        send(stream, 1);
        send(stream, 1);
        stream.onHalfClose();
        assertThat(pendingRenewals).hasSize(1);
        pendingRenewals.getFirst().onSuccess(renewalResponse(1));
        assertThat(pendingRenewals).hasSize(2);
        pendingRenewals.get(1).onSuccess(renewalResponse(1));
        assertThat(call.sent).hasSize(2);
        assertThat(call.awaitStatusCode()).isEqualTo(Status.Code.OK);
    }

    /// The lease would expire here, while another member may know a leader.
    @Test
    void aKeepAliveStreamThatNeedsALeaderEndsWithoutOne() throws Exception {
        var requireLeaderHeaders = new Metadata();
        requireLeaderHeaders.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        var call = new FakeCall<LeaseKeepAliveResponse>();
        var stream = new KeepAliveStream(server.node, 1000, RequestInterceptor.NONE);
        var _ = stream.startCall(new FakeCall<>(), new Metadata());
        var _ = stream.startCall(call, requireLeaderHeaders);
        assertThat(server.node.noLeaderListeners).hasSize(1);
        server.node.noLeaderListeners.forEach(Runnable::run);
        assertThat(call.awaitStatusCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(server.node.noLeaderListeners).isEmpty();
    }

    @Test
    void aKeepAliveStreamThatNeedsALeaderIsRefusedAtOnceWithoutOne() throws Exception {
        var headers = new Metadata();
        headers.put(MetadataKeys.HAS_LEADER, "true");
        server.node.hasLeader = false;
        try {
            var call = new FakeCall<LeaseKeepAliveResponse>();
            var _ = new KeepAliveStream(server.node, 1000, RequestInterceptor.NONE).startCall(call, headers);
            assertThat(server.node.noLeaderListeners).isEmpty();
            assertThat(call.awaitStatusCode()).isEqualTo(Status.Code.UNAVAILABLE);
        } finally {
            server.node.hasLeader = true;
        }
    }

    @Test
    void leasesAreGrantedListedAndRevoked() {
        var lease = LeaseGrpc.newBlockingStub(server.channel());
        var granted = lease.leaseGrant(
                LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build());
        assertThat(granted.getHeader().getRevision()).isEqualTo(1);
        assertThat(lease.leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                        .getLeases(0)
                        .getID())
                .isEqualTo(7);
        var status = catchThrowableOfType(
                        StatusRuntimeException.class,
                        () -> lease.leaseRevoke(
                                LeaseRevokeRequest.newBuilder().setID(8).build()))
                .getStatus();
        assertThat(status.getCode()).isEqualTo(Status.Code.NOT_FOUND);
        assertThat(status.getDescription()).isEqualTo(Refusal.LEASE_NOT_FOUND.text());
    }

    @Test
    void aSnapshotComesInChunksWithItsDigestAtTheEnd() throws Exception {
        var image = new byte[1_000_003];
        new Random(1).nextBytes(image);
        server.node.snapshotData = image;
        var received = new ByteArrayOutputStream();
        var lastBlob = new byte[0];
        var chunks = MaintenanceGrpc.newBlockingStub(server.channel()).snapshot(SnapshotRequest.getDefaultInstance());
        long remaining = image.length;
        while (chunks.hasNext()) {
            var chunk = chunks.next();
            assertThat(chunk.hasHeader()).isFalse();
            assertThat(chunk.getBlob().size()).isPositive().isLessThanOrEqualTo(32768);
            lastBlob = chunk.getBlob().toByteArray();
            if (remaining > 0) {
                remaining -= lastBlob.length;
                received.writeBytes(lastBlob);
            }
            assertThat(chunk.getRemainingBytes()).isEqualTo(remaining);
        }
        assertThat(received.toByteArray()).isEqualTo(image);
        assertThat(lastBlob).isEqualTo(MessageDigest.getInstance("SHA-256").digest(image));
    }

    @Test
    void snapshotSizeIsLoggedInDecimalUnits() {
        assertThat(SnapshotStream.formatSize(20480)).isEqualTo("20 kB [20480 bytes]");
        assertThat(SnapshotStream.formatSize(999)).isEqualTo("999 B [999 bytes]");
        assertThat(SnapshotStream.formatSize(1_500_000)).isEqualTo("1.5 MB [1500000 bytes]");
    }

    @Test
    void statusReportsThePresentedRelease() {
        var status = MaintenanceGrpc.newBlockingStub(server.channel()).status(StatusRequest.getDefaultInstance());
        assertThat(status.getVersion()).isEqualTo("3.3.27");
        assertThat(status.getDbSize()).isEqualTo(20480);
        assertThat(status.getHeader().getRevision()).isEqualTo(1);
    }

    @Test
    void alarmAndDefragmentHaveNoHeaderAndMemberListNoRevision() {
        var maintenance = MaintenanceGrpc.newBlockingStub(server.channel());
        assertThat(maintenance.alarm(AlarmRequest.getDefaultInstance()).hasHeader())
                .isFalse();
        assertThat(maintenance
                        .defragment(DefragmentRequest.getDefaultInstance())
                        .hasHeader())
                .isFalse();
        var members = ClusterGrpc.newBlockingStub(server.channel()).memberList(MemberListRequest.getDefaultInstance());
        assertThat(members.getHeader().getRevision()).isZero();
        assertThat(members.getHeader().getMemberId()).isEqualTo(0xa1);
        assertThat(members.getMembers(0).getName()).isEqualTo("s1");
    }

    @Test
    void hashKvAtAFutureRevisionIsRejected() {
        var maintenance = MaintenanceGrpc.newBlockingStub(server.channel());
        assertThat(maintenance.hashKV(HashKVRequest.getDefaultInstance()).getCompactRevision())
                .isEqualTo(-1);
        var futureRevisionRequest = HashKVRequest.newBuilder().setRevision(99).build();
        var status = catchThrowableOfType(StatusRuntimeException.class, () -> maintenance.hashKV(futureRevisionRequest))
                .getStatus();
        assertThat(status.getDescription()).isEqualTo(Refusal.FUTURE_REVISION.text());
    }

    @Test
    void membershipChangeResponsesHaveNoRevision() {
        var cluster = ClusterGrpc.newBlockingStub(server.channel());
        var headers = List.of(
                cluster.memberAdd(MemberAddRequest.getDefaultInstance()).getHeader(),
                cluster.memberRemove(MemberRemoveRequest.getDefaultInstance()).getHeader(),
                cluster.memberUpdate(MemberUpdateRequest.getDefaultInstance()).getHeader(),
                cluster.memberPromote(MemberPromoteRequest.getDefaultInstance()).getHeader());
        assertThat(headers).allSatisfy(header -> {
            assertThat(header.getMemberId()).isEqualTo(0xa1);
            assertThat(header.getClusterId()).isEqualTo(0xc1);
            assertThat(header.getRaftTerm()).isEqualTo(2);
            assertThat(header.getRevision()).isZero();
        });
        var maintenance = MaintenanceGrpc.newBlockingStub(server.channel());
        assertThat(maintenance
                        .moveLeader(MoveLeaderRequest.getDefaultInstance())
                        .hasHeader())
                .isFalse();
    }

    @Test
    void unknownMethodReturnsUnimplemented() {
        var unknownMethod = AuthGrpc.getUserListMethod().toBuilder()
                .setFullMethodName("etcdserverpb.Auth/NoSuchMethod")
                .build();
        var status = catchThrowableOfType(
                        StatusRuntimeException.class,
                        () -> ClientCalls.blockingUnaryCall(
                                server.channel(),
                                unknownMethod,
                                CallOptions.DEFAULT,
                                AuthUserListRequest.getDefaultInstance()))
                .getStatus();
        assertThat(status.getCode()).isEqualTo(Status.Code.UNIMPLEMENTED);
    }
}
