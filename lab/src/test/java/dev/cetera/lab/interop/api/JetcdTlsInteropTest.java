package dev.cetera.lab.interop.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.options.WatchOption;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// jetcd over mutual TLS, with valid and invalid certificates.
@Tag("interop")
class JetcdTlsInteropTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final ByteSequence KEY = bytes("k");

    @RegisterExtension
    final TestScope scope = new TestScope();

    private TestCa ca;
    private Member member;

    @BeforeEach
    void start() throws IOException, InterruptedException {
        ca = new TestCa(scope.directory(), "authority");
        member = scope.closing(Member.create(scope.directory(), "solo", clusterTls(sign("member"))));
        member.start(Program.underTest());
    }

    private ClusterTls clusterTls(SignedCertificate certificate) {
        return new ClusterTls(ca.file(), certificate.certificate(), certificate.key());
    }

    private SignedCertificate sign(String name) {
        return ca.sign(name, CertificateSpec.of(name, "IP:127.0.0.1", "DNS:localhost"));
    }

    /// Fails instead of trying for ever.
    private Client client(Consumer<SslContextBuilder> sslConfigurer) throws IOException {
        return scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .authority("localhost")
                .waitForReady(false)
                .retryMaxAttempts(1)
                .sslContext(sslConfigurer)
                .build());
    }

    private Consumer<SslContextBuilder> clientTls(SignedCertificate certificate, TestCa trustedCa) {
        return tls -> tls.trustManager(trustedCa.file().toFile())
                .keyManager(
                        certificate.certificate().toFile(), certificate.key().toFile());
    }

    @Test
    void unaryCallsAndStreamsWorkOverMutualTls() throws Exception {
        var client = client(clientTls(sign("client"), ca));
        var events = new CopyOnWriteArrayList<String>();
        try (var _ = client.getWatchClient()
                .watch(
                        KEY,
                        WatchOption.builder().withRevision(1).build(),
                        response -> response.getEvents()
                                .forEach(event -> events.add(
                                        event.getKeyValue().getValue().toString(UTF_8))))) {
            get(client.getKVClient().put(KEY, bytes("1")));
            get(client.getKVClient().put(KEY, bytes("2")));
            Await.await("both events", TIMEOUT, () -> events.size() == 2);
            assertThat(events).containsExactly("1", "2");
        }
        var lease = get(client.getLeaseClient().grant(60));
        assertThat(get(client.getLeaseClient().keepAliveOnce(lease.getID())).getTTL())
                .isEqualTo(60);
        var members = get(client.getClusterClient().listMember()).getMembers();
        assertThat(members.getFirst().getClientURIs())
                .extracting(Object::toString)
                .containsExactly(member.endpoint());
    }

    @Test
    void missingUntrustedOrExpiredCertificateIsRejected() throws Exception {
        var otherCa = new TestCa(scope.directory(), "stranger");
        var untrusted = otherCa.sign("strange", CertificateSpec.of("client", "IP:127.0.0.1"));
        var expired =
                ca.sign("expired", CertificateSpec.of("client", "IP:127.0.0.1").expired());
        assertRejected(client(tls -> tls.trustManager(ca.file().toFile())));
        assertRejected(client(clientTls(untrusted, ca)));
        assertRejected(client(clientTls(expired, ca)));
        // A client that trusts another CA rejects this server.
        assertRejected(client(clientTls(sign("client"), otherCa)));
        // The member still serves.
        get(client(clientTls(sign("client"), ca)).getKVClient().put(KEY, bytes("1")));
    }

    private static void assertRejected(Client client) {
        assertThatThrownBy(() -> get(client.getKVClient().get(KEY))).hasMessageContaining("UNAVAILABLE");
    }

    /// With authentication on, a certificate's common name is a user without a password.
    @Test
    @Tag("release")
    void certificateCommonNameAuthenticatesTheUser() throws Exception {
        var root = client(clientTls(sign("root"), ca));
        var auth = root.getAuthClient();
        for (String user : new String[] {"root", "alice"}) {
            get(auth.userAdd(bytes(user), bytes("secret")));
            get(auth.roleAdd(bytes(user)));
            get(auth.userGrantRole(bytes(user), bytes(user)));
        }
        get(auth.roleGrantPermission(bytes("alice"), KEY, bytes("l"), Permission.Type.READWRITE));
        get(auth.authEnable());

        var alice = client(clientTls(sign("alice"), ca)).getKVClient();
        get(alice.put(KEY, bytes("hers")));
        assertThatThrownBy(() -> get(alice.put(bytes("x"), bytes("not hers"))))
                .hasMessageContaining("etcdserver: permission denied");
        var unknownUser = client(clientTls(sign("nobody"), ca)).getKVClient();
        assertThatThrownBy(() -> get(unknownUser.get(KEY))).hasMessageContaining("etcdserver: permission denied");
        assertThat(get(root.getKVClient().get(KEY)).getKvs()).hasSize(1);
        get(auth.authDisable());
        get(unknownUser.get(KEY));
    }

    /// The certificate files of a running server are replaced. New connections use the new ones.
    @Test
    @Tag("release")
    void certificatesAreReloadedWithoutARestart() throws Exception {
        var existingClient = client(clientTls(sign("client"), ca)).getKVClient();
        get(existingClient.put(KEY, bytes("1")));
        var newCa = new TestCa(scope.directory(), "authority");
        newCa.sign("member", CertificateSpec.of("member", "IP:127.0.0.1", "DNS:localhost"));
        var renewed = newCa.sign("client", CertificateSpec.of("client", "IP:127.0.0.1"));
        Await.await("clients of the new CA are accepted", TIMEOUT, () -> {
            var client = client(clientTls(renewed, newCa));
            return get(client.getKVClient().get(KEY)).getCount() == 1;
        });
        // An existing connection stays open.
        get(existingClient.put(KEY, bytes("2")));
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    private static <T> T get(CompletableFuture<T> future) {
        return future.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }
}
