package dev.cetera.lab.interop.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.Tls;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.lab.cluster.ApiServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `--cluster-ca` with real processes, by the procedures of the manual.
@Tag("interop")
public class ClusterCaInteropTest {
    /// A busy machine must not cause an election, which may fail a request.
    private static final String ELECTION_TIMEOUT = "--election-timeout=5000";

    private static final Duration WRITE_PAUSE = Duration.ofMillis(20);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    @Tag("release")
    void renewalAndRotationFailNoRequestInAClusterWithAnEtcdMember() throws Exception {
        var caFile = path("cluster.pem");
        Ceteractl.OFFLINE.runOk("ca init " + caFile);
        var s1 = member("s1");
        var s2 = member("s2");
        var goMember = member("go");
        var cetera = Program.underTest()
                .withFlags(
                        "--autopilot",
                        "--initial-cluster-release=latest",
                        "--cluster-ca-cert-validity=8s",
                        ELECTION_TIMEOUT);
        copyTo(caFile, s1, s2);
        s1.launch(
                cetera,
                httpsFlags(s1, "--cluster-ca=" + path("s1.pem"), "--initial-cluster=s1=" + toHttps(s1.peerUrl())));
        s2.omitInitialCluster();
        s2.launch(cetera, httpsFlags(s2, "--cluster-ca=" + path("s2.pem"), "--join=" + toHttps(s1.peerUrl())));
        var aliceFlags = issue("alice");
        var ctl = ctl(s1, aliceFlags);
        awaitHealthyVoters(ctl, 2);

        eventually(
                "the learner is added",
                () -> ctl.run("member add go --learner --peer-urls=" + toHttps(goMember.peerUrl()))
                                .code()
                        == 0);
        var initialCluster = Stream.of(s1, s2, goMember)
                .map(peer -> peer.name() + "=" + toHttps(peer.peerUrl()))
                .collect(Collectors.joining(","));
        var etcd = Program.etcd("3.7").withFlags(ELECTION_TIMEOUT, "--initial-cluster-state=existing");
        goMember.launch(
                etcd.withFlags(issue("go --peer --san=127.0.0.1")),
                httpsFlags(goMember, "--initial-cluster=" + initialCluster));
        eventually("the learner is promoted", () -> ctl.run("member promote go").code() == 0);
        awaitHealthyVoters(ctl, 3);
        // The lag of etcd comes from its client port.
        eventually(
                "the lag of etcd is known",
                () -> !ctl.runOk("cluster status -w json").contains("\"lag\":-1"));

        var stop = new AtomicBoolean();
        var written = new AtomicLong();
        try (var client = javaClient(s1, s2)) {
            var writer = CompletableFuture.runAsync(
                    () -> {
                        while (!stop.get()) {
                            client.kv().put("counter", Long.toString(written.get() + 1));
                            written.incrementAndGet();
                            LockSupport.parkNanos(WRITE_PAUSE.toNanos());
                        }
                    },
                    Thread.ofVirtual()::start);
            var firstExpiry = presentedExpiry(s2);

            // One member has the new CAs. The other, etcd and the clients know only the old ones.
            ctl.runOk("ca rotate " + caFile);
            copyTo(caFile, s1);
            assertThat(ctl.run("ca rotate --drop " + caFile).err()).contains("(\"s2\") uses CA", "(\"go\") is etcd");
            assertThat(ctl.doctor("").messages("cluster-ca")).anyMatch(message -> message.contains("different"));
            etcdctl(aliceFlags, s1, s2, goMember);

            // etcd gets the new CAs before s2.
            goMember.terminate();
            goMember.launch(etcd.withFlags(issue("go --peer --san=127.0.0.1")), httpsFlags(goMember));
            issue("alice");
            awaitHealthyVoters(ctl, 3);
            etcdctl(aliceFlags, s1, s2, goMember);
            copyTo(caFile, s2);
            assertThat(ctl.run("ca rotate --drop " + caFile).err())
                    .contains("is etcd")
                    .doesNotContain("s2");

            ctl.runOk("ca rotate --drop --force " + caFile);
            copyTo(caFile, s2, s1);
            var api = apiServer(s1, s2, goMember);
            api.awaitReady();
            assertThat(api.post("/api/v1/namespaces", "{\"metadata\": {\"name\": \"secure\"}}"))
                    .isEqualTo(201);

            eventually(
                    "the first certificates have expired", () -> Instant.now().isAfter(firstExpiry));
            assertThat(presentedExpiry(s2)).isAfter(firstExpiry);
            etcdctl(aliceFlags, s1, s2, goMember);
            long writtenBefore = written.get();
            eventually("a write after the rotation", () -> writer.isDone() || written.get() > writtenBefore);
            stop.set(true);
            writer.join();
        }
        assertThat(ctl(goMember, aliceFlags)
                        .runOk("get counter --print-value-only")
                        .strip())
                .isEqualTo(written.toString());
        assertThat(ctl(goMember, aliceFlags).runOk("get /registry/namespaces/secure --keys-only"))
                .contains("secure");
        assertThat(ctl.runOk("cluster status")).doesNotContainPattern("[0-9a-f]{8},[0-9a-f]{8}");
    }

