package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Config;
import dev.cetera.config.Config.PeerAddress;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.golang.GoCaBundles;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs handshakes between a client and a server engine, without a socket.
@WithEachCryptoProvider
class HandshakeTest {
    private static final SocketAddress LOOPBACK = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
    private static final String ADDRESS = "IP:127.0.0.1";

    private static final String UNVERIFIED = "tls: failed to verify certificate: ";
    private static final String EXPIRED = UNVERIFIED + "x509: certificate has expired or is not yet valid";
    private static final Duration YEAR = Duration.ofDays(365);
    private static final Duration EXPIRED_LIFETIME = Duration.ofHours(1);

    @TempDir
    Path directory;

    private TestCa ca;
    private SignedCertificate server;
    private SignedCertificate client;

    @BeforeEach
    void sign() {
        ca = new TestCa(directory, "ca");
        server = ca.sign("server", CertificateSpec.of("server", ADDRESS));
        client = ca.sign("client", CertificateSpec.of("member", ADDRESS));
    }

    private Config.Tls tlsConfig(SignedCertificate identity) {
        return identity.tlsConfig(ca.file());
    }

    private static ServerTls serverTls(Config.Tls config) throws TlsException {
        return ServerTls.open(config, TlsPolicy.DEFAULT, ServerTls.Rules.NONE);
    }

    private ClientTls clientTls(SignedCertificate identity) throws TlsException {
        return ClientTls.open(tlsConfig(identity), TlsPolicy.DEFAULT, AllowedNames.ANY, "");
    }

    /// A handshake with what both sides' files hold now.
    ///
    /// @return the server's session, admitted
    private static SSLSession handshake(ServerTls server, ClientTls client) throws IOException {
        return handshake(server, client, "127.0.0.1");
    }

    private static SSLSession handshake(ServerTls server, ClientTls client, String host) throws IOException {
        var allocator = UnpooledByteBufAllocator.DEFAULT;
        var serverEngine = server.newHandler(allocator, ServerTls.Protocols.HTTP_1_AND_2, Runnable::run, 1000)
                .engine();
        var clientEngine =
                client.newHandler(allocator, Runnable::run, host, 2380, 1000).engine();
        Handshakes.run(clientEngine, serverEngine, ByteBuffer.allocate(1 << 16));
        Handshakes.admit(server, serverEngine.getSession(), LOOPBACK);
        return serverEngine.getSession();
    }

    @Test
    void clientCertificateFromTheTrustedCaIsAccepted() throws IOException {
        var session = handshake(serverTls(tlsConfig(server)), clientTls(client));

        assertThat(CommonName.of(ServerTls.peerCertificates(session).getFirst()))
                .isEqualTo("member");
        assertThat(session.getProtocol()).isEqualTo("TLSv1.3");
    }

    @Test
    void clientWithoutACertificateIsRejectedIfOneIsRequired() throws IOException {
        var withoutCertificate = new Config.Tls("", "", "", ca.file().toString(), "", false, false);

        assertThatThrownBy(() -> handshake(
                        serverTls(tlsConfig(server)),
                        ClientTls.open(withoutCertificate, TlsPolicy.DEFAULT, AllowedNames.ANY, "")))
                .satisfies(error ->
                        assertThat(HandshakeErrors.of(error)).isEqualTo("tls: client didn't provide a certificate"));
        var withoutClientAuth =
                new Config.Tls(server.certificate().toString(), server.key().toString(), "", "", "", false, false);
        assertThat(ServerTls.peerCertificates(handshake(
                        serverTls(withoutClientAuth),
                        ClientTls.open(withoutCertificate, TlsPolicy.DEFAULT, AllowedNames.ANY, ""))))
                .isEmpty();
    }

    @Test
    void certificateFromAnUnknownCaIsRejected() throws IOException {
        var other = new TestCa(directory, "other");
        var untrusted = other.sign("stranger", CertificateSpec.of("member", ADDRESS));

        assertThatThrownBy(() -> handshake(serverTls(tlsConfig(server)), clientTls(untrusted)))
                .satisfies(error -> assertThat(HandshakeErrors.of(error))
                        .isEqualTo("tls: failed to verify certificate: x509: certificate signed by unknown authority"));
    }

