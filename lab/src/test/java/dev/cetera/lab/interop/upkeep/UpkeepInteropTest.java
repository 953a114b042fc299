package dev.cetera.lab.interop.upkeep;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.lab.interop.upkeep.UpkeepCluster.NAMES;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.endpoint.TlsContexts;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.ChangingKeyManager;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Long-lived clients write, watch and hold locks through the maintenance of a cluster, with lifetimes of seconds.
/// After each task the old credential expires and every connection breaks. Clients with current credentials must go on,
/// and the old credential must open no connection.
@Tag("interop")
@Tag("release")
@SuppressWarnings("NullAway.Init") // the first steps of the test set the fields
class UpkeepInteropTest {
    /// Without a common name, as the gRPC proxy and the gateway need it.
    private static final CertificateSpec LOCAL = CertificateSpec.of("", "IP:127.0.0.1");

    /// Long enough for all clients to start on a busy machine.
    private static final Duration FIRST_LIFETIME = Duration.ofSeconds(75);

    private static final Duration MEMBER_LIFETIME = Duration.ofSeconds(20);
    private static final Duration TOKEN_TTL = Duration.ofSeconds(5);
    private static final List<String> OTHER_IDENTITIES = List.of("m1", "m2", "m3", "admin", "proxy-server");

    @RegisterExtension
    final TestScope scope = new TestScope();

    private TestCa ca;
    private TestCa nextCa;
    private UpkeepCluster cluster;
    private UpkeepClients clients;

    /// A foreign client that keeps its TLS sessions, and has the Java client's current certificate.
    private SSLContext resumingClient;

    private SignedCertificate javaCertificate;

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    void clientsGoOnThroughMaintenance(String tokenType) throws Exception {
        ca = new TestCa(scope.directory(), "ca");
        nextCa = new TestCa(scope.directory(), "next");
        var jwtOptions = ",sign-method=ES256,ttl=" + TOKEN_TTL.toSeconds() + "s,priv-key="
                + ca.sign("jwt", LOCAL).key();
        cluster = scope.closing(new UpkeepCluster(
                scope.directory(), tokenType + (tokenType.equals("jwt") ? jwtOptions : ""), TOKEN_TTL));
        ca.revoke();
        trust(cluster.caFile(), ca);
        issue(ca, OTHER_IDENTITIES, LOCAL);
        cluster.start();

        startClientsAndRenewTheirCertificates();
        renewOneMembersCertificate();
        revokeAndReplaceCertificates();
        rotateTheCa();
        letTokensExpire();
        compactDefragmentAndRotateLogs();
    }

    private void startClientsAndRenewTheirCertificates() throws Exception {
        var goCaFile = scope.directory().resolve("go-ca.pem");
        trust(goCaFile, ca, nextCa);
        var expiring = issue(ca, UpkeepClients.IDENTITIES, lasting(FIRST_LIFETIME));
        clients = new UpkeepClients(scope, cluster, goCaFile);
        var oldClient = clientWithSessions("java");
        resumingClient = newResumingClient();
        breakConnectionsAndGoOn("start");

        issue(ca, UpkeepClients.IDENTITIES, LOCAL);
        awaitExpiry(expiring.getLast());

        breakConnectionsAndGoOn("clients renewed");
        assertRefused(oldClient);
    }

    private void renewOneMembersCertificate() throws Exception {
        var expiring = ca.sign("m1", lasting(MEMBER_LIFETIME));
        cluster.breakConnections();
        cluster.awaitServing("m1");
        var oldClient = clientWithSessions("m1");

        ca.sign("m1", LOCAL);
        awaitExpiry(expiring);

        breakConnectionsAndGoOn("member renewed");
        assertRefused(oldClient);
    }

    private void revokeAndReplaceCertificates() throws Exception {
        var revoked = issue(ca, UpkeepClients.IDENTITIES, LOCAL);
        breakConnectionsAndGoOn("before the revocation");
        var oldClient = clientWithSessions("java");

        ca.revoke(revoked.toArray(SignedCertificate[]::new));
        // The clients first meet the revocation with their old certificates.
        cluster.breakConnections();
        assertRefused(oldClient);
        issue(ca, UpkeepClients.IDENTITIES, LOCAL);

        breakConnectionsAndGoOn("revoked and replaced");
        assertRefused(oldClient);
    }

    /// Follows etcd's procedure, whose members read the CA file only at their start.
    private void rotateTheCa() throws Exception {
        // A CRL matches serial numbers of any issuer, and both test CAs count from the same one.
        nextCa.revoke();
        trust(cluster.caFile(), ca, nextCa);
        cluster.restartOneAtATime();
        clients.assertAllGoOn("busy/", "both CAs");
        var oldClient = clientWithSessions("java");

        issue(nextCa, OTHER_IDENTITIES, LOCAL);
        issue(nextCa, UpkeepClients.IDENTITIES, LOCAL);
        breakConnectionsAndGoOn("new certificates");
        trust(cluster.caFile(), nextCa);
        cluster.restartOneAtATime();

        breakConnectionsAndGoOn("old CA removed");
        assertRefused(oldClient);
    }

