package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Config;
import dev.cetera.config.Config.PeerAddress;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.tls.TestAuthority.Signed;
import dev.cetera.tls.TestAuthority.Wish;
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
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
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
class HandshakeTest {
    private static final SocketAddress HERE = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
    private static final String ADDRESS = "IP:127.0.0.1";

    private static final String UNVERIFIED = "tls: failed to verify certificate: ";
    private static final String EXPIRED = UNVERIFIED + "x509: certificate has expired or is not yet valid";
    private static final Duration YEAR = Duration.ofDays(365);
    private static final Duration OVER = Duration.ofHours(1);

    @TempDir
    Path directory;

    private TestAuthority authority;
    private Signed server;
    private Signed client;

    @BeforeEach
    void sign() {
        authority = new TestAuthority(directory, "ca");
        server = authority.sign("server", Wish.of("server", ADDRESS));
        client = authority.sign("client", Wish.of("member", ADDRESS));
    }

    private Config.Tls side(Signed own) {
        return own.side(authority.file());
    }

    private static ServerTls open(Config.Tls side) throws TlsException {
        return ServerTls.open(side, TlsPolicy.DEFAULT, ServerTls.Rules.NONE);
    }

    private ClientTls dialing(Signed own) throws TlsException {
        return ClientTls.open(side(own), TlsPolicy.DEFAULT, AllowedNames.ANY, "");
    }

    /// A handshake with what both sides' files hold now.
    ///
    /// @return the server's session, admitted
    private static SSLSession shake(ServerTls server, ClientTls client) throws IOException {
        return shake(server, client, "127.0.0.1");
    }

    private static SSLSession shake(ServerTls server, ClientTls client, String host) throws IOException {
        var allocator = UnpooledByteBufAllocator.DEFAULT;
        var accepting = server.newHandler(allocator, ServerTls.Protocols.HTTP_1_AND_2, Runnable::run, 1000)
                .engine();
        var dialing =
                client.newHandler(allocator, Runnable::run, host, 2380, 1000).engine();
        shake(dialing, accepting, ByteBuffer.allocate(1 << 16));
        server.admit(accepting.getSession(), HERE);
        return accepting.getSession();
    }

    /// @param there the bytes in flight to the server
    private static void shake(SSLEngine dialing, SSLEngine accepting, ByteBuffer there) throws SSLException {
        dialing.setUseClientMode(true);
        accepting.setUseClientMode(false);
        dialing.beginHandshake();
        accepting.beginHandshake();
        var back = ByteBuffer.allocate(1 << 16);
        for (int i = 0; i < 100; i++) {
            step(dialing, back, there);
            step(accepting, there, back);
            if (isOver(dialing) && isOver(accepting) && there.position() == 0 && back.position() == 0) {
                return;
            }
        }
        throw new SSLException("it never ends");
    }

    private static boolean isOver(SSLEngine engine) {
        return engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING
                || engine.getHandshakeStatus() == HandshakeStatus.FINISHED;
    }

    private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        var plain = ByteBuffer.allocate(1 << 16);
        in.flip();
        if (in.hasRemaining()) {
            engine.unwrap(in, plain);
        }
        in.compact();
        for (var task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
        while (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
            engine.wrap(ByteBuffer.allocate(0), out);
        }
    }

    @Test
    void aCertificateOfTheAuthorityIsTaken() throws IOException {
        var session = shake(open(side(server)), dialing(client));

        assertThat(CommonName.of(ServerTls.shown(session).getFirst())).isEqualTo("member");
        assertThat(session.getProtocol()).isEqualTo("TLSv1.3");
    }

