package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Minio;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A real MinIO behind a real Tinyproxy that requires a password.
@Tag("interop")
@Tag("release")
class S3ProxyInteropTest {
    /// More than a socket's buffers hold, so that a refusal arrives during the upload.
    private static final int MEGABYTES = 6;

    private static final String SNAPSHOT = Minio.BUCKET + "/a.db";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transfersAndRefusalsPassTheProxy(boolean tls) throws Exception {
        var dir = scope.directory();
        var minio = scope.closing(new Minio(dir));
        var environment = new HashMap<String, String>();
        if (tls) {
            var files = ClusterTls.generateEc(Files.createDirectory(dir.resolve("tls")));
            var _ = minio.withTls(files);
            environment.put("AWS_CA_BUNDLE", files.caFile().toString());
        }
        environment.putAll(minio.start().environment());
        var log = dir.resolve("proxy.log");
        var variable = tls ? "HTTPS_PROXY" : "http_proxy";
        var address = "127.0.0.1:" + startProxy(dir, log);
        environment.put(variable, "http://user:secret@" + address);
        var member = scope.closing(Member.create(dir, "source")).start(Program.underTest());
        try (var client = Client.builder()
                .endpoints(member.endpoint())
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect()) {
            for (int i = 0; i < MEGABYTES; i++) {
                client.kv().put("key/" + i, "v".repeat(1_000_000));
            }
        }
        var cli = new CommandLines(member.endpoint(), dir);
        var save = "--endpoints=" + member.endpoint() + " snapshot save " + SNAPSHOT;
        var status = "snapshot status " + SNAPSHOT;

        var saved = run(cli, save, environment, Map.of());
        assertThat(saved.code()).as(saved.err()).isZero();
        assertThat(run(cli, status, environment, Map.of()).out()).contains(", " + (MEGABYTES + 1) + ", ");
        assertThat(Files.readString(log)).contains(tls ? "CONNECT 127.0.0.1:" : "PUT http://127.0.0.1:");

        assertThat(run(cli, save, environment, Map.of("AWS_SECRET_ACCESS_KEY", "wrong"))
                        .err())
                .contains("(403 SignatureDoesNotMatch)");

        var wrongProxy = "http://user:wrong@" + address;
        assertThat(run(cli, status, environment, Map.of(variable, wrongProxy)).err())
                .contains("401")
                .doesNotContain("wrong");
        var exempt = run(cli, status, environment, Map.of(variable, wrongProxy, "no_proxy", "example.com, 127.0.0.1"));
        assertThat(exempt.code()).as(exempt.err()).isZero();
    }

    /// Runs a process, because the JDK reads its rules for proxies once.
    private static Result run(
            CommandLines cli, String line, Map<String, String> environment, Map<String, String> changes)
            throws IOException, InterruptedException {
        var changed = new HashMap<>(environment);
        changed.putAll(changes);
        changed.put("CETERA_BUILD", "never");
        return cli.runProcess(
                List.of(Program.repository().resolve("bin/ceteractl").toString()), changed, Line.of(line));
    }

    /// Returns the proxy's port.
    private int startProxy(Path dir, Path log) throws IOException {
        int port = LoopbackPorts.freePort();
        var config = Files.writeString(dir.resolve("proxy.conf"), """
                Listen 127.0.0.1
                Port %d
                BasicAuth user secret
                LogFile "%s"
                LogLevel Info
                """.formatted(port, log));
        var process = new ProcessBuilder(
                        ReferencePrograms.path("tinyproxy", "tinyproxy").toString(), "-d", "-c", config.toString())
                .inheritIO()
                .start();
        AutoCloseable _ = scope.closing(() -> process.destroyForcibly().onExit().join());
        Await.await(
                "Tinyproxy listens",
                Cluster.WAIT_TIMEOUT,
                () -> Files.exists(log) && Files.readString(log).contains("Accepting connections"));
        return port;
    }
}
