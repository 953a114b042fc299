package dev.cetera.http.json;

import static dev.cetera.testkit.Await.await;
import static java.net.InetAddress.getLoopbackAddress;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.listener.TestServer;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.node.Callback;
import dev.cetera.rpc.InProcessChannel;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/// The gateway's connections while the client port drains.
final class GatewayDrainTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /// Blocks the node's thread until the future completes.
    private record BlockingCallback(CompletableFuture<Boolean> released) implements Callback<Long> {
        @Override
        public void onSuccess(Long revision) {
            released.join();
        }

        @Override
        public void onError(Refusal error) {}
    }

    private static Socket send(TestServer server, String request, String body) throws IOException {
        var socket = new Socket(getLoopbackAddress(), server.address().getPort());
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        var text = request + " HTTP/1.1\r\nHost: x\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    /// Reads until the server closes the connection.
    private static String readUntilClosed(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }

    @Test
    void drainFinishesInFlightRequestsAndClosesIdleConnections() throws Exception {
        var channel = new InProcessChannel();
        var gateway = new Gateway(channel, TestServer.LIMITS.maxMessageBytes(), TIMEOUT.toMillis());
        var blocker = new BlockingCallback(new CompletableFuture<Boolean>().completeOnTimeout(true, 60, SECONDS));
        try (var server = new TestServer(
                ConnectionTimeouts.DEFAULT, ListenerSecurity.NONE, () -> List.of(gateway.newHandler()))) {
            channel.serve(server.services);
            server.node.linearize(blocker);
            try (var idleSocket = send(server, "GET /version", "");
                    var inFlightSocket = send(server, "POST /v3beta/kv/put", "{\"key\":\"YQ==\"}")) {
                assertResponseStarted(idleSocket);
                await("the put is under way", TIMEOUT, () -> !server.node.requests.isEmpty());
                // The listener polls the calls in flight only after it has notified all connections.
                var allNotified = new CountDownLatch(1);
                var drainThread = Thread.ofPlatform()
                        .start(() -> drain(server, () -> {
                            allNotified.countDown();
                            return server.services.unaryInFlight();
                        }));
                assertThat(readUntilClosed(idleSocket)).startsWith(" 200 OK").contains("etcdserver");
                assertThat(allNotified.await(TIMEOUT.toSeconds(), SECONDS)).isTrue();
                assertThat(blocker.released().complete(true)).isTrue();
                assertThat(readUntilClosed(inFlightSocket))
                        .startsWith("HTTP/1.1 200 OK")
                        .contains("Connection: close")
                        .contains("header");
                drainThread.join();
            }
        }
    }

    private static void drain(TestServer server, LongSupplier callsInFlight) {
        try {
            server.port.drain(TIMEOUT.toMillis(), callsInFlight);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// Responds with more than the socket buffers hold.
    private static final class LargeResponseHandler extends ChannelInboundHandlerAdapter {
        static final int BYTES = 20 << 20;

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof HttpRequest request && request.uri().equals("/large")) {
                var response = new DefaultFullHttpResponse(
                        HttpVersion.HTTP_1_1, HttpResponseStatus.OK, Unpooled.wrappedBuffer(new byte[BYTES]));
                response.headers().set("Content-Length", BYTES);
                var _ = ctx.writeAndFlush(response);
            } else {
                ctx.fireChannelRead(message);
            }
        }
    }

    private static void assertResponseStarted(Socket socket) throws IOException {
        var prefix = socket.getInputStream().readNBytes(8);
        assertThat(new String(prefix, StandardCharsets.US_ASCII)).isEqualTo("HTTP/1.1");
    }

    @Test
    void drainLetsAClientFinishReadingItsResponse() throws Exception {
        try (var server = new TestServer(
                        ConnectionTimeouts.DEFAULT, ListenerSecurity.NONE, () -> List.of(new LargeResponseHandler()));
                var idleSocket = send(server, "GET /version", "");
                var readingSocket = send(server, "GET /large", "")) {
            assertResponseStarted(idleSocket);
            assertResponseStarted(readingSocket);
            var drainThread = Thread.ofPlatform().start(() -> drain(server, () -> 1));
            assertThat(readUntilClosed(idleSocket)).contains("etcdserver"); // and closed: the port is stopping
            assertThat(readingSocket.getInputStream().readAllBytes()).hasSizeGreaterThan(LargeResponseHandler.BYTES);
            drainThread.join();
        }
    }
}