    @Test
    void whoShowsNoCertificateIsRefusedWhereOneIsDemanded() throws IOException {
        var silent = new Config.Tls("", "", "", authority.file().toString(), "", false, false);

        assertThatThrownBy(() ->
                        shake(open(side(server)), ClientTls.open(silent, TlsPolicy.DEFAULT, AllowedNames.ANY, "")))
                .satisfies(failed ->
                        assertThat(HandshakeErrors.of(failed)).isEqualTo("tls: client didn't provide a certificate"));
        var undemanding =
                new Config.Tls(server.certificate().toString(), server.key().toString(), "", "", "", false, false);
        assertThat(ServerTls.shown(
                        shake(open(undemanding), ClientTls.open(silent, TlsPolicy.DEFAULT, AllowedNames.ANY, ""))))
                .isEmpty();
    }

    @Test
    void theOldFlagForAuthoritiesDemandsCertificatesToo() throws IOException {
        var old = new Config.Tls(
                server.certificate().toString(),
                server.key().toString(),
                authority.file().toString(),
                "",
                "",
                false,
                false);
        var silent = new Config.Tls("", "", "", authority.file().toString(), "", false, false);

        assertThatThrownBy(() -> shake(open(old), ClientTls.open(silent, TlsPolicy.DEFAULT, AllowedNames.ANY, "")))
                .isInstanceOf(SSLException.class);
        assertThat(ServerTls.shown(shake(open(old), dialing(client)))).hasSize(1);
    }

    @Test
    void aCertificateOfAnotherAuthorityIsRefused() throws IOException {
        var other = new TestAuthority(directory, "other");
        var stranger = other.sign("stranger", Wish.of("member", ADDRESS));

        assertThatThrownBy(() -> shake(open(side(server)), dialing(stranger)))
                .satisfies(failed -> assertThat(HandshakeErrors.of(failed))
                        .isEqualTo("tls: failed to verify certificate: x509: certificate signed by unknown authority"));
    }

    /// Common guides generate such keys, and etcd accepts them.
    @Test
    void aKeyMayBeForEnciphermentAloneOnBothSides() throws IOException {
        var here = authority.sign("here", Wish.of("server", ADDRESS).forEncipherment());
        var there = authority.sign("there", Wish.of("member", ADDRESS).forEncipherment());
        assertThat(ServerTls.shown(shake(open(side(here)), dialing(there)))).containsExactly(there.x509());

        var stranger = new TestAuthority(directory, "other")
                .sign("stranger", Wish.of("member", ADDRESS).forEncipherment());
        assertThatThrownBy(() -> shake(open(side(here)), dialing(stranger))).isInstanceOf(SSLException.class);
        assertThatThrownBy(() -> shake(open(side(stranger)), dialing(there))).isInstanceOf(SSLException.class);
    }

    @Test
    void aCertificateForServersAloneIsNoClients() throws IOException {
        for (var wish : List.of(
                Wish.of("member", ADDRESS).forServersAlone(),
                Wish.of("member", ADDRESS).forServersAlone().forEncipherment())) {
            var own = authority.sign("own", wish);
            shake(open(side(own)), dialing(client));

            assertThatThrownBy(() -> shake(open(side(server)), dialing(own)))
                    .hasStackTraceContaining("x509: certificate specifies an incompatible key usage");
        }
    }

    @Test
    void anExpiredCertificateIsRefused() throws IOException {
        var old = authority.sign("old", Wish.of("member", ADDRESS).expired());

        assertThatThrownBy(() -> shake(open(side(server)), dialing(old)))
                .satisfies(failed -> assertThat(HandshakeErrors.of(failed)).startsWith(EXPIRED));
    }

    /// Connects as the Java client, `ceteractl` and the gRPC proxy do.
    private void shakeAsClientLibrary(ServerTls accepting, Path trusted) throws IOException {
        var context = TlsContexts.context(trusted, client.certificate(), client.key(), TlsContexts.Checks.ALL);
        var handler = accepting.newHandler(
                UnpooledByteBufAllocator.DEFAULT, ServerTls.Protocols.HTTP_1_AND_2, Runnable::run, 1000);
        shake(context.createSSLEngine("127.0.0.1", 2379), handler.engine(), ByteBuffer.allocate(1 << 16));
    }

    private static void assertRejected(ThrowingCallable handshake, String reason) {
        assertThatThrownBy(handshake)
                .satisfies(failed -> assertThat(HandshakeErrors.of(failed)).startsWith(reason));
    }

