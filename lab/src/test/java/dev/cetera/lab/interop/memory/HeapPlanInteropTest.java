package dev.cetera.lab.interop.memory;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static dev.cetera.rpc.GrpcRequests.putOp;
import static dev.cetera.rpc.GrpcRequests.rangeRequest;
import static dev.cetera.rpc.GrpcRequests.watchRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Fills the budgets of a member with the smallest planned heap, and keeps each full while it fills the next.
///
/// It fills the state (with the key index and roles), watchers, streams, chunks, events, requests
/// and connections, and with them the pool. Its writes also cycle the event ring and the recent log. It does not
/// fill the budgets that need a second member or a stalled disk, nor those for the peer port, gateway responses,
/// deletes, tokens and the v2 history.
@Tag("interop")
class HeapPlanInteropTest {
    private static final long MIB = 1 << 20;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[1_000_000]);
    private static final int LARGE_KEYS = 60;
    private static final int TXN_OPS = 1000;

    /// The long keys that fill the memtables and the cache of the key index.
    private static final int INDEX_KEYS = 30_000;

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// The connections that hold the member's memory.
    private final List<AutoCloseable> loadConnections = new ArrayList<>();

    /// The errors and cancel reasons that the load has received.
    private final Set<String> errors = ConcurrentHashMap.newKeySet();

    /// Keeps its connection, because the member accepts no new one at the end.
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private Cluster cluster;
    private Member member;
    private int keyCount;

    @BeforeEach
    void start() throws IOException {
        cluster = scope.closing(Cluster.of(scope.directory(), 1, "--max-txn-ops", "" + TXN_OPS))
                .start(List.of(Program.underTest().withEnvironment(Map.of("CETERA_JAVA_OPTS", "-Xmx256m"))));
        member = cluster.member(0);
    }

    @AfterEach
    void stop() throws Exception {
        endLoad();
        http.shutdownNow();
    }

    @Test
    void memberSurvivesWithAllMemoryBudgetsFull() throws Exception {
        putLarge(0);
        fillIndex();
        fillRoles();
        var unreadChannel = connect();
        for (int i = 0; i < LARGE_KEYS; i++) {
            watch(unreadChannel, 1, List.of(largeKey(i)));
        }
        fillWatchers();
        fillStreams();
        fillChunks();
        for (int i = 0; i < LARGE_KEYS; i++) {
            putLarge(i);
        }
        cluster.eventually("keys are still accepted", () -> addKeys().isOk());
        fillRequests();
        fillConnections();

        cluster.eventually("one scrape shows all budgets full", () -> {
            var metrics = scrape();
            assertThat(metrics.value("cetera_memory_pool_limit_bytes")).isEqualTo(84 * MIB);
            return metrics.value("cetera_memory_pool_used_bytes") > 83 * MIB
                    && metrics.used("state") > 102 * MIB
                    && metrics.used("watchers") > 13 * MIB
                    && metrics.used("streams") > MIB
                    && metrics.used("events") >= 3 * MIB
                    && metrics.used("requests") > 4 * MIB
                    && metrics.used("chunks") >= MIB
                    && metrics.refusals("events") > 0;
        });
        var metricsWhenFull = scrape();
        for (var budget : List.of("state", "watchers", "streams", "requests")) {
            assertThat(metricsWhenFull.refusals(budget)).as(budget).isPositive();
        }
        assertThat(countKeys()).isEqualTo(keyCount);

        endLoad();
        cluster.eventually("only the state borrows", () -> scrape().value("cetera_memory_pool_used_bytes") <= 72 * MIB);
        var kv = scope.closing(new RawConnection(member)).kv(WAIT_TIMEOUT);
        var deleted = kv.deleteRange(deleteRangeRequest(longKey(0), longKey(5000)));
        var _ = kv.compact(CompactionRequest.newBuilder()
                .setRevision(deleted.getHeader().getRevision())
                .build());
        assertThat(countKeys()).isEqualTo(keyCount - 5000);
        var _ = auth().roleDelete(
                        AuthRoleDeleteRequest.newBuilder().setRole("role0").build());
        assertThat(addRole("again").getCode()).isEqualTo(Status.Code.OK);
        assertThat(kv.range(largeRange()).getKvs(0).getValue()).isEqualTo(VALUE);
        assertThat(member.logFrom(0)).doesNotContain("OutOfMemoryError");
    }

    /// Adds keys until the index has its largest share of the state, and overwrites them to fill its cache.
    private void fillIndex() {
        while (keyCount < INDEX_KEYS) {
            cluster.eventually("keys are added", () -> addKeys().isOk());
        }
        for (int i = 0; i < keyCount; i += TXN_OPS) {
            int firstIndex = i;
            cluster.eventually("keys are overwritten", () -> putKeys(firstIndex).isOk());
        }
    }

    private void fillRoles() {
        var status = Status.OK;
        for (int i = 0; status.isOk(); i++) {
            assertThat(i).as("roles").isLessThan(200);
            status = addRole("role" + i);
        }
        assertThat(status.getDescription()).isEqualTo(Refusal.NO_MEMORY.text());
    }

    /// Adds a role that counts as half a megabyte.
    private Status addRole(String name) {
        var permission = Permission.newBuilder().setKey(ByteString.copyFromUtf8("p".repeat(250_000)));
        try {
            var _ = auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
            var _ = auth().roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                    .setName(name)
                    .setPerm(permission)
                    .build());
            return Status.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus();
        }
    }

    private AuthGrpc.AuthBlockingStub auth() {
        return AuthGrpc.newBlockingStub(cluster.connection(member).channel()).withDeadlineAfter(WAIT_TIMEOUT);
    }

    private void fillWatchers() throws InterruptedException {
        var channel = connect();
        var padding = ByteString.copyFrom(new byte[50_000]);
        for (int stream = 0; stream < 3; stream++) {
            var watchedKeys = new ArrayList<ByteString>();
            for (int i = 0; i < 120; i++) {
                watchedKeys.add(ByteString.copyFromUtf8(stream + "/" + i).concat(padding));
            }
            watch(channel, watchedKeys.size(), watchedKeys);
        }
        assertThat(errors).anyMatch(error -> error.contains("too many watchers"));
    }

    private void fillStreams() {
        var metadata = new Metadata();
        metadata.put(Metadata.Key.of("padding", Metadata.ASCII_STRING_MARSHALLER), "x".repeat(10_000));
        for (int connection = 0; connection < 3; connection++) {
            var channel = connect();
            for (int i = 0; i < 450; i++) {
                var copy = new Metadata();
                copy.merge(metadata);
                var _ = call(channel, LeaseGrpc.getLeaseKeepAliveMethod(), copy, new Semaphore(0));
            }
        }
        cluster.eventually("streams are refused", () -> scrape().refusals("streams") > 0);
    }

    /// Uses a connection for each range, because a connection that is not read holds only one chunk.
    private void fillChunks() throws Exception {
        for (int i = 0; i < 4; i++) {
            sendWithoutReading(connect(), KVGrpc.getRangeMethod(), largeRange());
        }
        cluster.eventually("unread chunks count", () -> scrape().used("chunks") >= MIB);
    }

    private void fillRequests() throws Exception {
        var partialRequest = ("POST /v3beta/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: 250000\r\n\r\n"
                        + "{\"value\":\"" + "A".repeat(200_000))
                .getBytes(StandardCharsets.US_ASCII);
        long refusalsBefore = scrape().refusals("requests");
        for (int i = 0; i < 40; i++) {
            openSocket().getOutputStream().write(partialRequest);
        }
        cluster.eventually("requests are refused", () -> scrape().refusals("requests") > refusalsBefore);
    }

    private void fillConnections() throws IOException {
        // Without the pool, the member would accept 8,419.
        for (int i = 0; i < 400; i++) {
            var _ = openSocket();
        }
        cluster.eventually(
                "connections are limited",
                () -> member.logFrom(0).contains("connections are open, which is the maximum"));
    }

    private static ByteString largeKey(int i) {
        return ByteString.copyFromUtf8("large/" + i);
    }

    private static ByteString longKey(int i) {
        return ByteString.copyFromUtf8("long/" + (10_000_000 + i) + "k".repeat(1000));
    }

    /// A range with an end, which the member streams in chunks.
    private static RangeRequest largeRange() {
        return rangeRequest(largeKey(0), largeKey(1));
    }

    private void putLarge(int i) {
        var put = PutRequest.newBuilder().setKey(largeKey(i)).setValue(VALUE);
        var txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put));
        cluster.eventually("a large value is written", () -> write(txn).isOk());
    }

    private Status addKeys() {
        var status = putKeys(keyCount);
        keyCount += status.isOk() ? TXN_OPS : 0;
        return status;
    }

    private Status putKeys(int firstIndex) {
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < TXN_OPS; i++) {
            txn.addSuccess(putOp(PutRequest.newBuilder().setKey(longKey(firstIndex + i))));
        }
        return write(txn);
    }

    private Status write(TxnRequest.Builder txn) {
        try {
            var _ = cluster.connection(member).kv(WAIT_TIMEOUT).txn(txn.build());
            return Status.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus();
        }
    }

    private long countKeys() {
        var count = RangeRequest.newBuilder()
                .setKey(longKey(0))
                .setRangeEnd(longKey(keyCount))
                .setCountOnly(true);
        return cluster.connection(member).kv(WAIT_TIMEOUT).range(count.build()).getCount();
    }

    /// Opens a connection whose flow-control window is so small that unread responses stay in the member.
    private ManagedChannel connect() {
        var endpoint = URI.create(member.endpoint());
        var channel = NettyChannelBuilder.forAddress(endpoint.getHost(), endpoint.getPort())
                .usePlaintext()
                .disableRetry()
                .flowControlWindow(64 << 10)
                .build();
        loadConnections.add(channel::shutdownNow);
        return channel;
    }

    private Socket openSocket() throws IOException {
        var endpoint = URI.create(member.endpoint());
        var socket = new Socket(endpoint.getHost(), endpoint.getPort());
        loadConnections.add(socket);
        return socket;
    }

    private void endLoad() throws Exception {
        for (var connection : loadConnections) {
            connection.close();
        }
        loadConnections.clear();
    }

    /// Creates watchers on one stream, and reads no more than `responses` responses.
    private void watch(ManagedChannel channel, int responses, List<ByteString> watchedKeys)
            throws InterruptedException {
        var received = new Semaphore(0);
        var call = call(channel, WatchGrpc.getWatchMethod(), new Metadata(), received);
        call.request(responses);
        for (var key : watchedKeys) {
            call.sendMessage(watchRequest(WatchCreateRequest.newBuilder().setKey(key)));
        }
        await(received, 1 + responses);
    }

    private <Q> void sendWithoutReading(ManagedChannel channel, MethodDescriptor<Q, ?> method, Q request)
            throws InterruptedException {
        var received = new Semaphore(0);
        var call = call(channel, method, new Metadata(), received);
        call.sendMessage(request);
        call.halfClose();
        await(received, 1);
    }

    private static void await(Semaphore received, int count) throws InterruptedException {
        assertThat(received.tryAcquire(count, WAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .isTrue();
    }

    /// Starts a call that releases a permit for its headers, for each message and for its end.
    private <Q, A> ClientCall<Q, A> call(
            ManagedChannel channel, MethodDescriptor<Q, A> method, Metadata metadata, Semaphore received) {
        var call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata headers) {
                        received.release();
                    }

                    @Override
                    public void onMessage(A message) {
                        if (message instanceof WatchResponse response) {
                            errors.add(response.getCancelReason());
                        }
                        received.release();
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        errors.add(Objects.toString(status.getDescription(), ""));
                        received.release();
                    }
                },
                metadata);
        return call;
    }

    private Scrape scrape() throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(member.endpoint() + "/metrics"))
                .timeout(WAIT_TIMEOUT)
                .build();
        return new Scrape(http.send(request, BodyHandlers.ofString()).body());
    }

    private record Scrape(String text) {
        long value(String series) {
            var line = text.lines()
                    .filter(candidate -> candidate.startsWith(series + " "))
                    .findFirst()
                    .orElseThrow();
            return (long) Double.parseDouble(line.substring(series.length()));
        }

        long used(String budget) {
            return value("cetera_memory_budget_used_bytes{budget=\"" + budget + "\"}");
        }

        long refusals(String budget) {
            return value("cetera_memory_budget_refusals_total{budget=\"" + budget + "\"}");
        }
    }
}
