package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Config;
import dev.cetera.net.EventLoops;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.HandshakeErrors;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.TestAuthority;
import dev.cetera.tls.TestAuthority.Signed;
import dev.cetera.tls.TestAuthority.Wish;
import dev.cetera.tls.TlsPolicy;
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
final class TlsSettingsTest {
    private static final String ADDRESS = "IP:127.0.0.1";
    private static final EventLoops EVENT_LOOPS = EventLoops.best();

    @TempDir
    private Path dir;

    private TestAuthority authority;
    private Signed own;
    private boolean isNewRelease;

    @BeforeEach
    void sign() {
        authority = new TestAuthority(dir, "ca");
        own = authority.sign("own", Wish.of("own", ADDRESS));
    }

    @AfterAll
    static void close() {
        EVENT_LOOPS.close();
    }

    private Listeners listeners(String... more) throws IOException {
        var flags = new ArrayList<>(List.of(
                "--listen-client-urls=https://127.0.0.1:0",
                "--advertise-client-urls=https://127.0.0.1:1",
                "--listen-peer-urls=https://127.0.0.1:0"));
        for (var side : List.of("--", "--peer-")) {
            flags.add(side + "cert-file=" + own.certificate());
            flags.add(side + "key-file=" + own.key());
            flags.add(side + "trusted-ca-file=" + authority.file());
        }
        flags.addAll(List.of(more));
        return new Listeners(Config.ofFlags(flags.toArray(String[]::new)), EVENT_LOOPS, () -> isNewRelease);
    }

    private ServerTls clientPort(String... flags) throws IOException {
        return Objects.requireNonNull(
                listeners(flags).clients().getFirst().guard().tls());
    }

    private ServerTls peerPort(String... flags) throws IOException {
        return Objects.requireNonNull(
                listeners(flags).peers().getFirst().guard().tls());
    }

    private ClientTls client(String commonName, String... names) throws IOException {
        var side = authority.sign("client", Wish.of(commonName, names)).side(authority.file());
        return ClientTls.open(side, TlsPolicy.DEFAULT, AllowedNames.ANY, "");
    }

    /// Returns the server's session.
    private static SSLSession shake(ServerTls server, ClientTls client) throws IOException {
        var allocator = UnpooledByteBufAllocator.DEFAULT;
        var accepting = server.newHandler(allocator, ServerTls.Protocols.HTTP_1, Runnable::run, 0);
        var one = new EmbeddedChannel(client.newHandler(allocator, Runnable::run, "127.0.0.1", 1, 0));
        var other = new EmbeddedChannel(accepting);
        try {
            exchange(one, other);
            assertThat(accepting.handshakeFuture().isSuccess()).isTrue();
            var session = accepting.engine().getSession();
            server.admit(session, new InetSocketAddress(InetAddress.getLoopbackAddress(), 1));
            return session;
        } finally {
            for (var channel : List.of(one, other)) {
                var _ = channel.pipeline().close(); // unlike the channel's, it does not rethrow a handshake failure
                channel.runPendingTasks();
                channel.releaseOutbound();
            }
        }
    }

    private static void exchange(EmbeddedChannel one, EmbeddedChannel other) throws IOException {
        try {
            while (pass(one, other) + pass(other, one) > 0) {}
        } catch (RuntimeException failed) {
            throw new IOException(HandshakeErrors.of(failed), failed);
        }
    }

