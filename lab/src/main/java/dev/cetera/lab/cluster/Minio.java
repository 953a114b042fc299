package dev.cetera.lab.cluster;

import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/// A real MinIO on loopback, with one bucket. Confined to one thread.
public final class Minio implements AutoCloseable {
    public static final String BUCKET = "s3://backups";

    private static final String USER = "test-user";
    private static final String PASSWORD = "test-password";

    private final Path directory;
    private final String address;
    private @Nullable Process process;
    private @Nullable ClusterTls tls;

    /// Reserves a port, without starting the server.
    public Minio(Path root) throws IOException {
        directory = root.resolve("minio");
        Files.createDirectories(directory.resolve("data/backups"));
        try (var reservedPort = LoopbackPorts.reserve()) {
            address = "127.0.0.1:" + reservedPort.getLocalPort();
        }
    }

    /// Makes the server use TLS from its next start. A client then needs the CA file as `AWS_CA_BUNDLE`.
    public Minio withTls(ClusterTls files) throws IOException {
        var certificates = Files.createDirectories(directory.resolve("certs"));
        Files.copy(files.certificate(), certificates.resolve("public.crt"));
        Files.copy(files.key(), certificates.resolve("private.key"));
        tls = files;
        return this;
    }

    private String url() {
        return (tls == null ? "http://" : "https://") + address;
    }

    /// Returns the variables with which a client reaches this server and no other address.
    public Map<String, String> environment() {
        return Map.of(
                "AWS_ENDPOINT_URL",
                url(),
                "AWS_ENDPOINT_URL_S3",
                url(),
                "AWS_REGION",
                "us-east-1",
                "AWS_ACCESS_KEY_ID",
                USER,
                "AWS_SECRET_ACCESS_KEY",
                PASSWORD,
                "AWS_SESSION_TOKEN",
                "",
                "AWS_EC2_METADATA_DISABLED",
                "true");
    }

    /// Starts the server, and waits until it serves the bucket.
    public Minio start() throws IOException {
        var command = new ProcessBuilder(
                ReferencePrograms.path("minio", "minio").toString(),
                "server",
                "--quiet",
                "--address=" + address,
                "--certs-dir=" + directory.resolve("certs"),
                directory.resolve("data").toString());
        command.environment()
                .putAll(Map.of(
                        "MINIO_ROOT_USER", USER,
                        "MINIO_ROOT_PASSWORD", PASSWORD,
                        "MINIO_BROWSER", "off",
                        "MINIO_UPDATE", "off",
                        "MINIO_CALLHOME_ENABLE", "off",
                        "AWS_EC2_METADATA_DISABLED", "true"));
        var log = directory.resolve("minio.log");
        process = command.redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        Await.await("MinIO is ready; see " + log, Cluster.WAIT_TIMEOUT, this::isReady);
        return this;
    }

    private boolean isReady() throws IOException {
        var url = URI.create(url() + "/minio/health/cluster").toURL();
        var connection = (HttpURLConnection) url.openConnection();
        if (tls != null && connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(tls.forHttp().getSocketFactory());
        }
        connection.setReadTimeout((int) Cluster.WAIT_TIMEOUT.toMillis());
        try {
            return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
        } finally {
            connection.disconnect();
        }
    }

    public boolean isRunning() {
        return process != null;
    }

    /// Sends SIGKILL. The server can be started again.
    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
            process = null;
        }
    }
}
