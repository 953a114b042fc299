package dev.cetera.lab.released;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.testkit.ReleasedApi;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// An embedded member still serves every HTTP route and gRPC method of the released commit. Request bodies are
/// malformed on purpose, because it only matters whether a request reaches a handler.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EndpointsTest {
    private static final MethodDescriptor.Marshaller<InputStream> RAW_MARSHALLER = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream value) {
            return value;
        }

        @Override
        public InputStream parse(InputStream stream) {
            return stream;
        }
    };

    private Cetera member;
    private Map<String, Integer> ports;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        int peerPort;
        int metricsPort;
        try (var first = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var second = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            peerPort = first.getLocalPort();
            metricsPort = second.getLocalPort();
        }
        var config = Config.ofFlags(
                "--data-dir=" + directory.resolve("data"),
                "--initial-cluster-release=3.3",
                "--enable-pprof",
                "--listen-peer-urls=http://127.0.0.1:" + peerPort,
                "--listen-metrics-urls=http://127.0.0.1:" + metricsPort,
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0");
        member = Cetera.start(config, cause -> System.err.println("the member stopped: " + cause));
        member.awaitServing(30_000);
        ports = Map.of(
                "client", member.clientAddresses().getFirst().getPort(), "peer", peerPort, "metrics", metricsPort);
    }

    @AfterAll
    void stop() {
        member.close();
    }

    @Test
    void releasedHttpRoutesAreServed() throws Exception {
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var missing = new ArrayList<String>();
            for (var route : ReleasedApi.section("http-routes")) {
                if (status(http, route) == 404) {
                    missing.add(route);
                }
            }
            assertThat(missing).as("routes that return 404").isEmpty();
            assertThat(status(http, "client POST /v3/kv/unknown")).isEqualTo(404);
            assertThat(status(http, "peer GET /unknown")).isEqualTo(404);
            assertThat(status(http, "metrics GET /unknown")).isEqualTo(404);
        }
    }

    @Test
    void releasedGrpcMethodsAreServed() throws Exception {
        var channel = ManagedChannelBuilder.forAddress("127.0.0.1", port("client"))
                .usePlaintext()
                .build();
        try {
            assertThat(ReleasedApi.section("grpc-methods"))
                    .allSatisfy(method -> assertThat(status(channel, method))
                            .isNotIn(Status.Code.UNIMPLEMENTED, Status.Code.UNAVAILABLE));
            assertThat(status(channel, "etcdserverpb.KV/Unknown")).isEqualTo(Status.Code.UNIMPLEMENTED);
        } finally {
            channel.shutdownNow();
        }
    }

    private int port(String listener) {
        return requireNonNull(ports.get(listener), listener);
    }

    /// Requests a route, given as listener, method and path.
    private int status(HttpClient http, String route) throws IOException, InterruptedException {
        var parts = route.split(" ", -1);
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port(parts[0]) + parts[2]))
                .method(parts[1], parts[1].equals("GET") ? BodyPublishers.noBody() : BodyPublishers.ofString("!"))
                .timeout(Duration.ofSeconds(30))
                .build();
        return http.send(request, BodyHandlers.discarding()).statusCode();
    }

    private static Status.Code status(Channel channel, String name) throws Exception {
        var method = MethodDescriptor.newBuilder(RAW_MARSHALLER, RAW_MARSHALLER)
                .setType(MethodDescriptor.MethodType.UNKNOWN)
                .setFullMethodName(name)
                .build();
        var statusFuture = new CompletableFuture<Status.Code>();
        var call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        statusFuture.complete(status.getCode());
                    }
                },
                new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(new ByteArrayInputStream(new byte[] {-1}));
        call.halfClose();
        return statusFuture.get(30, TimeUnit.SECONDS);
    }
}
