package dev.cetera.lab.differential;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.v3electionpb.CampaignRequest;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.cluster.Signals;
import dev.cetera.lab.tier.Variants;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import dev.cetera.x509.Pem;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// Unusual settings and calls that work with etcd. Each program passes the same assertions, in one process.
@Tag("interop")
class UnusualUseInteropTest {
    /// An RSA key with three primes, its self-signed certificate and an empty CRL.
    private static final Path FILES = Path.of("src/test/resources/dev/cetera/lab/differential/three-primes")
            .toAbsolutePath();

    private static final Path CERTIFICATE = FILES.resolve("cert.pem");
    private static final Path KEY = FILES.resolve("key.pem");
    private static final Map<String, String> ENVIRONMENT =
            Map.of("SSL_CERT_DIR", FILES + "/absent:" + FILES, "CETERA_BUILD", "never");

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @Variants(
            eachChange = {"cetera", "etcd-3.7"},
            daily = {"etcd-3.5", "etcd-3.6"})
    void worksAsWithEtcd(String name) throws Exception {
        boolean isCetera = name.equals("cetera");
        var program = Program.underTest(name).withEnvironment(ENVIRONMENT);
        if (isCetera) {
            // Without failover, a member that has no leader never begins to redirect.
            program = program.withFlags("--initial-cluster-release=3.7", "--feature-gates=FastFailover=false");
        }
        var member = scope.closing(Member.create(scope.directory(), "m1"));
        var spare = scope.closing(Member.create(scope.directory(), "spare"));
        int tlsPort = spare.advertisedClientPort();
        var crl = scope.directory().resolve("crl.der");
        spare.releasePorts();
        member.start(
                ignoringSigint(program),
                "--listen-client-urls=" + member.endpoint() + ",https://127.0.0.1:" + tlsPort,
                "--cert-file=" + CERTIFICATE,
                "--key-file=" + KEY,
                "--client-cert-auth",
                "--trusted-ca-file=" + CERTIFICATE,
                "--client-crl-file=" + crl,
                "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                "--peer-trusted-ca-file=" + Files.createFile(scope.directory().resolve("empty.pem")),
                "--auto-compaction-mode=revision",
                "--auto-compaction-retention=-1h",
                "--heartbeat-interval=30",
                "--election-timeout=300");

        assertThat(probeAndHalfClose(tlsPort, "TLSv1.3"))
                .as("before the CRL exists")
                .doesNotContain("HTTP");
        // From 3.6, etcd reads a CRL only as DER.
        Files.write(
                crl,
                Pem.blocks(Files.readAllBytes(FILES.resolve("crl.pem")))
                        .getFirst()
                        .der());
        for (int i = 0; i < 10; i++) { // the half-close may arrive during or after the handshake
            assertThat(probeAndHalfClose(tlsPort, "TLSv1.3")).contains("HTTP/1.1 200 OK", "etcdserver");
        }
        assertThat(probeAndHalfClose(tlsPort, "TLSv1.2"))
                .contains("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "etcdserver");
        assertSnapshotIsSavedAndRestored(isCetera, tlsPort);
        try (var connection = new RawConnection(member)) {
            assertRepeatedCallsWriteOnlyChanges(connection);
            assertSigintEndsABackgroundLock(isCetera, member);
            assertKeepAliveIsRefusedWithoutLeader(member, connection);
        }
        Signals.send("INT", member.pid());
        Await.await("SIGINT stops the member", Cluster.WAIT_TIMEOUT, () -> !member.isAlive());
    }

    private static void assertSigintEndsABackgroundLock(boolean isCetera, Member member) throws Exception {
        var tool = isCetera
                ? Program.repository().resolve("bin/ceteractl")
                : ReferencePrograms.path("etcdctl-3.7", "etcdctl");
        var lock = Program.named(tool.toString())
                .withFlags("--endpoints=" + member.endpoint(), "--dial-timeout=30s", "lock", "job");
        var builder = new ProcessBuilder(ignoringSigint(lock).command());
        builder.environment().putAll(ENVIRONMENT);
        var process = builder.start();
        try {
            assertThat(process.inputReader(UTF_8).readLine()).startsWith("job/");
            Signals.send("INT", process.pid());
            assertThat(process.onExit()).succeedsWithin(Cluster.WAIT_TIMEOUT);
            assertThat(process.exitValue()).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /// As a script's background job does.
    static Program ignoringSigint(Program program) {
        var command = new ArrayList<>(List.of("sh", "-c", "trap '' INT; exec \"$@\"", "sh"));
        command.addAll(program.command());
        return new Program(program.name(), command, program.environment());
    }

    /// Returns the cipher suite and the response, or the error.
    private static String probeAndHalfClose(int port, String protocol) throws IOException {
        var factory = TlsContexts.context(CERTIFICATE, CERTIFICATE, KEY, TlsContexts.Checks.ALL)
                .getSocketFactory();
        try (var tcp = new Socket(InetAddress.getLoopbackAddress(), port);
                var tls = (SSLSocket) factory.createSocket(tcp, "127.0.0.1", port, true)) {
            tcp.setTcpNoDelay(true);
            tls.setSoTimeout((int) Cluster.WAIT_TIMEOUT.toMillis());
            tls.setEnabledProtocols(new String[] {protocol});
            tls.getOutputStream().write("GET /version HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".getBytes(UTF_8));
            // In TLS 1.2, close_notify ends both directions.
            (protocol.equals("TLSv1.3") ? tls : tcp).shutdownOutput();
            return tls.getSession().getCipherSuite() + " "
                    + new String(tls.getInputStream().readAllBytes(), UTF_8);
        } catch (SSLException | SocketException e) {
            return e.toString();
        }
    }

    /// The CA comes from `SSL_CERT_DIR`. Only `localhost` in lower case is exempt from name resolution.
    private void assertSnapshotIsSavedAndRestored(boolean isCetera, int tlsPort) throws Exception {
        var ceteractl = Program.repository().resolve("bin/ceteractl");
        run(
                isCetera ? ceteractl : ReferencePrograms.path("etcdctl-3.7", "etcdctl"),
                "save",
                "--endpoints=https://127.0.0.1:" + tlsPort,
                "--cert=" + CERTIFICATE,
                "--key=" + KEY,
                "--dial-timeout=30s",
                "--command-timeout=30s");
        run(
                isCetera ? ceteractl : ReferencePrograms.path("etcdctl-3.7", "etcdutl"),
                "restore",
                "--initial-cluster=default=http://LocalHost:2380",
                "--initial-advertise-peer-urls=http://127.0.0.1:2380");
    }

    private void run(Path tool, String snapshotCommand, String... flags) throws Exception {
        var builder = new ProcessBuilder(tool.toString(), "snapshot", snapshotCommand, "snapshot.db");
        builder.command().addAll(List.of(flags));
        builder.environment().putAll(ENVIRONMENT);
        var process = builder.directory(scope.directory().toFile())
                .redirectErrorStream(true)
                .start();
        var output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as("%s", output).isZero();
    }

    private static void assertRepeatedCallsWriteOnlyChanges(RawConnection connection) {
        long lease = connection
                .lease(Cluster.WAIT_TIMEOUT)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                .getID();
        var elections = ElectionGrpc.newBlockingStub(connection.channel()).withDeadlineAfter(Cluster.WAIT_TIMEOUT);
        var locks = LockGrpc.newBlockingStub(connection.channel()).withDeadlineAfter(Cluster.WAIT_TIMEOUT);
        var campaign =
                CampaignRequest.newBuilder().setName(copyFromUtf8("election")).setLease(lease);
        var lock = LockRequest.newBuilder()
                .setName(copyFromUtf8("lock"))
                .setLease(lease)
                .build();
        var revisions = new ArrayList<Long>();
        for (var value : List.of("a", "a", "b", "b")) {
            var leader = elections
                    .campaign(campaign.setValue(copyFromUtf8(value)).build())
                    .getLeader();
            assertThat(leader.getRev()).isEqualTo(2);
            revisions.add(locks.lock(lock).getHeader().getRevision());
        }
        assertThat(revisions).containsExactly(3L, 3L, 4L, 4L);
    }

    /// A stream that is admitted ends with OK when the client half-closes it.
    private void assertKeepAliveIsRefusedWithoutLeader(Member member, RawConnection connection) throws IOException {
        var absent = scope.closing(Member.create(scope.directory(), "absent"));
        var _ = connection
                .cluster(Cluster.WAIT_TIMEOUT)
                .memberAdd(MemberAddRequest.newBuilder()
                        .addPeerURLs(absent.peerUrl())
                        .build());
        Await.await(
                "the leader steps down",
                Cluster.WAIT_TIMEOUT,
                () -> member.get("/metrics").body().contains("\netcd_server_has_leader 0"));
        var headers = new Metadata();
        headers.put(MetadataKeys.HAS_LEADER, "true");
        var stream = LeaseGrpc.newBlockingV2Stub(connection.channel())
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .withDeadlineAfter(Cluster.WAIT_TIMEOUT)
                .leaseKeepAlive();
        stream.halfClose();
        assertThatThrownBy(stream::read).hasMessageContaining("etcdserver: no leader");
        absent.releasePorts(); // etcd 3.5 does not stop while it waits for a silent peer
    }
}
