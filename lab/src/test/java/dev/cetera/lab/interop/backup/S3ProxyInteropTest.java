package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Minio;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A real MinIO behind a real Tinyproxy that requires a password.
@Tag("interop")
@Tag("release")
class S3ProxyInteropTest {
    /// More than a socket's buffers hold, so that a refusal arrives during the upload.
    private static final int OBJECT_BYTES = 6 << 20;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transfersAndRefusalsPassTheProxy(boolean tls) throws IOException {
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
        var bytes = new byte[OBJECT_BYTES];
        new Random(1).nextBytes(bytes);
        var object = ObjectStore.Source.of(bytes, bytes.length);

        var store = open(environment, Map.of());
        assertThat(store.create("a", object)).isTrue();
        try (var in = store.read("a")) {
            assertThat(in.readAllBytes()).isEqualTo(bytes);
        }
        assertThat(Files.readString(log)).contains(tls ? "CONNECT 127.0.0.1:" : "PUT http://127.0.0.1:");

        var wrongKey = open(environment, Map.of("AWS_SECRET_ACCESS_KEY", "wrong"));
        assertThatThrownBy(() -> wrongKey.create("b", object)).hasMessageContaining("(403 SignatureDoesNotMatch)");

        var wrongProxy = "http://user:wrong@" + address;
        var refused = open(environment, Map.of(variable, wrongProxy));
        assertThatThrownBy(() -> refused.list("", ""))
                .hasMessageContaining("401")
                .hasMessageNotContaining("wrong");

        var exempt = open(environment, Map.of(variable, wrongProxy, "NO_PROXY", "example.com, 127.0.0.1"));
        assertThat(exempt.list("", "")).containsExactly("a");
    }

    private ObjectStore open(Map<String, String> environment, Map<String, String> changes) throws IOException {
        var changed = new HashMap<>(environment);
        changed.putAll(changes);
        return scope.closing(ObjectStore.forLocation(Minio.BUCKET + "/cluster", changed));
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