    private void letTokensExpire() throws Exception {
        var context = contextOfCopies("admin");
        var endpoint = cluster.endpoint("m1");
        var login = "{\"name\":\"%s\",\"password\":\"%s\"}".formatted(UpkeepCluster.USER, UpkeepCluster.PASSWORD);
        var token = request(context, endpoint, "POST /v3/auth/authenticate", "", login)
                .replaceAll("(?s).*\"token\":\"([^\"]+)\".*", "$1");
        var header = "Authorization: " + token + "\r\n";
        assertThat(request(context, endpoint, "POST /v3/kv/range", header, "{\"key\":\"aw==\"}"))
                .contains(" 200 OK");

        // Each use of a simple token extends it, so its expiry cannot be polled.
        awaitTime(Instant.now().plus(TOKEN_TTL.multipliedBy(2)));

        assertThat(request(context, endpoint, "POST /v3/kv/range", header, "{\"key\":\"aw==\"}"))
                .contains("invalid auth token");
        breakConnectionsAndGoOn("tokens expired");
    }

    private void compactDefragmentAndRotateLogs() throws Exception {
        try (var admin = cluster.connect("admin", cluster.endpoints())) {
            for (int i = 0; i < 2; i++) {
                clients.assertAllGoOn("busy/", "before a compaction");
                admin.kv().compact(admin.kv().get("any").header().revision());
            }
            for (var name : NAMES) {
                var log = cluster.rotatedLog(name);
                Files.write(log, new byte[1 << 20], StandardOpenOption.APPEND);
                admin.maintenance().within(WAIT_TIMEOUT).defragment(cluster.endpoint(name));
                Await.await(name + " rotates its log", WAIT_TIMEOUT, () -> {
                    try (var files = Files.list(log.getParent())) {
                        return files.anyMatch(file -> file.toString().endsWith(".log.gz"));
                    }
                });
            }
        }
        // With etcd too, a watch that reconnects behind a compaction ends. So the quiet ones first get an event.
        clients.assertAllGoOn("quiet/", "compacted");
        breakConnectionsAndGoOn("compacted");
        clients.assertAllGoOn("quiet/", "reconnected");
    }

    private void breakConnectionsAndGoOn(String step) throws IOException {
        cluster.breakConnections();
        NAMES.forEach(cluster::awaitServing);
        assertThat(servers()).as(step + ": the resuming client").allMatch(url -> admits(url, resumingClient));
        clients.assertAllGoOn("busy/", step);
    }

    // Credentials

    private static CertificateSpec lasting(Duration fromNow) {
        return LOCAL.lasting(fromNow.plusDays(1));
    }

    private List<SignedCertificate> issue(TestCa issuer, List<String> identities, CertificateSpec spec) {
        var issued =
                identities.stream().map(identity -> issuer.sign(identity, spec)).toList();
        if (identities.contains("java")) {
            javaCertificate = issued.get(identities.indexOf("java"));
        }
        return issued;
    }

    private SSLContext newResumingClient() throws GeneralSecurityException {
        var context = SSLContext.getInstance("TLS");
        context.init(
                new KeyManager[] {new ChangingKeyManager(() -> javaCertificate)},
                InsecureTrustManagerFactory.INSTANCE.getTrustManagers(),
                null);
        return context;
    }

    private static void trust(Path file, TestCa... cas) throws IOException {
        var texts = new ArrayList<String>();
        for (var trusted : cas) {
            texts.add(Files.readString(trusted.file()));
        }
        TestCa.replace(file, String.join("", texts));
    }

    private static void awaitExpiry(SignedCertificate certificate) {
        awaitTime(certificate.x509().getNotAfter().toInstant().plusSeconds(1));
    }

    private static void awaitTime(Instant time) {
        Await.await(
                "it is " + time,
                FIRST_LIFETIME.multipliedBy(2),
                () -> Instant.now().isAfter(time));
    }

    /// Returns a context that keeps the present certificate of an identity, and trusts any server.
    private SSLContext contextOfCopies(String identity) throws IOException {
        var copies = Files.createTempDirectory(scope.directory(), identity);
        return TlsContexts.context(
                null,
                Files.copy(cluster.certificate(identity), copies.resolve("certificate")),
                Files.copy(cluster.key(identity), copies.resolve("key")),
                TlsContexts.Checks.NONE);
    }

    /// As [#contextOfCopies], after every server has admitted it.
    private SSLContext clientWithSessions(String identity) throws IOException {
        var context = contextOfCopies(identity);
        assertThat(servers()).allMatch(url -> admits(url, context));
        return context;
    }

    private void assertRefused(SSLContext context) {
        assertThat(servers()).noneMatch(url -> admits(url, context));
    }

    private List<String> servers() {
        return Stream.concat(cluster.endpoints().stream(), Stream.of(clients.proxyUrl()))
                .toList();
    }

    private static boolean admits(String url, SSLContext context) {
        try {
            return request(context, url, "GET /version", "", "").startsWith("HTTP/");
        } catch (IOException _) {
            return false;
        }
    }

    /// Sends a request on a new connection, and returns the whole response.
    private static String request(SSLContext context, String url, String line, String headers, String body)
            throws IOException {
        try (var socket = context.getSocketFactory()
                .createSocket("127.0.0.1", URI.create(url).getPort())) {
            socket.setSoTimeout((int) WAIT_TIMEOUT.toMillis());
            var head = line + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\nContent-Length: " + body.length();
            socket.getOutputStream().write((head + "\r\n" + headers + "\r\n" + body).getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }
}