    @Test
    void aRenewedCaStillCountsInBothDirections() throws IOException {
        var issuer = new GeneralNames(new GeneralName(new X500Name("CN=ca")));
        var oldIdentifiers = Extension.create(
                Extension.authorityKeyIdentifier,
                false,
                new AuthorityKeyIdentifier(
                        new byte[] {1}, issuer, authority.certificate().getSerialNumber()));
        server = authority.sign("server", Wish.of("server", ADDRESS), oldIdentifiers);
        client = authority.sign("client", Wish.of("member", ADDRESS), oldIdentifiers);

        authority.renew(
                YEAR,
                Extension.create(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(new byte[] {2})));

        assertThat(ServerTls.shown(shake(open(side(server)), dialing(client)))).containsExactly(client.x509());
        shakeAsClientLibrary(open(side(server)), authority.file());
    }

    @Test
    void anExpiredCaDoesNotCountButTheOthersInItsFileDo() throws IOException {
        var retired = new TestAuthority(directory, "retired");
        var orphan = retired.sign("orphan", Wish.of("member", ADDRESS));
        retired.renew(OVER);
        TestAuthority.replace(authority.file(), Files.readString(retired.file()) + Files.readString(authority.file()));

        shake(open(side(server)), dialing(client));
        assertRejected(() -> shake(open(side(server)), dialing(orphan)), EXPIRED);
        assertRejected(() -> shake(open(side(orphan)), dialing(client)), EXPIRED);
        assertRejected(() -> shakeAsClientLibrary(open(side(orphan)), authority.file()), EXPIRED);
    }

    @Test
    void aResumedSessionIsRejectedOnceItsCaHasExpired() throws IOException {
        var session = shake(open(side(server)), dialing(client));

        authority.renew(OVER);

        assertRejected(() -> open(side(server)).admit(session, HERE), EXPIRED);
    }

    @Test
    void theLimitsOfATrustedCaHold() throws IOException {
        var team = new TestAuthority(directory, "team");
        var permitted = new GeneralSubtree[] {new GeneralSubtree(new GeneralName(GeneralName.dNSName, ".team.test"))};
        team.renew(YEAR, Extension.create(Extension.nameConstraints, true, new NameConstraints(permitted, null)));
        var web = new TestAuthority(directory, "web");
        web.renew(
                YEAR,
                Extension.create(
                        Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth)));
        TestAuthority.replace(
                authority.file(),
                Files.readString(authority.file()) + Files.readString(team.file()) + Files.readString(web.file()));
        var port = open(side(server));