    @Test
    void issuedCertificatesServeAGrpcProxyAndAGatewayClientOfEtcd() throws Exception {
        Ceteractl.OFFLINE.runOk("ca init " + path("cluster.pem"));
        var goMember = member("go");
        goMember.launch(
                Program.etcd("3.7").withFlags(issue("go --peer --san=127.0.0.1")),
                httpsFlags(goMember, "--initial-cluster=go=" + toHttps(goMember.peerUrl())));
        var rootFlags = issue("root");
        var root = ctl(goMember, rootFlags);
        eventually("etcd serves", () -> root.run("put key value").code() == 0);

        var proxy = member("proxy"); // only for its port and its log
        proxy.releasePorts();
        var command = Program.underTest()
                .withFlags("grpc-proxy", "start", "--endpoints=" + endpoints(goMember), "--advertise-client-url=")
                .withFlags("--listen-addr=127.0.0.1:" + proxy.advertisedClientPort())
                .withFlags(issue("proxy --san=127.0.0.1"));
        var builder = new ProcessBuilder(command.command())
                .redirectErrorStream(true)
                .redirectOutput(proxy.log().toFile());
        builder.environment().putAll(command.environment());
        var process = builder.start();
        try {
            eventually("the proxy serves", () -> Files.readString(proxy.log()).contains("started gRPC proxy"));
            etcdctl(rootFlags, proxy);
        } finally {
            process.destroyForcibly().waitFor();
        }

        root.runOk("user add root:sesame");
        root.runOk("auth enable");
        issue("patroni --no-common-name");
        assertThat(gatewayLogin(goMember, "root")).isEqualTo(400);
        assertThat(gatewayLogin(goMember, "patroni")).isEqualTo(200);
    }

    /// Returns the HTTP status of a login with root's password and an issued certificate.
    private int gatewayLogin(Member member, String name) throws IOException, InterruptedException {
        var context = TlsContexts.context(
                path("issued/ca.crt"),
                path("issued/" + name + ".crt"),
                path("issued/" + name + ".key"),
                TlsContexts.Checks.ALL);
        var request = HttpRequest.newBuilder(URI.create(endpoints(member) + "/v3/auth/authenticate"))
                .POST(HttpRequest.BodyPublishers.ofString("{\"name\": \"root\", \"password\": \"sesame\"}"))
                .version(HttpClient.Version.HTTP_1_1)
                .build();
        try (var http = HttpClient.newBuilder().sslContext(context).build()) {
            return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
        }
    }

    private Path path(String name) {
        return scope.directory().resolve(name);
    }

    private Member member(String name) throws IOException {
        return scope.closing(Member.create(scope.directory(), name));
    }

