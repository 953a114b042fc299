package dev.cetera.http2;

import static dev.cetera.rpc.GrpcRequests.putRequest;
import static dev.cetera.rpc.GrpcRequests.rangeRequest;
import static dev.cetera.testkit.Await.await;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.http.LazyValues;
import dev.cetera.listener.TestServer;
import dev.cetera.memory.ClientMemory;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.node.Callback;
import dev.cetera.node.FakeNode;
import dev.cetera.rpc.RpcLimits;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.util.internal.ThreadExecutorMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class Http2StreamWriterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final CallOptions ANY_SIZE = CallOptions.DEFAULT.withMaxInboundMessageSize(Integer.MAX_VALUE);
    private static final RangeRequest ALL_KEYS =
            rangeRequest(ByteString.copyFrom(new byte[1]), ByteString.copyFrom(new byte[1]));
    private static final int LARGE_VALUE_BYTES = 5 << 20;

    private TestServer server;

    @BeforeEach
    void start() throws Exception {
        server = new TestServer();
    }

    private LazyValues serve(int count, int valueBytes, ConnectionTimeouts timeouts) throws Exception {
        server.close();
        server = new TestServer(timeouts);
        server.demandViews();
        var values = new LazyValues(count, valueBytes);
        server.node.streamedRange = values;
        return values;
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /// A call that reads its response only when the test requests it.
    private static final class ManualCall<Q, A> extends ClientCall.Listener<A> {
        final CompletableFuture<A> message = new CompletableFuture<>();
        final CompletableFuture<Status> closeStatus = new CompletableFuture<>();
        final ClientCall<Q, A> call;

        ManualCall(TestServer server, MethodDescriptor<Q, A> method, Q request) {
            call = server.channel().newCall(method, ANY_SIZE);
            call.start(this, new Metadata());
            call.sendMessage(request);
            call.halfClose();
        }

        @Override
        public void onMessage(A response) {
            message.complete(response);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            closeStatus.complete(status);
        }
    }

    private ManualCall<RangeRequest, RangeResponse> rangeAllKeys() {
        return new ManualCall<>(server, KVGrpc.getRangeMethod(), ALL_KEYS);
    }

    /// Uses a separate connection, because backpressure applies to all calls of a connection.
    private void assertOtherConnectionIsServed() {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
        var otherChannel =
                NettyChannelBuilder.forAddress(server.address()).usePlaintext().build();
        try {
            assertThat(KVGrpc.newBlockingStub(otherChannel).put(put).hasHeader())
                    .isTrue();
        } finally {
            otherChannel.shutdownNow();
        }
    }

    /// Returns the number of requests, after any range in progress has finished.
    private static int requestCount(FakeNode node) {
        synchronized (node) {
            return node.requests.size();
        }
    }

    @Test
    void chunkedResponseArrivesAsOneMessage() throws Exception {
        var values = serve(9_000, 1_000, ConnectionTimeouts.DEFAULT);
        var response = ClientCalls.blockingUnaryCall(server.channel(), KVGrpc.getRangeMethod(), ANY_SIZE, ALL_KEYS);
        assertThat(response.getCount()).isEqualTo(9_000);
        assertThat(response.getHeader().getRevision()).isEqualTo(1);
        assertThat(response.getKvsList().stream().map(kv -> kv.toByteString()))
                .isEqualTo(IntStream.range(0, 9_000)
                        .mapToObj(i -> ByteString.copyFrom(values.keyValueAt(i).encoded()))
                        .toList());
        assertThat(server.metrics.server.clientSentBytes.value()).isEqualTo(response.getSerializedSize());
        assertThat(server.services.unaryInFlight()).isZero();
        assertOtherConnectionIsServed();
    }

    /// The node resolves the auth token on another thread.
    @Test
    void responseIsChunkedAfterAsynchronousAuthentication() throws Exception {
        var values = serve(9_000, 1_000, ConnectionTimeouts.DEFAULT);
        var headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "alice");
        var channel =
                ClientInterceptors.intercept(server.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
        var response = ClientCalls.blockingUnaryCall(channel, KVGrpc.getRangeMethod(), ANY_SIZE, ALL_KEYS);
        assertThat(response.getKvsCount()).isEqualTo(9_000);
        assertThat(values.producedBytes.get()).isEqualTo(values.bytes());
    }

    @Test
    void manyChunkedResponsesShareAConnection() throws Exception {
        var clients = new ArrayList<ManualCall<RangeRequest, RangeResponse>>();
        for (int i = 0; i < 20; i++) {
            server.node.streamedRange = new LazyValues(1_000 + i, 1_000);
            clients.add(rangeAllKeys());
            int expectedCount = i + 1;
            await("the range is asked for", TIMEOUT, () -> requestCount(server.node) == expectedCount);
        }
        clients.forEach(client -> client.call.request(1));
        for (int i = 0; i < clients.size(); i++) {
            assertThat(clients.get(i).message.get(30, SECONDS).getKvsCount()).isEqualTo(1_000 + i);
        }
    }

    /// The gRPC proxy has such a source. Netty runs a due timer only after it has polled its sockets.
    @Test
    void synchronousSourceLetsTheEventLoopPollBetweenChunks() throws Exception {
        var values = serve(900, 1_000, ConnectionTimeouts.DEFAULT);
        var chunksSincePoll = new AtomicInteger();
        var maxChunksSincePoll = new AtomicInteger();
        values.callbackExecutor = callback -> {
            maxChunksSincePoll.accumulateAndGet(chunksSincePoll.incrementAndGet(), Math::max);
            var _ = ThreadExecutorMap.currentExecutor().schedule(() -> chunksSincePoll.set(0), 0, SECONDS);
            callback.run();
        };
        var response = ClientCalls.blockingUnaryCall(server.channel(), KVGrpc.getRangeMethod(), ANY_SIZE, ALL_KEYS);
        assertThat(response.getKvsCount()).isEqualTo(900);
        assertThat(maxChunksSincePoll).hasValue(1);
    }

    @Test
    void chunksAreProducedOnlyAsTheClientReads() throws Exception {
        var values = serve(50_000, 1_000, ConnectionTimeouts.DEFAULT);
        var client = rangeAllKeys();
        await("a piece is made", TIMEOUT, () -> values.producedBytes.get() > 0);
        assertOtherConnectionIsServed();
        assertOtherConnectionIsServed();
        long window = 1 << 20; // the client library buffers this much without a request
        assertThat(values.producedBytes.get()).isLessThan(2 * window);
        client.call.request(1);
        assertThat(client.message.get(30, SECONDS).getKvsCount()).isEqualTo(50_000);
        assertThat(client.closeStatus.get(30, SECONDS).isOk()).isTrue();
    }

    @Test
    void stalledReaderIsResetWhenItsViewIsNeeded() throws Exception {
        var values = serve(50_000, 1_000, new ConnectionTimeouts(10_000, 10_000, 200));
        var client = rangeAllKeys();
        values.closed.get(30, SECONDS);
        assertThat(values.producedBytes.get()).isPositive().isLessThan(values.bytes());
        await("gRPC has forgotten it", TIMEOUT, () -> server.services.unaryInFlight() == 0);
        assertOtherConnectionIsServed();
        client.call.request(1);
        assertThat(client.closeStatus.get(30, SECONDS).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    }

    @Test
    void waitingForTheMemberIsNoStall() throws Exception {
        var values = serve(300, 1_000, new ConnectionTimeouts(10_000, 10_000, 100));
        values.callbackExecutor = CompletableFuture.delayedExecutor(300, MILLISECONDS);
        var client = rangeAllKeys();
        client.call.request(1);
        assertThat(client.message.get(30, SECONDS).getKvsCount()).isEqualTo(300);
    }

    @ParameterizedTest
    @ValueSource(strings = {"KV/RangeStream", "Maintenance/Snapshot"})
    void streamWithoutWindowIsResetWhenItsViewIsNeeded(String method) throws Exception {
        var values = serve(9_000, 1_000, new ConnectionTimeouts(10_000, 10_000, 200));
        try (var client = new FrameClient(server.address())) {
            client.sendSetting(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE, 0);
            client.call(1, FrameClient.callHeaders(method), ALL_KEYS);
            assertThat(client.readResponse(1).getLast().type()).isEqualTo(Http2FrameTypes.RST_STREAM);
            await(
                    "its view is closed",
                    TIMEOUT,
                    () -> server.node.openSnapshots.isEmpty()
                            && (values.producedBytes.get() == 0 || values.closed.isDone()));
        }
    }

    @Test
    void stalledStreamEndsUnderContentionAndItsConnectionStays() throws Exception {
        var values = serve(9_000, 1_000, ConnectionTimeouts.DEFAULT);
        try (var client = new FrameClient(server.address())) {
            client.call(1, FrameClient.callHeaders("KV/Range"), ALL_KEYS);
            var _ = client.readFrame();
            await("it has begun", TIMEOUT, () -> values.producedBytes.get() > 65_535);
            server.addUnsentBytes(2 * ClientMemory.UNSENT_BYTES);
            assertThat(client.readResponse(1).getLast().type()).isEqualTo(Http2FrameTypes.RST_STREAM);
            assertThat(client.readUntilPingAck()).noneMatch(frame -> frame.type() == Http2FrameTypes.GO_AWAY);
        }
    }

    private void putValue(int bytes) {
        var request = putRequest(ByteString.copyFromUtf8("k"), ByteString.copyFrom(new byte[bytes]));
        server.node.put(request, new Callback<>() {
            @Override
            public void onSuccess(PutResponse value) {}

            @Override
            public void onError(Refusal error) {
                throw new AssertionError(error);
            }
        });
    }

    private ManualCall<TxnRequest, TxnResponse> rangeAllKeysInTxn() {
        var request = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(ALL_KEYS))
                .build();
        return new ManualCall<>(server, KVGrpc.getTxnMethod(), request);
    }

    @Test
    void theReadsOfATransactionAreEncodedAsTheClientConsumesThem() throws Exception {
        var values = new LazyValues(2_000, 1_000);
        server.node.streamedRange = values;
        var client = rangeAllKeysInTxn();
        client.call.request(1);
        var range = client.message.get(30, SECONDS).getResponses(0).getResponseRange();
        assertThat(range.getKvsCount()).isEqualTo(2_000);
        assertThat(range.getKvs(1_999).toByteArray())
                .isEqualTo(values.keyValueAt(1_999).encoded());
        assertThat(client.closeStatus.get(30, SECONDS).isOk()).isTrue();
    }

    @Test
    void aCancelledTransactionClosesItsReads() throws Exception {
        var values = new LazyValues(100_000, 1_000);
        server.node.streamedRange = values;
        var client = rangeAllKeysInTxn();
        await("the response has begun", TIMEOUT, () -> values.producedBytes.get() > 0);
        client.call.cancel("not needed", null);
        values.closed.get(30, SECONDS);
        assertThat(values.producedBytes.get()).isLessThan(values.bytes() / 2);
    }

    private long rangeRequestCount() {
        return server.node.requests.stream().filter(ALL_KEYS::equals).count();
    }

    /// Leaves the large response to a write unread.
    private ManualCall<TxnRequest, TxnResponse> fillBacklog() throws Exception {
        putValue(LARGE_VALUE_BYTES);
        var request = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(ALL_KEYS))
                .addSuccess(RequestOp.newBuilder().setRequestPut(putRequest(ALL_KEYS.getKey(), ByteString.EMPTY)))
                .build();
        var call = new ManualCall<>(server, KVGrpc.getTxnMethod(), request);
        await("the response is buffered", TIMEOUT, () -> server.unsentBytes() > LARGE_VALUE_BYTES);
        return call;
    }

    @Test
    void callsQueueBehindUnreadResponsesToWrites() throws Exception {
        var first = fillBacklog();
        long earlierCount = rangeRequestCount();
        var second = rangeAllKeys();
        assertOtherConnectionIsServed();
        assertThat(rangeRequestCount()).isEqualTo(earlierCount);
        first.call.request(1);
        second.call.request(1);
        assertThat(second.closeStatus.get(30, SECONDS).isOk()).isTrue();
    }

    @Test
    void chunkedResponseIsNotBlockedByAnUnreadStream() throws Exception {
        putValue(3 << 20); // above the client's window
        var unreadCall = rangeAllKeys();
        await("the value is asked for", TIMEOUT, () -> rangeRequestCount() == 1);
        assertOtherConnectionIsServed();
        server.node.streamedRange = new LazyValues(9_000, 1_000);
        var readCall = rangeAllKeys();
        readCall.call.request(1);
        assertThat(readCall.message.get(30, SECONDS).getKvsCount()).isEqualTo(9_000);
        assertThat(unreadCall.message).isNotDone();
    }

    @Test
    void chunkedResponsesAreServedRoundRobinUnderBackpressure() throws Exception {
        putValue(3 << 20);
        var unreadCall = rangeAllKeys();
        await("the value is asked for", TIMEOUT, () -> rangeRequestCount() == 1);
        assertOtherConnectionIsServed();
        server.node.streamedRange = new LazyValues(60_000, 1_000);
        var longer = rangeAllKeys();
        await("the longer one is asked for", TIMEOUT, () -> rangeRequestCount() == 2);
        server.node.streamedRange = new LazyValues(3_000, 1_000);
        var shorter = rangeAllKeys();
        await("the shorter one is asked for", TIMEOUT, () -> rangeRequestCount() == 3);
        // Check on the thread that receives the shorter response: this one may wake up too late.
        var longerArrivedFirst = shorter.message.thenApply(_ -> longer.message.isDone());
        longer.call.request(1);
        shorter.call.request(1);
        assertThat(longerArrivedFirst.get(30, SECONDS)).isFalse();
        assertThat(shorter.message.join().getKvsCount()).isEqualTo(3_000);
        assertThat(longer.message.get(30, SECONDS).getKvsCount()).isEqualTo(60_000);
        assertThat(unreadCall.message).isNotDone();
    }

    /// Sends the given number of 400 kB puts behind an unread response.
    private void assertExcessQueuedPutsAreRejected(int count, long otherUnsentBytes) throws Exception {
        var unreadCall = fillBacklog();
        server.addUnsentBytes(otherUnsentBytes);
        var put = putRequest(ByteString.copyFromUtf8("b"), ByteString.copyFrom(new byte[400_000]));
        var queuedPuts = new ArrayList<ManualCall<PutRequest, PutResponse>>();
        for (int i = 0; i < count; i++) {
            queuedPuts.add(new ManualCall<>(server, KVGrpc.getPutMethod(), put));
        }
        queuedPuts.forEach(manualCall -> manualCall.call.request(1));
        // Their frames interleave, so any of them may be rejected first.
        var closeStatuses =
                queuedPuts.stream().map(manualCall -> manualCall.closeStatus).toArray(CompletableFuture<?>[]::new);
        var first = (Status) CompletableFuture.anyOf(closeStatuses).get(30, SECONDS);
        assertThat(first.getDescription()).isEqualTo(Refusal.TOO_MANY_REQUESTS.text());
        unreadCall.call.request(1);
        CompletableFuture.allOf(closeStatuses).get(30, SECONDS);
        // The queued puts have reached the service, which rejects values of that size.
        assertThat(queuedPuts)
                .extracting(manualCall -> manualCall.closeStatus.join().getDescription())
                .contains(Refusal.REQUEST_TOO_LARGE.text());
    }

    @Test
    void backlogRejectsCallsBeyondItsQueueLimit() throws Exception {
        assertExcessQueuedPutsAreRejected(50, 0);
    }

    @Test
    void backlogQueueLimitShrinksUnderMemoryPressure() throws Exception {
        assertExcessQueuedPutsAreRejected(3, 2 * ClientMemory.UNSENT_BYTES);
    }

    @Test
    void emptyBacklogQueuesACallOfAnySizeUnderMemoryPressure() throws Exception {
        server.close();
        server = new TestServer(new RpcLimits(4, 2 << 20));
        var unreadCall = fillBacklog();
        server.addUnsentBytes(2 * ClientMemory.UNSENT_BYTES);
        int size = 3 << 19; // above the limit for all queued calls
        var put = putRequest(ByteString.copyFromUtf8("b"), ByteString.copyFrom(new byte[size]));
        var queuedPut = new ManualCall<>(server, KVGrpc.getPutMethod(), put);
        queuedPut.call.request(1);
        await(
                "it waits",
                TIMEOUT,
                () -> server.unsentBytes() > 2 * ClientMemory.UNSENT_BYTES + LARGE_VALUE_BYTES + size);
        unreadCall.call.request(1);
        assertThat(queuedPut.closeStatus.get(30, SECONDS).isOk()).isTrue();
    }

    @Test
    void cancellationClosesTheStreamedRange() throws Exception {
        var values = serve(50_000, 1_000, ConnectionTimeouts.DEFAULT);
        var client = rangeAllKeys();
        await("a piece is made", TIMEOUT, () -> values.producedBytes.get() > 0);
        client.call.cancel("enough", null);
        values.closed.get(30, SECONDS);
        assertOtherConnectionIsServed();
    }

    @Test
    void streamedRangeFailureFailsTheCall() throws Exception {
        var values = serve(50_000, 1_000, ConnectionTimeouts.DEFAULT);
        var client = rangeAllKeys();
        await("a piece is made", TIMEOUT, () -> values.producedBytes.get() > 0);
        values.failing = true;
        client.call.request(1);
        assertThat(client.closeStatus.get(30, SECONDS).isOk()).isFalse();
        values.closed.get(30, SECONDS);
        assertOtherConnectionIsServed();
    }

    @Test
    void responseAboveTheMaxMessageSizeIsRejected() throws Exception {
        var values = serve(3_000_000, 1_000, ConnectionTimeouts.DEFAULT);
        var error = catchThrowableOfType(
                StatusRuntimeException.class,
                () -> ClientCalls.blockingUnaryCall(server.channel(), KVGrpc.getRangeMethod(), ANY_SIZE, ALL_KEYS));
        assertThat(error.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(error.getStatus().getDescription())
                .startsWith("grpc: trying to send message larger than max (")
                .endsWith(" vs. 2147483647)");
        assertThat(values.closed).isDone();
    }
}
