package dev.cetera.launcher;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/// A member of a [DevCluster]: a child process with the JVM options of this one. Confined to the main thread.
final class DevMember {
    private static final int PROBE_TIMEOUT_MILLIS = 1_000;
    private static final long STOP_SECONDS = 10;

    final String name;
    final Path logFile;
    final Path dataDir;
    private final int clientPort;
    private final @Nullable DevTls tls;
    private @Nullable Process process;

    DevMember(String name, Path directory, int clientPort, @Nullable DevTls tls) {
        this.tls = tls;
        this.name = name;
        this.logFile = directory.resolve(name + ".log");
        this.dataDir = directory.resolve(name);
        this.clientPort = clientPort;
    }

    String clientUrl() {
        return url(clientPort);
    }

    String peerUrl() {
        return url(clientPort + 1);
    }

    private String url(int port) {
        return (tls == null ? "http" : "https") + "://127.0.0.1:" + port;
    }

    Process process() {
        return Objects.requireNonNull(process);
    }

    /// Starts the process.
    ///
    /// @param flags the flags that all members have; they take precedence
    void start(List<String> flags) throws IOException {
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        command.addAll(List.of(
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "--name=" + name,
                "--data-dir=" + dataDir,
                "--listen-client-urls=" + clientUrl(),
                "--advertise-client-urls=" + clientUrl(),
                "--listen-peer-urls=" + peerUrl(),
                "--initial-advertise-peer-urls=" + peerUrl()));
        command.addAll(flags);
        var builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile.toFile()));
        // The variables of a real member on this host must not connect this one to its cluster or its files.
        builder.environment().keySet().removeIf(key -> key.startsWith("ETCD_") || key.equals("NOTIFY_SOCKET"));
        process = builder.start();
    }

    boolean isHealthy() {
        try {
            var connection = (HttpURLConnection)
                    URI.create(clientUrl() + "/health").toURL().openConnection(java.net.Proxy.NO_PROXY);
            try {
                if (tls != null) {
                    ((HttpsURLConnection) connection)
                            .setSSLSocketFactory(tls.context().getSocketFactory());
                }
                connection.setConnectTimeout(PROBE_TIMEOUT_MILLIS);
                connection.setReadTimeout(PROBE_TIMEOUT_MILLIS);
                return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
            } finally {
                connection.disconnect();
            }
        } catch (IOException _) {
            return false;
        }
    }

    /// Returns the last line of its log, which has the reason for an exit.
    String lastLogLine() throws IOException {
        try (var reader =
                new BufferedReader(new InputStreamReader(Files.newInputStream(logFile), StandardCharsets.UTF_8))) {
            return reader.lines().reduce("", (_, last) -> last);
        }
    }

    void stop() throws InterruptedException {
        if (process != null) {
            process.destroy();
            if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor();
            }
        }
    }
}
