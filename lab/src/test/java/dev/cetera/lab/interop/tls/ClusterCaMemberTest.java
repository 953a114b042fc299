package dev.cetera.lab.interop.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.ca.ClusterCaFile;
import dev.cetera.ca.IssuedFiles;
import dev.cetera.ca.Port;
import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.CommonName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `ceteractl ca`, and a member with `--cluster-ca` in this process.
class ClusterCaMemberTest {
    private static final Ceteractl CTL = Ceteractl.OFFLINE;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Path caFile;
    private int clientPort;
    private int peerPort;

    @BeforeEach
    void createFile() {
        caFile = path("cluster.pem");
        CTL.runOk("ca init " + caFile);
    }

    @Test
    void eachPortAcceptsOnlyItsOwnCaAndPeerCertsMapToNoUser() throws Exception {
        start("--name=root");
        var root = issue(caFile, "root");
        CTL.runOk("ca issue " + caFile + " root --peer --san=localhost --output-dir=" + path("member"));
        var peer = context("member/peer-ca.crt", "member/root-peer");
        CTL.runOk("ca init " + path("other.pem"));
        issue(path("other.pem"), "other");

        assertThat(get(context("root/ca.crt", "root/root"), clientPort, "/version"))
                .contains("etcdserver");
        assertThat(get(peer, peerPort, "/version")).contains("etcdserver");
        assertRefused(context("member/peer-ca.crt", "root/root"), peerPort);
        assertRefused(context("root/ca.crt", "member/root-peer"), clientPort);
        assertRefused(context("root/ca.crt", "other/other"), clientPort);
        assertRefused(TlsContexts.context(path("root/ca.crt"), null, null, TlsContexts.Checks.ALL), clientPort);

        root.runOk("user add root --no-password");
        root.runOk("auth enable");
        root.runOk("put key value");
        assertThat(issue(caFile, "alice").run("get key").err()).contains("\"alice\" is no user", "permission denied");
        operator().runOk("user list");
        CTL.runOk("ca issue " + caFile + " app --no-common-name --validity=365d --output-dir=" + path("app"));
        assertThat(client("app", "app").run("get key").err()).contains("user name is empty");
        assertThat(client("member", "root").run("get key").err()).contains("user name is empty");
        try (var socket = connect(peer, peerPort)) {
            assertThat(CommonName.of((X509Certificate) socket.getSession().getPeerCertificates()[0]))
                    .isEmpty();
        }
    }

