package dev.cetera.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An S3 proxy whose name has `_`. The command runs in a process that resolves names only by the test's file.
@Tag("interop")
class ProxyHostTest {
    private static String listBackups(Path hosts, String proxy) throws Exception {
        var builder = new ProcessBuilder(
                        System.getProperty("java.home") + "/bin/java",
                        "-XX:TieredStopAtLevel=1",
                        "-Djdk.net.hosts.file=" + hosts,
                        Main.class.getName(),
                        "backup",
                        "list",
                        "--from=s3://bucket/prod")
                .redirectErrorStream(true);
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of(
                        "CLASSPATH", System.getProperty("java.class.path"),
                        "AWS_ENDPOINT_URL", "http://store.test",
                        "AWS_ACCESS_KEY_ID", "test",
                        "AWS_SECRET_ACCESS_KEY", "test",
                        "AWS_EC2_METADATA_DISABLED", "true",
                        "http_proxy", proxy));
        return new String(builder.start().getInputStream().readAllBytes(), UTF_8);
    }

    @Test
    void theProxyIsCalledOrReportedWithoutItsPassword(@TempDir Path dir) throws Exception {
        var logins = new ConcurrentLinkedQueue<String>();
        var loopback = InetAddress.getLoopbackAddress();
        var proxy = HttpServer.create(new InetSocketAddress(loopback, 0), 0, "/", exchange -> {
            try (exchange) {
                logins.add(String.valueOf(exchange.getRequestHeaders().getFirst("Proxy-Authorization")));
                exchange.sendResponseHeaders(403, -1);
            }
        });
        proxy.start();
        try {
            var hosts = Files.writeString(dir.resolve("hosts"), loopback.getHostAddress() + " squid_proxy.test\n");
            var port = ".test:" + proxy.getAddress().getPort();

            assertThat(listBackups(hosts, "http://user:p@ss@squid_proxy" + port))
                    .contains("403")
                    .doesNotContain("p@ss");
            assertThat(logins).containsOnly("Basic dXNlcjpwQHNz");
            assertThat(listBackups(hosts, "http://user:p@ss@other_proxy" + port))
                    .contains("Unable to execute HTTP request: Unknown host: proxy other_proxy.test")
                    .doesNotContain("p@ss");
        } finally {
            proxy.stop(0);
        }
    }
}
