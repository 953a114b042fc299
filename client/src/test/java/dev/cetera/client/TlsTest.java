package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Verification of server certificates, and client certificates.
class TlsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void clientKeyMayBePkcs1Pkcs8OrSec1() throws IOException {
        var member = member("server", TlsServerCredentials.ClientAuth.REQUIRE);
        for (var key : List.of("rsa-pkcs1", "rsa-pkcs8", "ec-sec1", "ec-pkcs8")) {
            var tls = Tls.trusting(pemFile("ca"))
                    .withCertificate(pemFile(key.substring(0, key.indexOf('-'))), pemFile(key));
            var client = connect(member, tls);
            assertThat(client.kv().within(TIMEOUT).get("a").count()).as(key).isEqualTo(1);
        }
    }

    @Test
    void serverCertificateForAnotherHostIsRejected() throws IOException {
        var member = member("elsewhere", TlsServerCredentials.ClientAuth.NONE);
        var mismatchedClient = connect(member, Tls.trusting(pemFile("ca")));
        assertThatThrownBy(() ->
                        mismatchedClient.kv().within(Duration.ofMillis(500)).get("a"))
                .isInstanceOf(DeadlineException.class);
        assertThat(member.callCount("Range")).isZero();

        var serverNameClient = connect(member, Tls.trusting(pemFile("ca")).withServerName("elsewhere.example"));
        assertThat(serverNameClient.kv().within(TIMEOUT).get("a").count()).isEqualTo(1);
        var insecureClient = connect(member, Tls.system().withoutVerification());
        assertThat(insecureClient.kv().within(TIMEOUT).get("a").count()).isEqualTo(1);
    }

    /// The name includes the port, like gRPC's authority for the endpoint `a_b:1`.
    @Test
    void serverNameWithUnderscoreIsVerified() throws IOException {
        var member = member("underscore", TlsServerCredentials.ClientAuth.NONE);
        var tls = Tls.trusting(pemFile("underscore"));
        var serverNameClient = connect(member, tls.withServerName("a_b:1"));
        assertThat(serverNameClient.kv().within(TIMEOUT).get("a").count()).isEqualTo(1);
        var mismatchedClient = connect(member, tls.withServerName("c_d:1"));
        assertThatThrownBy(() ->
                        mismatchedClient.kv().within(Duration.ofMillis(500)).get("a"))
                .isInstanceOf(DeadlineException.class);
        assertThat(member.callCount("Range")).isEqualTo(1);
    }

    /// Common tutorials generate such certificates, and etcd accepts them.
    @Test
    void serverCertificateWithOnlyKeyEnciphermentUsageIsAccepted() throws IOException {
        var member = member("encipherment", TlsServerCredentials.ClientAuth.NONE);
        var client = connect(member, Tls.trusting(pemFile("encipherment-ca")));
        assertThat(client.kv().within(TIMEOUT).get("a").count()).isEqualTo(1);
    }

    @Test
    void anExpiredDeadlineNamesEachEndpointAndWhyItIsUnreachable() throws IOException {
        var untrusted =
                member("encipherment", TlsServerCredentials.ClientAuth.NONE).endpoint();
        var misnamed = member("elsewhere", TlsServerCredentials.ClientAuth.NONE).endpoint();
        var mutualTlsMember = member("server", TlsServerCredentials.ClientAuth.REQUIRE);
        var cleartext = "http://127.0.0.1:" + mutualTlsMember.port();
        var withoutTls = "https://127.0.0.1:" + scope.closing(new FakeMember(2)).port();
        var boundSocket = scope.closing(new Socket());
        boundSocket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        var closedEndpoint = "127.0.0.1:" + boundSocket.getLocalPort();
        var client = scope.closing(Client.builder()
                .endpoints(untrusted, misnamed, mutualTlsMember.endpoint(), cleartext, withoutTls, closedEndpoint)
                .tls(Tls.trusting(pemFile("ca")).exceptForHttp())
                .connect());
        var timeout = Duration.ofMillis(50);

        awaitCause(
                () -> client.kv().within(timeout).put("a", "1"),
                untrusted + ": the server certificate is signed by an unknown authority",
                misnamed + ": the server certificate was rejected: x509: c",
                mutualTlsMember.endpoint() + ": the server [^;]*it may require a client certificate",
                cleartext + ": the server is not a member, or it requires TLS",
                withoutTls + ": no TLS response",
                closedEndpoint + ": connection refused");
        awaitCause(() -> client.lease().within(timeout).keepAliveOnce(1), closedEndpoint + ": connection refused");
        awaitCause(
                () -> client.maintenance().within(timeout).status(closedEndpoint),
                "^" + closedEndpoint + ": connection refused[^;]*$");
        awaitCause(
                () -> Client.builder()
                        .endpoints(closedEndpoint)
                        .dialTimeout(Duration.ofMillis(300))
                        .waitUntilConnected()
                        .connect(),
                closedEndpoint + ": connection refused");
    }

    /// Repeats the call until every connection attempt has had the time to fail.
    private static void awaitCause(ThrowingCallable call, String... patterns) {
        var lastCause = new AtomicReference<>("");
        try {
            Await.await("the reasons", TIMEOUT, () -> {
                var thrown = catchThrowable(call);
                assertThat(thrown).isInstanceOf(DeadlineException.class).hasMessage("context deadline exceeded");
                lastCause.set(String.valueOf(assertThat(thrown)
                        .cause()
                        .isInstanceOf(ConnectionException.class)
                        .actual()
                        .getMessage()));
                return Stream.of(patterns)
                        .allMatch(pattern -> Pattern.compile(pattern)
                                .matcher(lastCause.get())
                                .find());
            });
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("last cause: " + lastCause.get(), e);
        }
    }

    @Test
    void oneStringMayListSeveralEndpoints() throws IOException {
        var first = member("server", TlsServerCredentials.ClientAuth.NONE).endpoint();
        var second = member("server", TlsServerCredentials.ClientAuth.NONE).endpoint();
        var client = scope.closing(Client.builder()
                .endpoints(first + ", " + second + ",")
                .tls(Tls.trusting(pemFile("ca")))
                .connect());

        assertThat(client.endpoints()).containsExactly(first, second);
        assertThat(client.kv().within(TIMEOUT).get("a").count()).isEqualTo(1);
        client.endpoints(List.of(second + "," + first));
        assertThat(client.endpoints()).containsExactly(second, first);
    }

    @Test
    void eachEndpointIsVerifiedAgainstItsOwnHostName() throws IOException {
        var misnamedMember = member("elsewhere", TlsServerCredentials.ClientAuth.NONE);
        var validMember = member("server", TlsServerCredentials.ClientAuth.NONE);
        var client = scope.closing(Client.builder()
                .endpoints(misnamedMember.endpoint(), validMember.endpoint())
                .tls(Tls.trusting(pemFile("ca")))
                .connect());
        for (int i = 0; i < 4; i++) {
            client.kv().within(TIMEOUT).put("a", "1");
        }
        assertThat(validMember.callCount("Put")).isEqualTo(4);
        assertThat(misnamedMember.calledMethods).isEmpty();
    }

    @Test
    void httpEndpointUsesTlsUnlessExceptForHttpIsSet() throws IOException {
        var secure = member("server", TlsServerCredentials.ClientAuth.NONE);
        var plain = scope.closing(new FakeMember(2));
        var tls = Tls.trusting(pemFile("ca"));
        var tlsOnlyClient = scope.closing(Client.builder()
                .endpoints("http://127.0.0.1:" + secure.port())
                .tls(tls)
                .connect());
        assertThat(tlsOnlyClient.kv().within(TIMEOUT).get("a").count()).isEqualTo(1);

        var mixedClient = scope.closing(Client.builder()
                .endpoints(secure.endpoint(), plain.endpoint())
                .tls(tls.exceptForHttp())
                .connect());
        for (var member : List.of(secure, plain)) {
            assertThat(mixedClient
                            .maintenance()
                            .within(TIMEOUT)
                            .status(member.endpoint())
                            .version())
                    .isEqualTo(member.version);
        }
    }

    @Test
    void changedCaFileIsReloadedAndInvalidOneIgnored() throws IOException {
        var member = member("server", TlsServerCredentials.ClientAuth.REQUIRE);
        // A CA that did not sign the member's certificate, later replaced with the right one.
        var caFile = scope.directory().resolve("trusted.pem");
        Files.copy(pemFile("rsa"), caFile);
        var client = connect(member, Tls.trusting(caFile).withCertificate(pemFile("rsa"), pemFile("rsa-pkcs8")));
        assertThatThrownBy(() -> client.kv().within(Duration.ofMillis(500)).get("a"))
                .isInstanceOf(DeadlineException.class);
        Files.copy(pemFile("ca"), caFile, StandardCopyOption.REPLACE_EXISTING);
        Files.setLastModifiedTime(caFile, FileTime.from(Instant.now().plusSeconds(5)));
        assertThat(client.kv().within(TIMEOUT).get("a").count()).isEqualTo(1);

        // After an invalid update, new connections still use the previous CA.
        Files.writeString(caFile, "no certificate");
        client.endpoints(List.of(member.endpoint() + "/"));
        assertThat(client.kv().within(TIMEOUT).get("a").count()).isEqualTo(1);
    }

    @Test
    void errorNamesTheMissingTlsFile() throws IOException {
        var missing = scope.directory().resolve("missing.pem");
        assertThatThrownBy(() -> Client.builder()
                        .endpoints("https://127.0.0.1:1")
                        .tls(Tls.trusting(missing))
                        .connect())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("missing.pem");
    }

    private Client connect(FakeMember member, Tls tls) {
        return scope.closing(
                Client.builder().endpoints(member.endpoint()).tls(tls).connect());
    }

    private FakeMember member(String certificate, TlsServerCredentials.ClientAuth clientAuth) throws IOException {
        try (InputStream chain = resource(certificate);
                InputStream key = resource(certificate + "-key");
                InputStream ca = resource("ca")) {
            ServerCredentials credentials = TlsServerCredentials.newBuilder()
                    .keyManager(chain, key)
                    .trustManager(ca)
                    .clientAuth(clientAuth)
                    .build();
            return scope.closing(new FakeMember(1, 0, credentials));
        }
    }

    private Path pemFile(String name) throws IOException {
        var file = scope.directory().resolve(name + ".pem");
        if (!Files.exists(file)) {
            try (InputStream content = resource(name)) {
                Files.copy(content, file);
            }
        }
        return file;
    }

    private static InputStream resource(String name) {
        return Objects.requireNonNull(TlsTest.class.getResourceAsStream("pem/" + name + ".pem"), name);
    }
}