    /// Common guides generate such keys, and etcd accepts them.
    @Test
    void enciphermentOnlyKeyUsageIsAcceptedOnBothSides() throws IOException {
        var serverIdentity =
                ca.sign("here", CertificateSpec.of("server", ADDRESS).enciphermentOnly());
        var clientIdentity =
                ca.sign("there", CertificateSpec.of("member", ADDRESS).enciphermentOnly());
        assertThat(ServerTls.peerCertificates(
                        handshake(serverTls(tlsConfig(serverIdentity)), clientTls(clientIdentity))))
                .containsExactly(clientIdentity.x509());

        var untrusted = new TestCa(directory, "other")
                .sign("stranger", CertificateSpec.of("member", ADDRESS).enciphermentOnly());
        assertThatThrownBy(() -> handshake(serverTls(tlsConfig(serverIdentity)), clientTls(untrusted)))
                .isInstanceOf(SSLException.class);
        assertThatThrownBy(() -> handshake(serverTls(tlsConfig(untrusted)), clientTls(clientIdentity)))
                .isInstanceOf(SSLException.class);
    }

    @Test
    void serverAuthOnlyCertificateIsRejectedForAClient() throws IOException {
        for (var spec : List.of(
                CertificateSpec.of("member", ADDRESS).serverAuthOnly(),
                CertificateSpec.of("member", ADDRESS).serverAuthOnly().enciphermentOnly())) {
            var identity = ca.sign("own", spec);
            handshake(serverTls(tlsConfig(identity)), clientTls(client));

            assertThatThrownBy(() -> handshake(serverTls(tlsConfig(server)), clientTls(identity)))
                    .hasStackTraceContaining("x509: certificate specifies an incompatible key usage");
        }
    }

    @Test
    void anExpiredCertificateIsRefused() throws IOException {
        var expired = ca.sign("old", CertificateSpec.of("member", ADDRESS).expired());

        assertThatThrownBy(() -> handshake(serverTls(tlsConfig(server)), clientTls(expired)))
                .satisfies(error -> assertThat(HandshakeErrors.of(error)).startsWith(EXPIRED));
    }

    /// Connects as the Java client, `ceteractl` and the gRPC proxy do.
    private void handshakeAsClientLibrary(ServerTls serverTls, Path trusted) throws IOException {
        var context = TlsContexts.context(trusted, client.certificate(), client.key(), TlsContexts.Checks.ALL);
        var handler = serverTls.newHandler(
                UnpooledByteBufAllocator.DEFAULT, ServerTls.Protocols.HTTP_1_AND_2, Runnable::run, 1000);
        Handshakes.run(context.createSSLEngine("127.0.0.1", 2379), handler.engine(), ByteBuffer.allocate(1 << 16));
    }

    private static void assertRejected(ThrowingCallable handshake, String reason) {
        assertThatThrownBy(handshake)
                .satisfies(error -> assertThat(HandshakeErrors.of(error)).startsWith(reason));
    }

    @Test
    void renewedCaStillVerifiesClientsAndServers() throws IOException {
        var issuer = new GeneralNames(new GeneralName(new X500Name("CN=ca")));
        var oldIdentifiers = Extension.create(
                Extension.authorityKeyIdentifier,
                false,
                new AuthorityKeyIdentifier(
                        new byte[] {1}, issuer, ca.certificate().getSerialNumber()));
        server = ca.sign("server", CertificateSpec.of("server", ADDRESS), oldIdentifiers);
        client = ca.sign("client", CertificateSpec.of("member", ADDRESS), oldIdentifiers);

        ca.renew(YEAR, Extension.create(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(new byte[] {2
        })));

        assertThat(ServerTls.peerCertificates(handshake(serverTls(tlsConfig(server)), clientTls(client))))
                .containsExactly(client.x509());
        handshakeAsClientLibrary(serverTls(tlsConfig(server)), ca.file());
    }

