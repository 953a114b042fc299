package dev.cetera.lab.interop.packaging;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.lab.cluster.ApiServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// A real kube-apiserver and kube-controller-manager on loopback, with Helm and a JSON client for them. Thread-safe.
final class ControlPlane {
    private static final String CONTROLLERS =
            "statefulset,deployment,replicaset,job,disruption,garbagecollector,pvc-protection,serviceaccount";

    private final Path directory;
    private final Path kubeconfig;
    private final HttpClient http;
    private final String url;
    private final String token;

    /// Starts the processes, which `scope` ends.
    ControlPlane(TestScope scope) throws IOException, GeneralSecurityException {
        directory = Files.createDirectory(scope.directory().resolve("control-plane"));
        var ca = new TestCa(directory, "ca");
        var serverCertificate = ca.sign("server", CertificateSpec.of("server", "IP:127.0.0.1"));
        var tls = new ClusterTls(ca.file(), serverCertificate.certificate(), serverCertificate.key());
        var store = scope.closing(Cluster.withTls(tls, directory, 1));
        store.start(List.of(Program.etcd("3.6")));
        var api = scope.closing(new ApiServer(directory, tls, store.member(0).endpoint()));
        kubeconfig = Files.writeString(directory.resolve("kubeconfig"), api.kubeconfig());
        var config = Yaml.parse(api.kubeconfig());
        url = Yaml.text(config, "clusters.0.cluster.server");
        token = Yaml.text(config, "users.0.user.token");
        http = HttpClient.newBuilder().sslContext(sslContextTrusting(ca)).build();
        var _ = scope.<AutoCloseable>closing(http::shutdownNow);
        api.awaitReady();

        var manager = new Job(
                directory,
                List.of(
                        ReferencePrograms.path("kubernetes-server", "kube-controller-manager")
                                .toString(),
                        "--kubeconfig=" + kubeconfig,
                        "--controllers=" + CONTROLLERS,
                        "--leader-elect=false",
                        "--secure-port=0"));
        var _ = scope.<AutoCloseable>closing(manager::kill);
    }

    private static SSLContext sslContextTrusting(TestCa ca) throws IOException, GeneralSecurityException {
        var store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setCertificateEntry("ca", ca.certificate());
        var trustManagerFactory = TrustManagerFactory.getInstance("PKIX");
        trustManagerFactory.init(store);
        var context = SSLContext.getInstance("TLS");
        context.init(null, trustManagerFactory.getTrustManagers(), null);
        return context;
    }

    /// Starts Helm.
    Job helm(List<String> arguments) throws IOException {
        var helm = ReferencePrograms.path("helm", "helm").toString();
        var command = new ArrayList<>(List.of("env", "-i", "HOME=" + directory, "KUBECONFIG=" + kubeconfig, helm));
        command.addAll(arguments);
        return new Job(directory, command);
    }

    Optional<JsonObject> get(String path) throws IOException, InterruptedException {
        return send("GET", path, "");
    }

    List<JsonElement> list(String path) throws IOException, InterruptedException {
        return Yaml.list(get(path).orElseThrow(() -> new IOException("no " + path)), "items");
    }

    /// Sends a request, in which PATCH is a merge patch. Returns the response, or nothing if the object does not exist.
    ///
    /// @throws IOException for any other failure
    Optional<JsonObject> send(String method, String path, String json) throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(url + path))
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", method.equals("PATCH") ? "application/merge-patch+json" : "application/json")
                .timeout(Cluster.WAIT_TIMEOUT)
                .method(method, HttpRequest.BodyPublishers.ofString(json));
        var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() == HttpURLConnection.HTTP_NOT_FOUND) {
            return Optional.empty();
        }
        if (response.statusCode() >= HttpURLConnection.HTTP_MULT_CHOICE) {
            throw new IOException(method + " " + path + ": " + response.body());
        }
        return Optional.of(JsonParser.parseString(response.body()).getAsJsonObject());
    }
}
