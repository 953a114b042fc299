package dev.cetera.proxy.grpc;

import static dev.cetera.proxy.grpc.RunningProxy.put;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static dev.cetera.rpc.GrpcRequests.lockRequest;
import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.embed.RunningMember;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The services of a proxy, other than Watch, in front of a real member.
class GrpcProxyTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

    private static RunningMember member;
    private static RunningProxy proxy;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        member = new RunningMember(dir, "--unsafe-no-fsync", "--initial-cluster-release=latest");
        proxy = new RunningProxy(member.address());
    }

    @AfterAll
    static void stop() {
        proxy.close();
        member.close();
    }

    static RangeRequest.Builder range(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key));
    }

    /// Returns `key=value` for each result.
    static List<String> get(Channel channel, RangeRequest.Builder request) {
        return keyValues(KVGrpc.newBlockingStub(channel).range(request.build()));
    }

    private static List<String> keyValues(RangeResponse response) {
        return response.getKvsList().stream()
                .map(kv -> kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8())
                .toList();
    }

    private static long grant() {
        return LeaseGrpc.newBlockingStub(proxy.channel())
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                .getID();
    }

    private static void revoke(Channel channel, long lease) {
        var _ = LeaseGrpc.newBlockingStub(channel)
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    }

    private static PutRequest putRequest(String key, String value, long lease) {
        return PutRequest.newBuilder()
                .setKey(bytes(key))
                .setValue(bytes(value))
                .setLease(lease)
                .setPrevKv(true)
                .build();
    }

    @Test
    void relaysErrorsAndRefusesRequestsOverTheSendLimit() {
        assertThatThrownBy(() -> put(proxy.channel(), "", "v"))
                .hasMessage("INVALID_ARGUMENT: etcdserver: key is not provided");
        assertThatThrownBy(() -> put(proxy.channel(), "large", "x".repeat(1_600_000)))
                .hasMessageContaining("RESOURCE_EXHAUSTED")
                .hasMessageContaining("vs. 1572864");
        assertThat(get(member.channel(), range("large"))).isEmpty();
    }

    @Test
    void serializableRangesAreCachedAndLinearizableOnesNever() throws Exception {
        put(member.channel(), "cached", "1");
        await("a cache hit", TIMEOUT, () -> {
            assertThat(get(proxy.channel(), range("cached").setSerializable(true)))
                    .containsExactly("cached=1");
            return proxy.metric("etcd_grpc_proxy_cache_hits_total") > 0;
        });
        assertThat(get(proxy.channel(), range("cached"))).containsExactly("cached=1");
        put(member.channel(), "cached", "2");
        assertThat(get(proxy.channel(), range("cached"))).containsExactly("cached=2");
    }

    @Test
    void everyKindOfWriteThroughTheProxyIsVisibleAtOnce() {
        var kv = KVGrpc.newBlockingStub(proxy.channel());
        var read = range("w/").setRangeEnd(bytes("w0")).setSerializable(true);
        assertThat(get(proxy.channel(), read)).isEmpty();
        put(proxy.channel(), "w/a", "1");
        assertThat(get(proxy.channel(), read)).containsExactly("w/a=1");

        long lease = grant();
        var nestedTxn =
                TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(putRequest("w/b", "2", lease)));
        var _ = kv.txn(TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestTxn(nestedTxn))
                .build());
        assertThat(get(proxy.channel(), read)).containsExactly("w/a=1", "w/b=2");

        revoke(proxy.channel(), lease);
        assertThat(get(proxy.channel(), read)).containsExactly("w/a=1");

        var _ = kv.deleteRange(deleteRangeRequest(bytes("w"), bytes("x")));
        assertThat(get(proxy.channel(), read)).isEmpty();
    }

    @Test
    void orderingRetriesStaleSerializableRangeAsLinearizable() throws Exception {
        var currentRevision = new AtomicLong(10);
        var laggingMember = NettyServerBuilder.forAddress(RunningProxy.ANY_PORT)
                .addService(new KVGrpc.KVImplBase() {
                    @Override
                    public void range(RangeRequest request, StreamObserver<RangeResponse> responseObserver) {
                        var header = ResponseHeader.newBuilder()
                                .setRevision(request.getSerializable() ? 5 : currentRevision.get());
                        responseObserver.onNext(
                                RangeResponse.newBuilder().setHeader(header).build());
                        responseObserver.onCompleted();
                    }
                })
                .build()
                .start();
        try (var orderedProxy = new RunningProxy(
                (InetSocketAddress) laggingMember.getListenSockets().getFirst(),
                "--experimental-serializable-ordering")) {
            var kv = KVGrpc.newBlockingStub(orderedProxy.channel());
            var serializable = range("k").setSerializable(true).build();
            assertThat(kv.range(serializable).getHeader().getRevision()).isEqualTo(5);
            assertThat(kv.range(range("other").build()).getHeader().getRevision())
                    .isEqualTo(10);
            assertThat(kv.range(serializable).getHeader().getRevision()).isEqualTo(10);
        } finally {
            laggingMember.shutdownNow();
        }
    }

    @Test
    void aNamespaceIsAddedToRequestsAndRemovedFromResponses() throws Exception {
        long lease = grant();
        var _ = KVGrpc.newBlockingStub(member.channel()).put(putRequest("ns0", "outside", lease));
        try (var namespacedProxy = new RunningProxy(member.address(), "--namespace=ns/");
                var watch = WatchCoalescingTest.stream(namespacedProxy.channel())) {
            var kv = KVGrpc.newBlockingStub(namespacedProxy.channel());
            var allKeys = RangeRequest.newBuilder().setKey(UNBOUNDED).setRangeEnd(UNBOUNDED);
            put(namespacedProxy.channel(), "a", "1");
            WatchCoalescingTest.subscribe(
                    watch, WatchCoalescingTest.key("").setRangeEnd(UNBOUNDED).setPrevKv(true));
            put(member.channel(), "nt", "outside");
            assertThat(kv.put(putRequest("a", "2", lease)).getPrevKv().getKey()).isEqualTo(bytes("a"));
            var event = watch.next().getEvents(0);
            assertThat(List.of(event.getKv().getKey(), event.getPrevKv().getKey()))
                    .containsOnly(bytes("a"));
            assertThat(get(member.channel(), range("ns/a"))).containsExactly("ns/a=2");
            assertThat(get(namespacedProxy.channel(), allKeys)).containsExactly("a=2");
            assertThat(keyValues(kv.rangeStream(allKeys.build()).next().getRangeResponse()))
                    .containsExactly("a=2");

            var nestedTxn =
                    TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(allKeys));
            var txn = kv.txn(TxnRequest.newBuilder()
                    .addCompare(Compare.newBuilder()
                            .setKey(bytes("a"))
                            .setTarget(Compare.CompareTarget.VALUE)
                            .setValue(bytes("2")))
                    .addSuccess(RequestOp.newBuilder().setRequestTxn(nestedTxn))
                    .build());
            assertThat(keyValues(
                            txn.getResponses(0).getResponseTxn().getResponses(0).getResponseRange()))
                    .containsExactly("a=2");

            var timeToLive = timeToLiveWithKeysRequest(lease);
            assertThat(LeaseGrpc.newBlockingStub(namespacedProxy.channel())
                            .leaseTimeToLive(timeToLive)
                            .getKeysList())
                    .containsExactly(bytes("a"));
            assertThatThrownBy(() -> put(namespacedProxy.channel(), "", "v"))
                    .hasMessageContaining("key is not provided");

            var deleted = kv.deleteRange(DeleteRangeRequest.newBuilder()
                    .setKey(UNBOUNDED)
                    .setRangeEnd(UNBOUNDED)
                    .setPrevKv(true)
                    .build());
            assertThat(deleted.getPrevKvsList())
                    .extracting(keyValue -> keyValue.getKey())
                    .containsExactly(bytes("a"));
            assertThat(get(member.channel(), range("ns0"))).containsExactly("ns0=outside");
        }
    }

    private static TestStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAlive(Channel channel, long lease) {
        var stream = new TestStream<>(channel, LeaseGrpc.getLeaseKeepAliveMethod());
        stream.send(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        return stream;
    }

    @Test
    void keepAlivesOfOneLeaseShareRenewalsAndNoneOutlivesTheLease() throws Exception {
        long lease = grant();
        try (var link = new Link(member.address())) {
            link.cut(); // so that all requests wait together
            try (var linkedProxy = new RunningProxy(link.address())) {
                var streams = new ArrayList<TestStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>>();
                for (int i = 0; i < 200; i++) {
                    streams.add(keepAlive(linkedProxy.channel(), lease));
                }
                var receivedMetric = "grpc_server_msg_received_total{grpc_method=\"LeaseKeepAlive\","
                        + "grpc_service=\"etcdserverpb.Lease\",grpc_type=\"bidi_stream\"}";
                await("all requests", TIMEOUT, () -> linkedProxy.metric(receivedMetric) == streams.size());
                link.restore();
                for (var stream : streams) {
                    assertThat(stream.next()).extracting("ID", "TTL").containsExactly(lease, 600L);
                }
                assertThat(linkedProxy.metric("cetera_grpc_proxy_upstream_renewals_total"))
                        .isEqualTo(2);

                revoke(member.channel(), lease);
                try (var lastStream = keepAlive(linkedProxy.channel(), lease)) {
                    lastStream.halfClose();
                    assertThat(lastStream.next().getTTL()).isZero();
                    assertThat(lastStream.awaitEnd().isOk()).isTrue();
                }
                link.cut();
                assertThat(streams.getFirst().awaitEnd().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            }
        }
    }

    @Test
    void aStreamMaySendMoreKeepAlivesThanItsWindow() throws Exception {
        try (var stream = keepAlive(proxy.channel(), 1)) {
            for (int lease = 2; lease <= 300; lease++) {
                stream.send(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            }
            for (int lease = 1; lease <= 300; lease++) {
                assertThat(stream.next().getID()).isEqualTo(lease);
            }
        }
    }

    @Test
    void snapshotIsRelayedWithValidChecksum() throws Exception {
        put(member.channel(), "snapshot", "x".repeat(1_000_000));
        var file = ByteString.EMPTY;
        for (var parts =
                        MaintenanceGrpc.newBlockingStub(proxy.channel()).snapshot(SnapshotRequest.getDefaultInstance());
                parts.hasNext(); ) {
            file = file.concat(parts.next().getBlob());
        }
        int hashOffset = file.size() - 32;
        assertThat(hashOffset).isGreaterThan(1_000_000);
        assertThat(MessageDigest.getInstance("SHA-256")
                        .digest(file.substring(0, hashOffset).toByteArray()))
                .isEqualTo(file.substring(hashOffset).toByteArray());
    }

    @Test
    void aCancelledLockCallLeavesTheQueue() {
        var queue = range("lock/").setRangeEnd(bytes("lock0"));
        var locks = LockGrpc.newFutureStub(proxy.channel());
        var _ = locks.lock(lockRequest(bytes("lock"), grant()));
        await("the holder", TIMEOUT, () -> get(member.channel(), queue).size() == 1);
        var waiter = locks.lock(lockRequest(bytes("lock"), grant()));
        await("the waiter", TIMEOUT, () -> get(member.channel(), queue).size() == 2);
        waiter.cancel(true);
        await(
                "the waiter's key is deleted",
                TIMEOUT,
                () -> get(member.channel(), queue).size() == 1);
    }

    private static List<String> listClientUrls(RunningProxy targetProxy) {
        return ClusterGrpc.newBlockingStub(targetProxy.channel())
                .memberList(MemberListRequest.getDefaultInstance())
                .getMembersList()
                .stream()
                .flatMap(listedMember -> listedMember.getClientURLsList().stream())
                .toList();
    }

    private static RunningProxy startRegisteredProxy(String address) throws Exception {
        return new RunningProxy(
                member.address(), "--advertise-client-url=" + address, "--resolver-prefix=proxies", "--resolver-ttl=2");
    }

    @Test
    void proxiesRegisterAndListEachOther() throws Exception {
        put(member.channel(), "proxies/foreign", "no JSON");
        try (var first = startRegisteredProxy("one.test:1")) {
            try (var _ = startRegisteredProxy("two.test:2")) {
                await("both proxies", TIMEOUT, () -> listClientUrls(first).equals(List.of("one.test:1", "two.test:2")));
            }
            await("the remaining proxy", TIMEOUT, () -> listClientUrls(first).equals(List.of("one.test:1")));

            var key = range("proxies/one.test:1");
            var registration =
                    KVGrpc.newBlockingStub(member.channel()).range(key.build()).getKvs(0);
            assertThat(registration.getValue().toStringUtf8())
                    .startsWith("{\"Op\":0,\"Addr\":\"one.test:1\",\"Metadata\":\"{\\\"name\\\":\\\"");
            revoke(member.channel(), registration.getLease());
            await(
                    "a new registration",
                    TIMEOUT,
                    () -> !get(member.channel(), key).isEmpty());
        }
    }

    @Test
    void withoutAnAdvertisedUrlTheRealMembersAreListed() throws Exception {
        assertThat(listClientUrls(proxy)).containsExactly("127.0.0.1:23790");
        try (var transparent = new RunningProxy(member.address(), "--advertise-client-url=")) {
            assertThat(listClientUrls(transparent)).containsExactly("http://127.0.0.1:0");
        }
    }

    static int healthStatusCode(RunningProxy targetProxy) throws Exception {
        var connection = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + targetProxy.address().getPort() + "/health")
                        .toURL()
                        .openConnection();
        try {
            return connection.getResponseCode();
        } finally {
            connection.disconnect();
        }
    }

    @Test
    void healthIs503WhileMembersAreUnreachable() throws Exception {
        try (var link = new Link(member.address());
                var linkedProxy = new RunningProxy(link.address())) {
            await("health", TIMEOUT, () -> healthStatusCode(linkedProxy) == 200);
            link.cut();
            await("no health", TIMEOUT, () -> healthStatusCode(linkedProxy) == 503);
        }
    }

    @Test
    void metricsAreRelayedFromMemberAndFailWhileItIsDown() throws Exception {
        assertThat(RunningProxy.metric(proxy.address(), "etcd_server_has_leader"))
                .isEqualTo(1);
        try (var closedPortSocket = new Socket()) {
            closedPortSocket.bind(RunningProxy.ANY_PORT);
            try (var proxyWithoutMember =
                    new RunningProxy((InetSocketAddress) closedPortSocket.getLocalSocketAddress())) {
                assertThatThrownBy(() -> RunningProxy.metric(proxyWithoutMember.address(), "etcd_server_has_leader"))
                        .hasMessageContaining("response code: 500");
                assertThat(proxyWithoutMember.metric("etcd_grpc_proxy_cache_hits_total"))
                        .isZero();
            }
        }
    }
}
