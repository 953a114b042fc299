package dev.cetera.embed;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// With authentication, only local callers set the log level and take profiles.
final class DiagnosticsTest {
    private static final String REMOTE = "X-Forwarded-For: 192.0.2.7\r\n";
    private static final String SET_LEVEL = "PUT /config/local/log";
    private static final String THREADS = "GET /debug/pprof/goroutine";

    @TempDir
    private Path dir;

    private static String request(String line, String headers) {
        var body = line.equals(SET_LEVEL) ? "{\"Level\":\"INFO\"}" : "";
        return line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + headers + "Content-Length: "
                + body.length() + "\r\n\r\n" + body;
    }

    private static void assertOnlyLocalCallersAreServed(RunningMember member) throws IOException {
        for (var line : List.of(SET_LEVEL, THREADS, "GET /debug/pprof/profile?seconds=1", "GET /debug/%70prof/heap")) {
            assertThat(member.sendRaw(request(line, REMOTE)))
                    .startsWith("HTTP/1.1 403 ")
                    .contains("served only to loopback");
        }
        assertDiagnosticsAreServed(member, "");
        for (var path : List.of("/health", "/livez", "/readyz", "/version", "/metrics", "/debug/vars")) {
            assertThat(member.sendRaw(request("GET " + path, REMOTE))).startsWith("HTTP/1.1 200 ");
        }
    }

    private static void assertDiagnosticsAreServed(RunningMember member, String headers) throws IOException {
        assertThat(member.sendRaw(request(SET_LEVEL, headers))).startsWith("HTTP/1.1 204 ");
        assertThat(member.sendRaw(request(THREADS, headers))).startsWith("HTTP/1.1 200 ");
    }

    private RunningMember start(String listenUrls) throws Exception {
        return new RunningMember(
                dir.resolve("data"), "--enable-pprof", "--bcrypt-cost=4", "--listen-client-urls=" + listenUrls);
    }

    @Test
    void authenticationRestrictsThemAtOnceAndAfterARestart() throws Exception {
        try (var member = start("http://127.0.0.1:0")) {
            assertDiagnosticsAreServed(member, REMOTE);
            assertThat(member.sendRaw(request("GET /debug/vars", ""))).contains("{\"cmdline\":[],");

            Requests.enableAuth(member.channel(), "root");
            assertOnlyLocalCallersAreServed(member);
        }
        var socketFile = dir.resolve("socket");
        try (var member = start("http://127.0.0.1:0,unix://" + socketFile);
                var socket = SocketChannel.open(UnixDomainSocketAddress.of(socketFile))) {
            assertOnlyLocalCallersAreServed(member);

            Channels.newOutputStream(socket).write(request(SET_LEVEL, "").getBytes(US_ASCII));
            assertThat(new String(Channels.newInputStream(socket).readAllBytes(), US_ASCII))
                    .startsWith("HTTP/1.1 204 ");
        }
    }

    @Test
    void v2AuthenticationRestrictsThemToo() throws Exception {
        try (var member = start("http://127.0.0.1:0")) {
            assertThat(Requests.http(member, "PUT /v2/auth/users/root", "{\"user\":\"root\",\"password\":\"p\"}"))
                    .startsWith("HTTP/1.1 201 ");
            assertThat(Requests.http(member, "PUT /v2/auth/enable", "")).startsWith("HTTP/1.1 200 ");

            assertOnlyLocalCallersAreServed(member);
        }
    }
}
