package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.config.Config;
import dev.cetera.net.EventLoops;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.WithEachCryptoProvider;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The effect of the listener flags on a running member.
@WithEachCryptoProvider
final class ListenerSettingsTest {
    private static final RangeRequest GET =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();

    @TempDir
    private Path dir;

    private TestCa ca;

    @BeforeEach
    void createCa() {
        ca = new TestCa(dir, "ca");
    }

    private Cetera start(String... extraFlags) throws Exception {
        var keyPair = ca.sign("own", CertificateSpec.of("own", "IP:127.0.0.1"));
        var flags = new ArrayList<>(List.of(
                "--data-dir=" + dir.resolve("data"),
                "--cert-file=" + keyPair.certificate(),
                "--key-file=" + keyPair.key(),
                "--listen-peer-urls=http://127.0.0.1:0",
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:1"));
        flags.addAll(List.of(extraFlags));
        var member = Cetera.start(Config.ofFlags(flags.toArray(String[]::new)), _ -> {});
        member.awaitServing(60_000);
        return member;
    }

    private int httpStatus(String scheme, InetSocketAddress address, String path) throws Exception {
        var tls = (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(ca.certificate())
                .build();
        var request = HttpRequest.newBuilder(URI.create(scheme + "://127.0.0.1:" + address.getPort() + path));
        if (path.startsWith("/v3")) {
            request.POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"));
        }
        try (var client = HttpClient.newBuilder().sslContext(tls.context()).build()) {
            return client.send(request.build(), BodyHandlers.discarding()).statusCode();
        }
    }

    private boolean servesGrpc(String scheme, InetSocketAddress address) throws IOException {
        var builder = NettyChannelBuilder.forAddress("127.0.0.1", address.getPort());
        var tls = GrpcSslContexts.forClient().trustManager(ca.certificate()).build();
        var channel = (scheme.equals("https") ? builder.sslContext(tls) : builder.usePlaintext()).build();
        try {
            return KVGrpc.newBlockingStub(channel).range(GET).hasHeader();
        } catch (StatusRuntimeException e) {
            return false;
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void httpUrlsSeparateHttpFromGrpc() throws Exception {
        var bothSchemes = "=http://127.0.0.1:0,https://127.0.0.1:0";
        try (var member = start("--listen-client-urls" + bothSchemes, "--listen-client-http-urls" + bothSchemes)) {
            var grpc = member.clientAddresses().getFirst();
            var http = member.clientAddresses().getLast();
            for (var scheme : List.of("http", "https")) {
                assertThat(servesGrpc(scheme, grpc)).isTrue();
                assertThat(servesGrpc(scheme, http)).isFalse();
                assertThat(httpStatus(scheme, http, "/version")).isEqualTo(200);
                assertThat(httpStatus(scheme, http, "/v3beta/kv/range")).isEqualTo(200);
            }
            assertThatThrownBy(() -> httpStatus("http", grpc, "/version")).isInstanceOf(IOException.class);
            assertThat(httpStatus("https", grpc, "/version")).isEqualTo(415);
        }
    }

    @Test
    void clientUrlsAndClientHttpUrlsCannotShareAnAddress() {
        var url = "=http://127.0.0.1:1";
        assertThatThrownBy(() -> start("--listen-client-urls" + url, "--listen-client-http-urls" + url))
                .hasMessageStartingWith("cannot bind both --listen-client-urls and --listen-client-http-urls");
    }

    @Test
    void theGatewayCanBeTurnedOff() throws Exception {
        try (var member = start("--enable-grpc-gateway=false")) {
            var address = member.clientAddresses().getFirst();
            assertThat(httpStatus("http", address, "/v3beta/kv/range")).isEqualTo(404);
            assertThat(httpStatus("http", address, "/version")).isEqualTo(200);
        }
    }

    @Test
    @SuppressWarnings("try") // the shared socket is closed early, so that connections reach the member
    void reusePortSharesAllPortsWithOtherSockets() throws Exception {
        try (var client = ServerSocketChannel.open();
                var peer = ServerSocketChannel.open();
                var metrics = ServerSocketChannel.open()) {
            var clientUrls = "--listen-client-urls=" + bindWithReusePort(client);
            assertThatThrownBy(() -> start(clientUrls)).hasMessageContaining("address already in use");
            try (var member = start(
                    clientUrls,
                    "--listen-peer-urls=" + bindWithReusePort(peer),
                    "--listen-metrics-urls=" + bindWithReusePort(metrics),
                    "--socket-reuse-port")) {
                client.close();
                assertThat(servesGrpc("http", member.clientAddresses().getFirst()))
                        .isTrue();
            }
        }
    }

    private static String bindWithReusePort(ServerSocketChannel socket) throws IOException {
        socket.setOption(StandardSocketOptions.SO_REUSEPORT, true)
                .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return "http://127.0.0.1:" + socket.socket().getLocalPort();
    }

    @Test
    void theLocalAddressAndTheStreamLimitFollowTheirFlags() throws IOException {
        var urls = "--initial-advertise-peer-urls=http://127.0.0.1:1,http://a.test:1,http://192.0.2.7:1";
        try (var eventLoops = EventLoops.create()) {
            var defaultListeners = new Listeners(Config.ofFlags(urls), eventLoops, () -> false);
            var configuredListeners = new Listeners(
                    Config.ofFlags(urls, "--feature-gates=SetMemberLocalAddr=true", "--max-concurrent-streams=7"),
                    eventLoops,
                    () -> false);
            assertThat(defaultListeners.localDialAddress()).isNull();
            assertThat(configuredListeners.localDialAddress()).isEqualTo(InetAddress.ofLiteral("192.0.2.7"));
            assertThat(defaultListeners.clientAddresses().getFirst().options().maxStreams())
                    .isEqualTo(Integer.MAX_VALUE);
            assertThat(configuredListeners
                            .clientAddresses()
                            .getFirst()
                            .options()
                            .maxStreams())
                    .isEqualTo(7);
        }
    }
}
