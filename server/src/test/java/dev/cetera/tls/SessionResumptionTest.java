package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Config;
import dev.cetera.config.Config.PeerAddress;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.tls.ServerTls.Protocols;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/// No session outlives the certificates that it was made with, at a server or in our clients.
@ParameterizedClass
@CsvSource({"TLSv1.2, HTTP_1", "TLSv1.2, HTTP_1_AND_2", "TLSv1.3, HTTP_1", "TLSv1.3, HTTP_1_AND_2"})
class SessionResumptionTest {
    private static final CertificateSpec LOCAL = CertificateSpec.of("name", "IP:127.0.0.1");
    private static final Duration TWO_DAYS = Duration.ofDays(2);
    private static final long HANDSHAKE_MILLIS = 10_000;

    private final String version;
    private final Protocols protocols;

    @TempDir
    Path directory;

    private TestCa ca;
    private SignedCertificate server;
    private Instant now = Instant.now();

    // The state of a client that keeps its sessions when its certificate changes.
    private SSLContext resumingClient;
    private SignedCertificate identity;
    private int fullHandshakes;

    SessionResumptionTest(String version, Protocols protocols) {
        this.version = version;
        this.protocols = protocols;
    }

    @BeforeEach
    void createClient() throws GeneralSecurityException {
        ca = new TestCa(directory, "ca");
        server = ca.sign("server", LOCAL);
        identity = ca.sign("client", LOCAL);
        resumingClient = SSLContext.getInstance("TLS");
        resumingClient.init(
                new KeyManager[] {new ChangingKeyManager(() -> identity)},
                new TrustManager[] {new HandshakeCounter()},
                null);
    }

    private ServerTls listener(Config.Tls files) throws TlsException {
        var rules = new ServerTls.Rules(AllowedNames.ANY, PeerAddress.MUST_BE_NAMED);
        return ServerTls.open(files, TlsPolicy.DEFAULT, rules, () -> now);
    }

    private ServerTls mutualListener() throws TlsException {
        return listener(server.tlsConfig(ca.file(), ca.revoke()));
    }

    /// Returns the certificates with which the client was admitted.
    private List<X509Certificate> connect(SSLContext client, ServerTls listener) throws IOException {
        var clientEngine = client.createSSLEngine("127.0.0.1", 2379);
        clientEngine.setEnabledProtocols(new String[] {version});
        var serverEngine = listener.newHandler(
                        UnpooledByteBufAllocator.DEFAULT, protocols, Runnable::run, HANDSHAKE_MILLIS)
                .engine();
        Handshakes.run(clientEngine, serverEngine, ByteBuffer.allocate(1 << 16));
        Handshakes.admit(
                listener, serverEngine.getSession(), new InetSocketAddress(InetAddress.getLoopbackAddress(), 1));
        return ServerTls.peerCertificates(serverEngine.getSession());
    }

    private void assertResumes(ServerTls listener) throws IOException {
        int before = fullHandshakes;
        connect(resumingClient, listener);
        connect(resumingClient, listener);
        assertThat(fullHandshakes).as("full handshakes").isEqualTo(before);
    }

    private void assertAdmitsNewCertificate(ServerTls listener, TestCa issuer) throws IOException {
        identity = issuer.sign("renewed", LOCAL);
        assertThat(connect(resumingClient, listener)).containsExactly(identity.x509());
    }

    @Test
    void renewedCertificateIsAdmittedOnceTheOldOneIsAboutToExpire() throws IOException {
        var listener = mutualListener();
        identity = ca.sign("short", LOCAL.lasting(TWO_DAYS));
        connect(resumingClient, listener);
        var lastHandshake = identity.x509().getNotAfter().toInstant().minusMillis(HANDSHAKE_MILLIS);
        now = lastHandshake;
        assertResumes(listener);

        now = lastHandshake.plusMillis(1);

        assertAdmitsNewCertificate(listener, ca);
        assertResumes(listener);
    }

    @Test
    void certificateOfAnotherCaIsAdmittedOnceTheOldCaHasExpired() throws IOException {
        ca.renew(TWO_DAYS);
        var next = new TestCa(directory, "next");
        TestCa.replace(ca.file(), Files.readString(ca.file()) + Files.readString(next.file()));
        var listener = mutualListener();
        connect(resumingClient, listener);
        assertResumes(listener);

        now = ca.certificate().getNotAfter().toInstant().plusSeconds(1);

        assertAdmitsNewCertificate(listener, next);
    }

    @Test
    void replacementOfARevokedCertificateIsAdmittedAtItsFirstAttempt() throws IOException {
        var listener = mutualListener();
        connect(resumingClient, listener);

        ca.revoke(identity);

        assertAdmitsNewCertificate(listener, ca);
        assertResumes(listener);
    }

    @Test
    void rejectedConnectionLeavesNoSessionThatHidesACorrectedCertificate() throws IOException {
        var listener = mutualListener();
        connect(resumingClient, listener);
        ca.revoke(identity);
        assertThatThrownBy(() -> connect(resumingClient, listener)).hasMessageEndingWith("revoked");
        identity = ca.sign("elsewhere", CertificateSpec.of("name", "IP:192.0.2.1"));
        assertThatThrownBy(() -> connect(resumingClient, listener)).hasMessageEndingWith("not 127.0.0.1");

        assertAdmitsNewCertificate(listener, ca);
    }

    @Test
    void onlyACertificateOfTheNewCaIsAdmittedAfterTheCaFileIsReplaced() throws IOException {
        var listener = mutualListener();
        connect(resumingClient, listener);
        var next = new TestCa(directory, "next");

        TestCa.replace(ca.file(), Files.readString(next.file()));

        assertThatThrownBy(() -> connect(resumingClient, listener)).isInstanceOf(SSLException.class);
        assertAdmitsNewCertificate(listener, next);
    }

    @Test
    void portWithoutClientCertificatesKeepsResuming() throws IOException {
        var listener = listener(new Config.Tls(
                server.certificate().toString(),
                server.key().toString(),
                "",
                ca.file().toString(),
                ca.revoke().toString(),
                false,
                false));
        connect(resumingClient, listener);

        ca.revoke(identity);
        now = ca.certificate().getNotAfter().toInstant().plusSeconds(1);

        assertResumes(listener);
    }

    /// The listener would resume the old session, as a member of any release does while its certificate is valid.
    @Test
    void ourClientsPresentAChangedCertificateAtTheirNextConnection() throws IOException {
        var listener = mutualListener();
        var client = TlsContexts.context(ca.file(), identity.certificate(), identity.key(), TlsContexts.Checks.ALL);
        connect(client, listener);
        var sessions = client.getClientSessionContext();
        connect(client, listener);
        assertThat(client.getClientSessionContext()).isSameAs(sessions);

        var renewed = ca.sign("client", LOCAL);

        assertThat(connect(client, listener)).containsExactly(renewed.x509());
    }

    @Test
    void ourClientsVerifyTheServerAgainAfterTheirCaFileChanges() throws IOException {
        var listener = mutualListener();
        var trusted = Files.copy(ca.file(), directory.resolve("trusted.pem"));
        var client = TlsContexts.context(trusted, identity.certificate(), identity.key(), TlsContexts.Checks.ALL);
        connect(client, listener);

        TestCa.replace(trusted, Files.readString(new TestCa(directory, "next").file()));

        assertThatThrownBy(() -> connect(client, listener)).hasMessageContaining("unknown authority");
    }

    /// A resumed handshake has no server certificate.
    private final class HandshakeCounter implements X509TrustManager {
        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {
            fullHandshakes++;
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {
            throw new UnsupportedOperationException();
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
