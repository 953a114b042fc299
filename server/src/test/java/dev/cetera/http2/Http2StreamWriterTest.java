package dev.cetera.http2;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class Http2StreamWriterTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final CallOptions ANY_SIZE = CallOptions.DEFAULT.withMaxInboundMessageSize(Integer.MAX_VALUE);
    private static final RangeRequest ALL = RangeRequest.newBuilder()
            .setKey(ByteString.copyFrom(new byte[1]))
            .setRangeEnd(ByteString.copyFrom(new byte[1]))
            .build();

    private TestServer server;

    @BeforeEach
    void start() throws Exception {
        server = new TestServer();
    }

    private LazyValues serve(int number, int valueBytes, ConnectionTimeouts times) throws Exception {
        server.close();
        server = new TestServer(times);
        var list = new LazyValues(number, valueBytes);
        server.node.list = list;
        return list;
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /// A call that reads its response only when the test requests it.
    private static final class Reluctant<Q, A> extends ClientCall.Listener<A> {
        final CompletableFuture<A> message = new CompletableFuture<>();
        final CompletableFuture<Status> end = new CompletableFuture<>();
        final ClientCall<Q, A> call;

        Reluctant(TestServer server, MethodDescriptor<Q, A> method, Q request) {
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
            end.complete(status);
        }
    }

    private Reluctant<RangeRequest, RangeResponse> asksForAll() {
        return new Reluctant<>(server, KVGrpc.getRangeMethod(), ALL);
    }

    /// Uses a separate connection, because backpressure applies to all calls of a connection.
    private void otherCallsGoOn() {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
        var other =
                NettyChannelBuilder.forAddress(server.address()).usePlaintext().build();
        try {
            assertThat(KVGrpc.newBlockingStub(other).put(put).hasHeader()).isTrue();
        } finally {
            other.shutdownNow();
        }
    }

    /// Returns the number of requests, after any range in progress has finished.
    private static int asked(FakeNode node) {
        synchronized (node) {
            return node.seen.size();
        }
    }

    @Test
    void aLongAnswerArrivesAsOneMessage() throws Exception {
        var list = serve(9_000, 1_000, ConnectionTimeouts.DEFAULT);
        var response = ClientCalls.blockingUnaryCall(server.channel(), KVGrpc.getRangeMethod(), ANY_SIZE, ALL);
        assertThat(response.getCount()).isEqualTo(9_000);
        assertThat(response.getHeader().getRevision()).isEqualTo(1);
        assertThat(response.getKvsList().stream().map(kv -> kv.toByteString()))
                .isEqualTo(IntStream.range(0, 9_000)
                        .mapToObj(i -> ByteString.copyFrom(list.at(i).encoded()))
                        .toList());
        assertThat(server.metrics.server.clientSentBytes.value()).isEqualTo(response.getSerializedSize());
        assertThat(server.services.unaryInFlight()).isZero();
        otherCallsGoOn();
    }

    /// The node resolves the auth token on another thread.
    @Test
    void aLongAnswerIsMadeInPiecesAlsoWhenItsCallerHadToBeFoundOut() throws Exception {
        var list = serve(9_000, 1_000, ConnectionTimeouts.DEFAULT);
        var headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "alice");
        var channel =
                ClientInterceptors.intercept(server.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
        var response = ClientCalls.blockingUnaryCall(channel, KVGrpc.getRangeMethod(), ANY_SIZE, ALL);
        assertThat(response.getKvsCount()).isEqualTo(9_000);
        assertThat(list.given.get()).isEqualTo(list.bytes());
    }

    @Test
    void manyOfThemShareAConnection() throws Exception {
        var clients = new ArrayList<Reluctant<RangeRequest, RangeResponse>>();
        for (int i = 0; i < 20; i++) {
            server.node.list = new LazyValues(1_000 + i, 1_000);
            clients.add(asksForAll());
            int asked = i + 1;
            await("the range is asked for", LONG, () -> asked(server.node) == asked);
        }
        clients.forEach(client -> client.call.request(1));
        for (int i = 0; i < clients.size(); i++) {
            assertThat(clients.get(i).message.get(30, TimeUnit.SECONDS).getKvsCount())
                    .isEqualTo(1_000 + i);
        }
    }

    @Test
    void whatAClientDoesNotReadIsNotMade() throws Exception {
        var list = serve(50_000, 1_000, ConnectionTimeouts.DEFAULT);
        var client = asksForAll();
        await("a piece is made", LONG, () -> list.given.get() > 0);
        otherCallsGoOn();
        otherCallsGoOn();
        long window = 1 << 20; // the client library buffers this much without a request
        assertThat(list.given.get()).isLessThan(2 * window);
        client.call.request(1);
        assertThat(client.message.get(30, TimeUnit.SECONDS).getKvsCount()).isEqualTo(50_000);
        assertThat(client.end.get(30, TimeUnit.SECONDS).isOk()).isTrue();
    }

    @Test
    void aClientThatReadsNothingForTooLongIsCutOff() throws Exception {
        var list = serve(50_000, 1_000, new ConnectionTimeouts(10_000, 10_000, 200));
        var client = asksForAll();
        list.closed.get(30, TimeUnit.SECONDS);
        assertThat(list.given.get()).isPositive().isLessThan(list.bytes());
        await("gRPC has forgotten it", LONG, () -> server.services.unaryInFlight() == 0);
        otherCallsGoOn();
        client.call.request(1);
        assertThat(client.end.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    }

    @Test
    void anAnswerThatTakesTooLongInAllIsCutOff() throws Exception {
        var list = serve(9_000, 1_000, new ConnectionTimeouts(10_000, 10_000, 100));
        list.handing = CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS); // more than a hundred times
        var client = asksForAll();
        client.call.request(1);
        assertThat(client.end.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        list.closed.get(30, TimeUnit.SECONDS);
        assertThat(list.given.get()).isPositive().isLessThan(list.bytes());
        otherCallsGoOn();
    }

    private void putLargeValue() {
        putValue(5 << 20);
    }

    private void putValue(int bytes) {
        var large = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setValue(ByteString.copyFrom(new byte[bytes]))
                .build();
        server.node.put(large, new Callback<>() {
            @Override
            public void done(PutResponse value) {}

            @Override
            public void refused(Refusal why) {
                throw new AssertionError(why);
            }
        });
    }

    private Reluctant<TxnRequest, TxnResponse> readsAllInATransaction() {
        var request = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(ALL))
                .build();
        return new Reluctant<>(server, KVGrpc.getTxnMethod(), request);
    }

    @Test
    void theReadsOfATransactionAreEncodedAsTheClientConsumesThem() throws Exception {
        var list = new LazyValues(2_000, 1_000);
        server.node.list = list;
        var client = readsAllInATransaction();
        client.call.request(1);
        var read = client.message.get(30, TimeUnit.SECONDS).getResponses(0).getResponseRange();
        assertThat(read.getKvsCount()).isEqualTo(2_000);
        assertThat(read.getKvs(1_999).toByteArray()).isEqualTo(list.at(1_999).encoded());
        assertThat(client.end.get(30, TimeUnit.SECONDS).isOk()).isTrue();
    }

    @Test
    void aCancelledTransactionClosesItsReads() throws Exception {
        var list = new LazyValues(100_000, 1_000);
        server.node.list = list;
        var client = readsAllInATransaction();
        await("the response has begun", LONG, () -> list.given.get() > 0);
        client.call.cancel("not needed", null);
        list.closed.get(30, TimeUnit.SECONDS);
        assertThat(list.given.get()).isLessThan(list.bytes() / 2);
    }

    private long listsAskedFor() {
        return server.node.seen.stream().filter(ALL::equals).count();
    }

    @Test
    void callsWaitBehindAnswersThatTheirClientDoesNotRead() throws Exception {
        putLargeValue();
        var first = asksForAll();
        await("the first list is asked for", LONG, () -> listsAskedFor() == 1);
        otherCallsGoOn(); // the node serves in order, so the range has its response
        var second = asksForAll();
        otherCallsGoOn();
        assertThat(listsAskedFor()).isEqualTo(1);
        first.call.request(1);
        assertThat(first.message.get(30, TimeUnit.SECONDS).getKvsCount()).isEqualTo(1);
        second.call.request(1);
        assertThat(second.message.get(30, TimeUnit.SECONDS).getKvsCount()).isEqualTo(2);
        assertThat(listsAskedFor()).isEqualTo(2);
    }

    /// grpc-java buffers the messages of a streaming RPC, whatever their size.
    @Test
    void answersInPartsHoldUpCallsAndAreHeldUp() throws Exception {
        putLargeValue();
        var first = new Reluctant<>(server, KVGrpc.getRangeStreamMethod(), ALL);
        await("the first list is asked for", LONG, () -> listsAskedFor() == 1);
        otherCallsGoOn(); // the node serves in order, so the range has its response
        var second = new Reluctant<>(server, KVGrpc.getRangeStreamMethod(), ALL);
        otherCallsGoOn();
        assertThat(listsAskedFor()).isEqualTo(1);
        first.call.request(1);
        assertThat(first.message.get(30, TimeUnit.SECONDS).getRangeResponse().getKvsCount())
                .isEqualTo(1);
        second.call.request(1);
        assertThat(second.message.get(30, TimeUnit.SECONDS).getRangeResponse().getKvsCount())
                .isEqualTo(2);
    }

    @Test
    void aLongAnswerDoesNotWaitForWhatItsClientLeavesUnread() throws Exception {
        putValue(3 << 20); // above the client's window, but below the backlog's limit
        var unread = asksForAll();
        await("the value is asked for", LONG, () -> listsAskedFor() == 1);
        otherCallsGoOn();
        server.node.list = new LazyValues(9_000, 1_000);
        var read = asksForAll();
        read.call.request(1);
        assertThat(read.message.get(30, TimeUnit.SECONDS).getKvsCount()).isEqualTo(9_000);
        assertThat(unread.message).isNotDone();
    }

    @Test
    void longAnswersTakeTurnsWhereThereIsRoomForOne() throws Exception {
        putValue(3 << 20);
        var unread = asksForAll();
        await("the value is asked for", LONG, () -> listsAskedFor() == 1);
        otherCallsGoOn();
        server.node.list = new LazyValues(60_000, 1_000);
        var longer = asksForAll();
        await("the longer one is asked for", LONG, () -> listsAskedFor() == 2);
        server.node.list = new LazyValues(3_000, 1_000);
        var shorter = asksForAll();
        await("the shorter one is asked for", LONG, () -> listsAskedFor() == 3);
        // Check on the thread that receives the shorter response: this one may wake up too late.
        var longerWasThere = shorter.message.thenApply(_ -> longer.message.isDone());
        longer.call.request(1);
        shorter.call.request(1);
        assertThat(longerWasThere.get(30, TimeUnit.SECONDS)).isFalse();
        assertThat(shorter.message.join().getKvsCount()).isEqualTo(3_000);
        assertThat(longer.message.get(30, TimeUnit.SECONDS).getKvsCount()).isEqualTo(60_000);
        assertThat(unread.message).isNotDone();
    }

    /// Sends the given number of 400 kB puts behind an unread response.
    private void onlyTheFirstPutsWait(int number) throws Exception {
        putLargeValue();
        var unread = asksForAll();
        await("the list is asked for", LONG, () -> listsAskedFor() == 1);
        otherCallsGoOn();
        var put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("b"))
                .setValue(ByteString.copyFrom(new byte[400_000]))
                .build();
        var waiting = new ArrayList<Reluctant<PutRequest, PutResponse>>();
        for (int i = 0; i < number; i++) {
            waiting.add(new Reluctant<>(server, KVGrpc.getPutMethod(), put));
        }
        waiting.forEach(each -> each.call.request(1));
        // Their frames interleave, so any of them may be rejected first.
        var ends = waiting.stream().map(each -> each.end).toArray(CompletableFuture<?>[]::new);
        var first = (Status) CompletableFuture.anyOf(ends).get(30, TimeUnit.SECONDS);
        assertThat(first.getDescription()).isEqualTo(Refusal.TOO_MANY_REQUESTS.text());
        unread.call.request(1);
        CompletableFuture.allOf(ends).get(30, TimeUnit.SECONDS);
        // The queued puts have reached the service, which rejects values of that size.
        assertThat(waiting)
                .extracting(each -> each.end.join().getDescription())
                .contains(Refusal.REQUEST_TOO_LARGE.text());
    }

    @Test
    void callsThatWaitForRoomAreFew() throws Exception {
        onlyTheFirstPutsWait(50);
    }

    @Test
    void farBeyondTheLimitEvenAnIdleConnectionIsRefusedAllButSmallReads() {
        var kv = KVGrpc.newBlockingStub(server.channel()).withDeadlineAfter(LONG);
        server.leaveUnsentElsewhere(4 * ClientMemory.UNSENT_BYTES);
        putValue(100);
        assertThat(kv.range(ALL).getKvsCount()).isOne();
        putValue(100_000);
        assertThatThrownBy(() -> kv.range(ALL)).hasMessageEndingWith(Refusal.TOO_MANY_REQUESTS.text());
        assertThat(server.memory().unsentRefusals().count()).isOne();
    }

    @Test
    void whenMemoryIsShortTheyAreFewer() throws Exception {
        server.leaveUnsentElsewhere(2 * ClientMemory.UNSENT_BYTES);
        onlyTheFirstPutsWait(3);
    }

    @Test
    void whenMemoryIsShortOneMayWaitWhateverItsSize() throws Exception {
        server.close();
        server = new TestServer(new RpcLimits(4, 2 << 20));
        server.leaveUnsentElsewhere(2 * ClientMemory.UNSENT_BYTES);
        putLargeValue();
        var unread = asksForAll();
        await("the list is asked for", LONG, () -> listsAskedFor() == 1);
        otherCallsGoOn();
        long before = server.unsent();
        int size = 3 << 19; // above the limit for all queued calls
        var put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("b"))
                .setValue(ByteString.copyFrom(new byte[size]))
                .build();
        var waiting = new Reluctant<>(server, KVGrpc.getPutMethod(), put);
        waiting.call.request(1);
        await("it waits", LONG, () -> server.unsent() - before > size);
        unread.call.request(1);
        assertThat(waiting.end.get(30, TimeUnit.SECONDS).isOk()).isTrue();
    }

    @Test
    void aClientThatGoesLetsGoOfTheList() throws Exception {
        var list = serve(50_000, 1_000, ConnectionTimeouts.DEFAULT);
        var client = asksForAll();
        await("a piece is made", LONG, () -> list.given.get() > 0);
        client.call.cancel("enough", null);
        list.closed.get(30, TimeUnit.SECONDS);
        otherCallsGoOn();
    }

    @Test
    void aListThatCannotBeReadToItsEndEndsTheCall() throws Exception {
        var list = serve(50_000, 1_000, ConnectionTimeouts.DEFAULT);
        var client = asksForAll();
        await("a piece is made", LONG, () -> list.given.get() > 0);
        list.broken = true;
        client.call.request(1);
        assertThat(client.end.get(30, TimeUnit.SECONDS).isOk()).isFalse();
        list.closed.get(30, TimeUnit.SECONDS);
        otherCallsGoOn();
    }

    @Test
    void anAnswerThatNoMessageCanHoldIsRefused() throws Exception {
        var list = serve(3_000_000, 1_000, ConnectionTimeouts.DEFAULT);
        var refused = catchThrowableOfType(
                StatusRuntimeException.class,
                () -> ClientCalls.blockingUnaryCall(server.channel(), KVGrpc.getRangeMethod(), ANY_SIZE, ALL));
        assertThat(refused.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(refused.getStatus().getDescription())
                .startsWith("grpc: trying to send message larger than max (")
                .endsWith(" vs. 2147483647)");
        assertThat(list.closed).isDone();
    }
}
