package dev.cetera.launcher;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.config.CommandLine;
import dev.cetera.config.Config;
import dev.cetera.embed.RunningMember;
import dev.cetera.embed.Standalone;
import dev.cetera.net.EventLoops;
import dev.cetera.testkit.DnsServer;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TlsPolicy;
import io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.logging.LogManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The gateway and the gRPC proxy from their flags, in front of a member that requires client certificates.
class ProxyProgramTest {
    private static final String DOMAIN = "cluster.test";

    private static TestCa ca;
    private static TestCa.SignedCertificate identity;
    /// The proxy's client certificate, which must have no common name.
    private static TestCa.SignedCertificate proxyClient;

    private static RunningMember member;

    @AutoClose
    private final EventLoops eventLoops = EventLoops.forProxy();

    @BeforeAll
    static void startMember(@TempDir Path dir) throws Exception {
        ca = new TestCa(dir, "ca");
        identity =
                ca.sign("identity", CertificateSpec.of("identity", "IP:127.0.0.1", "DNS:localhost", "DNS:" + DOMAIN));
        proxyClient = ca.sign("proxy", CertificateSpec.of("", "IP:127.0.0.1"));
        member = new RunningMember(
                dir.resolve("data"),
                "--unsafe-no-fsync",
                "--listen-client-urls=https://127.0.0.1:0",
                "--cert-file=" + identity.certificate(),
                "--key-file=" + identity.key(),
                "--trusted-ca-file=" + ca.file(),
                "--client-cert-auth");
    }

    @AfterAll
    static void stopMember() {
        member.close();
    }

    private static CommandLine.Outcome.Proxy command(String name, String... flags) {
        var args = new ArrayList<>(List.of(name, "start", "--listen-addr=127.0.0.1:0"));
        args.addAll(List.of(flags));
        return (CommandLine.Outcome.Proxy) CommandLine.read(args, Map.of());
    }

    private static CommandLine.Outcome.Proxy grpcProxyCommand(String... flags) {
        var args = new ArrayList<>(List.of(flags));
        args.addAll(
                List.of("--cert=" + proxyClient.certificate(), "--key=" + proxyClient.key(), "--cacert=" + ca.file()));
        return command("grpc-proxy", args.toArray(String[]::new));
    }

    private static String endpoints() {
        return "--endpoints=127.0.0.1:" + member.address().getPort();
    }

