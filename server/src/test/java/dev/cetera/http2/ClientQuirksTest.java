package dev.cetera.http2;

import static dev.cetera.http2.FrameClient.callHeaders;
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
import dev.cetera.net.ListenOptions.ServedProtocols;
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
        client.call(stream, callHeaders("KV/Put"), PUT);
        return status(client.readResponse(stream));
    }

    /// C-core sends these for a call that is cancelled before its headers have left.
    @Test
    void resetsAndWindowUpdatesOfIdleStreamsAreIgnored() throws Exception {
        client.sendFrame(RST_STREAM, 1, CANCEL);
        assertThat(put(3)).isEqualTo("0");
        client.sendFrame(RST_STREAM, 9, CANCEL);
        client.sendFrame(RST_STREAM, 2, CANCEL);
        client.sendFrame(WINDOW_UPDATE, 11, 100);
        assertThat(put(5)).as("a lower stream can still be opened").isEqualTo("0");
    }

    private void ping(int times) throws Exception {
        for (int i = 0; i < times; i++) {
            assertThat(client.readUntilPingAck()).extracting(Frame::type).doesNotContain(GO_AWAY);
        }
    }

    private void assertNextPingGetsGoAway() throws Exception {
        client.sendFrame(PING, 0, 0, new byte[8]);
        var frame = client.readFrame();
        while (frame.type() != GO_AWAY) {
            frame = client.readFrame();
        }
        assertThat(ByteBuffer.wrap(frame.payload()).getInt(4)).isEqualTo(Http2Error.ENHANCE_YOUR_CALM.code());
        assertThat(new String(frame.payload(), US_ASCII)).endsWith("too_many_pings");
    }

    /// On an open stream two pings after a response are free, and two strikes are tolerated.
    @Test
    void dataOnAnOpenStreamResetsPingStrikes() throws Exception {
        var renewal = FrameClient.withGrpcPrefix(
                LeaseKeepAliveRequest.newBuilder().setID(1).build());
        client.sendHeaders(1, callHeaders("Lease/LeaseKeepAlive"), 0);
        for (int round = 0; round < 4; round++) {
            client.sendFrame(DATA, 0, 1, renewal);
            while (client.readFrame().type() != DATA) {}
            ping(4);
        }
    }

    @Test
    void fastPathResponsesResetPingStrikesUntilTheyStop() throws Exception {
        for (int stream = 1; stream < 9; stream += 2) {
            assertThat(put(stream)).isEqualTo("0");
            ping(3);
        }
        assertNextPingGetsGoAway();
    }

    @Test
    void anExpiredCallIsNotExecuted() throws Exception {
        var data = FrameClient.withGrpcPrefix(PUT);
        client.call(1, callHeaders("KV/Put").add("grpc-timeout", "0m"), PUT);
        assertThat(status(client.readResponse(1))).isEqualTo("4");
        client.call(3, callHeaders("KV/Put").add("grpc-timeout", "1n"), PUT);
        assertThat(status(client.readResponse(3))).isEqualTo("4");
        client.sendHeaders(5, callHeaders("KV/Put").add("grpc-timeout", "1n"), 0);
        client.sendFrame(DATA, 0, 5, data);
        client.sendFrame(DATA, END_STREAM, 5, new byte[0]);
        assertThat(status(client.readResponse(5))).isEqualTo("4");
        client.call(7, callHeaders("Auth/AuthEnable").add("grpc-timeout", "0S"), PUT);
        assertThat(status(client.readResponse(7))).isEqualTo("4");
        client.call(9, callHeaders("KV/Put").add("grpc-timeout", "1n").add("grpc-encoding", "gzip"), PUT);
        assertThat(status(client.readResponse(9))).isEqualTo("4");
        assertThat(put(11)).isEqualTo("0");
        assertThat(server.node.requests).containsExactly(PUT);
    }

    private static byte[] gzip(byte[] uncompressed) throws IOException {
        var gzipped = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(gzipped)) {
            out.write(uncompressed);
        }
        return gzipped.toByteArray();
    }

    private List<Frame> callCompressed(int stream, String method, byte[] gzipped) throws Exception {
        client.sendHeaders(stream, callHeaders(method).add("grpc-encoding", "gzip"), 0);
        var data = ByteBuffer.allocate(5 + gzipped.length).put((byte) 1).putInt(gzipped.length);
        client.sendFrame(DATA, END_STREAM, stream, data.put(gzipped).array());
        return client.readResponse(stream);
    }

    @Test
    void gzipRequestsAreServed() throws Exception {
        assertThat(status(callCompressed(1, "KV/Put", gzip(PUT.toByteArray())))).isEqualTo("0");
        assertThat(server.node.requests).containsExactly(PUT);
        var renewal = LeaseKeepAliveRequest.newBuilder().setID(1).build();
        var response = callCompressed(3, "Lease/LeaseKeepAlive", gzip(renewal.toByteArray()));
        assertThat(response).extracting(Frame::type).contains(DATA);
        assertThat(status(response)).isEqualTo("0");
    }

    @Test
    void requestSizeLimitAppliesAfterDecompression() throws Exception {
        var bomb = gzip(new byte[10 << 20]);
        int stream = -1;
        for (var method : List.of("KV/Put", "Auth/UserAdd", "Lease/LeaseKeepAlive")) {
            var response = callCompressed(stream += 2, method, bomb);
            assertThat(status(response)).as(method).isEqualTo("8");
            assertThat(response.getLast().headers().get("grpc-message"))
                    .asString()
                    .startsWith("grpc: received message after decompression larger than max");
        }
    }

    @Test
    void damagedGzipFailsOnlyItsCall() throws Exception {
        var gzipped = gzip(PUT.toByteArray());
        assertThat(status(callCompressed(1, "KV/Put", PUT.toByteArray()))).isEqualTo("13");
        assertThat(status(callCompressed(3, "KV/Put", Arrays.copyOf(gzipped, gzipped.length - 3))))
                .isEqualTo("13");
        assertThat(server.node.requests).isEmpty();
        assertThat(put(5)).isEqualTo("0");
    }

    /// A client may open its first streams before it has read the server's settings.
    @Test
    void streamBeyondTheLimitIsRefusedAndTheConnectionStaysOpen() throws Exception {
        try (var limitedServer = new TestServer(new ListenOptions(ServedProtocols.BOTH, false, 1));
                var eagerClient = new FrameClient(limitedServer.address())) {
            eagerClient.sendHeaders(1, callHeaders("KV/Put"), 0);
            eagerClient.call(3, callHeaders("KV/Put"), PUT);
            eagerClient.sendFrame(RST_STREAM, 3, CANCEL);
            var reset = eagerClient.readResponse(3).getLast();
            assertThat(reset.type()).isEqualTo(RST_STREAM);
            assertThat(ByteBuffer.wrap(reset.payload()).getInt()).isEqualTo(Http2Error.REFUSED_STREAM.code());
            eagerClient.sendFrame(DATA, END_STREAM, 1, FrameClient.withGrpcPrefix(PUT));
            assertThat(status(eagerClient.readResponse(1))).isEqualTo("0");
        }
    }

    @Test
    void emptyDataFramesBetweenMessagesAreIgnored() throws Exception {
        var renewal = FrameClient.withGrpcPrefix(
                LeaseKeepAliveRequest.newBuilder().setID(1).build());
        client.sendHeaders(1, callHeaders("Lease/LeaseKeepAlive"), 0);
        for (int i = 0; i < 3; i++) {
            client.sendFrame(DATA, 0, 1, new byte[0]);
            client.sendFrame(DATA, 0, 1, new byte[0]);
            client.sendFrame(DATA, 0, 1, renewal);
        }
        client.sendFrame(DATA, END_STREAM, 1, new byte[0]);
        assertThat(status(client.readResponse(1))).isEqualTo("0");
    }
}
