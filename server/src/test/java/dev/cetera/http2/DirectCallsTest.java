package dev.cetera.http2;

import static dev.cetera.http2.FrameClient.calling;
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
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final ByteString KEY = ByteString.copyFromUtf8("a");
    private static final PutRequest PUT = PutRequest.newBuilder()
            .setKey(KEY)
            .setValue(ByteString.copyFrom(new byte[900]))
            .build();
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

    private static String status(List<Frame> answer) {
        return String.valueOf(answer.getLast().headers().get("grpc-status"));
    }

    /// Only grpc-java sends `grpc-encoding` in its responses.
    private static boolean isFromGrpc(List<Frame> answer) {
        return answer.getFirst().headers().contains("grpc-encoding");
    }

    private static byte[] data(List<Frame> frames) {
        var all = new ByteArrayOutputStream();
        frames.stream().filter(frame -> frame.type() == DATA).forEach(frame -> all.writeBytes(frame.payload()));
        return all.toByteArray();
    }

    private static byte[] message(List<Frame> answer) {
        var data = data(answer);
        assertThat(ByteBuffer.wrap(data).getInt(1)).isEqualTo(data.length - 5);
        return Arrays.copyOfRange(data, 5, data.length);
    }

    private List<Frame> put(int stream) throws Exception {
        client.call(stream, calling("KV/Put"), PUT);
        return client.answer(stream);
    }

    private void awaitAllEnded() {
        await("nothing is under way", LONG, () -> server.services.unaryInFlight() == 0 && server.unsent() == 0);
    }

    @Test
    void anAnswerIsHeadersOneMessageAndTheStatus() throws Exception {
        var answer = put(1);
        assertThat(answer).extracting(Frame::type).containsExactly(HEADERS, DATA, HEADERS);
        assertThat(isFromGrpc(answer)).isFalse();
        assertThat(answer.getFirst().headers().status()).hasToString("200");
        assertThat(answer.getFirst().headers().get("content-type")).hasToString("application/grpc");
        assertThat(PutResponse.parseFrom(message(answer)).getHeader().getRevision())
                .isEqualTo(2);
        assertThat(status(answer)).isEqualTo("0");
        assertThat(answer.getLast().headers().get("grpc-message")).isEmpty();
        assertThat(server.metrics.server.clientReceivedBytes.value()).isEqualTo(PUT.getSerializedSize());
        assertThat(server.metrics.server.clientSentBytes.value()).isEqualTo(message(answer).length);
    }

    @Test
    void aRefusalIsOneFrame() throws Exception {
        server.node.leader = false;
        client.call(1, calling("KV/Put").add("hasleader", "true"), PUT);
        var answer = client.untilEnded(1);
        assertThat(answer).hasSize(1);
        assertThat(answer.getFirst().headers().status()).hasToString("200");
        assertThat(status(answer)).isEqualTo("14");
        assertThat(answer.getFirst().headers().get("grpc-message"))
                .hasToString(Refusal.NO_LEADER.status().getDescription());
        assertThat(server.node.seen).isEmpty();
    }

    @Test
    void aRequestInSeveralFramesIsLeftToGrpc() throws Exception {
        var data = FrameClient.data(PUT);
        client.headers(1, calling("KV/Put"), 0);
        client.frame(DATA, 0, 1, Arrays.copyOf(data, 100));
        client.frame(DATA, END_STREAM, 1, Arrays.copyOfRange(data, 100, data.length));
        var cut = client.answer(1);
        client.headers(3, calling("KV/Put"), 0);
        client.frame(DATA, 0, 3, data);
        client.frame(DATA, END_STREAM, 3, new byte[0]);
        var endedLater = client.answer(3);
        assertThat(List.of(cut, endedLater))
                .allMatch(DirectCallsTest::isFromGrpc)
                .allMatch(answer -> status(answer).equals("0"));
        assertThat(server.node.seen).containsExactly(PUT, PUT);
    }

    @Test
    void grpcIsToldWhatCountsOfTheHeaders() throws Exception {
        server.node.leader = false;
        client.headers(1, calling("KV/Put").add("hasleader", "true"), 0);
        client.frame(DATA, 0, 1, new byte[1]);
        assertThat(status(client.untilEnded(1))).isEqualTo("14");
    }

    @Test
    void grpcIsToldTheDeadline() throws Exception {
        client.headers(1, calling("KV/Put").add("grpc-timeout", "300m"), 0);
        client.frame(DATA, 0, 1, new byte[1]);
        assertThat(client.untilEnded(1)).extracting(Frame::type).containsExactly(RST_STREAM);
        awaitAllEnded();
    }

    /// The tail of a message may look like a complete one.
    @Test
    void theEndOfAnotherRequestIsNoRequest() throws Exception {
        var inner = FrameClient.data(PutRequest.newBuilder().setKey(KEY).build());
        var outer = PUT.toBuilder().setValue(ByteString.copyFrom(inner)).build();
        var data = FrameClient.data(outer);
        client.headers(1, calling("KV/Put"), 0);
        client.frame(DATA, 0, 1, Arrays.copyOf(data, data.length - inner.length));
        client.frame(DATA, END_STREAM, 1, inner);
        assertThat(status(client.untilEnded(1))).isEqualTo("0");
        assertThat(server.node.seen).containsExactly(outer);
    }

    @Test
    void whatIsNotOneRequestIsRefused() throws Exception {
        var data = FrameClient.data(PUT);
        client.headers(1, calling("KV/Put"), 0);
        client.frame(
                DATA,
                END_STREAM,
                1,
                ByteBuffer.allocate(2 * data.length).put(data).put(data).array());
        assertThat(status(client.answer(1))).isNotEqualTo("0");
        client.headers(3, calling("KV/Put"), END_STREAM);
        assertThat(status(client.answer(3))).isEqualTo("13");
        client.headers(5, calling("KV/Put"), 0);
        client.headers(5, new DefaultHttp2Headers(), END_STREAM);
        assertThat(status(client.answer(5))).isNotEqualTo("0");
        client.call(7, calling("KV/Put").method("GET"), PUT);
        assertThat(client.answer(7).getFirst().headers().status()).hasToString("405");
        assertThat(server.node.seen).isEmpty();
    }

    @Test
    void callsMayBeginBeforeOthersHaveTheirRequests() throws Exception {
        client.headers(1, calling("KV/Range"), 0);
        assertThat(status(put(3))).isEqualTo("0");
        client.frame(DATA, END_STREAM, 1, FrameClient.data(GET));
        assertThat(RangeResponse.parseFrom(message(client.untilEnded(1))).getCount())
                .isEqualTo(1);
    }

    @Test
    void noMoreIsSentThanTheConnectionHasRoomFor() throws Exception {
        int used = data(put(1)).length;
        var frames = new ArrayList<Frame>();
        int calls = 100;
        for (int i = 1; i <= calls; i++) {
            client.call(1 + 2 * i, calling("KV/Range"), GET);
        }
        while (used + data(frames).length < Http2CodecUtil.DEFAULT_WINDOW_SIZE) {
            frames.add(client.next());
        }
        await("all are answered", LONG, () -> server.services.unaryInFlight() == 0);
        frames.addAll(client.untilPinged());
        assertThat(used + data(frames).length).isEqualTo(Http2CodecUtil.DEFAULT_WINDOW_SIZE);

        client.frame(WINDOW_UPDATE, 0, 1 << 20);
        frames.addAll(client.untilEnded(
                calls - (int) frames.stream().filter(Frame::ends).count()));
        for (int i = 1; i <= calls; i++) {
            int stream = 1 + 2 * i;
            var answer =
                    frames.stream().filter(frame -> frame.stream() == stream).toList();
            assertThat(RangeResponse.parseFrom(message(answer)).getKvs(0).getValue())
                    .isEqualTo(PUT.getValue());
            assertThat(status(answer)).isEqualTo("0");
        }
        awaitAllEnded();
    }

    @Test
    void noMoreIsSentThanAStreamHasRoomFor() throws Exception {
        client.setting(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE, 3);
        client.call(1, calling("KV/Put"), PUT);
        var frames = new ArrayList<Frame>();
        while (data(frames).length == 0) {
            frames.add(client.next());
        }
        assertThat(data(frames)).hasSize(3);
        client.frame(WINDOW_UPDATE, 1, 1000);
        frames.addAll(client.untilEnded(1));
        assertThat(PutResponse.parseFrom(message(frames)).hasHeader()).isTrue();
    }

    /// The requests together exceed the connection window.
    @Test
    void aClientIsGivenRoomAgainForWhatItHasSent() throws Exception {
        long window = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
        int size = FrameClient.data(PUT).length;
        client.frame(WINDOW_UPDATE, 0, 1 << 20);
        for (int stream = 1; stream < 4000; stream += 2) {
            assertThat(window).isGreaterThanOrEqualTo(size);
            window -= size;
            client.call(stream, calling("KV/Put"), PUT);
            for (var frame = client.next(); !frame.ends(); frame = client.next()) {
                if (frame.type() == WINDOW_UPDATE && frame.stream() == 0) {
                    window += ByteBuffer.wrap(frame.payload()).getInt();
                }
            }
        }
    }

    @Test
    void headersAreCompressedByOneTableWhoeverSendsThem() throws Exception {
        int stream = -1;
        for (int tableBytes : new int[] {4096, 0, 70, 120}) {
            client.setting(Http2CodecUtil.SETTINGS_HEADER_TABLE_SIZE, tableBytes);
            for (int i = 0; i < 3; i++) {
                var answer = put(stream += 2);
                assertThat(answer.getFirst().headers().get("content-type")).hasToString("application/grpc");
                assertThat(status(answer)).isEqualTo("0");
                client.call(stream += 2, calling("KV/Nothing"), PUT);
                assertThat(status(client.answer(stream))).isEqualTo("12");
            }
        }
    }

    @Test
    void aCallThatIsGivenUpIsOver() throws Exception {
        server.node.silent = true;
        client.call(1, calling("KV/Put"), PUT);
        client.call(3, calling("KV/Put"), PUT);
        var _ = client.untilPinged();
        assertThat(server.services.unaryInFlight()).isEqualTo(2);
        client.frame(RST_STREAM, 1, (int) Http2Error.CANCEL.code());
        var _ = client.untilPinged();
        assertThat(server.services.unaryInFlight()).isEqualTo(1);
        client.close();
        awaitAllEnded();
    }

    @Test
    void callsEndByTheirDeadlinesWithOrWithoutARequest() throws Exception {
        server.node.silent = true;
        client.call(1, calling("KV/Put").add("grpc-timeout", "1H"), PUT);
        client.call(3, calling("KV/Put").add("grpc-timeout", "400m"), PUT);
        client.headers(5, calling("KV/Put").add("grpc-timeout", "1000u"), 0);
        var frames = client.untilEnded(2);
        assertThat(frames).extracting(Frame::type).containsOnly(RST_STREAM);
        assertThat(frames).extracting(Frame::stream).containsExactlyInAnyOrder(3, 5);
        await("one is left", LONG, () -> server.services.unaryInFlight() == 1);
        assertThat(server.metrics.registry().text())
                .contains("grpc_server_handled_total{grpc_code=\"DeadlineExceeded\",grpc_method=\"Put\","
                        + "grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1\n");
    }

    /// Streams are claimed, passed to grpc-java, completed, blocked and reset in any order.
    @Test
    void whateverAClientSendsNothingIsLeftWhenItHasGone() throws Exception {
        var _ = put(1);
        Seeds.forEach(100, seed -> {
            var random = new Random(seed);
            try (var wild = new FrameClient(server.address())) {
                int newest = -1;
                for (int i = 0; i < 300; i++) {
                    if (newest < 0 || random.nextInt(3) == 0) {
                        begin(wild, newest += 2, random);
                    } else {
                        goOn(wild, Math.max(1, newest - 2 * random.nextInt(3)), random);
                    }
                }
                assertThat(wild.untilPinged()).extracting(Frame::type).doesNotContain(GO_AWAY);
            }
            awaitAllEnded();
        });
        assertThat(status(put(3))).isEqualTo("0");
    }

    private static void begin(FrameClient wild, int stream, Random random) throws Exception {
        var headers = calling(random.nextBoolean() ? "KV/Range" : "KV/Put");
        if (random.nextInt(4) == 0) {
            headers.add("token", "alice");
        }
        if (random.nextInt(4) == 0) {
            headers.add("grpc-timeout", random.nextInt(100) + "m");
        }
        wild.headers(stream, headers, 0);
    }

    private static void goOn(FrameClient wild, int stream, Random random) throws Exception {
        var data = FrameClient.data(GET); // also parses as a put without a value
        switch (random.nextInt(10)) {
            case 0 -> wild.frame(RST_STREAM, stream, (int) Http2Error.CANCEL.code());
            case 1 -> wild.frame(DATA, 0, stream, random.nextBoolean() ? data : new byte[0]);
            case 2 -> wild.frame(WINDOW_UPDATE, random.nextBoolean() ? stream : 0, 1 + random.nextInt(2000));
            case 3 -> wild.setting(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE, random.nextInt(2000));
            default -> wild.frame(DATA, END_STREAM, stream, data);
        }
    }

    /// Go's clients ping whenever they receive data, to estimate the bandwidth.
    @Test
    void answersMakeUpForPings() throws Exception {
        for (int stream = 1; stream < 40; stream += 2) {
            assertThat(status(put(stream))).isEqualTo("0");
            for (int i = 0; i < 3; i++) {
                assertThat(client.untilPinged()).extracting(Frame::type).doesNotContain(GO_AWAY);
            }
        }
    }
}
