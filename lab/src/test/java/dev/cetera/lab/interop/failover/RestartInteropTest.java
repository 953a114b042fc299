package dev.cetera.lab.interop.failover;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.client.Client;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.interop.Etcdctl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.StatusException;
import io.grpc.stub.ClientCalls;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.ssl.JdkSslContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLSocket;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What clients see of a member that starts or stops, with etcd as the control.
@Tag("interop")
@Timeout(300)
class RestartInteropTest {
    private static final String PREFACE_AND_SETTINGS = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private static Program program(String name) {
        return name.equals("cetera") ? Program.underTestWithoutTraining() : Program.named(name);
    }

    @ParameterizedTest
    @Variants(
            eachChange = "cetera, true, false",
            daily = {"cetera, false, false", "cetera, false, true", "etcd-3.7, false, false", "etcd-3.7, true, false"})
    void aStartingMemberHoldsAGrpcConnectionAndThenServesIt(String name, boolean tls, boolean autopilot)
            throws Exception {
        var directory = scope.directory();
        var flags = autopilot ? new String[] {"--autopilot"} : new String[0];
        var cluster = scope.closing(
                tls
                        ? Cluster.withTls(ClusterTls.generateEc(directory), directory, 2, flags)
                        : Cluster.of(directory, 2, flags));
        var socket = scope.closing(connect(cluster, launchWithoutQuorum(cluster, name), "h2"));
        var lengthAndType = new FutureTask<>(() -> {
            socket.getOutputStream().write(PREFACE_AND_SETTINGS.getBytes(US_ASCII));
            return socket.getInputStream().readNBytes(4);
        });
        Thread.ofVirtual().start(lengthAndType);

        cluster.member(1).launch(program(name));

        assertThat(lengthAndType.get()).hasSize(4).endsWith(Http2FrameTypes.SETTINGS);
    }

    /// etcd runs a few abandoned writes, so it is the control only for the requests that are served.
    @ParameterizedTest
    @Tag("release")
    @CsvSource({"cetera, false", "cetera, true", "etcd-3.5, false", "etcd-3.5, true"})
    void aStartingMemberRunsOnlyTheLargePutsWhoseClientsWait(String name, boolean tls) throws Exception {
        var directory = scope.directory();
        var cluster = scope.closing(
                tls
                        ? Cluster.withTls(ClusterTls.generateEc(directory), directory, 2, "--enable-v2")
                        : Cluster.of(directory, 2, "--enable-v2"));
        var member = launchWithoutQuorum(cluster, name);
        for (var request : largePuts("gone")) {
            try (var socket = connect(cluster, member, "http/1.1")) {
                socket.setSoTimeout(200);
                ThrowingCallable put = () -> {
                    socket.getOutputStream().write(request); // with TLS, the handshake already waits
                    var _ = socket.getInputStream().read();
                };
                assertThatThrownBy(put).isInstanceOf(SocketTimeoutException.class);
            }
        }
        var responses = new ArrayList<FutureTask<String>>();
        for (var request : largePuts("kept")) {
            responses.add(exchange(connect(cluster, member, "http/1.1"), request, /* halfClose= */ false));
        }
        var health = "GET /health HTTP/1.0\r\n\r\n".getBytes(US_ASCII);
        var probe = exchange(connect(cluster, member, "http/1.1"), health, /* halfClose= */ true);

        cluster.member(1).launch(program(name));

        for (var response : responses) {
            assertThat(response.get()).startsWith("HTTP/1.1 20");
        }
        assertThat(probe.get()).startsWith("HTTP/1.0 ").contains("\"health\"");
        if (name.equals("cetera")) {
            var all = RangeRequest.newBuilder().setKey(copyFromUtf8("a")).setRangeEnd(copyFromUtf8("z"));
            assertThat(cluster.connection(member)
                            .kv(WAIT_TIMEOUT)
                            .range(all.build())
                            .getKvsList())
                    .extracting(kv -> kv.getKey().toStringUtf8())
                    .containsExactly("kept");
            assertThat(member.get("/v2/keys/gone?quorum=true").statusCode()).isEqualTo(404);
        }
    }