    @Test
    void expiredCaIsRejectedButOthersInItsFileAreTrusted() throws IOException {
        var retired = new TestCa(directory, "retired");
        var orphan = retired.sign("orphan", CertificateSpec.of("member", ADDRESS));
        retired.renew(EXPIRED_LIFETIME);
        TestCa.replace(ca.file(), Files.readString(retired.file()) + Files.readString(ca.file()));

        handshake(serverTls(tlsConfig(server)), clientTls(client));
        assertRejected(() -> handshake(serverTls(tlsConfig(server)), clientTls(orphan)), EXPIRED);
        assertRejected(() -> handshake(serverTls(tlsConfig(orphan)), clientTls(client)), EXPIRED);
        assertRejected(() -> handshakeAsClientLibrary(serverTls(tlsConfig(orphan)), ca.file()), EXPIRED);
    }

    @Test
    void aResumedSessionIsRejectedOnceItsCaHasExpired() throws IOException {
        var session = handshake(serverTls(tlsConfig(server)), clientTls(client));

        ca.renew(EXPIRED_LIFETIME);

        assertRejected(() -> Handshakes.admit(serverTls(tlsConfig(server)), session, LOOPBACK), EXPIRED);
    }

    @Test
    void nameConstraintsAndKeyUsageOfATrustedCaAreEnforced() throws IOException {
        var team = new TestCa(directory, "team");
        var permitted = new GeneralSubtree[] {new GeneralSubtree(new GeneralName(GeneralName.dNSName, ".team.test"))};
        team.renew(YEAR, Extension.create(Extension.nameConstraints, true, new NameConstraints(permitted, null)));
        var web = new TestCa(directory, "web");
        web.renew(
                YEAR,
                Extension.create(
                        Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth)));
        TestCa.replace(
                ca.file(), Files.readString(ca.file()) + Files.readString(team.file()) + Files.readString(web.file()));
        var listenerTls = serverTls(tlsConfig(server));

