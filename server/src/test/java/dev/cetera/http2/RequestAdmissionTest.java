package dev.cetera.http2;

import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.listener.TestServer;
import dev.cetera.memory.Budgets;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.testkit.Await;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RequestAdmissionTest {
    private static final int MIB = 1 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final TestServer server;
    private final MemoryBudget requestBudget;
    private final FrameClient client;

    RequestAdmissionTest() throws Exception {
        server = new TestServer(new RpcLimits(4, 2 * MIB));
        requestBudget = server.memory().requests();
        client = new FrameClient(server.address());
    }

    @AfterEach
    void close() throws Exception {
        client.close();
        server.close();
    }

    private static PutRequest put(int valueBytes) {
        return putRequest(ByteString.copyFromUtf8("key"), ByteString.copyFrom(new byte[valueBytes]));
    }

    private Status.Code send(PutRequest request, String compression) {
        try {
            var _ = KVGrpc.newBlockingStub(server.channel())
                    .withDeadlineAfter(TIMEOUT)
                    .withCompression(compression)
                    .put(request);
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    private void sendStartOfLargePut(int stream) throws Exception {
        client.sendHeaders(stream, FrameClient.callHeaders("KV/Put"), 0);
        client.sendFrame(
                Http2FrameTypes.DATA, 0, stream, Arrays.copyOf(FrameClient.withGrpcPrefix(put(1_000_000)), 1000));
    }

    private void expectRejection(int stream) throws Exception {
        var trailers = client.readResponse(stream).getLast().headers();
        assertThat(trailers.getInt("grpc-status")).isEqualTo(Status.Code.RESOURCE_EXHAUSTED.value());
        assertThat(trailers.get("grpc-message")).hasToString(Refusal.TOO_MANY_REQUESTS.text());
    }

    private static void awaitEmpty(MemoryBudget budget) {
        Await.await("the budget is unused", TIMEOUT, () -> budget.usedBytes() == 0);
    }

    /// Returns the increments of a stream's window until a ping is acknowledged.
    private List<Integer> windowUpdates(int stream) throws Exception {
        return client.readUntilPingAck().stream()
                .filter(frame -> frame.type() == Http2FrameTypes.WINDOW_UPDATE && frame.stream() == stream)
                .map(frame -> ByteBuffer.wrap(frame.payload()).getInt())
                .toList();
    }

    @Test
    void largeRequestGetsWindowUpdateOnceMemoryIsReserved() throws Exception {
        var release = Budgets.fillAllBut(requestBudget, MIB / 2);
        sendStartOfLargePut(1);
        client.call(3, FrameClient.callHeaders("KV/Put"), put(10));
        assertThat(client.readUntilStreamsEnd(1)).allMatch(frame -> frame.stream() == 3);
        assertThat(windowUpdates(1)).isEmpty();

        release.run();
        awaitEmpty(server.memory().waiting());
        assertThat(windowUpdates(1)).singleElement().matches(bytes -> bytes >= 1_000_000);
        assertThat(requestBudget.refusals()).isZero();
    }

    /// grpc-java sends such frames when the window of its connection is nearly used up.
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 4})
    void requestWhosePrefixSpansFramesWaitsForItsDeclaredLength(int firstBytes) throws Exception {
        var release = Budgets.fillAllBut(requestBudget, MIB / 2);
        var message = FrameClient.withGrpcPrefix(put(1_000_000));
        client.sendHeaders(1, FrameClient.callHeaders("KV/Put"), 0);
        client.sendFrame(Http2FrameTypes.DATA, 0, 1, Arrays.copyOf(message, firstBytes));
        client.sendFrame(Http2FrameTypes.DATA, 0, 1, Arrays.copyOfRange(message, firstBytes, 1000));
        assertThat(windowUpdates(1)).isEmpty();
        assertThat(requestBudget.waiterCount()).isOne();

        release.run();
        awaitEmpty(server.memory().waiting());
        assertThat(windowUpdates(1)).singleElement().matches(bytes -> bytes >= 1_000_000);
        for (int offset = 1000; offset < message.length; offset += 10_000) {
            int end = Math.min(offset + 10_000, message.length);
            int flags = end == message.length ? Http2Flags.END_STREAM : 0;
            client.sendFrame(Http2FrameTypes.DATA, flags, 1, Arrays.copyOfRange(message, offset, end));
        }
        assertThat(client.readResponse(1).getLast().headers().getInt("grpc-status"))
                .isZero();
        awaitEmpty(requestBudget);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 1_000_000})
    void requestsQueueUntilMemoryIsAvailable(int valueBytes) throws Exception {
        var release = Budgets.fillAllBut(requestBudget, 0);
        var kv = KVGrpc.newFutureStub(server.channel());
        var puts = Stream.generate(() -> kv.put(put(valueBytes))).limit(40).toList();
        Await.await("all wait", TIMEOUT, () -> server.memory().waiting().usedBytes() > 40 * 3000);
        assertThat(puts).noneMatch(Future::isDone);

        release.run();
        for (var put : puts) {
            var _ = put.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
        awaitEmpty(requestBudget);
        awaitEmpty(server.memory().waiting());
    }

    /// Returns the initial windows that the server announces until a ping is acknowledged.
    private List<Integer> announcedWindows() throws Exception {
        return client.readUntilPingAck().stream()
                .filter(frame -> frame.type() == Http2FrameTypes.SETTINGS && frame.payload().length == 6)
                .map(frame -> ByteBuffer.wrap(frame.payload()).getInt(2))
                .toList();
    }

    private void acknowledgeSettings() {
        client.sendFrame(Http2FrameTypes.SETTINGS, Http2Flags.ACK, 0, new byte[0]);
    }

    @Test
    void initialWindowIsWideFromLargeRequestUntilCallWaits() throws Exception {
        var permits = server.memory().wideWindows();
        int available = permits.availablePermits();
        var _ = Budgets.fillAllBut(requestBudget, requestBudget.limitBytes() / 16 * 5 + 3 * MIB / 2);
        // Without a ping, because the fifth would close the connection.
        assertThat(client.readFrame().type()).isEqualTo(Http2FrameTypes.SETTINGS);
        acknowledgeSettings();
        sendStartOfLargePut(1);
        assertThat(announcedWindows()).containsExactly(InitialWindow.WIDE_BYTES);
        acknowledgeSettings();

        // This call has sent more than the narrow window, and less than earns it an update of the wide one.
        client.sendHeaders(3, FrameClient.callHeaders("Lease/LeaseKeepAlive"), 0);
        var message = FrameClient.withGrpcPrefix(put(200_000));
        for (int offset = 0; offset < 100_000; offset += 10_000) {
            client.sendFrame(Http2FrameTypes.DATA, 0, 3, Arrays.copyOfRange(message, offset, offset + 10_000));
        }
        assertThat(windowUpdates(3)).isEmpty();

        sendStartOfLargePut(5);
        assertThat(announcedWindows()).containsExactly(ClientMemory.WINDOW_BYTES);
        acknowledgeSettings();
        assertThat(windowUpdates(3)).containsExactly(100_000);

        assertThat(permits.availablePermits()).isEqualTo(available - 1);
        client.close();
        Await.await("the permit is returned", TIMEOUT, () -> permits.availablePermits() == available);
    }

    @Test
    void initialWindowStaysNarrowWithoutPermit() throws Exception {
        var _ = server.memory().wideWindows().drainPermits();
        var _ = client.readUntilPingAck();
        sendStartOfLargePut(1);
        assertThat(announcedWindows()).isEmpty();
    }

    @Test
    void clientSurvivesNarrowingWithRequestsInFlight() throws Exception {
        assertThat(send(put(1_000_000), "identity")).isEqualTo(Status.Code.OK);
        awaitEmpty(requestBudget);
        requestsQueueUntilMemoryIsAvailable(1_000_000);
    }

    @Test
    void aRequestWaitsUntilItsDeadlineAndThenCountsAsRefused() throws Exception {
        var release = Budgets.fillAllBut(requestBudget, 0);
        client.call(1, FrameClient.callHeaders("KV/Put").add("grpc-timeout", "500m"), put(10));

        assertThat(client.readResponse(1).getLast().type()).isEqualTo(Http2FrameTypes.RST_STREAM);
        Await.await("the refusal is counted", TIMEOUT, () -> requestBudget.refusals() == 1);
        release.run();
        awaitEmpty(server.memory().waiting());
        assertThat(requestBudget.usedBytes()).isZero();
    }

    @Test
    void fullWaitingBudgetRejectsAtFirstFrameAndKeepsTheConnection() throws Exception {
        var release = Budgets.fillAllBut(requestBudget, MIB / 2);
        var _ = Budgets.fillAllBut(server.memory().waiting(), 0);
        sendStartOfLargePut(1);
        expectRejection(1);

        client.sendFrame(Http2FrameTypes.DATA, 0, 1, new byte[1000]);
        client.call(3, FrameClient.callHeaders("KV/Put"), put(10));
        var frames = client.readUntilStreamsEnd(1);
        assertThat(frames).allMatch(frame -> frame.stream() == 3);
        assertThat(frames.getLast().headers().getInt("grpc-status")).isZero();
        release.run();
        awaitEmpty(requestBudget);
    }

    @Test
    void stalledPartialRequestIsEvictedForAnotherClient() throws Exception {
        var release = Budgets.fillAllBut(requestBudget, requestBudget.limitBytes() / 16 * 5 + 3 * MIB / 2);
        sendStartOfLargePut(1);
        var _ = client.readUntilPingAck();

        assertThat(send(put(1_000_000), "identity")).isEqualTo(Status.Code.OK);
        expectRejection(1);
        release.run();
        awaitEmpty(requestBudget);
    }

    @Test
    void aCompressedRequestCountsWithItsDecompressedSize() {
        var release = Budgets.fillAllBut(requestBudget, MIB / 2);
        assertThat(send(put(1000), "gzip")).isEqualTo(Status.Code.OK);
        assertThat(send(put(1_000_000), "gzip")).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        release.run();
        assertThat(send(put(1_000_000), "gzip")).isEqualTo(Status.Code.OK);
        awaitEmpty(requestBudget);
    }

    @Test
    void aRequestCountsWithTheMessagesThatParsingCreates() throws Exception {
        var _ = Budgets.fillAllBut(requestBudget, 100_000);
        var txn = TxnRequest.newBuilder().addAllCompare(Collections.nCopies(5000, Compare.getDefaultInstance()));
        client.call(1, FrameClient.callHeaders("KV/Txn"), txn.build());
        expectRejection(1);
    }

    @Test
    void rejectingAStreamThatGrpcJavaIsClosingKeepsTheConnection() throws Exception {
        var release = Budgets.fillAllBut(requestBudget, 0);
        client.sendHeaders(1, FrameClient.callHeaders("Lease/LeaseKeepAlive"), 0);
        client.sendFrame(
                Http2FrameTypes.DATA, 0, 1, new byte[] {0, 0, 0, 0, 1, -1}); // malformed: the service ends the call
        client.sendFrame(Http2FrameTypes.DATA, 0, 1, new byte[10_000]);
        assertThat(client.readUntilPingAck()).noneMatch(frame -> frame.type() == Http2FrameTypes.GO_AWAY);
        release.run();
        client.call(3, FrameClient.callHeaders("KV/Put"), put(10));
        assertThat(client.readResponse(3).getLast().headers().getInt("grpc-status"))
                .isZero();
    }

    @Test
    void cancelledRequestHoldsMemoryUntilTheMemberResponds() throws Exception {
        server.node.unresponsive = true;
        client.call(1, FrameClient.callHeaders("KV/Put"), put(10_000));
        client.sendFrame(Http2FrameTypes.RST_STREAM, 1, (int) Http2Error.CANCEL.code());
        var _ = client.readUntilPingAck();
        assertThat(requestBudget.usedBytes()).isGreaterThan(10_000);
    }

    @Test
    void fullStreamBudgetRejectsStreamsButNotUnaryCalls() throws Exception {
        var streamBudget = server.memory().streams();
        var release = Budgets.fillAllBut(streamBudget, 3 * ClientMemory.STREAM_BYTES / 2);
        client.sendHeaders(1, FrameClient.callHeaders("Lease/LeaseKeepAlive"), 0);
        client.sendHeaders(3, FrameClient.callHeaders("Lease/LeaseKeepAlive"), 0);
        expectRejection(3);
        assertThat(send(put(10), "identity")).isEqualTo(Status.Code.OK);
        release.run();
        client.close();
        awaitEmpty(streamBudget);
    }

    @Test
    void leasesAreRenewedWhileRequestsAreRefused() throws Exception {
        var _ = Budgets.fillAllBut(requestBudget, 0);
        var _ = Budgets.fillAllBut(server.memory().waiting(), 0);
        client.sendHeaders(1, FrameClient.callHeaders("Lease/LeaseKeepAlive"), 0);
        var renewal = FrameClient.withGrpcPrefix(
                LeaseKeepAliveRequest.newBuilder().setID(7).build());
        for (int i = 0; i < 100; i++) {
            client.sendFrame(Http2FrameTypes.DATA, 0, 1, renewal);
            for (var frame = client.readFrame(); frame.type() != Http2FrameTypes.DATA; frame = client.readFrame()) {
                assertThat(frame.endsStream()).isFalse();
            }
        }
        assertThat(send(put(10), "identity")).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    }

    /// HAProxy sends nothing more of the admitted request until the waiting one has a window.
    @Test
    void waitingRequestGetsItsWindowWhenAnAdmittedOneDoesNotArrive() throws Exception {
        var _ = Budgets.fillAllBut(requestBudget, requestBudget.limitBytes() / 16 * 5 + 3 * MIB / 2);
        sendStartOfLargePut(1);
        sendStartOfLargePut(3);
        var frame = client.readFrame();
        while (frame.stream() != 3) {
            frame = client.readFrame();
        }
        assertThat(frame.type()).isEqualTo(Http2FrameTypes.WINDOW_UPDATE);
        var message = FrameClient.withGrpcPrefix(put(1_000_000));
        for (int stream : List.of(3, 1)) {
            for (int offset = 1000; offset < message.length; offset += 16_000) {
                int end = Math.min(message.length, offset + 16_000);
                client.sendFrame(
                        Http2FrameTypes.DATA,
                        end == message.length ? Http2Flags.END_STREAM : 0,
                        stream,
                        Arrays.copyOfRange(message, offset, end));
            }
        }
        assertThat(client.readUntilStreamsEnd(2))
                .filteredOn(last -> last.endsStream())
                .extracting(last -> last.headers().getInt("grpc-status"))
                .containsExactly(0, 0);
        awaitEmpty(server.memory().buffered());
    }
}