    /// Returns a put for the gateway and one for the v2 API. Each exceeds what the member's socket buffers.
    private static List<byte[]> largePuts(String key) {
        var value = "A".repeat(200_000);
        var encodedKey = Base64.getEncoder().encodeToString(key.getBytes(US_ASCII));
        return List.of(
                request(
                        "POST /v3/kv/put",
                        "application/json",
                        "{\"key\":\"" + encodedKey + "\",\"value\":\"" + value + "\"}"),
                request("PUT /v2/keys/" + key, "application/x-www-form-urlencoded", "value=" + value));
    }

    private static byte[] request(String line, String contentType, String body) {
        return (line + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\nContent-Type: " + contentType
                        + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body)
                .getBytes(US_ASCII);
    }

    private FutureTask<String> exchange(Socket socket, byte[] request, boolean halfClose) {
        var _ = scope.closing(socket);
        var response = new FutureTask<>(() -> {
            socket.getOutputStream().write(request);
            if (halfClose) {
                socket.shutdownOutput();
            }
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        });
        Thread.ofVirtual().start(response);
        return response;
    }

    @ParameterizedTest
    @Variants(eachChange = "cetera", daily = "etcd-3.7")
    void clientsWithAnotherEndpointDoNotWaitForAStartingMember(String name) throws Exception {
        var starting = launchWithoutQuorum(scope.closing(Cluster.of(scope.directory(), 2)), name);
        var serving = scope.closing(Member.create(scope.directory(), "serving")).start(program(name));

        // Both programs add the endpoints of a repeated flag.
        var secondEndpoint = "--endpoints=" + serving.endpoint();
        assertThat(new Etcdctl(starting, scope.directory()).runOk(secondEndpoint, "put", "go", "v"))
                .isEqualTo("OK");
        assertThat(Ceteractl.forMember(starting).withFlags(secondEndpoint).runOk("put java v"))
                .startsWith("OK");
        try (var client = Client.connect(starting.endpoint(), serving.endpoint())) {
            for (var key : List.of("go", "java")) {
                assertThat(client.kv().get(key).count()).isOne();
            }
        }
    }

    /// The member stays for 7 s. A slow machine can only lengthen that.
    @ParameterizedTest
    @Variants(eachChange = "cetera", daily = "etcd-3.7")
    void oneOfTwoVotersRenewsLeasesWhileItStops(String name) throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 2)).start(List.of(program(name), program(name)));
        var member = cluster.membersExcept(cluster.leader()).getFirst();
        var connection = cluster.connection(member);
        var lease = connection
                .lease(WAIT_TIMEOUT)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build());
        var renewal = LeaseKeepAliveRequest.newBuilder().setID(lease.getID()).build();
        var stream = ClientCalls.blockingBidiStreamingCall(
                connection.channel(), LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
        assertThat(stream.write(renewal)).isTrue();
        assertThat(stream.read().getTTL()).isEqualTo(600);

        long startNanos = System.nanoTime();
        ProcessHandle.of(member.pid()).orElseThrow().destroy();

        assertThatThrownBy(() -> {
                    while (stream.write(renewal)) {
                        assertThat(stream.read().getTTL()).isEqualTo(600);
                    }
                    var _ = stream.read();
                })
                .isInstanceOf(StatusException.class);
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(Duration.ofSeconds(6));
    }

    private static Member launchWithoutQuorum(Cluster cluster, String name) throws IOException {
        var member = cluster.member(0);
        cluster.member(1).releasePorts();
        member.launch(program(name));
        Processes.awaitListening(member.name(), member.advertisedClientPort());
        return member;
    }

    private static Socket connect(Cluster cluster, Member member, String protocol) throws IOException {
        var tls = cluster.tls();
        if (tls == null) {
            return new Socket(InetAddress.getLoopbackAddress(), member.advertisedClientPort());
        }
        var factory = ((JdkSslContext) tls.forGrpc()).context().getSocketFactory();
        var socket = (SSLSocket) factory.createSocket(InetAddress.getLoopbackAddress(), member.advertisedClientPort());
        var parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {protocol});
        socket.setSSLParameters(parameters);
        return socket;
    }
}