    private void copyTo(Path caFile, Member... members) throws IOException {
        for (var member : members) {
            Files.copy(caFile, path(member.name() + ".pem"), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    /// Runs `ca issue`, and returns the flags that it prints for etcdctl or etcd.
    private String[] issue(String arguments) {
        return Ceteractl.OFFLINE
                .runOk("ca issue --force --output-dir=" + path("issued") + " " + path("cluster.pem") + " " + arguments)
                .lines()
                .filter(line -> line.startsWith("  --") && !line.contains("--etcd-"))
                .flatMap(line -> Stream.of(line.strip().split(" ")))
                .toArray(String[]::new);
    }

    public static String toHttps(String url) {
        return url.replace("http:", "https:");
    }

    /// Returns flags that override the member's URLs with `toHttps`, followed by `extraFlags`.
    public static String[] httpsFlags(Member member, String... extraFlags) {
        var urls = Stream.of(
                "--listen-client-urls=" + toHttps(member.endpoint()),
                "--advertise-client-urls=" + toHttps(member.endpoint()),
                "--listen-peer-urls=" + toHttps(member.peerUrl()),
                "--initial-advertise-peer-urls=" + toHttps(member.peerUrl()));
        return Stream.concat(urls, Stream.of(extraFlags)).toArray(String[]::new);
    }

    public static String endpoints(Member... members) {
        return Stream.of(members).map(member -> toHttps(member.endpoint())).collect(Collectors.joining(","));
    }

    public static Ceteractl ctl(Member member, String[] tlsFlags) {
        return Ceteractl.OFFLINE
                .withFlags("--endpoints=" + endpoints(member), "--dial-timeout=20s", "--command-timeout=20s")
                .withFlags(tlsFlags);
    }

    public static void eventually(String description, Callable<Boolean> condition) {
        Await.await(description, Cluster.WAIT_TIMEOUT, condition);
    }

    public static void awaitHealthyVoters(Ceteractl ctl, int count) {
        var healthyVoter = Pattern.compile("\"role\":\"(leader|follower)\",\"health\":\"healthy\"");
        eventually(
                count + " healthy voters",
                () -> healthyVoter
                                .matcher(ctl.run("cluster status -w json").out())
                                .results()
                                .count()
                        == count);
    }

    private Client javaClient(Member... members) {
        return Client.builder()
                .endpoints(endpoints(members).split(","))
                .tls(Tls.trusting(path("issued/ca.crt"))
                        .withCertificate(path("issued/alice.crt"), path("issued/alice.key")))
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect();
    }

    /// Writes through a new connection to each member.
    private void etcdctl(String[] tlsFlags, Member... members) throws Exception {
        for (var member : members) {
            var command = new ArrayList<>(
                    List.of(ReferencePrograms.path("etcdctl-3.7", "etcdctl").toString()));
            command.addAll(List.of(tlsFlags));
            command.addAll(List.of(
                    "--endpoints=" + endpoints(member),
                    "--dial-timeout=30s",
                    "--command-timeout=30s",
                    "put",
                    "key",
                    "value"));
            var process = new ProcessBuilder(command).redirectErrorStream(true).start();
            try (var out = process.getInputStream()) {
                assertThat(new String(out.readAllBytes(), StandardCharsets.UTF_8))
                        .as(member.name())
                        .endsWith("OK\n");
            }
        }
    }

    private ApiServer apiServer(Member... members) throws IOException {
        var apiServerTls = ClusterTls.generateRsa(Files.createDirectory(path("apiserver")));
        var storeTls = new ClusterTls(path("issued/ca.crt"), path("issued/alice.crt"), path("issued/alice.key"));
        return scope.closing(new ApiServer(scope.directory(), apiServerTls, endpoints(members), storeTls));
    }

    private Instant presentedExpiry(Member member) throws IOException {
        var context = TlsContexts.context(
                path("issued/ca.crt"), path("issued/alice.crt"), path("issued/alice.key"), TlsContexts.Checks.ALL);
        try (var socket =
                (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", member.advertisedClientPort())) {
            return ((X509Certificate) socket.getSession().getPeerCertificates()[0])
                    .getNotAfter()
                    .toInstant();
        }
    }
}
