package dev.cetera.listener;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.config.Config.KeepAlive;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.BindFailure;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.node.FakeNode;
import dev.cetera.rpc.service.Services;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Listeners on Unix sockets.
class SocketFileTest {
    @TempDir
    Path directory;

    private final EventLoops eventLoops = EventLoops.create();
    private final FakeNode node = new FakeNode();
    private final Metrics metrics = new Metrics(Metrics.Detail.BASIC);

    @AfterEach
    void close() {
        eventLoops.close();
        node.close();
    }

    private Path socketFile() {
        return directory.resolve("localhost:2379");
    }

    private MuxListener bind() throws BindFailure {
        var address =
                new MuxListener.Address(eventLoops.unixAddress(socketFile().toString()), "localhost:2379");
        var port = MuxListener.forClients(
                eventLoops,
                List.of(address),
                1000,
                new KeepAlive(0, 0, 0),
                metrics,
                List::of,
                ConnectionTimeouts.DEFAULT);
        port.serve(
                new Services(node, TestServer.LIMITS, metrics, List.of()),
                OpsRoutes.forClientPort(node, metrics, _ -> {}));
        return port;
    }

    private String getVersion() throws IOException {
        try (var socket = SocketChannel.open(UnixDomainSocketAddress.of(socketFile()))) {
            var request = "GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
            socket.write(ByteBuffer.wrap(request.getBytes(StandardCharsets.US_ASCII)));
            return new String(Channels.newInputStream(socket).readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    @Test
    void unixSocketServesGrpcAndHttpAndIsDeletedOnClose() throws IOException {
        try (var port = bind()) {
            assertThat(getVersion()).contains("\"etcdserver\":\"3.3.27\"");
            assertThat(port.addresses()).isEmpty();
            var channel = NettyChannelBuilder.forAddress(
                            eventLoops.unixAddress(socketFile().toString()))
                    .eventLoopGroup(eventLoops.clientLoops())
                    .channelType(eventLoops.outgoingUnixChannelType())
                    .usePlaintext()
                    .build();
            var response = KVGrpc.newBlockingStub(channel)
                    .range(RangeRequest.newBuilder().setKey(copyFromUtf8("a")).build());
            assertThat(response.getKvsCount()).isZero();
            channel.shutdownNow();
        }
        assertThat(socketFile()).doesNotExist();
    }

    @Test
    void staleSocketFileIsReplaced() throws IOException {
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(socketFile()))
                .close();
        assertThat(socketFile()).exists();

        try (var _ = bind()) {
            assertThat(getVersion()).contains("200 OK");
        }
    }

    @Test
    void bindFailsIfTheSocketFileIsInUse() throws IOException {
        try (var otherServer = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            otherServer.bind(UnixDomainSocketAddress.of(socketFile()));

            assertThatThrownBy(this::bind)
                    .isInstanceOf(BindFailure.class)
                    .hasMessage("listen unix localhost:2379: bind: address already in use");
            assertThat(socketFile()).exists();
        }
    }

    @Test
    void regularFileAtTheSocketPathIsKept() throws IOException {
        Files.writeString(socketFile(), "precious");

        assertThatThrownBy(this::bind).isInstanceOf(BindFailure.class);

        assertThat(socketFile()).hasContent("precious");
    }
}