    private static int pass(EmbeddedChannel from, EmbeddedChannel to) {
        from.runPendingTasks();
        from.checkException();
        int passed = 0;
        for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            to.writeInbound(bytes);
            passed++;
        }
        return passed;
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--tls-max-version=TLS1.2 | TLSv1.2 | TLS_ECDHE",
                "--tls-min-version=TLS1.3 | TLSv1.3 | TLS_AES",
                "--cipher-suites=TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256 | TLSv1.2 | CHACHA20",
                "--cipher-suites=TLS_CHACHA20_POLY1305_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 | TLSv1.3 | CHACHA20",
                "--cipher-suites=TLS_AES_256_GCM_SHA384 | TLSv1.3 | AES_256",
                "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 --tls-max-version=TLS1.3 | TLSv1.3 | TLS_AES"
            })
    void versionsAndSuitesApplyToAllPortsAndToDialing(String flags, String protocol, String suite) throws IOException {
        var given = flags.split(" ", -1);
        for (var session : List.of(
                shake(clientPort(given), client("a")),
                shake(peerPort(given), client("a")),
                shake(peerPort(), listeners(given).dialing()))) {
            assertThat(session.getProtocol()).isEqualTo(protocol);
            assertThat(session.getCipherSuite()).contains(suite);
        }
    }

    @Test
    void aVersionBelowTheMinimumIsRefused() throws IOException {
        var old = listeners("--tls-max-version=TLS1.2").dialing();
        assertThatThrownBy(() -> shake(clientPort("--tls-min-version=TLS1.3"), old))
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
    void contradictionsAreRefused(String flags, String message) {
        assertThatThrownBy(() -> listeners(flags.split(" ", -1)).dialing()).hasMessageContaining(message);
    }

    @Test
    void aSecureMetricsUrlWithoutACertificateNamesTheFlags() {
        var config = Config.ofFlags("--listen-metrics-urls=https://127.0.0.1:0");
        var url = config.addresses().listenMetrics().getFirst();
        assertThatThrownBy(() -> new Listeners(config, EVENT_LOOPS, () -> isNewRelease).measuring(url))
                .hasMessageContaining("(--cert-file, --key-file) must be provided for metrics");
    }

    @Test
    void aCertificateMustBeValidForAnAllowedHostname() throws IOException {
        var allowed = "-cert-allowed-hostname=a.depot.test,10.0.0.1";
        for (var port : List.of(clientPort("--client" + allowed), peerPort("--peer" + allowed))) {
            for (var name : List.of("DNS:A.depot.test", "DNS:*.depot.test", "IP:10.0.0.1")) {
                shake(port, client("x", ADDRESS, name));
            }
            for (var name : List.of("DNS:b.depot.test", "DNS:*.test", "DNS:10.0.0.1")) {
                assertThatThrownBy(() -> shake(port, client("a.depot.test", ADDRESS, name)))
                        .hasMessage("client certificate authentication failed");
            }
            var silent = new Config.Tls("", "", "", authority.file().toString(), "", false, false);
            assertThatThrownBy(() -> shake(port, ClientTls.open(silent, TlsPolicy.DEFAULT, AllowedNames.ANY, "")))
                    .hasMessage("tls: client didn't provide a certificate");
        }
        assertThatThrownBy(() -> shake(peerPort(), listeners("--peer" + allowed).dialing()))
                .hasMessage("client certificate authentication failed");
    }

    @Test
    void aTrustedCaAloneRequiresCertificatesFromRelease34On() throws IOException {
        var silent = new Config.Tls("", "", "", authority.file().toString(), "", false, false);
        var anonymous = ClientTls.open(silent, TlsPolicy.DEFAULT, AllowedNames.ANY, "");
        for (var port : List.of(clientPort(), peerPort())) {
            isNewRelease = false;
            shake(port, anonymous);
            isNewRelease = true;
            assertThatThrownBy(() -> shake(port, anonymous)).hasMessage("tls: client didn't provide a certificate");
            shake(port, client("x", ADDRESS));
        }
    }

    @Test
    void anyCommonNameOfAListIsAllowed() throws IOException {
        for (var port : List.of(
                peerPort("--peer-cert-allowed-cn=a,b", "--peer-client-cert-auth"),
                clientPort("--client-cert-allowed-cn=a,b"))) {
            shake(port, client("a"));
            shake(port, client("b"));
            assertThatThrownBy(() -> shake(port, client("c"))).hasMessage("CommonName authentication failed");
        }
        shake(peerPort("--peer-cert-allowed-cn=a,b", "--peer-client-cert-auth"), client("a\\,b"));
    }

    @Test
    void peersAreDialedWithTheSeparateClientCertificate() throws IOException {
        var separate = authority.sign("separate", Wish.of("separate", ADDRESS));
        String[] flags = {
            "--peer-client-cert-auth",
            "--peer-client-cert-file=" + separate.certificate(),
            "--peer-client-key-file=" + separate.key()
        };
        var session = shake(peerPort(flags), listeners(flags).dialing());
        assertThat(session.getPeerCertificates()).containsExactly(separate.x509());
        assertThat(session.getLocalCertificates()).containsExactly(own.x509());
    }

    @Test
    void aSelfSignedCertificateHasTheGivenValidity() throws Exception {
        var data = "--data-dir=" + dir;
        assertThatThrownBy(() -> new Listeners(
                        Config.ofFlags(data, "--auto-tls", "--self-signed-cert-validity=0"), EVENT_LOOPS, () -> false))
                .hasMessageContaining("should be greater than 0");
        var _ = new Listeners(
                Config.ofFlags(data, "--auto-tls", "--self-signed-cert-validity=10"), EVENT_LOOPS, () -> false);
        try (var in = Files.newInputStream(dir.resolve("fixtures/client/cert.pem"))) {
            var made = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
            assertThat(Duration.between(
                            made.getNotBefore().toInstant(), made.getNotAfter().toInstant()))
                    .hasDays(3650);
        }
    }
}
