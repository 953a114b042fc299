package dev.cetera.lab.cluster;

import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// A real kube-apiserver on loopback, and an HTTP client with full permissions for it.
public final class ApiServer implements AutoCloseable {
    private static final String TOKEN = "test-token";

    private final ClusterTls tls;
    private final Process process;
    private final Path log;
    private final int port;
    private final String url;
    private final HttpClient http;

    /// Starts the process.
    ///
    /// @param tls the certificate for its own port and for its connection to the store
    public ApiServer(Path directory, ClusterTls tls, String etcdEndpoint) throws IOException {
        this(directory, tls, etcdEndpoint, tls);
    }

    /// Starts the process with a separate certificate for its connection to the store, and with more flags.
    public ApiServer(Path directory, ClusterTls tls, String etcdEndpoint, ClusterTls etcdTls, String... flags)
            throws IOException {
        this.tls = tls;
        try (var reservedPort = LoopbackPorts.reserve()) {
            port = reservedPort.getLocalPort();
        }
        url = "https://127.0.0.1:" + port;
        log = directory.resolve("kube-apiserver.log");
        http = HttpClient.newBuilder().sslContext(tls.forHttp()).build();
        var tokens = Files.writeString(directory.resolve("tokens.csv"), TOKEN + ",admin,1,system:masters\n");
        var command = new ArrayList<>(List.of(
                ReferencePrograms.path("kubernetes-server", "kube-apiserver").toString(),
                "--etcd-servers=" + etcdEndpoint,
                "--etcd-cafile=" + etcdTls.caFile(),
                "--etcd-certfile=" + etcdTls.certificate(),
                "--etcd-keyfile=" + etcdTls.key(),
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none",
                "--secure-port=" + port,
                "--tls-cert-file=" + tls.certificate(),
                "--tls-private-key-file=" + tls.key(),
                "--token-auth-file=" + tokens,
                "--service-account-issuer=https://kubernetes.default.svc",
                "--service-account-key-file=" + tls.certificate(),
                "--service-account-signing-key-file=" + tls.key(),
                "--service-cluster-ip-range=10.96.0.0/24"));
        command.addAll(List.of(flags));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    public void awaitReady() throws IOException {
        Await.await(
                "kube-apiserver is ready",
                Duration.ofMinutes(3),
                () -> !process.isAlive() || get("/readyz").equals("ok"));
        if (!process.isAlive()) {
            throw new AssertionError("kube-apiserver ended:\n" + Files.readString(log));
        }
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(url + path))
                .header("Authorization", "Bearer " + TOKEN)
                .timeout(Duration.ofSeconds(30));
    }

    public String get(String path) throws IOException, InterruptedException {
        return http.send(request(path).build(), BodyHandlers.ofString()).body();
    }

    public Stream<String> watch(String path) throws IOException, InterruptedException {
        return http.send(request(path).build(), BodyHandlers.ofLines()).body();
    }

    /// Returns the HTTP status.
    public int post(String path, String json) throws IOException, InterruptedException {
        return send("POST", path, json);
    }

    /// Sends a request, in which PATCH is a merge patch. Returns the HTTP status.
    public int send(String method, String path, String json) throws IOException, InterruptedException {
        var type = method.equals("PATCH") ? "application/merge-patch+json" : "application/json";
        var request = request(path).header("Content-Type", type).method(method, BodyPublishers.ofString(json));
        return http.send(request.build(), BodyHandlers.discarding()).statusCode();
    }

    /// Returns the HTTP status.
    public int delete(String path) throws IOException, InterruptedException {
        return http.send(request(path).DELETE().build(), BodyHandlers.discarding())
                .statusCode();
    }

    /// Returns a configuration for clients such as Helm.
    public String kubeconfig() {
        return """
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: admin}}]
                clusters: [{name: test, cluster: {server: "%s", certificate-authority: "%s"}}]
                users: [{name: admin, user: {token: %s}}]
                """.formatted(url, tls.caFile(), TOKEN);
    }

    public int port() {
        return port;
    }

    public String log() throws IOException {
        return Files.readString(log);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        http.shutdownNow();
    }
}
