package dev.cetera.launcher;

import static dev.cetera.testkit.Await.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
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
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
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
        } catch (IOException e) {
            throw new UncheckedIOException(e);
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
        } catch (IOException e) {
            return e.toString();
        }
    }

    @Test
    void sniWithUnderscoreAndPeerHostAliasAreAccepted() throws Exception {
        var ca = new TestCa(dir, "ca");
        var identity = ca.sign("own", CertificateSpec.of("own", "DNS:*.depot.test"));
        var hosts = Files.writeString(dir.resolve("hosts"), "127.0.0.1 localhost one.depot.test\n");
        int clientPort = freePort();
        int peerPort = freePort();
        int metricsPort = freePort();
        var command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "--logger=capnslog",
                "--data-dir=" + dir.resolve("data"),
                "--listen-client-urls=https://" + HOST + ":" + clientPort,
                "--advertise-client-urls=https://" + HOST + ":" + clientPort,
                "--listen-peer-urls=https://" + HOST + ":" + peerPort,
                "--listen-metrics-urls=https://" + HOST + ":" + metricsPort));
        for (var flagPrefix : List.of("--", "--peer-")) {
            command.addAll(List.of(
                    flagPrefix + "cert-file=" + identity.certificate(),
                    flagPrefix + "key-file=" + identity.key(),
                    flagPrefix + "trusted-ca-file=" + ca.file(),
                    flagPrefix + "client-cert-auth"));
        }
        var member = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("log").toFile())
                .start();
        try {
            await(
                    "the member serves",
                    TIMEOUT,
                    () -> log().contains("serving client requests on") || !member.isAlive());
            var tls = SslContextBuilder.forClient().trustManager(ca.certificate());
            assertThat(get(tls, clientPort, "/version")).doesNotContain(" 200 ");
            tls.keyManager(identity.keys().getPrivate(), identity.x509());
            assertThat(List.of(
                            get(tls, clientPort, "/version"),
                            get(tls, peerPort, "/version"),
                            get(tls, metricsPort, "/metrics")))
                    .as(this::log)
                    .allMatch(response -> response.contains(" 200 "));
            await("the name is logged", TIMEOUT, () -> log().contains("certificate\", ServerName \"depot_store_1\""));
        } finally {
            member.destroyForcibly().waitFor();
        }
    }
}
