package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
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
    private static final Duration SOON = Duration.ofSeconds(30);

    @RegisterExtension
    final Evidence evidence = new Evidence();

    @Test
    void keysOfEveryWrappingAreShown() throws IOException {
        var member = member("server", TlsServerCredentials.ClientAuth.REQUIRE);
        for (var key : List.of("rsa-pkcs1", "rsa-pkcs8", "ec-sec1", "ec-pkcs8")) {
            var tls = Tls.trusting(file("ca")).withCertificate(file(key.substring(0, key.indexOf('-'))), file(key));
            var client = connect(member, tls);
            assertThat(client.kv().within(SOON).get("a").count()).as(key).isEqualTo(1);
        }
    }

    @Test
    void aMemberWhoseCertificateIsForAnotherNameIsNotBelieved() throws IOException {
        var member = member("elsewhere", TlsServerCredentials.ClientAuth.NONE);
        var refused = connect(member, Tls.trusting(file("ca")));
        assertThatThrownBy(() -> refused.kv().within(Duration.ofMillis(500)).get("a"))
                .isInstanceOf(DeadlineException.class);
        assertThat(member.count("Range")).isZero();

        var named = connect(member, Tls.trusting(file("ca")).withServerName("elsewhere.example"));
        assertThat(named.kv().within(SOON).get("a").count()).isEqualTo(1);
        var careless = connect(member, Tls.system().withoutVerification());
        assertThat(careless.kv().within(SOON).get("a").count()).isEqualTo(1);
    }

    /// The name includes the port, like gRPC's authority for the endpoint `a_b:1`.
    @Test
    void aNameWithAnUnderscoreIsLookedForInTheCertificateToo() throws IOException {
        var member = member("underscore", TlsServerCredentials.ClientAuth.NONE);
        var tls = Tls.trusting(file("underscore"));
        var named = connect(member, tls.withServerName("a_b:1"));
        assertThat(named.kv().within(SOON).get("a").count()).isEqualTo(1);
        var refused = connect(member, tls.withServerName("c_d:1"));
        assertThatThrownBy(() -> refused.kv().within(Duration.ofMillis(500)).get("a"))
                .isInstanceOf(DeadlineException.class);
        assertThat(member.count("Range")).isEqualTo(1);
    }

    /// Common tutorials generate such certificates, and etcd accepts them.
    @Test
    void aMemberMayHaveAKeyForEnciphermentAlone() throws IOException {
        var member = member("encipherment", TlsServerCredentials.ClientAuth.NONE);
        var client = connect(member, Tls.trusting(file("encipherment-ca")));
        assertThat(client.kv().within(SOON).get("a").count()).isEqualTo(1);
    }

    @Test
    void anExpiredDeadlineNamesEachEndpointAndWhyItIsUnreachable() throws IOException {
        var untrusted =
                member("encipherment", TlsServerCredentials.ClientAuth.NONE).endpoint();
        var misnamed = member("elsewhere", TlsServerCredentials.ClientAuth.NONE).endpoint();
        var demanding = member("server", TlsServerCredentials.ClientAuth.REQUIRE);
        var cleartext = "http://127.0.0.1:" + demanding.port();
        var withoutTls =
                "https://127.0.0.1:" + evidence.closing(new FakeMember(2)).port();
        var bound = evidence.closing(new Socket());
        bound.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        var closed = "127.0.0.1:" + bound.getLocalPort();
        var client = evidence.closing(Client.builder()
                .endpoints(untrusted, misnamed, demanding.endpoint(), cleartext, withoutTls, closed)
                .tls(Tls.trusting(file("ca")).exceptForHttp())
                .connect());
        var limit = Duration.ofMillis(50);

        awaitCause(
                () -> client.kv().within(limit).put("a", "1"),
                untrusted + ": the server certificate is signed by an unknown authority",
                misnamed + ": the server certificate was rejected: x509: c",
                demanding.endpoint() + ": the server [^;]*it may require a client certificate",
                cleartext + ": the server is not a member, or it requires TLS",
                withoutTls + ": no TLS response",
                closed + ": connection refused");
        awaitCause(() -> client.lease().within(limit).keepAliveOnce(1), closed + ": connection refused");
        awaitCause(
                () -> client.maintenance().within(limit).status(closed), "^" + closed + ": connection refused[^;]*$");
        awaitCause(
                () -> Client.builder()
                        .endpoints(closed)
                        .dialTimeout(Duration.ofMillis(300))
                        .waitUntilConnected()
                        .connect(),
                closed + ": connection refused");
    }

    /// Repeats the call until every connection attempt has had the time to fail.
    private static void awaitCause(ThrowingCallable call, String... patterns) {
        var last = new AtomicReference<>("");
        try {
            Await.await("the reasons", SOON, () -> {
                var thrown = catchThrowable(call);
                assertThat(thrown).isInstanceOf(DeadlineException.class).hasMessage("context deadline exceeded");
                last.set(String.valueOf(assertThat(thrown)
                        .cause()
                        .isInstanceOf(ConnectionException.class)
                        .actual()
                        .getMessage()));
                return Stream.of(patterns)
                        .allMatch(each ->
                                Pattern.compile(each).matcher(last.get()).find());
            });
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("last cause: " + last.get(), e);
        }
    }

    @Test
    void oneStringMayListSeveralEndpoints() throws IOException {
        var first = member("server", TlsServerCredentials.ClientAuth.NONE).endpoint();
        var second = member("server", TlsServerCredentials.ClientAuth.NONE).endpoint();
        var client = evidence.closing(Client.builder()
                .endpoints(first + ", " + second + ",")
                .tls(Tls.trusting(file("ca")))
                .connect());

        assertThat(client.endpoints()).containsExactly(first, second);
        assertThat(client.kv().within(SOON).get("a").count()).isEqualTo(1);
        client.endpoints(List.of(second + "," + first));
        assertThat(client.endpoints()).containsExactly(second, first);
    }

    @Test
    void eachEndpointIsCheckedForItsOwnName() throws IOException {
        var wrong = member("elsewhere", TlsServerCredentials.ClientAuth.NONE);
        var right = member("server", TlsServerCredentials.ClientAuth.NONE);
        var client = evidence.closing(Client.builder()
                .endpoints(wrong.endpoint(), right.endpoint())
                .tls(Tls.trusting(file("ca")))
                .connect());
        for (int i = 0; i < 4; i++) {
            client.kv().within(SOON).put("a", "1");
        }
        assertThat(right.count("Put")).isEqualTo(4);
        assertThat(wrong.asked).isEmpty();
    }

    @Test
    void endpointsThatSayHttpHaveCleartextOnlyIfThatIsAskedFor() throws IOException {
        var secure = member("server", TlsServerCredentials.ClientAuth.NONE);
        var plain = evidence.closing(new FakeMember(2));
        var tls = Tls.trusting(file("ca"));
        var everywhere = evidence.closing(Client.builder()
                .endpoints("http://127.0.0.1:" + secure.port())
                .tls(tls)
                .connect());
        assertThat(everywhere.kv().within(SOON).get("a").count()).isEqualTo(1);

        var both = evidence.closing(Client.builder()
                .endpoints(secure.endpoint(), plain.endpoint())
                .tls(tls.exceptForHttp())
                .connect());
        for (var member : List.of(secure, plain)) {
            assertThat(both.maintenance().within(SOON).status(member.endpoint()).version())
                    .isEqualTo(member.version);
        }
    }

    @Test
    void filesThatChangeAreReadAgain() throws IOException {
        var member = member("server", TlsServerCredentials.ClientAuth.REQUIRE);
        // A CA that did not sign the member's certificate, later replaced with the right one.
        var trusted = evidence.directory().resolve("trusted.pem");
        Files.copy(file("rsa"), trusted);
        var client = connect(member, Tls.trusting(trusted).withCertificate(file("rsa"), file("rsa-pkcs8")));
        assertThatThrownBy(() -> client.kv().within(Duration.ofMillis(500)).get("a"))
                .isInstanceOf(DeadlineException.class);
        Files.copy(file("ca"), trusted, StandardCopyOption.REPLACE_EXISTING);
        Files.setLastModifiedTime(trusted, FileTime.from(Instant.now().plusSeconds(5)));
        assertThat(client.kv().within(SOON).get("a").count()).isEqualTo(1);

        // After an invalid update, new connections still use the previous CA.
        Files.writeString(trusted, "no certificate");
        client.endpoints(List.of(member.endpoint() + "/"));
        assertThat(client.kv().within(SOON).get("a").count()).isEqualTo(1);
    }

    @Test
    void filesThatCannotBeUsedAreNamed() throws IOException {
        var missing = evidence.directory().resolve("missing.pem");
        assertThatThrownBy(() -> Client.builder()
                        .endpoints("https://127.0.0.1:1")
                        .tls(Tls.trusting(missing))
                        .connect())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("missing.pem");
    }

    private Client connect(FakeMember member, Tls tls) {
        return evidence.closing(
                Client.builder().endpoints(member.endpoint()).tls(tls).connect());
    }

    private FakeMember member(String certificate, TlsServerCredentials.ClientAuth asks) throws IOException {
        try (InputStream chain = resource(certificate);
                InputStream key = resource(certificate + "-key");
                InputStream authority = resource("ca")) {
            ServerCredentials credentials = TlsServerCredentials.newBuilder()
                    .keyManager(chain, key)
                    .trustManager(authority)
                    .clientAuth(asks)
                    .build();
            return evidence.closing(new FakeMember(1, 0, credentials));
        }
    }

    private Path file(String name) throws IOException {
        var file = evidence.directory().resolve(name + ".pem");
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