    @Test
    void aDroppedCaIsRefusedInResumedSessionsAndLosesItsOpenConnections() throws Exception {
        start();
        var oldClient = issue(caFile, "old");
        var copy = Files.copy(caFile, path("copy.pem"));
        CTL.runOk("ca rotate " + copy);
        assertThat(CTL.run("ca rotate " + copy).err()).contains("in progress");
        assertThat(oldClient.run("ca rotate --drop " + copy).err()).contains("not every member", "uses CA");
        var newClient = issue(copy, "new");
        newClient.runOk("put key value");

        Files.copy(copy, caFile, StandardCopyOption.REPLACE_EXISTING);
        var ca = ClusterCaFile.read(caFile);
        assertThat(oldClient.runOk("cluster status")).contains("USES CA", ca.activeId() + "," + ca.retiringId());
        assertThat(oldClient.doctor("").messages("cluster-ca"))
                .singleElement()
                .asString()
                .contains("in progress");
        var resumingContext = context("new/ca.crt", "old/old");
        assertThat(sessionStart(resumingContext)).as("the session is resumed").isEqualTo(sessionStart(resumingContext));

        try (var openSocket = connect(resumingContext, clientPort)) {
            // A response shows that the member has admitted the connection.
            openSocket.getOutputStream().write("GET /version HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(US_ASCII));
            assertThat(openSocket.getInputStream().read()).isEqualTo('H');
            assertThat(operator().runOk("cluster status"))
                    .contains("client old still uses")
                    .doesNotContain("client new");
            assertThat(newClient.run("ca rotate --drop " + caFile).err()).contains("would lock out \"old\". ");
            newClient.runOk("ca rotate --drop --force " + caFile);

            assertRefused(resumingContext, clientPort);
            assertRefused(context("new/ca.crt", "old/old"), clientPort);
            openSocket.setSoTimeout(20_000);
            assertThat(new String(openSocket.getInputStream().readAllBytes(), UTF_8))
                    .contains("etcdserver");
        }
        assertThat(newClient.runOk("cluster status -w json")).contains("\"trusts\":[\"" + ca.activeId() + "\"]");
        assertThat(newClient.doctor("").faults()).isEmpty();
    }

    @Test
    void truncatedCaFileKeepsThePreviousCasAndIsReported() throws Exception {
        Files.delete(caFile);
        CTL.runOk("ca init --validity=1000h " + caFile);
        start();
        var alice = issue(caFile, "alice");
        var expiry = ClusterCaFile.read(caFile).activeExpiry();
        var text = Files.readString(caFile);
        Files.writeString(caFile, text.substring(0, text.length() / 2));

        assertThat(alice.runOk("cluster status")).contains("keeps its previous CAs", "partial copy");
        var report = alice.doctor("");
        assertThat(report.messages("cluster-ca")).singleElement().asString().contains("partial copy");
        assertThat(report.messages("certificate-expiry"))
                .singleElement()
                .asString()
                .contains("expires at " + expiry);
        var metrics = get(context("alice/ca.crt", "alice/alice"), clientPort, "/metrics");
        assertThat(metrics.lines().filter(line -> line.startsWith("cetera_certificate_expiry_timestamp_seconds{")))
                .singleElement()
                .satisfies(line -> assertThat(Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                        .isEqualTo((double) expiry.getEpochSecond()));

        Files.writeString(caFile, text);
        assertThat(alice.runOk("cluster status")).doesNotContain("keeps");
    }

    @Test
    void contradictingFlagsAndUnusableFilesStopTheStart() {
        Map.of(
                        "--cert-file=a",
                        "cannot be used with --cert-file",
                        "--peer-trusted-ca-file=a",
                        "cannot be used with --peer-trusted-ca-file",
                        "--peer-auto-tls",
                        "cannot be used with --peer-auto-tls",
                        "--client-crl-file=a",
                        "cannot be used with --client-crl-file",
                        "--cluster-ca-san=https://a",
                        "neither a host name nor an IP address",
                        "--cluster-ca-cert-validity=1s",
                        "must be at least",
                        "--cluster-ca=-----BEGIN PRIVATE KEY-----",
                        "not its contents",
                        "--cluster-ca=" + path("absent"),
                        "no such file")
                .forEach(
                        (flag, message) -> assertThatThrownBy(() -> start(flag)).hasMessageContaining(message));
        assertThatThrownBy(() -> Config.ofFlags("--cluster-ca-san=a")).hasMessageContaining("requires --cluster-ca");
    }

    @Test
    void onlyDefaultUrlsBecomeHttps() {
        var defaults = Config.ofFlags("--cluster-ca=a");
        assertThat(defaults.addresses().toString())
                .contains("https://localhost:2379")
                .doesNotContain("http:");
        assertThat(defaults.bootstrap().initialCluster()).isEqualTo("default=https://localhost:2380");

        var plaintextPeers = Config.ofFlags("--cluster-ca=a", "--listen-peer-urls=http://localhost:2380");
        assertThat(plaintextPeers.bootstrap().initialCluster()).isEqualTo("default=http://localhost:2380");
    }

    @Test
    void caCommandsRejectBadInputAndOverwriteOnlyWithForce() throws Exception {
        var before = Files.readString(caFile);
        var issue = "ca issue " + caFile + " --output-dir=" + path("out") + " ";
        assertThat(CTL.runOk(issue + "alice")).contains("--etcd-keyfile=" + path("out/alice.key"));
        CTL.runOk(issue + "bob");
        var key = Files.readString(path("out/alice.key"));
        Files.createSymbolicLink(path("out/link.key"), caFile);

        Map.of(
                        "ca init " + caFile, "exists",
                        "ca rotate --drop --force " + caFile, "has no old CAs",
                        issue + "alice", "--force replaces it",
                        issue + "link --force", "is the cluster CA file",
                        issue + "../a", "cannot name the files",
                        issue + "ca", "cannot name the files",
                        issue + "a --peer", "requires --san",
                        issue + "a --peer --san=a:1", "neither a host name",
                        issue + "a --validity=-1h", "--validity must be")
                .forEach((line, message) -> {
                    var result = CTL.run(line);
                    assertThat(result.code()).as(line).isNotZero();
                    assertThat(result.err()).contains(message);
                });
        assertThat(caFile).hasContent(before);
        assertThat(path("out/alice.key")).hasContent(key);
    }

    @Test
    void dropNeedsNoForceOnceTheClientsHaveReconnected() throws Exception {
        start();
        issue(caFile, "app").runOk("put key value");
        operator().runOk("get key");
        CTL.runOk("ca rotate " + caFile);
        CTL.runOk("ca issue --force " + caFile + " app --output-dir=" + path("app"));
        client("app", "app").runOk("put key value");
        Await.await(
                "the old connection has closed",
                Cluster.WAIT_TIMEOUT,
                () -> !operator().runOk("cluster status").contains("still uses"));
        operator().runOk("ca rotate --drop " + caFile);
    }

    @Test
    void expiringClientIsListedExportedAndReportedAsText() throws Exception {
        start();
        var ca = ClusterCaFile.read(caFile);
        var now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        var expiry = now.plus(Duration.ofDays(2));
        IssuedFiles.inDirectory(path("app"), Port.CLIENT, "app")
                .write(ca.trusted(Port.CLIENT), ca.issueClient("a\"p\np", now.minus(Duration.ofDays(300)), expiry));

        assertThat(get(context("app/ca.crt", "app/app"), clientPort, "/metrics"))
                .contains("cetera_client_certificate_expiry_timestamp_seconds{name=\"a\\\"p\\np\"}");
        assertThat(operator().runOk("cluster certificates"))
                .contains("a\"p.p", ca.activeId(), expiry.toString())
                .doesNotContain("root", "incomplete");
        assertThat(operator().doctor("").findingsOf("certificate-expiry"))
                .singleElement()
                .satisfies(finding -> assertThat(finding.remedy()).contains("ca issue"));
    }

    private Ceteractl operator() {
        return CTL.withFlags(
                "--endpoints=127.0.0.1:" + clientPort,
                "--dial-timeout=20s",
                "--command-timeout=20s",
                "--cluster-ca=" + caFile);
    }

    private void start(String... extraFlags) throws Exception {
        try (var client = LoopbackPorts.reserve();
                var peer = LoopbackPorts.reserve()) {
            clientPort = client.getLocalPort();
            peerPort = peer.getLocalPort();
        }
        var flags = new ArrayList<>(List.of(
                "--cluster-ca=" + caFile,
                "--data-dir=" + path("data"),
                "--initial-cluster-release=latest",
                "--listen-client-urls=https://127.0.0.1:" + clientPort,
                "--advertise-client-urls=https://127.0.0.1:" + clientPort,
                "--listen-peer-urls=https://127.0.0.1:" + peerPort,
                "--initial-advertise-peer-urls=https://127.0.0.1:" + peerPort));
        flags.addAll(List.of(extraFlags));
        scope.closing(Cetera.start(Config.ofFlags(flags.toArray(String[]::new)), _ -> {}))
                .awaitServing(Cluster.WAIT_TIMEOUT.toMillis());
    }

    private Path path(String name) {
        return scope.directory().resolve(name);
    }

    private Ceteractl issue(Path issuerFile, String name) {
        CTL.runOk("ca issue " + issuerFile + " " + name + " --output-dir=" + path(name));
        return client(name, name);
    }

    private Ceteractl client(String directory, String name) {
        return CTL.withFlags(
                "--endpoints=https://127.0.0.1:" + clientPort,
                "--dial-timeout=20s",
                "--command-timeout=20s",
                "--cacert=" + path(directory + "/ca.crt"),
                "--cert=" + path(directory + "/" + name + ".crt"),
                "--key=" + path(directory + "/" + name + ".key"));
    }

    private SSLContext context(String trustedCaFile, String identity) {
        return TlsContexts.context(
                path(trustedCaFile), path(identity + ".crt"), path(identity + ".key"), TlsContexts.Checks.ALL);
    }

    private static SSLSocket connect(SSLContext context, int port) throws IOException {
        var socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
        socket.setSoTimeout((int) Cluster.WAIT_TIMEOUT.toMillis());
        return socket;
    }

    private static String get(SSLContext context, int port, String path) throws IOException {
        try (var socket = connect(context, port)) {
            return get(socket, path);
        }
    }

    private static String get(SSLSocket socket, String path) throws IOException {
        var request = "GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }

    private long sessionStart(SSLContext context) throws IOException {
        try (var socket = connect(context, clientPort)) {
            assertThat(get(socket, "/version")).contains("etcdserver");
            return socket.getSession().getCreationTime();
        }
    }

    /// The client trusts the member in each case, so the refusal is the member's.
    private static void assertRefused(SSLContext context, int port) {
        try {
            assertThat(get(context, port, "/version")).isEmpty();
        } catch (IOException e) {
            assertThat(e).hasMessageNotContaining("x509").hasMessageNotContaining("timed out");
        }
    }
}
