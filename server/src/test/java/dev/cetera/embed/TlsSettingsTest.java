package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Config;
import dev.cetera.net.EventLoops;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.HandshakeErrors;
import dev.cetera.tls.Handshakes;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import dev.cetera.tls.TlsPolicy;
import dev.cetera.tls.WithEachCryptoProvider;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The effect of the TLS flags on handshakes, without sockets.
@WithEachCryptoProvider
final class TlsSettingsTest {
    private static final String LOOPBACK_SAN = "IP:127.0.0.1";
    private static final EventLoops EVENT_LOOPS = EventLoops.create();

    @TempDir
    private Path dir;

    private TestCa ca;
    private SignedCertificate memberCertificate;
    private boolean trustedCaRequiresCerts;

    @BeforeEach
    void createCertificates() {
        ca = new TestCa(dir, "ca");
        memberCertificate = ca.sign("own", CertificateSpec.of("own", LOOPBACK_SAN));
    }

    @AfterAll
    static void close() {
        EVENT_LOOPS.close();
    }

    private Listeners listeners(String... extraFlags) throws IOException {
        var flags = new ArrayList<>(List.of(
                "--listen-client-urls=https://127.0.0.1:0",
                "--advertise-client-urls=https://127.0.0.1:1",
                "--listen-peer-urls=https://127.0.0.1:0"));
        for (var prefix : List.of("--", "--peer-")) {
            flags.add(prefix + "cert-file=" + memberCertificate.certificate());
            flags.add(prefix + "key-file=" + memberCertificate.key());
            flags.add(prefix + "trusted-ca-file=" + ca.file());
        }
        flags.addAll(List.of(extraFlags));
        return new Listeners(Config.ofFlags(flags.toArray(String[]::new)), EVENT_LOOPS, () -> trustedCaRequiresCerts);
    }

    private ServerTls clientPortTls(String... flags) throws IOException {
        return Objects.requireNonNull(
                listeners(flags).clientAddresses().getFirst().security().tls());
    }

    private ServerTls peerPortTls(String... flags) throws IOException {
        return Objects.requireNonNull(
                listeners(flags).peerAddresses().getFirst().security().tls());
    }

    private ClientTls client(String commonName, String... names) throws IOException {
        var tlsConfig = ca.sign("client", CertificateSpec.of(commonName, names)).tlsConfig(ca.file());
        return ClientTls.open(tlsConfig, TlsPolicy.DEFAULT, AllowedNames.ANY, "");
    }

    /// Returns the server's session.
    static SSLSession handshake(ServerTls server, ClientTls client) throws IOException {
        var allocator = UnpooledByteBufAllocator.DEFAULT;
        var serverHandler = server.newHandler(allocator, ServerTls.Protocols.HTTP_1, Runnable::run, 0);
        var clientChannel = new EmbeddedChannel(client.newHandler(allocator, Runnable::run, "127.0.0.1", 1, 0));
        var serverChannel = new EmbeddedChannel(serverHandler);
        try {
            exchange(clientChannel, serverChannel);
            assertThat(serverHandler.handshakeFuture().isSuccess()).isTrue();
            var session = serverHandler.engine().getSession();
            Handshakes.admit(server, session, new InetSocketAddress(InetAddress.getLoopbackAddress(), 1));
            return session;
        } finally {
            for (var channel : List.of(clientChannel, serverChannel)) {
                var _ = channel.pipeline().close(); // unlike the channel's, it does not rethrow a handshake failure
                channel.runPendingTasks();
                channel.releaseOutbound();
            }
        }
    }

    private static void exchange(EmbeddedChannel clientChannel, EmbeddedChannel serverChannel) throws IOException {
        try {
            while (transfer(clientChannel, serverChannel) + transfer(serverChannel, clientChannel) > 0) {}
        } catch (RuntimeException e) {
            throw new IOException(HandshakeErrors.of(e), e);
        }
    }

