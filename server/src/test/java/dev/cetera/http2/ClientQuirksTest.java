package dev.cetera.http2;

import static dev.cetera.http2.FrameClient.calling;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.PING;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.WINDOW_UPDATE;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.http2.FrameClient.Frame;
import dev.cetera.listener.TestServer;
import dev.cetera.net.ListenOptions;
import dev.cetera.net.ListenOptions.Serves;
import io.netty.handler.codec.http2.Http2Error;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Frame sequences of gRPC libraries other than Go's and Java's, which etcd accepts.
final class ClientQuirksTest {
    private static final int CANCEL = (int) Http2Error.CANCEL.code();
    private static final PutRequest PUT =
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();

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

    private String put(int stream) throws Exception {
        client.call(stream, calling("KV/Put"), PUT);
        return status(client.answer(stream));
    }

    /// C-core sends these for a call that is cancelled before its headers have left.
    @Test
    void resetsAndWindowUpdatesOfIdleStreamsAreIgnored() throws Exception {
        client.frame(RST_STREAM, 1, CANCEL);
        assertThat(put(3)).isEqualTo("0");
        client.frame(RST_STREAM, 9, CANCEL);
        client.frame(RST_STREAM, 2, CANCEL);
        client.frame(WINDOW_UPDATE, 11, 100);
        assertThat(put(5)).as("a lower stream can still be opened").isEqualTo("0");
    }

    private void ping(int times) throws Exception {
        for (int i = 0; i < times; i++) {
            assertThat(client.untilPinged()).extracting(Frame::type).doesNotContain(GO_AWAY);
        }
    }

    private void assertNextPingIsOneTooMany() throws Exception {
        client.frame(PING, 0, 0, new byte[8]);
        var frame = client.next();
        while (frame.type() != GO_AWAY) {
            frame = client.next();
        }
        assertThat(ByteBuffer.wrap(frame.payload()).getInt(4)).isEqualTo(Http2Error.ENHANCE_YOUR_CALM.code());
        assertThat(new String(frame.payload(), US_ASCII)).endsWith("too_many_pings");
    }

    /// On an open stream two pings after a response are free, and two strikes are tolerated.
    @Test
    void dataOnAnOpenStreamResetsPingStrikes() throws Exception {
        var renewal =
                FrameClient.data(LeaseKeepAliveRequest.newBuilder().setID(1).build());
        client.headers(1, calling("Lease/LeaseKeepAlive"), 0);
        for (int round = 0; round < 4; round++) {
            client.frame(DATA, 0, 1, renewal);
            while (client.next().type() != DATA) {}
            ping(4);
        }
    }

    @Test
    void fastPathResponsesResetPingStrikesUntilTheyStop() throws Exception {
        for (int stream = 1; stream < 9; stream += 2) {
            assertThat(put(stream)).isEqualTo("0");
            ping(3);
        }
        assertNextPingIsOneTooMany();
    }

    @Test
    void anExpiredCallIsNotExecuted() throws Exception {
        var data = FrameClient.data(PUT);
        client.call(1, calling("KV/Put").add("grpc-timeout", "0m"), PUT);
        assertThat(status(client.answer(1))).isEqualTo("4");
        client.call(3, calling("KV/Put").add("grpc-timeout", "1n"), PUT);
        assertThat(status(client.answer(3))).isEqualTo("4");
        client.headers(5, calling("KV/Put").add("grpc-timeout", "1n"), 0);
        client.frame(DATA, 0, 5, data);
        client.frame(DATA, END_STREAM, 5, new byte[0]);
        assertThat(status(client.answer(5))).isEqualTo("4");
        client.call(7, calling("Auth/AuthEnable").add("grpc-timeout", "0S"), PUT);
        assertThat(status(client.answer(7))).isEqualTo("4");
        client.call(9, calling("KV/Put").add("grpc-timeout", "1n").add("grpc-encoding", "gzip"), PUT);
        assertThat(status(client.answer(9))).isEqualTo("4");
        assertThat(put(11)).isEqualTo("0");
        assertThat(server.node.seen).containsExactly(PUT);
    }