        shake(port, dialing(team.sign("inside", Wish.of("inside", "DNS:app.team.test"))));
        assertRejected(
                () -> shake(port, dialing(team.sign("outside", Wish.of("outside", "DNS:app.other.test")))),
                UNVERIFIED + "x509: a root or intermediate certificate is not authorized to sign for this name:"
                        + " DNS name \"app.other.test\" is not permitted by any constraint");
        var website = web.sign("website", Wish.of("website", ADDRESS));
        shake(open(side(website)), dialing(client));
        assertRejected(
                () -> shake(port, dialing(website)),
                UNVERIFIED + "x509: certificate specifies an incompatible key usage");
    }

    @Test
    void theNetscapeCertificateTypeIsIgnored() throws IOException {
        var type = Extension.create(
                MiscObjectIdentifiers.netscapeCertType, false, new NetscapeCertType(NetscapeCertType.sslServer));
        var own = authority.sign("own", Wish.of("member", ADDRESS), type);

        assertThat(ServerTls.shown(shake(open(side(server)), dialing(own)))).containsExactly(own.x509());
    }

    @Test
    void aClientCanChooseItsCertificateByTheCasThatTheServerNames() throws Exception {
        var store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        var foreign = new TestAuthority(directory, "other").sign("foreign", Wish.of("foreign"));
        var entries = Map.of("a", foreign, "b", client, "c", foreign);
        for (var entry : entries.entrySet()) {
            var own = entry.getValue();
            store.setKeyEntry(entry.getKey(), own.keys().getPrivate(), new char[0], new Certificate[] {own.x509()});
        }
        var keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(store, new char[0]);
        var context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), new TrustManager[] {CaTrustManager.anybody()}, null);
        var accepting = open(side(server))
                .newHandler(UnpooledByteBufAllocator.DEFAULT, ServerTls.Protocols.HTTP_1, Runnable::run, 1000)
                .engine();

        shake(context.createSSLEngine(), accepting, ByteBuffer.allocate(1 << 16));

        assertThat(ServerTls.shown(accepting.getSession())).containsExactly(client.x509());
    }

    @Test
    void aRevokedCertificateIsRefusedAsSoonAsTheListSaysSo() throws IOException {
        var list = authority.revoke();
        var tls = open(server.side(authority.file(), list));
        shake(tls, dialing(client));

        authority.revoke(client);

        assertThatThrownBy(() -> shake(tls, dialing(client)))
                .isInstanceOf(TlsException.class)
                .hasMessage("transport: certificate serial "
                        + client.x509().getSerialNumber().toString(16) + " revoked");
    }

    @Test
    void onlyTheAllowedNameComesIn() throws IOException {
        var rules = new ServerTls.Rules(new AllowedNames(List.of("member"), List.of()), PeerAddress.ANY);
        var tls = ServerTls.open(side(server), TlsPolicy.DEFAULT, rules);
        var other = authority.sign("other", Wish.of("somebody", ADDRESS));
        shake(tls, dialing(client));

        assertThatThrownBy(() -> shake(tls, dialing(other)))
                .satisfies(
                        failed -> assertThat(HandshakeErrors.of(failed)).isEqualTo(AllowedNames.COMMON_NAME_REFUSED));
    }

    @Test
    void aServerMustBearTheAllowedNameToo() throws IOException {
        var strict =
                ClientTls.open(side(client), TlsPolicy.DEFAULT, new AllowedNames(List.of("member"), List.of()), "");

        assertThatThrownBy(() -> shake(open(side(server)), strict))
                .satisfies(
                        failed -> assertThat(HandshakeErrors.of(failed)).isEqualTo(AllowedNames.COMMON_NAME_REFUSED));
        shake(open(side(client)), strict);
    }

    /// Returns the error that a server logs when the client rejects its certificate.
    private static String told(ServerTls server, ClientTls client, String host) throws TlsException {
        var allocator = UnpooledByteBufAllocator.DEFAULT;
        var accepting = server.newHandler(allocator, ServerTls.Protocols.HTTP_1_AND_2, Runnable::run, 1000)
                .engine();
        var dialing =
                client.newHandler(allocator, Runnable::run, host, 2380, 1000).engine();
        var there = ByteBuffer.allocate(1 << 16);
        assertThatThrownBy(() -> shake(dialing, accepting, there)).isInstanceOf(SSLException.class);
        try {
            while (dialing.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                dialing.wrap(ByteBuffer.allocate(0), there);
            }
            step(accepting, there, ByteBuffer.allocate(1 << 16));
            return "";
        } catch (SSLException heard) {
            return HandshakeErrors.of(heard);
        }
    }

    @Test
    void aServerIsToldThatItsCertificateIsBad() throws IOException {
        var bad = "remote error: tls: bad certificate";
        var strict =
                ClientTls.open(side(client), TlsPolicy.DEFAULT, new AllowedNames(List.of("somebody"), List.of()), "");
        assertThat(told(open(side(server)), strict, "127.0.0.1")).isEqualTo(bad);
        assertThat(told(open(side(server)), dialing(client), "127.0.0.2")).isEqualTo(bad);
        var stranger = new TestAuthority(directory, "other").sign("stranger", Wish.of("server", ADDRESS));
        assertThat(told(open(side(stranger)), dialing(client), "127.0.0.1")).isEqualTo(bad);
        var old = authority.sign("old", Wish.of("server", ADDRESS).expired());
        assertThat(told(open(side(old)), dialing(client), "127.0.0.1")).isEqualTo(bad);
    }

    @Test
    void aServerMustBeTheHostThatWasCalled() throws IOException {
        assertThatThrownBy(() -> shake(open(side(server)), dialing(client), "127.0.0.2"))
                .isInstanceOf(SSLException.class);
        var expecting = ClientTls.open(side(client), TlsPolicy.DEFAULT, AllowedNames.ANY, "127.0.0.1");
        shake(open(side(server)), expecting, "127.0.0.2");
    }

    /// Docker Compose gives hosts such names.
    @Test
    void aHostsNameMayHaveAnUnderscore() throws IOException {
        var composed = open(side(authority.sign("composed", Wish.of("etcd_2", "DNS:etcd_1", "DNS:*.etcd_peers"))));
        shake(composed, dialing(client), "etcd_1");
        shake(composed, dialing(client), "a.etcd_peers");
        shake(open(side(authority.sign("old", Wish.of("etcd_2")))), dialing(client), "etcd_2");

        for (var other : List.of("etcd_2", "a.b.etcd_peers")) {
            assertThatThrownBy(() -> shake(composed, dialing(client), other))
                    .hasStackTraceContaining("x509: certificate is valid for etcd_1, *.etcd_peers, not " + other);
        }
    }

    @Test
    void aMemberMustConnectFromAnAddressInItsCertificate() throws IOException {
        var rules = new ServerTls.Rules(AllowedNames.ANY, PeerAddress.MUST_BE_NAMED);
        var tls = ServerTls.open(side(server), TlsPolicy.DEFAULT, rules);
        var elsewhere = authority.sign("elsewhere", Wish.of("member", "IP:10.0.0.1"));
        var unnamed = authority.sign("unnamed", Wish.of("member"));
        var local = authority.sign("local", Wish.of("member", "DNS:localhost"));
        // Brackets are valid only around an IP address, so the lookup fails without a DNS query.
        var unknown = authority.sign("unknown", Wish.of("member", "DNS:[no-such-host]"));
        shake(tls, dialing(client));
        shake(tls, dialing(unnamed));
        shake(tls, dialing(local));

        assertThatThrownBy(() -> shake(tls, dialing(elsewhere)))
                .hasMessage("x509: certificate is valid for 10.0.0.1, not 127.0.0.1");
        assertThatThrownBy(() -> shake(tls, dialing(unknown)))
                .hasMessageStartingWith("tls: \"127.0.0.1\" does not match any of DNSNames [\"[no-such-host]\"]");
    }

    /// The order of PTR records is arbitrary.
    @Test
    void anyNameOfAMembersAddressMayBeTheOneInItsCertificate() throws IOException {
        var pod =
                authority.sign("pod", Wish.of("member", "DNS:*.peers.invalid")).x509();
        var here = InetAddress.getLoopbackAddress();
        PeerAddressVerifier.check(pod, here, _ -> List.of("a.clients.invalid", "a.peers.invalid"));

        assertThatThrownBy(() -> PeerAddressVerifier.check(pod, here, _ -> List.of("a.clients.invalid")))
                .hasMessage("tls: \"127.0.0.1\" does not match any of DNSNames [\"*.peers.invalid\"]");
        assertThat(ReverseDns.question(new byte[] {10, 0, 0, -1})).isEqualTo("255.0.0.10.in-addr.arpa");
        assertThat(ReverseDns.question(InetAddress.ofLiteral("2001:db8::1").getAddress()))
                .startsWith("1.0.0.0.")
                .endsWith(".0.0.0.8.b.d.0.1.0.0.2.ip6.arpa");
    }

    @Test
    void newCertificatesAndAuthoritiesCountWithoutARestart() throws IOException {
        var tls = open(side(server));
        var calling = dialing(client);
        shake(tls, calling);

        var next = new TestAuthority(directory, "next");
        var renewed = next.sign("renewed", Wish.of("renewed", ADDRESS));
        TestAuthority.replace(authority.file(), Files.readString(authority.file()) + Files.readString(next.file()));
        TestAuthority.replace(server.key(), Files.readString(renewed.key()));
        TestAuthority.replace(server.certificate(), Files.readString(renewed.certificate()));
        shake(tls, calling);
        assertThat(CommonName.of(ServerTls.shown(shake(tls, dialing(renewed))).getFirst()))
                .isEqualTo("renewed");

        TestAuthority.replace(authority.file(), Files.readString(next.file()));
        assertThatThrownBy(() -> shake(tls, dialing(client))).isInstanceOf(SSLException.class);
    }

    @Test
    void aBrokenFileLeavesTheOldOneInUse() throws IOException {
        var tls = open(side(server));
        var calling = dialing(client);

        TestAuthority.replace(server.key(), "half");
        TestAuthority.replace(authority.file(), "a file");
        shake(tls, calling);
        Files.delete(server.key());
        shake(tls, calling);
    }

    @Test
    void theMachinesAuthoritiesAreThoseThatGoFinds() throws IOException {
        var bundle = directory.resolve("bundle.pem");
        var damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
        Files.writeString(bundle, damaged + Files.readString(authority.file()));

        assertThat(SystemRoots.of(Map.of("SSL_CERT_FILE", bundle.toString()))).containsExactly(authority.certificate());
    }

    @Test
    void cipherSuitesGoByGosNames() throws IOException {
        var one = List.of("TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305");
        var session =
                shake(ServerTls.open(side(server), TlsPolicy.of(one, "", ""), ServerTls.Rules.NONE), dialing(client));

        assertThat(session.getProtocol()).isEqualTo("TLSv1.2");
        assertThat(session.getCipherSuite()).isEqualTo("TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");
        assertThatThrownBy(
                        () -> ServerTls.open(side(server), TlsPolicy.of(List.of("foo"), "", ""), ServerTls.Rules.NONE))
                .hasMessage("unexpected TLS cipher suite \"foo\"");
        assertThatThrownBy(() -> ServerTls.open(
                        side(server), TlsPolicy.of(List.of("TLS_RSA_WITH_RC4_128_SHA"), "", ""), ServerTls.Rules.NONE))
                .hasMessageContaining("is offered by this Java runtime");
    }

    @Test
    void aCertificateThatAMemberMadeItselfIsMadeOnceAndTrustsAnybody() throws IOException {
        var made = SelfSigned.in(directory.resolve("fixtures/peer"), List.of("127.0.0.1", "localhost"), 1);
        var tls = open(made);
        var before = Files.readString(Path.of(made.key()));

        var session = shake(tls, ClientTls.open(made, TlsPolicy.DEFAULT, AllowedNames.ANY, ""), "somewhere");

        assertThat(ServerTls.shown(session)).isEmpty();
        assertThat(SelfSigned.in(directory.resolve("fixtures/peer"), List.of("other"), 1))
                .isEqualTo(made);
        assertThat(Files.readString(Path.of(made.key()))).isEqualTo(before).contains("EC PRIVATE KEY");
        assertThat(Files.getPosixFilePermissions(Path.of(made.key())))
                .containsExactlyInAnyOrder(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
        var read = CertifiedKey.read(made.certificate(), made.key());
        assertThat(PeerAddressVerifier.addresses(read.chain().getFirst())).containsExactly("127.0.0.1");
        assertThat(PeerAddressVerifier.hosts(read.chain().getFirst())).containsExactly("localhost");
    }

    @Test
    void everyNameOfAnAddressInTheHostsFileCounts() throws IOException {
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
    void anEmptySubjectWithoutACriticalSanIsRefusedWithTheRemedy() throws Exception {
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
        TestAuthority.write(file, "CERTIFICATE", nameless.getEncoded());
        assertThatThrownBy(() -> CertifiedKey.read(file.toString(), server.key().toString()))
                .hasMessageContainingAll(file.toString(), "empty subject", "reissue it");
    }
}
