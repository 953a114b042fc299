package dev.cetera.http.json;

import static dev.cetera.testkit.Await.await;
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
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/// The gateway's connections while the client port drains.
final class StoppingPortTest {
    private static final Duration SOON = Duration.ofSeconds(20);

    /// Blocks the node's thread until the future completes.
    private record Hold(CompletableFuture<Boolean> end) implements Callback<Long> {
        @Override
        public void done(Long revision) {
            end.join();
        }

        @Override
        public void refused(Refusal why) {}
    }

    private static Socket ask(TestServer server, String request, String body) throws IOException {
        var socket =
                new Socket(InetAddress.getLoopbackAddress(), server.address().getPort());
        socket.setSoTimeout((int) SOON.toMillis());
        var text = request + " HTTP/1.1\r\nHost: x\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    /// Reads until the server closes the connection.
    private static String read(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }

    @Test
    void whoWaitsForAnAnswerGetsItAndWhoWaitsForNoneIsLetGoAtOnce() throws Exception {
        var calls = new InProcessChannel();
        var gateway = new Gateway(calls, TestServer.LIMITS.maxMessageBytes(), SOON.toMillis());
        var hold = new Hold(new CompletableFuture<Boolean>().completeOnTimeout(true, 60, TimeUnit.SECONDS));
        try (var server = new TestServer(
                ConnectionTimeouts.DEFAULT, ListenerSecurity.NONE, () -> List.of(gateway.newHandler()))) {
            calls.serve(server.services);
            server.node.linearize(hold);
            try (var idle = ask(server, "GET /version", "");
                    var waiting = ask(server, "POST /v3beta/kv/put", "{\"key\":\"YQ==\"}")) {
                assertAnswered(idle);
                await("the put is under way", SOON, () -> !server.node.seen.isEmpty());
                // The listener polls the calls in flight only after it has notified all connections.
                var allTold = new CountDownLatch(1);
                var draining = Thread.ofPlatform()
                        .start(() -> drain(server, () -> {
                            allTold.countDown();
                            return server.services.unaryInFlight();
                        }));
                assertThat(read(idle)).startsWith(" 200 OK").contains("etcdserver");
                assertThat(allTold.await(SOON.toSeconds(), TimeUnit.SECONDS)).isTrue();
                assertThat(hold.end().complete(true)).isTrue();
                assertThat(read(waiting))
                        .startsWith("HTTP/1.1 200 OK")
                        .contains("Connection: close")
                        .contains("header");
                draining.join();
            }
        }
    }

    private static void drain(TestServer server, LongSupplier ending) {
        try {
            server.port.drain(SOON.toMillis(), ending);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }

    /// Responds with more than the socket buffers hold.
    private static final class LargePage extends ChannelInboundHandlerAdapter {
        static final int BYTES = 20 << 20;

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof HttpRequest request && request.uri().equals("/large")) {
                var page = new DefaultFullHttpResponse(
                        HttpVersion.HTTP_1_1, HttpResponseStatus.OK, Unpooled.wrappedBuffer(new byte[BYTES]));
                page.headers().set("Content-Length", BYTES);
                var _ = ctx.writeAndFlush(page);
            } else {
                ctx.fireChannelRead(message);
            }
        }
    }

    private static void assertAnswered(Socket socket) throws IOException {
        var beginning = socket.getInputStream().readNBytes(8);
        assertThat(new String(beginning, StandardCharsets.US_ASCII)).isEqualTo("HTTP/1.1");
    }

    @Test
    void whoIsStillReadingAnAnswerGetsAllOfIt() throws Exception {
        try (var server = new TestServer(
                        ConnectionTimeouts.DEFAULT, ListenerSecurity.NONE, () -> List.of(new LargePage()));
                var idle = ask(server, "GET /version", "");
                var reading = ask(server, "GET /large", "")) {
            assertAnswered(idle);
            assertAnswered(reading);
            var draining = Thread.ofPlatform().start(() -> drain(server, () -> 1));
            assertThat(read(idle)).contains("etcdserver"); // and closed: the port is stopping
            assertThat(reading.getInputStream().readAllBytes()).hasSizeGreaterThan(LargePage.BYTES);
            draining.join();
        }
    }
}
