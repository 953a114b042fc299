package dev.cetera.proxy.grpc;

import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.embed.RunningMember;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The HTTP endpoints of the proxy follow a member's rules for web pages and for profiles.
class ProxyHttpAccessTest {
    private static final String PROFILES = "/debug/pprof/";
    private static final String REMOTE = "X-Forwarded-For: 192.0.2.7\r\n";

    private static String status(int port, String path, String headers) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(20_000);
            var request = "GET " + path + " HTTP/1.1\r\nHost: any.example\r\nConnection: close\r\n" + headers + "\r\n";
            socket.getOutputStream().write(request.getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII).split(" ", 3)[1];
        }
    }

    /// A gateway at the proxy would call the members with the proxy's own certificate.
    @Test
    void theProxyHasNoGateway(@TempDir Path dir) throws Exception {
        try (var member = new RunningMember(dir, "--unsafe-no-fsync");
                var proxy = new RunningProxy(member.address())) {
            for (var path : List.of("/v3/kv/range", "/v3beta/kv/range", "/v3/watch")) {
                assertThat(status(member.address().getPort(), path, "")).isEqualTo("405");
                assertThat(status(proxy.address().getPort(), path, "")).isEqualTo("404");
            }
        }
    }

    @Test
    void pagesAreRefusedAndAuthenticationKeepsProfilesLocal(@TempDir Path dir) throws Exception {
        int metricsPort = LoopbackPorts.freePort();
        try (var member = new RunningMember(dir, "--unsafe-no-fsync", "--bcrypt-cost=4");
                var proxy = new RunningProxy(
                        member.address(), "--enable-pprof", "--metrics-addr=http://127.0.0.1:" + metricsPort)) {
            int port = proxy.address().getPort();
            for (int each : List.of(port, metricsPort)) {
                assertThat(status(each, "/proxy/metrics", "")).isEqualTo("200");
                assertThat(status(each, "/proxy/metrics", "Origin: http://page.example\r\n"))
                        .isEqualTo("421");
            }
            assertThat(status(port, PROFILES, "User-Agent: Mozilla/5.0\r\n")).isEqualTo("421");
            Await.await(
                    "the proxy has reached the member",
                    Duration.ofSeconds(60),
                    () -> status(port, PROFILES, REMOTE).equals("200"));

            var auth = AuthGrpc.newBlockingStub(member.channel());
            var _ = auth.userAdd(userAddRequest("root", "password"));
            var _ = auth.userGrantRole(grantRoleRequest("root", "root"));
            var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());

            assertThat(status(port, PROFILES, REMOTE)).isEqualTo("403");
            assertThat(status(port, PROFILES, "")).isEqualTo("200");
            assertThat(status(port, "/proxy/metrics", REMOTE)).isEqualTo("200");
        }
    }
}
