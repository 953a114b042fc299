package dev.cetera.launcher;

import static dev.cetera.testkit.Await.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.tls.TestAuthority;
import dev.cetera.tls.TestAuthority.Wish;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.StandardConstants;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Host names as containers have them. The member is a process, because the settings involved belong to its JVM.
@Tag("interop")
final class HostNamesTest {
    private static final Duration LONG = Duration.ofSeconds(90);
    private static final String HOST = "127.0.0.78";

    @TempDir
    private Path dir;

    private static int freePort() throws IOException {
        try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral(HOST))) {
            return socket.getLocalPort();
        }
    }

    private String log() {
        try {
            return Files.readString(dir.resolve("log"));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static String get(SslContextBuilder tls, int port, String path) throws IOException {
        var context = ((JdkSslContext) tls.sslProvider(SslProvider.JDK).build()).context();
        try (var socket = (SSLSocket)
                context.getSocketFactory().createSocket(HOST, port, InetAddress.ofLiteral("127.0.0.1"), 0)) {
            var parameters = socket.getSSLParameters();
            var name = new SNIServerName(StandardConstants.SNI_HOST_NAME, "depot_store_1".getBytes(US_ASCII)) {};
            parameters.setServerNames(List.of(name));
            socket.setSSLParameters(parameters);
            socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        } catch (IOException refused) {
            return refused.toString();
        }
    }

    @Test
    void anyServerNameAndAnyAliasOfAPeerAreAccepted() throws Exception {
        var authority = new TestAuthority(dir, "ca");
        var own = authority.sign("own", Wish.of("own", "DNS:*.depot.test"));
        var hosts = Files.writeString(dir.resolve("hosts"), "127.0.0.1 localhost one.depot.test\n");
        int client = freePort();
        int peer = freePort();
        int metrics = freePort();
        var command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "--data-dir=" + dir.resolve("data"),
                "--listen-client-urls=https://" + HOST + ":" + client,
                "--advertise-client-urls=https://" + HOST + ":" + client,
                "--listen-peer-urls=https://" + HOST + ":" + peer,
                "--listen-metrics-urls=https://" + HOST + ":" + metrics));
        for (var side : List.of("--", "--peer-")) {
            command.addAll(List.of(
                    side + "cert-file=" + own.certificate(),
                    side + "key-file=" + own.key(),
                    side + "trusted-ca-file=" + authority.file(),
                    side + "client-cert-auth"));
        }
        var member = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("log").toFile())
                .start();
        try {
            await("the member serves", LONG, () -> log().contains("serving client requests on") || !member.isAlive());
            var tls = SslContextBuilder.forClient().trustManager(authority.certificate());
            assertThat(get(tls, client, "/version")).doesNotContain(" 200 ");
            tls.keyManager(own.keys().getPrivate(), own.x509());
            assertThat(List.of(get(tls, client, "/version"), get(tls, peer, "/version"), get(tls, metrics, "/metrics")))
                    .as(this::log)
                    .allMatch(response -> response.contains(" 200 "));
            await("the name is logged", LONG, () -> log().contains("certificate\", ServerName \"depot_store_1\""));
        } finally {
            member.destroyForcibly().waitFor();
        }
    }
}
