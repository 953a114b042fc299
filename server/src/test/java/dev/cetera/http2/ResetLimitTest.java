package dev.cetera.http2;

import static dev.cetera.http2.FrameClient.callHeaders;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.WINDOW_UPDATE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.listener.TestServer;
import dev.cetera.net.ConnectionTimeouts;
import io.netty.handler.codec.http2.Http2Error;
import java.nio.ByteBuffer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

final class ResetLimitTest {
    private static final int BATCH = 500;

    /// All resets count together, however slow the machine is.
    private static final ConnectionTimeouts ONE_WINDOW = new ConnectionTimeouts(60_000, 60_000, 60_000, Long.MAX_VALUE);

    /// Go's `KeepAliveOnce` reads one response and cancels its stream.
    @Test
    void cancellingAfterTheResponseDoesNotCount() throws Exception {
        var request = FrameClient.withGrpcPrefix(
                LeaseKeepAliveRequest.newBuilder().setID(1).build());
        try (var server = new TestServer(ONE_WINDOW);
                var client = new FrameClient(server.address())) {
            client.sendFrame(WINDOW_UPDATE, 0, 1 << 24);
            for (int first = 0; first <= ResetLimit.MAX_RESETS + BATCH; first += BATCH) {
                for (int i = first; i < first + BATCH; i++) {
                    client.sendHeaders(2 * i + 1, callHeaders("Lease/LeaseKeepAlive"), 0);
                    client.sendFrame(DATA, 0, 2 * i + 1, request);
                }
                for (int responses = 0; responses < BATCH; ) {
                    byte type = client.readFrame().type();
                    assertThat(type).isNotEqualTo(GO_AWAY);
                    responses += type == DATA ? 1 : 0;
                }
                for (int i = first; i < first + BATCH; i++) {
                    client.sendFrame(RST_STREAM, 2 * i + 1, (int) Http2Error.CANCEL.code());
                }
            }
        }
    }

    @Test
    void resetsForMalformedFramesCloseTheConnection() throws Exception {
        // gRPC logs a stack trace for each reset.
        var grpcLogger = Logger.getLogger("io.grpc.netty.NettyServerHandler");
        grpcLogger.setLevel(Level.OFF);
        try (var server = new TestServer(ONE_WINDOW);
                var client = new FrameClient(server.address())) {
            for (int i = 0; i <= ResetLimit.MAX_RESETS; i++) {
                client.sendHeaders(2 * i + 1, callHeaders("KV/Range").add("connection", "close"), 0);
                if (i % BATCH == BATCH - 1) {
                    assertThat(client.readUntilStreamsEnd(BATCH)).noneMatch(frame -> frame.type() == GO_AWAY);
                }
            }
            var frame = client.readFrame();
            while (frame.type() != GO_AWAY) {
                frame = client.readFrame();
            }
            assertThat(ByteBuffer.wrap(frame.payload()).getInt(4)).isEqualTo(Http2Error.ENHANCE_YOUR_CALM.code());
        } finally {
            grpcLogger.setLevel(null);
        }
    }
}
