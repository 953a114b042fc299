package dev.cetera.embed;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.logs.LogLines;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The v2 API of a running member, where it cannot be compared with etcd's: availability, limits and deliberate
/// differences.
final class V2ApiTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    private Path dir;

    private HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private String scheme = "http";

    @AfterEach
    void closeClient() {
        client.shutdownNow();
    }

    private RunningMember start(String... flags) throws Exception {
        return new RunningMember(dir.resolve("data"), flags);
    }

    private HttpRequest.Builder request(RunningMember member, String line, String body) {
        var methodAndPath = line.split(" ", 2);
        return HttpRequest.newBuilder(
                        URI.create(scheme + "://127.0.0.1:" + member.address().getPort() + methodAndPath[1]))
                .timeout(TIMEOUT)
                .header("Content-Type", body.startsWith("{") ? "application/json" : "application/x-www-form-urlencoded")
                .method(methodAndPath[0], BodyPublishers.ofString(body));
    }

    /// Returns the status and the body.
    private String send(RunningMember member, String line, String body) throws Exception {
        return send(request(member, line, body));
    }

    private String send(HttpRequest.Builder request) throws Exception {
        var response = client.send(request.build(), BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }

    @ParameterizedTest
    @CsvSource({
        "3.3, --enable-v2=false, 404",
        "3.3, --v2-deprecation=write-only, 404",
        "3.4, --name=default, 404",
        "3.5, --enable-v2, 200",
        "3.6, --enable-v2, 404"
    })
    void v2ApiIsServedDependingOnReleaseAndFlags(String release, String flag, int status) throws Exception {
        try (var member = start("--initial-cluster-release=" + release, flag)) {
            assertThat(send(member, "GET /v2/keys", "")).startsWith(status + " ");
            assertThat(send(member, "GET /v2/members", "")).startsWith(status + " ");
        }
    }

    @Test
    void v2KeysSurviveRestartAndFailStartupAtWriteOnlyStage() throws Exception {
        try (var member = start("--snapshot-count=1")) {
            for (int i = 0; i < 5; i++) {
                assertThat(send(member, "PUT /v2/keys/a", "value=" + i)).startsWith("20");
            }
            await("a snapshot", TIMEOUT, () -> {
                send(member, "PUT /v2/keys/b", "");
                try (var files = Files.list(dir.resolve("data/member/snap"))) {
                    return files.map(file -> file.getFileName().toString())
                            .anyMatch(name -> name.endsWith(".snap") && Long.parseLong(name, 17, 33, 16) > 8);
                }
            });
        }
        assertThatThrownBy(() -> start("--v2-deprecation=write-only"))
                .hasMessageContaining("detected disallowed custom content in v2store");
        try (var member = start()) {
            assertThat(send(member, "GET /v2/keys/a", "")).contains("\"value\":\"4\"");
        }
    }

    @Test
    void v3AuthBlocksV2ApiUnlessExplicitlyEnabled() throws Exception {
        try (var member = start()) {
            assertThat(send(member, "PUT /v2/keys/a", "value=1")).startsWith("201 ");
            var auth = AuthGrpc.newBlockingStub(member.channel());
            auth.userAdd(userAddRequest("root", "p"));
            auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
            auth.userGrantRole(grantRoleRequest("root", "root"));
            auth.authEnable(AuthEnableRequest.getDefaultInstance());
            for (var line : new String[] {"GET /v2/keys/a", "PUT /v2/keys/a", "GET /v2/keys/a?wait=true"}) {
                assertThat(send(member, line, ""))
                        .startsWith("401 {\"errorCode\":110")
                        .contains("--enable-v2");
            }
            assertThat(send(member, "PUT /v2/auth/users/root", "{\"user\":\"root\",\"password\":\"p\"}"))
                    .startsWith("401 ");
            assertThat(send(member, "PUT /v2/auth/enable", "")).startsWith("401 ");
            assertThat(send(member, "GET /v2/members", "")).startsWith("200 ");
        }
        try (var member = start("--enable-v2")) {
            assertThat(send(member, "GET /v2/keys/a", "")).contains("\"value\":\"1\"");
            assertThat(send(member, "POST /v2/members", "{\"peerURLs\":[\"http://127.0.0.1:1\"]}"))
                    .isEqualTo("500 {\"message\":\"Internal Server Error\"}");
            enableV2Auth(member);
        }
        try (var member = start()) {
            assertThat(send(member, "GET /v2/keys/a", "")).startsWith("200 ");
        }
    }

    private void enableV2Auth(RunningMember member) throws Exception {
        assertThat(send(member, "PUT /v2/auth/users/root", "{\"user\":\"root\",\"password\":\"p\"}"))
                .startsWith("201 ");
        assertThat(send(member, "PUT /v2/auth/enable", "")).startsWith("200 ");
    }

    @Test
    void enablingAuthWarnsWhileGuestsKeepAllKeys() throws Exception {
        try (var member = start("--bcrypt-cost=4");
                var log = new LogLines("etcdserver/auth")) {
            enableV2Auth(member);
            assertThat(send(member, "PUT /v2/keys/a", "value=1")).startsWith("201 ");
            for (var kind : List.of("write", "read")) {
                var revoke = "{\"role\":\"guest\",\"revoke\":{\"kv\":{\"" + kind + "\":[\"/*\"]}}}";
                var disable = request(member, "DELETE /v2/auth/enable", "").header("Authorization", "Basic cm9vdDpw");
                assertThat(send(disable)).startsWith("200 ");
                assertThat(send(member, "PUT /v2/auth/roles/guest", revoke)).startsWith("200 ");
                assertThat(send(member, "PUT /v2/auth/enable", "")).startsWith("200 ");
            }

            assertThat(log.lines)
                    .filteredOn(line -> line.contains("without a login"))
                    .satisfiesExactly(
                            line -> assertThat(line).contains("still read and write all v2 keys", "role revoke guest"),
                            line -> assertThat(line).contains("still read all v2 keys"));
        }
    }

    @Test
    void userComesFromLeafCertificateNotItsIssuerOverHttp2() throws Exception {
        var ca = new TestCa(dir, "ca");
        var serverCertificate = ca.sign("own", CertificateSpec.of("own", "IP:127.0.0.1"));
        scheme = "https";
        try (var member = start(
                "--listen-client-urls=https://127.0.0.1:0",
                "--cert-file=" + serverCertificate.certificate(),
                "--key-file=" + serverCertificate.key(),
                "--trusted-ca-file=" + ca.file(),
                "--client-cert-auth")) {
            useCertificate(ca, "root");
            assertThat(send(
                            member,
                            "PUT /v2/auth/users/ca",
                            "{\"user\":\"ca\",\"password\":\"p\",\"roles\":[\"root\"]}"))
                    .startsWith("200 ");
            var guest = "{\"role\":\"guest\",\"permissions\":{\"kv\":{\"read\":[\"/d\",\"\"]}}}";
            assertThat(send(member, "PUT /v2/auth/roles/guest", guest)).startsWith("201 ");
            enableV2Auth(member);
            var watch = client.send(
                    request(member, "GET /v2/keys/d/a?wait=true", "").build(), BodyHandlers.ofLines());
            assertThat(watch.version()).isEqualTo(HttpClient.Version.HTTP_2);
            var value = "x".repeat(200_000);
            assertThat(send(member, "PUT /v2/keys/d/a", "value=" + value)).startsWith("201 ");
            assertThat(watch.body()).singleElement().asString().contains(value);
            assertThat(send(member, "HEAD /v2/keys/d/a", "")).isEqualTo("200 ");
            assertThat(send(member, "HEAD /v2/keys/none", "")).isEqualTo("404 ");

            useCertificate(ca, "other");
            assertThat(send(member, "GET /v2/auth/users", "")).startsWith("401 ");
            assertThat(send(member, "GET /v2/keys/d", "")).startsWith("200 ");
            assertThat(send(member, "GET /v2/keys/d?recursive=true", "")).startsWith("401 ");
        }
    }

    private void useCertificate(TestCa ca, String name) throws Exception {
        var certificate = ca.sign(name, CertificateSpec.of(name));
        var tls = (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(ca.certificate())
                .keyManager(certificate.keys().getPrivate(), certificate.x509(), ca.certificate())
                .build();
        client.shutdownNow();
        client = HttpClient.newBuilder().sslContext(tls.context()).build();
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.3", "3.4", "3.5"})
    void aValueIsNotCutAtASemicolon(String release) throws Exception {
        try (var member = start("--initial-cluster-release=" + release, "--enable-v2")) {
            for (var form : List.of("value=host=db;sslmode=require", "value=a;", "value=a;ttl", "prevValue=a;b")) {
                assertThat(List.of(send(member, "PUT /v2/keys/k", form), send(member, "PUT /v2/keys/k?" + form, "")))
                        .allSatisfy(response -> assertThat(response)
                                .startsWith("400 {\"errorCode\":210")
                                .contains("invalid semicolon separator in query"));
            }
            assertThat(send(member, "GET /v2/keys/k", "")).startsWith("404 ");

            assertThat(send(member, "PUT /v2/keys/k", "value=host=db%3Bsslmode=require"))
                    .contains("\"value\":\"host=db;sslmode=require\"");
        }
    }

    @ParameterizedTest
    @CsvSource({"3.3, 200", "3.4, 400"})
    void aSemicolonSeparatesParametersOnlyAtRelease33(String release, int status) throws Exception {
        try (var member = start("--initial-cluster-release=" + release, "--enable-v2")) {
            assertThat(send(member, "PUT /v2/keys/k", "value=a")).startsWith("201 ");

            assertThat(send(member, "PUT /v2/keys/k", "value=b;prevValue=a&unknown=1;other=2"))
                    .startsWith(status + " ");
            assertThat(send(member, "GET /v2/keys/k?quorum=true;unknown=1;", ""))
                    .startsWith(status + " ");
            assertThat(send(member, "PUT /v2/keys/k", "value=b;ttl=60;c=d")).startsWith("400 ");
        }
    }

    @Test
    void concurrentGrantsAllTakeEffect() throws Exception {
        try (var member = start()) {
            assertThat(send(member, "PUT /v2/auth/roles/r", "{\"role\":\"r\"}")).startsWith("201 ");
            var grants = IntStream.range(0, 5)
                    .mapToObj(i -> "{\"role\":\"r\",\"grant\":{\"kv\":{\"read\":[\"/" + i + "\"]}}}")
                    .map(grant -> request(member, "PUT /v2/auth/roles/r", grant).build())
                    .map(request -> client.sendAsync(request, BodyHandlers.discarding()))
                    .toList();
            assertThat(grants)
                    .map(CompletableFuture::join)
                    .map(HttpResponse::statusCode)
                    .containsOnly(200);
            assertThat(send(member, "GET /v2/auth/roles/r", "")).contains("[\"/0\",\"/1\",\"/2\",\"/3\",\"/4\"]");
        }
    }

    @Test
    void requestsBeyondTheLimitsChangeNothing() throws Exception {
        try (var member = start()) {
            var head = "PUT /v2/keys/a HTTP/1.1\r\nHost: h\r\nConnection: close\r\nContent-Length: 11000000\r\n\r\n";
            assertThat(member.sendRaw(head + "x".repeat(11_000_000)))
                    .startsWith("HTTP/1.1 400 ")
                    .contains("\"errorCode\":210", "http: POST too large");
            assertThat(send(member, "PUT /v2/keys/a", "value=" + "x".repeat((10 << 20) - 6)))
                    .startsWith("400 {\"errorCode\":210");
            assertThat(send(member, "PUT /v2/auth/roles/r", "{" + " ".repeat(70_000)))
                    .startsWith("413 ");
            assertThat(send(member, "PUT /v2/keys/x/0/members/1a/attributes", ""))
                    .contains("\"errorCode\":209");
            assertThat(send(member, "PUT /v2/keys" + "/a".repeat(1001), "")).contains("more than 1000 levels");
            assertThat(send(request(member, "POST /v2/keys/a", "").header("Origin", "http://other")))
                    .startsWith("403 ");
            assertThat(send(member, "GET /v2/keys", ""))
                    .isEqualTo("200 {\"action\":\"get\",\"node\":{\"dir\":true}}\n");
        }
    }

    @Test
    void stalledReadersDelayNoWriteAndAreReleasedOnDisconnect() throws Exception {
        try (var member = start()) {
            for (int i = 0; i < 4; i++) {
                assertThat(send(
                                member,
                                "PUT /v2/keys/d/" + i + "?noValueOnSuccess=true",
                                "value=" + "x".repeat(3 << 20)))
                        .startsWith("201 ");
            }
            try (var reader = member.connect();
                    var watcher = member.connect()) {
                reader.getOutputStream().write(get("/v2/keys/d"));
                watcher.getOutputStream().write(get("/v2/keys/d?wait=true&stream=true&recursive=true&waitIndex=1"));
                assertThat(reader.getInputStream().read()).isEqualTo('H');
                assertThat(watcher.getInputStream().read()).isEqualTo('H');
                var put = PutRequest.newBuilder().setKey(copyFromUtf8("k")).build();
                assertThat(KVGrpc.newBlockingStub(member.channel())
                                .put(put)
                                .getHeader()
                                .getRevision())
                        .isEqualTo(2);
                assertThat(send(member, "DELETE /v2/keys/d?recursive=true", "")).startsWith("200 ");
                assertThat(send(member, "GET /metrics", ""))
                        .contains("etcd_debugging_store_watchers 1\n", "etcd_http_received_total{method=\"PUT\"} 4\n");
            }
            await("the watcher and its memory are released", TIMEOUT, () -> {
                var metrics = send(member, "GET /metrics", "");
                return metrics.contains("etcd_debugging_store_watchers 0\n")
                        && metrics.contains("used_bytes{budget=\"streams\"} 0\n");
            });
        }
    }

    private static byte[] get(String target) {
        return ("GET " + target + " HTTP/1.1\r\nHost: h\r\n\r\n").getBytes(StandardCharsets.US_ASCII);
    }
}