    private static int transfer(EmbeddedChannel from, EmbeddedChannel to) {
        from.runPendingTasks();
        from.checkException();
        int count = 0;
        for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            to.writeInbound(bytes);
            count++;
        }
        return count;
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--tls-max-version=TLS1.2 | TLSv1.2 | TLS_ECDHE",
                "--tls-min-version=TLS1.3 | TLSv1.3 | TLS_AES",
                "--cipher-suites=TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256 | TLSv1.3 | TLS_AES",
                "--cipher-suites=TLS_CHACHA20_POLY1305_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 | TLSv1.3 | CHACHA20",
                "--cipher-suites=TLS_AES_256_GCM_SHA384 | TLSv1.3 | AES_256",
                "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 --tls-max-version=TLS1.3 | TLSv1.3 | TLS_AES"
            })
    void tlsVersionsAndCipherSuitesApplyToAllPortsAndToDialing(String flags, String protocol, String suite)
            throws IOException {
        var args = flags.split(" ", -1);
        for (var session : List.of(
                handshake(clientPortTls(args), client("a")),
                handshake(peerPortTls(args), client("a")),
                handshake(peerPortTls(), listeners(args).peerDialTls()))) {
            assertThat(session.getProtocol()).isEqualTo(protocol);
            assertThat(session.getCipherSuite()).contains(suite);
        }
    }

    @Test
    void tlsVersionBelowTheMinimumIsRejected() throws IOException {
        var tls12Client = listeners("--tls-max-version=TLS1.2").peerDialTls();
        assertThatThrownBy(() -> handshake(clientPortTls("--tls-min-version=TLS1.3"), tls12Client))
                .hasMessageContaining("protocol");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--tls-min-version=TLS1.1 | unexpected TLS version \"TLS1.1\"",
                "--tls-min-version=TLS1.3 --tls-max-version=TLS1.2 | min version (TLS1.3) is greater than max",
                "--tls-min-version=TLS1.3 --cipher-suites=TLS_AES_128_GCM_SHA256 | cipher suites cannot be configured",
                "--tls-max-version=TLS1.2 --cipher-suites=TLS_AES_128_GCM_SHA256 | only suites of TLS1.3",
                "--peer-cert-allowed-cn=a --peer-cert-allowed-hostname=b | mutually exclusive",
                "--peer-client-cert-file=a | must both be present or both absent",
                "--client-cert-file=/no/such --client-key-file=/no/such | no such file"
            })
    void invalidTlsFlagsAreRejected(String flags, String message) {
        assertThatThrownBy(() -> listeners(flags.split(" ", -1)).peerDialTls()).hasMessageContaining(message);
    }

    @Test
    void httpsMetricsUrlWithoutCertificateErrorNamesTheFlags() {
        var config = Config.ofFlags("--listen-metrics-urls=https://127.0.0.1:0");
        var url = config.addresses().listenMetrics().getFirst();
        assertThatThrownBy(() -> new Listeners(config, EVENT_LOOPS, () -> trustedCaRequiresCerts).metricsAddress(url))
                .hasMessageContaining("(--cert-file, --key-file) must be provided for metrics");
    }

    @Test
    void aCertificateMustBeValidForAnAllowedHostname() throws IOException {
        var allowedHostnameFlag = "-cert-allowed-hostname=a.depot.test,10.0.0.1";
        for (var port :
                List.of(clientPortTls("--client" + allowedHostnameFlag), peerPortTls("--peer" + allowedHostnameFlag))) {
            for (var name : List.of("DNS:A.depot.test", "DNS:*.depot.test", "IP:10.0.0.1")) {
                handshake(port, client("x", LOOPBACK_SAN, name));
            }
            for (var name : List.of("DNS:b.depot.test", "DNS:*.test", "DNS:10.0.0.1")) {
                assertThatThrownBy(() -> handshake(port, client("a.depot.test", LOOPBACK_SAN, name)))
                        .hasMessage("client certificate authentication failed");
            }
            var noCertificate = new Config.Tls("", "", "", ca.file().toString(), "", false, false);
            assertThatThrownBy(() ->
                            handshake(port, ClientTls.open(noCertificate, TlsPolicy.DEFAULT, AllowedNames.ANY, "")))
                    .hasMessage("tls: client didn't provide a certificate");
        }
        assertThatThrownBy(() -> handshake(
                        peerPortTls(), listeners("--peer" + allowedHostnameFlag).peerDialTls()))
                .hasMessage("client certificate authentication failed");
    }

    @Test
    void aTrustedCaAloneRequiresCertificatesFromRelease34On() throws IOException {
        var noCertificate = new Config.Tls("", "", "", ca.file().toString(), "", false, false);
        var anonymous = ClientTls.open(noCertificate, TlsPolicy.DEFAULT, AllowedNames.ANY, "");
        for (var port : List.of(clientPortTls(), peerPortTls())) {
            trustedCaRequiresCerts = false;
            handshake(port, anonymous);
            trustedCaRequiresCerts = true;
            assertThatThrownBy(() -> handshake(port, anonymous)).hasMessage("tls: client didn't provide a certificate");
            handshake(port, client("x", LOOPBACK_SAN));
        }
    }

    @Test
    void anyCommonNameOfAListIsAllowed() throws IOException {
        for (var port : List.of(
                peerPortTls("--peer-cert-allowed-cn=a,b", "--peer-client-cert-auth"),
                clientPortTls("--client-cert-allowed-cn=a,b"))) {
            handshake(port, client("a"));
            handshake(port, client("b"));
            assertThatThrownBy(() -> handshake(port, client("c"))).hasMessage("CommonName authentication failed");
        }
        handshake(peerPortTls("--peer-cert-allowed-cn=a,b", "--peer-client-cert-auth"), client("a\\,b"));
    }

    @Test
    void peersAreDialedWithTheSeparateClientCertificate() throws IOException {
        var clientCertificate = ca.sign("separate", CertificateSpec.of("separate", LOOPBACK_SAN));
        String[] flags = {
            "--peer-client-cert-auth",
            "--peer-client-cert-file=" + clientCertificate.certificate(),
            "--peer-client-key-file=" + clientCertificate.key()
        };
        var session = handshake(peerPortTls(flags), listeners(flags).peerDialTls());
        assertThat(session.getPeerCertificates()).containsExactly(clientCertificate.x509());
        assertThat(session.getLocalCertificates()).containsExactly(memberCertificate.x509());
    }

    @Test
    void aSelfSignedCertificateHasTheGivenValidity() throws Exception {
        var dataDirFlag = "--data-dir=" + dir;
        assertThatThrownBy(() -> new Listeners(
                        Config.ofFlags(dataDirFlag, "--auto-tls", "--self-signed-cert-validity=0"),
                        EVENT_LOOPS,
                        () -> false))
                .hasMessageContaining("should be greater than 0");
        var _ = new Listeners(
                Config.ofFlags(dataDirFlag, "--auto-tls", "--self-signed-cert-validity=10"), EVENT_LOOPS, () -> false);
        try (var in = Files.newInputStream(dir.resolve("fixtures/client/cert.pem"))) {
            var certificate =
                    (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
            assertThat(Duration.between(
                            certificate.getNotBefore().toInstant(),
                            certificate.getNotAfter().toInstant()))
                    .hasDays(3650);
        }
    }
}
