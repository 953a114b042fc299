package dev.cetera.launcher;

import static dev.cetera.testkit.Await.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.config.CommandLine;
import dev.cetera.config.Config;
import dev.cetera.embed.RunningMember;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.net.EventLoops;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestNode;
import dev.cetera.tls.TlsPolicy;
import io.grpc.CallOptions;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A changed CRL at every kind of listener: those of an embedded member, the gRPC proxy and the v2 proxy.
class RevocationTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String VERSION = "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n";
    private static final String WATCH = "POST /v3beta/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: 33\r\n\r\n"
            + "{\"create_request\":{\"key\":\"aw==\"}}";
    private static final String WEB_SOCKET = """
            GET /v3beta/watch HTTP/1.1\r
            Host: localhost\r
            Upgrade: websocket\r
            Connection: Upgrade\r
            Sec-WebSocket-Version: 13\r
            Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r
            \r
            """;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Path caFile;
    private Path crl;
    private int clientPort;
    private int peerPort;
    private int metricsPort;
    private int grpcProxyPort;
    private int v2ProxyPort;

    /// The intermediate CA and its first leaf have one serial number, as when both CAs count from 1000.
    private final TestNode root = TestNode.root("root", 1);

    private final TestNode sub = root.ca("sub", 1000);
    private final TestNode bob = sub.leaf("bob", 1000);
    private final TestNode alice = sub.leaf("alice", 1001);

    @BeforeEach
    void writeFiles() throws IOException {
        caFile = TestNode.write(scope.directory().resolve("ca.pem"), List.of(root));
        crl = Files.writeString(scope.directory().resolve("crl.pem"), sub.crl().text());
    }

    private Identity identity(TestNode leaf) throws IOException {
        var name = leaf.x509().getSerialNumber().toString();
        return new Identity(
                TestNode.write(scope.directory().resolve(name + ".pem"), List.of(leaf, sub)),
                leaf.writeKey(scope.directory().resolve(name + ".key")));
    }

    private record Identity(Path certificate, Path key) {}

    @Test
    void aChangedCrlClosesExactlyTheConnectionsThatItRevokes() throws Exception {
        startServers();
        var endsOfAlice = connectEverywhere(identity(alice));
        var endsOfBob = connectEverywhere(identity(bob));

        // The CA file now trusts neither of them.
        TestCa.replace(caFile, Files.readString(new TestCa(scope.directory(), "other").file()));
        TestCa.replace(crl, sub.crl(bob).text());

        endsOfBob.forEach((name, end) -> await(name + " closes the revoked connection", TIMEOUT, end::isDone));
        assertThat(endsOfAlice)
                .allSatisfy((name, end) -> assertThat(end).as(name).isNotDone());
    }

    @Test
    void aClusterSurvivesTheRevocationOfAFormerMember() throws Exception {
        var ports = List.of(LoopbackPorts.freePort(), LoopbackPorts.freePort());
        var starts = new ArrayList<Future<RunningMember>>();
        for (int i = 0; i < 2; i++) {
            var own = identity(sub.leaf("m" + i, 2000 + i));
            var directory = scope.directory().resolve("m" + i);
            String[] flags = {
                "--name=m" + i,
                "--unsafe-no-fsync",
                "--raft-read-timeout=5m",
                "--initial-cluster=m0=" + url(ports.get(0)) + ",m1=" + url(ports.get(1)),
                "--listen-peer-urls=" + url(ports.get(i)),
                "--initial-advertise-peer-urls=" + url(ports.get(i)),
                "--peer-cert-file=" + own.certificate(),
                "--peer-key-file=" + own.key(),
                "--peer-trusted-ca-file=" + caFile,
                "--peer-crl-file=" + crl
            };
            starts.add(inBackground(() -> new RunningMember(directory, flags)));
        }
        var members = List.of(
                scope.closing(starts.get(0).get()), scope.closing(starts.get(1).get()));
        var former = identity(bob);
        var context = TlsContexts.context(caFile, former.certificate(), former.key(), TlsContexts.Checks.ALL);
        var ends =
                List.of(request(context, ports.get(0), VERSION, "200"), request(context, ports.get(1), VERSION, "200"));

        TestCa.replace(crl, sub.crl(bob).text());

        ends.forEach(end -> await("the former member's connection is closed", TIMEOUT, end::isDone));
        for (var member : members) {
            var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
            assertThat(KVGrpc.newBlockingStub(member.channel())
                            .put(put.build())
                            .getHeader()
                            .getRevision())
                    .isGreaterThan(1);
        }
    }

    private void startServers() throws Exception {
        try (var client = LoopbackPorts.reserve();
                var peer = LoopbackPorts.reserve();
                var metrics = LoopbackPorts.reserve()) {
            clientPort = client.getLocalPort();
            peerPort = peer.getLocalPort();
            metricsPort = metrics.getLocalPort();
        }
        var own = identity(sub.leaf("", 1002));
        var clientTls = List.of(
                "--cert-file=" + own.certificate(),
                "--key-file=" + own.key(),
                "--trusted-ca-file=" + caFile,
                "--client-crl-file=" + crl);
        var tls = with(
                clientTls,
                "--client-cert-auth",
                "--peer-cert-file=" + own.certificate(),
                "--peer-key-file=" + own.key(),
                "--peer-trusted-ca-file=" + caFile,
                "--peer-crl-file=" + crl,
                "--peer-client-cert-auth",
                "--initial-cluster=default=" + url(peerPort));
        var memberFlags = with(
                tls,
                "--unsafe-no-fsync",
                "--raft-read-timeout=5m",
                "--listen-client-urls=" + url(clientPort),
                "--advertise-client-urls=" + url(clientPort),
                "--listen-peer-urls=" + url(peerPort),
                "--initial-advertise-peer-urls=" + url(peerPort),
                "--listen-metrics-urls=" + url(metricsPort));
        scope.closing(new RunningMember(scope.directory().resolve("member"), memberFlags.toArray(String[]::new)));

        var eventLoops = scope.closing(EventLoops.forProxy());
        var command = with(
                List.of("grpc-proxy", "start", "--listen-addr=127.0.0.1:0", "--endpoints=" + url(clientPort)),
                "--cert=" + own.certificate(),
                "--key=" + own.key(),
                "--cacert=" + caFile);
        command.addAll(clientTls);
        var grpcProxy = ProxyProgram.startGrpcProxy(
                (CommandLine.Outcome.Proxy) CommandLine.read(command, Map.of()), eventLoops, _ -> {});
        grpcProxyPort = scope.closing(grpcProxy).address().getPort();
        var v2Flags = with(
                tls,
                "--proxy=on",
                "--listen-client-urls=" + url(0),
                "--data-dir=" + scope.directory().resolve("proxy"));
        var v2Proxy = V2ProxyStep.start(Config.ofFlags(v2Flags.toArray(String[]::new)), eventLoops);
        v2ProxyPort = scope.closing(v2Proxy).addresses().getFirst().getPort();
    }

    private static List<String> with(List<String> flags, String... more) {
        var all = new ArrayList<>(flags);
        all.addAll(List.of(more));
        return all;
    }

    private static String url(int port) {
        return "https://127.0.0.1:" + port;
    }

    /// Returns the end of each connection.
    private Map<String, Future<?>> connectEverywhere(Identity certificate) throws Exception {
        var settings = new Config.Tls(
                certificate.certificate().toString(),
                certificate.key().toString(),
                "",
                caFile.toString(),
                "",
                false,
                false);
        var tls = ClientTls.open(settings, TlsPolicy.DEFAULT, AllowedNames.ANY, "");
        var context = TlsContexts.context(caFile, certificate.certificate(), certificate.key(), TlsContexts.Checks.ALL);
        return Map.of(
                "gRPC", watch(tls, clientPort),
                "the gateway", request(context, clientPort, WATCH, "200"),
                "the WebSocket", request(context, clientPort, WEB_SOCKET, "101"),
                "the metrics port", request(context, metricsPort, VERSION.replace("version", "health"), "200"),
                "the peer port", request(context, peerPort, VERSION, "200"),
                "the gRPC proxy", watch(tls, grpcProxyPort),
                "the v2 proxy", request(context, v2ProxyPort, VERSION, ""));
    }

    private Future<?> request(SSLContext context, int port, String request, String status) throws Exception {
        var socket = scope.closing((SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port));
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        assertThat(new String(socket.getInputStream().readNBytes(12), US_ASCII)).startsWith("HTTP/1.1 " + status);
        return inBackground(() -> socket.getInputStream().transferTo(OutputStream.nullOutputStream()));
    }

    private Future<?> watch(ClientTls tls, int port) throws Exception {
        var channel = NettyChannelBuilder.forAddress("127.0.0.1", port)
                .sslContext(tls.forGrpc())
                .build();
        scope.closing(channel::shutdownNow);
        var stream = ClientCalls.blockingBidiStreamingCall(channel, WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        stream.write(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")))
                .build());
        assertThat(stream.read().getCreated()).isTrue();
        return inBackground(stream::read);
    }

    private static <T> Future<T> inBackground(Callable<T> task) {
        var future = new FutureTask<>(task);
        Thread.ofVirtual().start(future);
        return future;
    }
}