        handshake(listenerTls, clientTls(team.sign("inside", CertificateSpec.of("inside", "DNS:app.team.test"))));
        assertRejected(
                () -> handshake(
                        listenerTls,
                        clientTls(team.sign("outside", CertificateSpec.of("outside", "DNS:app.other.test")))),
                UNVERIFIED + "x509: a root or intermediate certificate is not authorized to sign for this name:"
                        + " DNS name \"app.other.test\" is not permitted by any constraint");
        var website = web.sign("website", CertificateSpec.of("website", ADDRESS));
        handshake(serverTls(tlsConfig(website)), clientTls(client));
        assertRejected(
                () -> handshake(listenerTls, clientTls(website)),
                UNVERIFIED + "x509: certificate specifies an incompatible key usage");
    }

    @Test
    void everyEllipticCurveKeyExchangeOfTheJdkSucceeds() throws Exception {
        var allocator = UnpooledByteBufAllocator.DEFAULT;
        var groups = Stream.of(SSLContext.getDefault().getDefaultSSLParameters().getNamedGroups())
                .filter(group -> !group.startsWith("ffdhe"))
                .toList();
        assertThat(groups).contains("x25519", "secp256r1", "secp384r1");
        for (var group : groups) {
            for (var protocol : group.contains("MLKEM") ? List.of("TLSv1.3") : List.of("TLSv1.3", "TLSv1.2")) {
                var serverEngine = serverTls(tlsConfig(server))
                        .newHandler(allocator, ServerTls.Protocols.HTTP_1, Runnable::run, 1000)
                        .engine();
                var clientEngine = clientTls(client)
                        .newHandler(allocator, Runnable::run, "127.0.0.1", 2380, 1000)
                        .engine();
                var parameters = clientEngine.getSSLParameters();
                parameters.setProtocols(new String[] {protocol});
                // In TLS 1.2, the list must also have the curve of the certificates.
                parameters.setNamedGroups(
                        Stream.of(group, "secp256r1").distinct().toArray(String[]::new));
                clientEngine.setSSLParameters(parameters);

                Handshakes.run(clientEngine, serverEngine, ByteBuffer.allocate(1 << 16));

                assertThat(serverEngine.getSession().getProtocol()).as(group).isEqualTo(protocol);
            }
        }
    }

    @Test
    void theNetscapeCertificateTypeIsIgnored() throws IOException {
        var type = Extension.create(
                MiscObjectIdentifiers.netscapeCertType, false, new NetscapeCertType(NetscapeCertType.sslServer));
        var identity = ca.sign("own", CertificateSpec.of("member", ADDRESS), type);

        assertThat(ServerTls.peerCertificates(handshake(serverTls(tlsConfig(server)), clientTls(identity))))
                .containsExactly(identity.x509());
    }

    @Test
    void aClientCanChooseItsCertificateByTheCasThatTheServerNames() throws Exception {
        var store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        var foreign = new TestCa(directory, "other").sign("foreign", CertificateSpec.of("foreign"));
        var entries = Map.of("a", foreign, "b", client, "c", foreign);
        for (var entry : entries.entrySet()) {
            var identity = entry.getValue();
            store.setKeyEntry(
                    entry.getKey(), identity.keys().getPrivate(), new char[0], new Certificate[] {identity.x509()});
        }
        var keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(store, new char[0]);
        var context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), new TrustManager[] {CaTrustManager.trustAll()}, null);
        var serverEngine = serverTls(tlsConfig(server))
                .newHandler(UnpooledByteBufAllocator.DEFAULT, ServerTls.Protocols.HTTP_1, Runnable::run, 1000)
                .engine();

        Handshakes.run(context.createSSLEngine(), serverEngine, ByteBuffer.allocate(1 << 16));

        assertThat(ServerTls.peerCertificates(serverEngine.getSession())).containsExactly(client.x509());
    }

    @Test
    void certificateIsRejectedAsSoonAsTheCrlRevokesIt() throws IOException {
        var crlFile = ca.revoke();
        var tls = serverTls(server.tlsConfig(ca.file(), crlFile));
        handshake(tls, clientTls(client));

        ca.revoke(client);

        assertThatThrownBy(() -> handshake(tls, clientTls(client)))
                .isInstanceOf(TlsException.class)
                .hasMessage("transport: certificate serial "
                        + client.x509().getSerialNumber().toString(16) + " revoked");
    }

    @Test
    void onlyClientsWithTheAllowedCommonNameAreAccepted() throws IOException {
        var rules = new ServerTls.Rules(new AllowedNames(List.of("member"), List.of()), PeerAddress.ANY);
        var tls = ServerTls.open(tlsConfig(server), TlsPolicy.DEFAULT, rules);
        var other = ca.sign("other", CertificateSpec.of("somebody", ADDRESS));
        handshake(tls, clientTls(client));

        assertThatThrownBy(() -> handshake(tls, clientTls(other)))
                .satisfies(error -> assertThat(HandshakeErrors.of(error)).isEqualTo(AllowedNames.COMMON_NAME_REFUSED));
    }

    @Test
    void serverMustAlsoHaveTheAllowedCommonName() throws IOException {
        var strict = ClientTls.open(
                tlsConfig(client), TlsPolicy.DEFAULT, new AllowedNames(List.of("member"), List.of()), "");

        assertThatThrownBy(() -> handshake(serverTls(tlsConfig(server)), strict))
                .satisfies(error -> assertThat(HandshakeErrors.of(error)).isEqualTo(AllowedNames.COMMON_NAME_REFUSED));
        handshake(serverTls(tlsConfig(client)), strict);
    }

    /// Returns the error that a server logs when the client rejects its certificate.
    private static String alertSeenByServer(ServerTls server, ClientTls client, String host) throws TlsException {
        var allocator = UnpooledByteBufAllocator.DEFAULT;
        var serverEngine = server.newHandler(allocator, ServerTls.Protocols.HTTP_1_AND_2, Runnable::run, 1000)
                .engine();
        var clientEngine =
                client.newHandler(allocator, Runnable::run, host, 2380, 1000).engine();
        var toServer = ByteBuffer.allocate(1 << 16);
        assertThatThrownBy(() -> Handshakes.run(clientEngine, serverEngine, toServer))
                .isInstanceOf(SSLException.class);
        try {
            while (clientEngine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                clientEngine.wrap(ByteBuffer.allocate(0), toServer);
            }
            Handshakes.step(serverEngine, toServer, ByteBuffer.allocate(1 << 16));
            return "";
        } catch (SSLException e) {
            return HandshakeErrors.of(e);
        }
    }

    @Test
    void rejectedServerReceivesTheBadCertificateAlert() throws IOException {
        var badCertificateAlert = "remote error: tls: bad certificate";
        var strict = ClientTls.open(
                tlsConfig(client), TlsPolicy.DEFAULT, new AllowedNames(List.of("somebody"), List.of()), "");
        assertThat(alertSeenByServer(serverTls(tlsConfig(server)), strict, "127.0.0.1"))
                .isEqualTo(badCertificateAlert);
        assertThat(alertSeenByServer(serverTls(tlsConfig(server)), clientTls(client), "127.0.0.2"))
                .isEqualTo(badCertificateAlert);
        var untrusted = new TestCa(directory, "other").sign("stranger", CertificateSpec.of("server", ADDRESS));
        assertThat(alertSeenByServer(serverTls(tlsConfig(untrusted)), clientTls(client), "127.0.0.1"))
                .isEqualTo(badCertificateAlert);
        var expired = ca.sign("old", CertificateSpec.of("server", ADDRESS).expired());
        assertThat(alertSeenByServer(serverTls(tlsConfig(expired)), clientTls(client), "127.0.0.1"))
                .isEqualTo(badCertificateAlert);
    }

    @Test
    void serverCertificateMustMatchTheDialedHost() throws IOException {
        assertThatThrownBy(() -> handshake(serverTls(tlsConfig(server)), clientTls(client), "127.0.0.2"))
                .isInstanceOf(SSLException.class);
        var withServerName = ClientTls.open(tlsConfig(client), TlsPolicy.DEFAULT, AllowedNames.ANY, "127.0.0.1");
        handshake(serverTls(tlsConfig(server)), withServerName, "127.0.0.2");
    }

    /// Docker Compose gives hosts such names.
    @Test
    void aHostsNameMayHaveAnUnderscore() throws IOException {
        var composeHostTls = serverTls(
                tlsConfig(ca.sign("composed", CertificateSpec.of("etcd_2", "DNS:etcd_1", "DNS:*.etcd_peers"))));
        handshake(composeHostTls, clientTls(client), "etcd_1");
        handshake(composeHostTls, clientTls(client), "a.etcd_peers");
        handshake(serverTls(tlsConfig(ca.sign("old", CertificateSpec.of("etcd_2")))), clientTls(client), "etcd_2");

        for (var other : List.of("etcd_2", "a.b.etcd_peers")) {
            assertThatThrownBy(() -> handshake(composeHostTls, clientTls(client), other))
                    .hasStackTraceContaining("x509: certificate is valid for etcd_1, *.etcd_peers, not " + other);
        }
    }

    @Test
    void aMemberMustConnectFromAnAddressInItsCertificate() throws IOException {
        var rules = new ServerTls.Rules(AllowedNames.ANY, PeerAddress.MUST_BE_NAMED);
        var tls = ServerTls.open(tlsConfig(server), TlsPolicy.DEFAULT, rules);
        var otherIp = ca.sign("elsewhere", CertificateSpec.of("member", "IP:10.0.0.1"));
        var withoutSans = ca.sign("unnamed", CertificateSpec.of("member"));
        var local = ca.sign("local", CertificateSpec.of("member", "DNS:localhost"));
        // Brackets are valid only around an IP address, so the lookup fails without a DNS query.
        var unresolvable = ca.sign("unknown", CertificateSpec.of("member", "DNS:[no-such-host]"));
        handshake(tls, clientTls(client));
        handshake(tls, clientTls(withoutSans));
        handshake(tls, clientTls(local));

        assertThatThrownBy(() -> handshake(tls, clientTls(otherIp)))
                .hasMessage("x509: certificate is valid for 10.0.0.1, not 127.0.0.1");
        assertThatThrownBy(() -> handshake(tls, clientTls(unresolvable)))
                .hasMessageStartingWith("tls: \"127.0.0.1\" does not match any of DNSNames [\"[no-such-host]\"]");
    }

    @Test
    void certificatesAndCasAreReloadedWithoutARestart() throws IOException {
        var tls = serverTls(tlsConfig(server));
        var dialerTls = clientTls(client);
        handshake(tls, dialerTls);

        var nextCa = new TestCa(directory, "next");
        var renewed = nextCa.sign("renewed", CertificateSpec.of("renewed", ADDRESS));
        TestCa.replace(ca.file(), Files.readString(ca.file()) + Files.readString(nextCa.file()));
        TestCa.replace(server.key(), Files.readString(renewed.key()));
        TestCa.replace(server.certificate(), Files.readString(renewed.certificate()));
        handshake(tls, dialerTls);
        assertThat(CommonName.of(ServerTls.peerCertificates(handshake(tls, clientTls(renewed)))
                        .getFirst()))
                .isEqualTo("renewed");

        TestCa.replace(ca.file(), Files.readString(nextCa.file()));
        assertThatThrownBy(() -> handshake(tls, clientTls(client))).isInstanceOf(SSLException.class);
    }

    @Test
    void failedReloadKeepsThePreviousCertificates() throws IOException {
        var tls = serverTls(tlsConfig(server));
        var dialerTls = clientTls(client);

        TestCa.replace(server.key(), "half");
        TestCa.replace(ca.file(), "a file");
        handshake(tls, dialerTls);
        Files.delete(server.key());
        handshake(tls, dialerTls);
    }

    @Test
    void systemRootsComeFromSslCertFileAsInGo() throws IOException {
        var bundle = directory.resolve("bundle.pem");
        var damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
        Files.writeString(bundle, damaged + Files.readString(ca.file()));

        assertThat(GoCaBundles.certificates(Map.of("SSL_CERT_FILE", bundle.toString())))
                .containsExactly(ca.certificate());
    }

    @Test
    void systemRootWithPemHeadersIsSkippedAsInGo() throws IOException {
        var retired = new TestCa(directory, "retired");
        var withHeader = Files.readString(retired.file()).replaceFirst("\n", "\nStatus: retired\n\n");
        var roots = Files.createDirectory(directory.resolve("roots"));
        var bundle = Files.writeString(
                roots.resolve("bundle.pem"),
                withHeader + "Subject: text between blocks\n" + Files.readString(ca.file()));

        assertThat(GoCaBundles.certificates(Map.of("SSL_CERT_FILE", bundle.toString())))
                .containsExactly(ca.certificate());
        assertThat(GoCaBundles.certificates(Map.of("SSL_CERT_FILE", "absent", "SSL_CERT_DIR", roots.toString())))
                .containsExactly(ca.certificate());
        assertThat(CaTrustManager.of(List.of(bundle.toString()), AllowedNames.ANY, true)
                        .roots())
                .as("etcd ignores the headers in the file of a CA flag")
                .containsExactlyInAnyOrder(retired.certificate(), ca.certificate());
    }

    @Test
    void emptyCaFileTrustsNoOneAtTheStartButIsIgnoredLater() throws IOException {
        var file = Files.createFile(directory.resolve("late-ca.pem"));
        var tls = ServerTls.open(server.tlsConfig(file), TlsPolicy.DEFAULT, ServerTls.Rules.NONE);
        var dialerTls = clientTls(client);
        assertThatThrownBy(() -> handshake(tls, dialerTls)).hasStackTraceContaining("unknown authority");

        Files.write(file, Files.readAllBytes(ca.file()));
        handshake(tls, dialerTls);
        Files.writeString(file, "");
        handshake(tls, dialerTls);
    }

    @Test
    void cipherSuitesAreConfiguredByGoNames() throws IOException {
        var suites = List.of("TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305");
        var session = handshake(
                ServerTls.open(tlsConfig(server), TlsPolicy.of(suites, "", "TLS1.2"), ServerTls.Rules.NONE),
                clientTls(client));

        assertThat(session.getProtocol()).isEqualTo("TLSv1.2");
        assertThat(session.getCipherSuite()).isEqualTo("TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");
        assertThatThrownBy(() ->
                        ServerTls.open(tlsConfig(server), TlsPolicy.of(List.of("foo"), "", ""), ServerTls.Rules.NONE))
                .hasMessageStartingWith("unexpected TLS cipher suite \"foo\", expected one of: TLS_");
        assertThatThrownBy(() -> ServerTls.open(
                        tlsConfig(server),
                        TlsPolicy.of(List.of("TLS_RSA_WITH_RC4_128_SHA"), "", "TLS1.2"),
                        ServerTls.Rules.NONE))
                .hasMessageContaining("is offered by this Java runtime");
    }

    @Test
    void autoTlsGeneratesItsCertificateOnceAndTrustsAnyPeer() throws IOException {
        var selfSigned =
                SelfSigned.loadOrGenerate(directory.resolve("fixtures/peer"), List.of("127.0.0.1", "localhost"), 1);
        var tls = serverTls(selfSigned);
        var originalKey = Files.readString(Path.of(selfSigned.key()));

        var session = handshake(tls, ClientTls.open(selfSigned, TlsPolicy.DEFAULT, AllowedNames.ANY, ""), "somewhere");

        assertThat(ServerTls.peerCertificates(session)).isEmpty();
        assertThat(SelfSigned.loadOrGenerate(directory.resolve("fixtures/peer"), List.of("other"), 1))
                .isEqualTo(selfSigned);
        assertThat(Files.readString(Path.of(selfSigned.key())))
                .isEqualTo(originalKey)
                .contains("EC PRIVATE KEY");
        assertThat(Files.getPosixFilePermissions(Path.of(selfSigned.key())))
                .containsExactlyInAnyOrder(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
        var certifiedKey = CertifiedKey.read(selfSigned.certificate(), selfSigned.key());
        assertThat(PeerAddressVerifier.addresses(certifiedKey.chain().getFirst()))
                .containsExactly("127.0.0.1");
        assertThat(PeerAddressVerifier.hosts(certifiedKey.chain().getFirst())).containsExactly("localhost");
    }

    @Test
    void hostsFileLookupReturnsAllAliasesOfAnAddress() throws IOException {
        var hosts = Files.writeString(directory.resolve("hosts"), """
                # 127.0.0.1 commented.test
                127.0.0.1\tlocalhost one.depot.test. # two.depot.test
                127.0.0.2 other.test

                  127.0.0.1 three.depot.test
                """);
        assertThat(HostsFile.names(hosts, InetAddress.ofLiteral("127.0.0.1")))
                .containsExactly("localhost", "one.depot.test", "three.depot.test");
        assertThat(HostsFile.names(directory.resolve("absent"), InetAddress.getLoopbackAddress()))
                .isEmpty();
    }

    @Test
    void emptySubjectWithoutCriticalSanIsRejectedWithHint() throws Exception {
        var file = directory.resolve("nameless.pem");
        var nameless = new JcaX509v3CertificateBuilder(
                        new X500Name("CN=ca"),
                        BigInteger.TEN,
                        server.x509().getNotBefore(),
                        server.x509().getNotAfter(),
                        new X500Name(new RDN[0]),
                        server.keys().getPublic())
                .addExtension(
                        Extension.subjectAlternativeName,
                        false,
                        new GeneralNames(new GeneralName(GeneralName.dNSName, "a")))
                .build(new JcaContentSignerBuilder("SHA256withECDSA")
                        .build(server.keys().getPrivate()));
        TestCa.write(file, "CERTIFICATE", nameless.getEncoded());
        assertThatThrownBy(() -> CertifiedKey.read(file.toString(), server.key().toString()))
                .hasMessageContainingAll(file.toString(), "empty subject", "reissue it");
    }
}