    private static byte[] gzip(byte[] plain) throws IOException {
        var packed = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(packed)) {
            out.write(plain);
        }
        return packed.toByteArray();
    }

    private List<Frame> compressed(int stream, String method, byte[] packed) throws Exception {
        client.headers(stream, calling(method).add("grpc-encoding", "gzip"), 0);
        var data = ByteBuffer.allocate(5 + packed.length).put((byte) 1).putInt(packed.length);
        client.frame(DATA, END_STREAM, stream, data.put(packed).array());
        return client.answer(stream);
    }

    @Test
    void gzipRequestsAreServed() throws Exception {
        assertThat(status(compressed(1, "KV/Put", gzip(PUT.toByteArray())))).isEqualTo("0");
        assertThat(server.node.seen).containsExactly(PUT);
        var renewal = LeaseKeepAliveRequest.newBuilder().setID(1).build();
        var renewed = compressed(3, "Lease/LeaseKeepAlive", gzip(renewal.toByteArray()));
        assertThat(renewed).extracting(Frame::type).contains(DATA);
        assertThat(status(renewed)).isEqualTo("0");
    }

    @Test
    void theSizeLimitAppliesAfterDecompression() throws Exception {
        var bomb = gzip(new byte[10 << 20]);
        int stream = -1;
        for (var method : List.of("KV/Put", "Auth/UserAdd", "Lease/LeaseKeepAlive")) {
            var response = compressed(stream += 2, method, bomb);
            assertThat(status(response)).as(method).isEqualTo("8");
            assertThat(response.getLast().headers().get("grpc-message"))
                    .asString()
                    .startsWith("grpc: received message after decompression larger than max");
        }
    }

    @Test
    void damagedGzipFailsOnlyItsCall() throws Exception {
        var packed = gzip(PUT.toByteArray());
        assertThat(status(compressed(1, "KV/Put", PUT.toByteArray()))).isEqualTo("13");
        assertThat(status(compressed(3, "KV/Put", Arrays.copyOf(packed, packed.length - 3))))
                .isEqualTo("13");
        assertThat(server.node.seen).isEmpty();
        assertThat(put(5)).isEqualTo("0");
    }

    /// A client may open its first streams before it has read the server's settings.
    @Test
    void aStreamBeyondTheLimitIsRefusedAndTheConnectionStays() throws Exception {
        try (var limited = new TestServer(new ListenOptions(Serves.BOTH, false, 1));
                var eager = new FrameClient(limited.address())) {
            eager.headers(1, calling("KV/Put"), 0);
            eager.call(3, calling("KV/Put"), PUT);
            eager.frame(RST_STREAM, 3, CANCEL);
            var refusal = eager.answer(3).getLast();
            assertThat(refusal.type()).isEqualTo(RST_STREAM);
            assertThat(ByteBuffer.wrap(refusal.payload()).getInt()).isEqualTo(Http2Error.REFUSED_STREAM.code());
            eager.frame(DATA, END_STREAM, 1, FrameClient.data(PUT));
            assertThat(status(eager.answer(1))).isEqualTo("0");
        }
    }

    @Test
    void emptyDataFramesBetweenMessagesAreIgnored() throws Exception {
        var renewal =
                FrameClient.data(LeaseKeepAliveRequest.newBuilder().setID(1).build());
        client.headers(1, calling("Lease/LeaseKeepAlive"), 0);
        for (int i = 0; i < 3; i++) {
            client.frame(DATA, 0, 1, new byte[0]);
            client.frame(DATA, 0, 1, new byte[0]);
            client.frame(DATA, 0, 1, renewal);
        }
        client.frame(DATA, END_STREAM, 1, new byte[0]);
        assertThat(status(client.answer(1))).isEqualTo("0");
    }
}
