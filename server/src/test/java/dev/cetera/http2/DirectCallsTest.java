package dev.cetera.http2;

import static dev.cetera.http2.FrameClient.callHeaders;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static dev.cetera.testkit.Await.await;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.WINDOW_UPDATE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.http2.FrameClient.Frame;
import dev.cetera.listener.TestServer;
import dev.cetera.testkit.Seeds;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The frames that a client sees of calls that bypass grpc-java.
final class DirectCallsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final ByteString KEY = ByteString.copyFromUtf8("a");
    private static final PutRequest PUT = putRequest(KEY, ByteString.copyFrom(new byte[900]));
    private static final RangeRequest GET =
            RangeRequest.newBuilder().setKey(KEY).build();

    private TestServer server;
    private FrameClient client;

    @BeforeEach
    void start() throws Exception {
        server = new TestServer();
        client = new FrameClient(server.address());
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        server.close();
    }

    private static String status(List<Frame> response) {
        return String.valueOf(response.getLast().headers().get("grpc-status"));
    }

    /// Only grpc-java sends `grpc-encoding` in its responses.
    private static boolean isFromGrpcJava(List<Frame> response) {
        return response.getFirst().headers().contains("grpc-encoding");
    }

    private static byte[] data(List<Frame> frames) {
        var out = new ByteArrayOutputStream();
        frames.stream().filter(frame -> frame.type() == DATA).forEach(frame -> out.writeBytes(frame.payload()));
        return out.toByteArray();
    }

    private static byte[] message(List<Frame> response) {
        var data = data(response);
        assertThat(ByteBuffer.wrap(data).getInt(1)).isEqualTo(data.length - 5);
        return Arrays.copyOfRange(data, 5, data.length);
    }

    private List<Frame> put(int stream) throws Exception {
        client.call(stream, callHeaders("KV/Put"), PUT);
        return client.readResponse(stream);
    }

    private void awaitAllEnded() {
        await("nothing is under way", TIMEOUT, () -> server.services.unaryInFlight() == 0 && server.unsentBytes() == 0);
    }

    @Test
    void responseIsHeadersOneMessageAndTrailers() throws Exception {
        var response = put(1);
        assertThat(response).extracting(Frame::type).containsExactly(HEADERS, DATA, HEADERS);
        assertThat(isFromGrpcJava(response)).isFalse();
        assertThat(response.getFirst().headers().status()).hasToString("200");
        assertThat(response.getFirst().headers().get("content-type")).hasToString("application/grpc");
        assertThat(PutResponse.parseFrom(message(response)).getHeader().getRevision())
                .isEqualTo(2);
        assertThat(status(response)).isEqualTo("0");
        assertThat(response.getLast().headers().get("grpc-message")).isEmpty();
        assertThat(server.metrics.server.clientReceivedBytes.value()).isEqualTo(PUT.getSerializedSize());
        assertThat(server.metrics.server.clientSentBytes.value()).isEqualTo(message(response).length);
    }

    @Test
    void errorIsATrailersOnlyResponse() throws Exception {
        server.node.hasLeader = false;
        client.call(1, callHeaders("KV/Put").add("hasleader", "true"), PUT);
        var response = client.readUntilStreamsEnd(1);
        assertThat(response).hasSize(1);
        assertThat(response.getFirst().headers().status()).hasToString("200");
        assertThat(status(response)).isEqualTo("14");
        assertThat(response.getFirst().headers().get("grpc-message"))
                .hasToString(Refusal.NO_LEADER.status().getDescription());
        assertThat(server.node.requests).isEmpty();
    }

    @Test
    void requestInSeveralFramesFallsBackToGrpcJava() throws Exception {
        var data = FrameClient.withGrpcPrefix(PUT);
        client.sendHeaders(1, callHeaders("KV/Put"), 0);
        client.sendFrame(DATA, 0, 1, Arrays.copyOf(data, 100));
        client.sendFrame(DATA, END_STREAM, 1, Arrays.copyOfRange(data, 100, data.length));
        var splitResponse = client.readResponse(1);
        client.sendHeaders(3, callHeaders("KV/Put"), 0);
        client.sendFrame(DATA, 0, 3, data);
        client.sendFrame(DATA, END_STREAM, 3, new byte[0]);
        var lateEndResponse = client.readResponse(3);
        assertThat(List.of(splitResponse, lateEndResponse))
                .allMatch(DirectCallsTest::isFromGrpcJava)
                .allMatch(response -> status(response).equals("0"));
        assertThat(server.node.requests).containsExactly(PUT, PUT);
    }

    @Test
    void fallbackToGrpcJavaKeepsTheMetadata() throws Exception {
        server.node.hasLeader = false;
        client.sendHeaders(1, callHeaders("KV/Put").add("hasleader", "true"), 0);
        client.sendFrame(DATA, 0, 1, new byte[1]);
        assertThat(status(client.readUntilStreamsEnd(1))).isEqualTo("14");
    }

    @Test
    void fallbackToGrpcJavaKeepsTheDeadline() throws Exception {
        client.sendHeaders(1, callHeaders("KV/Put").add("grpc-timeout", "300m"), 0);
        client.sendFrame(DATA, 0, 1, new byte[1]);
        assertThat(client.readUntilStreamsEnd(1)).extracting(Frame::type).containsExactly(RST_STREAM);
        awaitAllEnded();
    }

    /// The tail of a message may look like a complete one.
    @Test
    void finalFrameOfASplitRequestIsNotParsedOnItsOwn() throws Exception {
        var inner =
                FrameClient.withGrpcPrefix(PutRequest.newBuilder().setKey(KEY).build());
        var outer = PUT.toBuilder().setValue(ByteString.copyFrom(inner)).build();
        var data = FrameClient.withGrpcPrefix(outer);
        client.sendHeaders(1, callHeaders("KV/Put"), 0);
        client.sendFrame(DATA, 0, 1, Arrays.copyOf(data, data.length - inner.length));
        client.sendFrame(DATA, END_STREAM, 1, inner);
        assertThat(status(client.readUntilStreamsEnd(1))).isEqualTo("0");
        assertThat(server.node.requests).containsExactly(outer);
    }

    @Test
    void unaryCallWithoutExactlyOnePostedMessageIsRejected() throws Exception {
        var data = FrameClient.withGrpcPrefix(PUT);
        client.sendHeaders(1, callHeaders("KV/Put"), 0);
        client.sendFrame(
                DATA,
                END_STREAM,
                1,
                ByteBuffer.allocate(2 * data.length).put(data).put(data).array());
        assertThat(status(client.readResponse(1))).isNotEqualTo("0");
        client.sendHeaders(3, callHeaders("KV/Put"), END_STREAM);
        assertThat(status(client.readResponse(3))).isEqualTo("13");
        client.sendHeaders(5, callHeaders("KV/Put"), 0);
        client.sendHeaders(5, new DefaultHttp2Headers(), END_STREAM);
        assertThat(status(client.readResponse(5))).isNotEqualTo("0");
        client.call(7, callHeaders("KV/Put").method("GET"), PUT);
        assertThat(client.readResponse(7).getFirst().headers().status()).hasToString("405");
        assertThat(server.node.requests).isEmpty();
    }

    @Test
    void callAwaitingItsMessageDoesNotBlockLaterCalls() throws Exception {
        client.sendHeaders(1, callHeaders("KV/Range"), 0);
        assertThat(status(put(3))).isEqualTo("0");
        client.sendFrame(DATA, END_STREAM, 1, FrameClient.withGrpcPrefix(GET));
        assertThat(RangeResponse.parseFrom(message(client.readUntilStreamsEnd(1)))
                        .getCount())
                .isEqualTo(1);
    }

    @Test
    void responsesRespectTheConnectionWindow() throws Exception {
        int usedBytes = data(put(1)).length;
        var frames = new ArrayList<Frame>();
        int calls = 100;
        for (int i = 1; i <= calls; i++) {
            client.call(1 + 2 * i, callHeaders("KV/Range"), GET);
        }
        while (usedBytes + data(frames).length < Http2CodecUtil.DEFAULT_WINDOW_SIZE) {
            frames.add(client.readFrame());
        }
        await("all are answered", TIMEOUT, () -> server.services.unaryInFlight() == 0);
        frames.addAll(client.readUntilPingAck());
        assertThat(usedBytes + data(frames).length).isEqualTo(Http2CodecUtil.DEFAULT_WINDOW_SIZE);

        client.sendFrame(WINDOW_UPDATE, 0, 1 << 20);
        frames.addAll(client.readUntilStreamsEnd(
                calls - (int) frames.stream().filter(Frame::endsStream).count()));
        for (int i = 1; i <= calls; i++) {
            int stream = 1 + 2 * i;
            var response =
                    frames.stream().filter(frame -> frame.stream() == stream).toList();
            assertThat(RangeResponse.parseFrom(message(response)).getKvs(0).getValue())
                    .isEqualTo(PUT.getValue());
            assertThat(status(response)).isEqualTo("0");
        }
        awaitAllEnded();
    }

    @Test
    void responseRespectsTheStreamWindow() throws Exception {
        client.sendSetting(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE, 3);
        client.call(1, callHeaders("KV/Put"), PUT);
        var frames = new ArrayList<Frame>();
        while (data(frames).length == 0) {
            frames.add(client.readFrame());
        }
        assertThat(data(frames)).hasSize(3);
        client.sendFrame(WINDOW_UPDATE, 1, 1000);
        frames.addAll(client.readUntilStreamsEnd(1));
        assertThat(PutResponse.parseFrom(message(frames)).hasHeader()).isTrue();
    }

    /// The requests together exceed the connection window.
    @Test
    void requestBytesAreReturnedToTheConnectionWindow() throws Exception {
        long window = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
        int size = FrameClient.withGrpcPrefix(PUT).length;
        client.sendFrame(WINDOW_UPDATE, 0, 1 << 20);
        for (int stream = 1; stream < 4000; stream += 2) {
            assertThat(window).isGreaterThanOrEqualTo(size);
            window -= size;
            client.call(stream, callHeaders("KV/Put"), PUT);
            for (var frame = client.readFrame(); !frame.endsStream(); frame = client.readFrame()) {
                if (frame.type() == WINDOW_UPDATE && frame.stream() == 0) {
                    window += ByteBuffer.wrap(frame.payload()).getInt();
                }
            }
        }
    }

    @Test
    void fastPathAndGrpcJavaShareOneHpackTable() throws Exception {
        int stream = -1;
        for (int tableBytes : new int[] {4096, 0, 70, 120}) {
            client.sendSetting(Http2CodecUtil.SETTINGS_HEADER_TABLE_SIZE, tableBytes);
            for (int i = 0; i < 3; i++) {
                var response = put(stream += 2);
                assertThat(response.getFirst().headers().get("content-type")).hasToString("application/grpc");
                assertThat(status(response)).isEqualTo("0");
                client.call(stream += 2, callHeaders("KV/Nothing"), PUT);
                assertThat(status(client.readResponse(stream))).isEqualTo("12");
            }
        }
    }

    @Test
    void resetOrDisconnectEndsTheCall() throws Exception {
        server.node.unresponsive = true;
        client.call(1, callHeaders("KV/Put"), PUT);
        client.call(3, callHeaders("KV/Put"), PUT);
        var _ = client.readUntilPingAck();
        assertThat(server.services.unaryInFlight()).isEqualTo(2);
        client.sendFrame(RST_STREAM, 1, (int) Http2Error.CANCEL.code());
        var _ = client.readUntilPingAck();
        assertThat(server.services.unaryInFlight()).isEqualTo(1);
        client.close();
        awaitAllEnded();
    }

    @Test
    void deadlineResetsACallWithOrWithoutItsMessage() throws Exception {
        server.node.unresponsive = true;
        client.call(1, callHeaders("KV/Put").add("grpc-timeout", "1H"), PUT);
        client.call(3, callHeaders("KV/Put").add("grpc-timeout", "400m"), PUT);
        client.sendHeaders(5, callHeaders("KV/Put").add("grpc-timeout", "1000u"), 0);
        var frames = client.readUntilStreamsEnd(2);
        assertThat(frames).extracting(Frame::type).containsOnly(RST_STREAM);
        assertThat(frames).extracting(Frame::stream).containsExactlyInAnyOrder(3, 5);
        await("one is left", TIMEOUT, () -> server.services.unaryInFlight() == 1);
        assertThat(server.metrics.registry().text())
                .contains("grpc_server_handled_total{grpc_code=\"DeadlineExceeded\",grpc_method=\"Put\","
                        + "grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1\n");
    }

    /// Streams are claimed, passed to grpc-java, completed, blocked and reset in any order.
    @Test
    void randomFrameSequencesLeakNoCallsAfterDisconnect() throws Exception {
        var _ = put(1);
        Seeds.forEach(100, seed -> {
            var random = new Random(seed);
            try (var randomClient = new FrameClient(server.address())) {
                int newestStream = -1;
                for (int i = 0; i < 300; i++) {
                    if (newestStream < 0 || random.nextInt(3) == 0) {
                        openRandomStream(randomClient, newestStream += 2, random);
                    } else {
                        sendRandomFrame(randomClient, Math.max(1, newestStream - 2 * random.nextInt(3)), random);
                    }
                }
                assertThat(randomClient.readUntilPingAck())
                        .extracting(Frame::type)
                        .doesNotContain(GO_AWAY);
            }
            awaitAllEnded();
        });
        assertThat(status(put(3))).isEqualTo("0");
    }

    private static void openRandomStream(FrameClient randomClient, int stream, Random random) throws Exception {
        var headers = callHeaders(random.nextBoolean() ? "KV/Range" : "KV/Put");
        if (random.nextInt(4) == 0) {
            headers.add("token", "alice");
        }
        if (random.nextInt(4) == 0) {
            headers.add("grpc-timeout", random.nextInt(100) + "m");
        }
        randomClient.sendHeaders(stream, headers, 0);
    }

    private static void sendRandomFrame(FrameClient randomClient, int stream, Random random) throws Exception {
        var data = FrameClient.withGrpcPrefix(GET); // also parses as a put without a value
        switch (random.nextInt(10)) {
            case 0 -> randomClient.sendFrame(RST_STREAM, stream, (int) Http2Error.CANCEL.code());
            case 1 -> randomClient.sendFrame(DATA, 0, stream, random.nextBoolean() ? data : new byte[0]);
            case 2 ->
                randomClient.sendFrame(WINDOW_UPDATE, random.nextBoolean() ? stream : 0, 1 + random.nextInt(2000));
            case 3 -> randomClient.sendSetting(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE, random.nextInt(2000));
            default -> randomClient.sendFrame(DATA, END_STREAM, stream, data);
        }
    }

    /// Go's clients ping whenever they receive data, to estimate the bandwidth.
    @Test
    void responsesResetPingStrikes() throws Exception {
        for (int stream = 1; stream < 40; stream += 2) {
            assertThat(status(put(stream))).isEqualTo("0");
            for (int i = 0; i < 3; i++) {
                assertThat(client.readUntilPingAck()).extracting(Frame::type).doesNotContain(GO_AWAY);
            }
        }
    }
}
