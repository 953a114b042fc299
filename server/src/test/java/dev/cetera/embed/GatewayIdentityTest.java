package dev.cetera.embed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import javax.net.SocketFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A gateway request without a token has no user. Up to 3.7.5, etcd runs one that lacks an `Accept` header as the user
/// of the member's own certificate.
final class GatewayIdentityTest {
    private static final String KEY = "\"key\":\"aw==\"";
    private static final String LOGIN = "{\"name\":\"root\",\"password\":\"p\"}";
    private static final String DENIED = "(?s).*(user name is empty|permission denied).*";

    private static final Map<String, String> REQUESTS = Map.of(
            "kv/range", "{" + KEY + "}",
            "kv/put", "{" + KEY + "}",
            "auth/user/list", "{}",
            "lock/lock", "{\"name\":\"bA==\",\"lease\":1}",
            "election/campaign", "{\"name\":\"ZQ==\",\"lease\":1}",
            "watch", "{\"create_request\":{" + KEY + "}}",
            "maintenance/snapshot", "{}");

    @ParameterizedTest
    @ValueSource(strings = {"3.3", "3.4", "3.5", "3.6", "3.7"})
    void noCertificateIsTheUserOfAGatewayRequest(String release, @TempDir Path dir) throws Exception {
        var ca = new TestCa(dir, "ca");
        var own = ca.sign("own", CertificateSpec.of("root", "IP:127.0.0.1"));
        try (var member = new RunningMember(
                dir.resolve("data"),
                "--initial-cluster-release=" + release,
                "--unsafe-no-fsync",
                "--bcrypt-cost=4",
                "--listen-client-urls=https://127.0.0.1:0",
                "--cert-file=" + own.certificate(),
                "--key-file=" + own.key(),
                "--trusted-ca-file=" + ca.file(),
                "--client-cert-auth")) {
            var stranger = new Caller(member, ca, ca.sign("stranger", CertificateSpec.of("")));
            stranger.call("lease/grant", "{\"ID\":1,\"TTL\":600}");
            stranger.call("auth/user/add", LOGIN);
            stranger.call("auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
            stranger.call("auth/enable", "{}");
            assertThat(usersOverGrpc(member, ca, own))
                    .as("the member's certificate is root's")
                    .containsExactly("root");

            for (var caller : List.of(stranger, new Caller(member, ca, own))) {
                for (var request : REQUESTS.entrySet()) {
                    for (var accept : List.of("", "Accept:\r\n", "Accept: */*\r\n")) {
                        assertThat(caller.post(request.getKey(), accept, request.getValue()))
                                .as("%s with '%s'", request.getKey(), accept.strip())
                                .matches(DENIED);
                    }
                }
            }

            var token = stranger.post("auth/authenticate", "", LOGIN).replaceFirst(".*\"token\":\"([^\"]+)\".*", "$1");
            for (var request : REQUESTS.entrySet()) {
                assertThat(stranger.post(request.getKey(), "Authorization: " + token + "\r\n", request.getValue()))
                        .as("%s with a token", request.getKey())
                        .doesNotContain("\"error\"", "\"code\"", "\"canceled\"");
            }
        }
    }

    private static List<String> usersOverGrpc(RunningMember member, TestCa ca, SignedCertificate certificate)
            throws IOException {
        var tls = GrpcSslContexts.forClient()
                .trustManager(ca.certificate())
                .keyManager(certificate.keys().getPrivate(), certificate.x509());
        var channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1", member.address().getPort())
                .sslContext(tls.build())
                .build();
        try {
            return AuthGrpc.newBlockingStub(channel)
                    .userList(AuthUserListRequest.getDefaultInstance())
                    .getUsersList();
        } finally {
            channel.shutdownNow();
        }
    }

    /// A client with a certificate that sends only the given headers.
    private static final class Caller {
        private final int port;
        private final SocketFactory sockets;

        Caller(RunningMember member, TestCa ca, SignedCertificate certificate) throws IOException {
            var tls = (JdkSslContext) SslContextBuilder.forClient()
                    .sslProvider(SslProvider.JDK)
                    .trustManager(ca.certificate())
                    .keyManager(certificate.keys().getPrivate(), certificate.x509())
                    .build();
            port = member.address().getPort();
            sockets = tls.context().getSocketFactory();
        }

        void call(String path, String body) throws IOException {
            assertThat(post(path, "", body)).startsWith("{\"header\"");
        }

        /// Returns the first message of the response.
        String post(String path, String headers, String body) throws IOException {
            var request = "POST /v3/" + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + headers
                    + "Content-Length: " + body.length() + "\r\n\r\n" + body;
            try (var socket = sockets.createSocket("127.0.0.1", port)) {
                socket.setSoTimeout(20_000);
                socket.setTcpNoDelay(true);
                socket.getOutputStream().write(request.getBytes(UTF_8));
                var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
                return in.lines()
                        .filter(line -> line.startsWith("{"))
                        .findFirst()
                        .orElseThrow();
            }
        }
    }
}
