package dev.cetera.listener;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.listener.ClientPortTest.callHeaders;
import static dev.cetera.listener.ClientPortTest.frame;
import static dev.cetera.listener.ClientPortTest.withPreface;
import static dev.cetera.testkit.Await.await;
import static java.net.InetAddress.getLoopbackAddress;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.config.Config;
import dev.cetera.config.Config.KeepAlive;
import dev.cetera.http.CorsAndHostFilter;
import dev.cetera.http.WebPolicy;
import dev.cetera.http.json.Gateway;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.ConnectionGate;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.node.FakeNode;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.service.Services;
import dev.cetera.testkit.TestScope;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.LineBasedFrameDecoder;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Requests that reach the client port, on real sockets, before the member serves.
@Timeout(60)
final class StartupHoldTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final RpcLimits LIMITS = new RpcLimits(4, 1 << 20);
    private static final MuxListener.Address ANY_PORT =
            new MuxListener.Address(new InetSocketAddress(getLoopbackAddress(), 0), "127.0.0.1:0");

    /// More than the server's socket buffers and less than the client's, so that the close stays behind the body.
    private static final int LARGE = 600_000;

    private static final String HEALTH = "GET /health HTTP/1.1\r\nHost: x\r\n\r\n";
    private static final String HEALTHY = "{\"health\":\"true\"}";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Metrics metrics = new Metrics(Metrics.Detail.BASIC);
    private final InProcessChannel inProcess = new InProcessChannel();
    private FakeNode node;
    private EventLoops eventLoops;
    private MuxListener port;

    @BeforeEach
    void bind() throws IOException {
        node = scope.closing(new FakeNode());
        eventLoops = scope.closing(EventLoops.create());
        var gateway = new Gateway(inProcess, LIMITS.maxMessageBytes(), TIMEOUT.toMillis());
        port = scope.closing(MuxListener.forClients(
                eventLoops,
                List.of(ANY_PORT),
                LIMITS.maxMessageBytes(),
                new KeepAlive(0, 0, 0),
                metrics,
                () -> {
                    var handlers =
                            new ArrayList<>(CorsAndHostFilter.handlers(WebPolicy.forClientPort(Config.ofFlags())));
                    handlers.add(gateway.newHandler());
                    return handlers;
                },
                ConnectionTimeouts.DEFAULT));
    }

    private void serve() {
        var services = new Services(node, LIMITS, metrics, List.of());
        inProcess.serve(services);
        port.serve(services, OpsRoutes.forClientPort(node, metrics, _ -> {}));
    }

    private Socket send(String request) throws IOException {
        return send(port.addresses().getFirst(), request.getBytes(US_ASCII));
    }

    /// Sends a request once the connection is held.
    private Socket send(SocketAddress address, byte[] request) throws IOException {
        long usedBefore = eventLoops.limit().usedBytes();
        var socket = scope.closing(new Socket());
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        socket.connect(address);
        await("the connection is accepted", TIMEOUT, () -> eventLoops.limit().usedBytes() > usedBefore);
        awaitEventLoops();
        socket.getOutputStream().write(request);
        return socket;
    }

    private void awaitEventLoops() {
        for (var group : List.of(eventLoops.acceptors(), eventLoops.clientLoops())) {
            group.forEach(loop -> loop.submit(() -> {}).syncUninterruptibly());
        }
    }

    private void assertNothingWasProposed() {
        await("the connection is closed", TIMEOUT, () -> eventLoops.limit().usedBytes() == 0);
        awaitEventLoops();
        assertThat(node.requests.size()).isZero();
    }

    private static String readAll(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    }

    private static String body(int valueChars) {
        return "{\"key\":\"YQ==\",\"value\":\"" + "A".repeat(valueChars) + "\"}\n";
    }

    private static String put(String headers, String body) {
        return "POST /v3beta/kv/put HTTP/1.1\r\nHost: x\r\n" + headers + "Content-Length: " + body.length() + "\r\n\r\n"
                + body;
    }

    @ParameterizedTest
    @ValueSource(ints = {4, LARGE})
    void anAbandonedPutIsNotProposed(int valueChars) throws IOException {
        send(put("", body(valueChars))).close();
        serve();
        assertNothingWasProposed();
    }

    /// A half-close lets the rest of the body arrive, whereas a closed socket would reset the connection.
    @Test
    void anInterimResponseDoesNotEndTheCheck() throws IOException {
        send(put("Expect: 100-continue\r\n", body(LARGE))).shutdownOutput();
        serve();
        assertNothingWasProposed();
    }

    /// The sizes include requests that end exactly where a look ahead ends.
    @ParameterizedTest
    @ValueSource(ints = {256, 4096, 8192, LARGE})
    void aPutWhoseClientStillWaitsIsServed(int requestBytes) throws IOException {
        var body = body(requestBytes - 200);
        int padding = requestBytes - put("Connection: close\r\nX: \r\n", body).length();
        var socket = send(put("Connection: close\r\nX: " + "x".repeat(padding) + "\r\n", body));
        serve();
        assertThat(readAll(socket)).startsWith("HTTP/1.1 200 ");
        assertThat(((PutRequest) node.requests.getFirst()).getValue().size()).isEqualTo((requestBytes - 200) / 4 * 3);
    }

    @Test
    void aHalfClosedProbeGetsItsResponse() throws IOException {
        var probe = send(HEALTH);
        var probeOfEcho = send("GET /health HTTP/1.0\n\n");
        probe.shutdownOutput();
        probeOfEcho.shutdownOutput();
        serve();
        assertThat(readAll(probe)).startsWith("HTTP/1.1 200 ").endsWith(HEALTHY);
        assertThat(readAll(probeOfEcho)).endsWith(HEALTHY);
    }

    @Test
    void aHalfClosedProbeOfTheMetricsPortGetsItsResponse() throws IOException {
        var metricsPort = scope.closing(HttpListener.bind(
                eventLoops, ANY_PORT, WebPolicy.forMetricsPort(Config.ofFlags()), ConnectionTimeouts.DEFAULT));
        var probe = send(metricsPort.address(), HEALTH.getBytes(US_ASCII));
        probe.shutdownOutput();
        metricsPort.serve(OpsRoutes.forClientPort(node, metrics, _ -> {}));
        assertThat(readAll(probe)).endsWith(HEALTHY);
    }

    @Test
    void aPutBehindAHalfClosedProbeIsNotProposed() throws IOException {
        var socket = send(HEALTH + put("", body(4)));
        socket.shutdownOutput();
        serve();
        assertThat(readAll(socket)).endsWith(HEALTHY);
        assertNothingWasProposed();
    }

    @Test
    void aConnectionThatWasIdleDuringTheStartIsServedLikeAnyOther() throws IOException {
        var socket = send("");
        serve();
        awaitEventLoops();
        socket.getOutputStream().write("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(US_ASCII));
        socket.shutdownOutput();
        assertThat(readAll(socket)).startsWith("HTTP/1.1 200 ");
    }

    /// A client may send this much before it has the server's SETTINGS.
    @ParameterizedTest
    @ValueSource(ints = {1, 60_000})
    void ofTwoGrpcPutsOnlyTheOneThatWasNotResetIsProposed(int valueBytes) throws IOException {
        var cancel = frame(Http2FrameTypes.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8});
        var _ = send(
                port.addresses().getFirst(),
                withPreface(grpcPut(1, "abandoned", valueBytes), cancel, grpcPut(3, "awaited", 1)));
        serve();
        await("a put is proposed", TIMEOUT, () -> !node.requests.isEmpty());
        awaitEventLoops();
        assertThat(node.requests)
                .extracting(request -> ((PutRequest) request).getKey().toStringUtf8())
                .containsExactly("awaited");
    }

    private static byte[] grpcPut(int stream, String key, int valueBytes) {
        var put = PutRequest.newBuilder()
                .setKey(copyFromUtf8(key))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build()
                .toByteArray();
        var message = ByteBuffer.allocate(5 + put.length)
                .put((byte) 0)
                .putInt(put.length)
                .put(put)
                .array();
        var frames = new ByteArrayOutputStream();
        frames.writeBytes(frame(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, stream, callHeaders("KV/Put")));
        for (int start = 0; start < message.length; start += 16_384) {
            int end = Math.min(message.length, start + 16_384);
            int flags = end == message.length ? Http2Flags.END_STREAM : 0;
            frames.writeBytes(frame(Http2FrameTypes.DATA, flags, stream, Arrays.copyOfRange(message, start, end)));
        }
        return frames.toByteArray();
    }

    /// The JDK's transport does not notice the close of a connection that it is not reading.
    @Test
    void theJdkTransportPassesOnOnlyWhatIsNotAbandoned() throws Exception {
        var loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        var _ = scope.<AutoCloseable>closing(
                () -> loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync());
        var started = new CompletableFuture<Boolean>();
        var gate = new ConnectionGate(started);
        var held = new LinkedBlockingQueue<Channel>();
        var lines = new LinkedBlockingQueue<String>();
        var server = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        StartupHold.install(gate, channel);
                        channel.pipeline()
                                .addLast(new LineBasedFrameDecoder(100), new SimpleChannelInboundHandler<ByteBuf>() {
                                    @Override
                                    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf line) {
                                        lines.add(line.toString(US_ASCII));
                                    }
                                });
                        held.add(channel);
                    }
                })
                .bind(ANY_PORT.socket())
                .sync()
                .channel();
        int serverPort = ((InetSocketAddress) server.localAddress()).getPort();
        try (var abandoned = new Socket(getLoopbackAddress(), serverPort)) {
            abandoned.getOutputStream().write("abandoned\n".getBytes(US_ASCII));
        }
        var abandonedChannel = held.take();
        var waiting = scope.closing(new Socket(getLoopbackAddress(), serverPort));
        waiting.getOutputStream().write("awaited\n".getBytes(US_ASCII));
        assertThat(held.take().isOpen()).isTrue();

        started.complete(true);

        abandonedChannel.closeFuture().sync();
        assertThat(lines.take()).isEqualTo("awaited");
        assertThat(lines).isEmpty();
    }
}