    /// Returns the revision of a put.
    private static long put(InetSocketAddress address, Config.@Nullable Tls tls) throws Exception {
        var builder = NettyChannelBuilder.forAddress("127.0.0.1", address.getPort());
        var channel = tls == null
                ? builder.usePlaintext().build()
                : builder.sslContext(ClientTls.open(tls, TlsPolicy.DEFAULT, AllowedNames.ANY, "")
                                .forGrpc())
                        .build();
        try {
            return KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(60, TimeUnit.SECONDS)
                    .put(PutRequest.newBuilder().setKey(copyFromUtf8("k")).build())
                    .getHeader()
                    .getRevision();
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void theGrpcProxyRequiresATrustedUnrevokedCertificateAndPresentsItsOwn() throws Exception {
        var revoked = ca.sign("former", CertificateSpec.of("revoked"));
        var command = grpcProxyCommand(
                endpoints(),
                "--cert-file=" + identity.certificate(),
                "--key-file=" + identity.key(),
                "--trusted-ca-file=" + ca.file(),
                "--client-crl-file=" + ca.revoke(revoked));
        try (var proxy = ProxyProgram.startGrpcProxy(command, eventLoops, _ -> {})) {
            long revisionBefore = put(proxy.address(), identity.tlsConfig(ca.file()));
            var anonymous = new Config.Tls("", "", "", ca.file().toString(), "", false, false);
            assertThatThrownBy(() -> put(proxy.address(), anonymous)).isInstanceOf(RuntimeException.class);
            assertThatThrownBy(() -> put(proxy.address(), revoked.tlsConfig(ca.file())))
                    .isInstanceOf(RuntimeException.class);
            assertThatThrownBy(() -> put(proxy.address(), null)).isInstanceOf(RuntimeException.class);
            assertThat(put(proxy.address(), identity.tlsConfig(ca.file()))).isEqualTo(revisionBefore + 1);
        }
    }

    @Test
    void theGrpcProxyScrapesAMemberThatRequiresItsCertificate() throws Exception {
        try (var proxy = ProxyProgram.startGrpcProxy(grpcProxyCommand(endpoints()), eventLoops, _ -> {});
                var metrics = URI.create("http://127.0.0.1:" + proxy.address().getPort() + "/metrics")
                        .toURL()
                        .openStream()) {
            assertThat(metrics).asString(StandardCharsets.UTF_8).contains("\netcd_server_has_leader 1");
        }
    }

    @Test
    void theGrpcProxyGeneratesItsCertificate(@TempDir Path dir) throws Exception {
        var command = grpcProxyCommand(endpoints(), "--auto-tls", "--data-dir=" + dir);
        try (var proxy = ProxyProgram.startGrpcProxy(command, eventLoops, _ -> {})) {
            var generated = dir.resolve("fixtures/proxy/cert.pem").toString();
            assertThat(put(proxy.address(), new Config.Tls("", "", "", generated, "", false, false)))
                    .isPositive();
        }
    }

    @Test
    void gatewayAndGrpcProxyDiscoverMemberBySrvRecords() throws Exception {
        try (var dns = new DnsServer()) {
            dns.add(
                    "_etcd-client-ssl-prod._tcp." + DOMAIN,
                    "localhost",
                    member.address().getPort());
            String[] srv = {"--discovery-srv=" + DOMAIN, "--discovery-srv-name=prod"};
            try (var gateway = ProxyProgram.startGateway(command("gateway", srv), eventLoops);
                    var proxy = ProxyProgram.startGrpcProxy(grpcProxyCommand(srv), eventLoops, _ -> {})) {
                long firstRevision = put(gateway.address(), identity.tlsConfig(ca.file()));
                assertThat(put(proxy.address(), null)).isEqualTo(firstRevision + 1);
            }
        }
    }

    private List<String> discoverEndpoints(String domain, String... flags) throws Exception {
        var args = new ArrayList<>(List.of(flags));
        args.add("--discovery-srv=" + domain);
        var settings = command("gateway", args.toArray(String[]::new)).settings();
        return ProxyEndpoints.of(
                        settings,
                        identity.tlsConfig(ca.file()),
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        eventLoops)
                .stream()
                .map(endpoint -> endpoint.address().text())
                .toList();
    }

    @Test
    void cve2020_15136WithACaEverySrvTargetMustProveThatItBelongsToTheDomain() throws Exception {
        int port = member.address().getPort();
        try (var dns = new DnsServer()) {
            dns.add("_etcd-client-ssl._tcp." + DOMAIN, "localhost", port);
            dns.add("_etcd-client._tcp." + DOMAIN, "localhost", port);
            dns.add("_etcd-client-ssl._tcp.other.test", "localhost", port);

            assertThat(discoverEndpoints(DOMAIN)).containsExactly("https://localhost:" + port);
            assertThat(discoverEndpoints(DOMAIN, "--insecure-discovery")).hasSize(2);
            assertThatThrownBy(() -> discoverEndpoints("other.test"))
                    .hasMessageContaining("no SRV target of other.test");
            assertThatThrownBy(() -> discoverEndpoints("none.test")).hasMessageContaining("no etcd client SRV records");
            assertThat(discoverEndpoints("other.test", endpoints())).containsExactly("127.0.0.1:" + port);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "gateway, 127.0.0.1, 127.0.0.1:PORT, is the proxy's own listen address",
        "gateway, 0.0.0.0, localhost:PORT, is the proxy's own listen address",
        "grpc-proxy, 127.0.0.1, http://localhost:PORT, is the proxy's own listen address",
        "gateway, 127.0.0.1, '', no endpoints found",
        "grpc-proxy, 127.0.0.1, ftp://localhost:PORT, has a scheme other than",
        "gateway, 127.0.0.1, MEMBER, bind: address already in use",
        "grpc-proxy, 127.0.0.1, MEMBER, bind: address already in use"
    })
    void cve2020_15114SelfLoopOrInvalidEndpointsFailStartup(String name, String host, String endpoint, String message)
            throws Exception {
        var output = new ByteArrayOutputStream();
        var stream = new PrintStream(output, true, UTF_8);
        try (var occupiedSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var port = String.valueOf(occupiedSocket.getLocalPort());
            var target = endpoint.replace("PORT", port)
                    .replace("MEMBER", "127.0.0.1:" + member.address().getPort());
            var args = List.of(name, "start", "--listen-addr=" + host + ":" + port, "--endpoints=" + target);
            assertThat(new Main(Standalone::openMember, stream, stream).run(args, Map.of()))
                    .isOne();
        } finally {
            LogManager.getLogManager().readConfiguration();
        }
        assertThat(output.toString(UTF_8)).contains(message);
    }
}
