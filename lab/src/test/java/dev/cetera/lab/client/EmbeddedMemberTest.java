package dev.cetera.lab.client;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.cetera.client.Client;
import dev.cetera.embed.Cetera;
import dev.cetera.embed.MemberBuilder;
import dev.cetera.embed.MemberBuilder.Release;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class EmbeddedMemberTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void theExampleOfTheDocumentationWorksAndKeepsItsData() throws Exception {
        var builder = Cetera.builder()
                .dataDir(scope.directory().resolve("app.etcd"))
                .clientUrls(URI.create("http://127.0.0.1:0"))
                .peerUrls(URI.create("http://127.0.0.1:0"))
                .release(Release.LATEST);
        try (var member = builder.start(cause -> System.err.println("member stopped: " + cause))) {
            member.awaitServing(30_000);
            int port = member.clientAddresses().getFirst().getPort();
            try (var client = Client.connect("http://127.0.0.1:" + port)) {
                client.kv().put("greeting", "hello");
            }
        }

        try (var restarted = builder.start(cause -> System.err.println("member stopped: " + cause))) {
            restarted.awaitServing(30_000);
            int port = restarted.clientAddresses().getFirst().getPort();
            try (var client = Client.connect("http://127.0.0.1:" + port)) {
                assertThat(client.kv()
                                .get("greeting")
                                .first()
                                .orElseThrow()
                                .value()
                                .string())
                        .isEqualTo("hello");
            }
        }
    }

    @Test
    void threeMembersFormAClusterInOneJvm() throws Exception {
        var peerUrls = new TreeMap<String, URI>();
        var reservedPorts = new ArrayList<ServerSocket>();
        for (var name : List.of("a", "b", "c")) {
            reservedPorts.add(scope.closing(LoopbackPorts.reserve()));
            peerUrls.put(
                    name,
                    URI.create("http://127.0.0.1:" + reservedPorts.getLast().getLocalPort()));
        }
        var members = new ArrayList<Cetera>();
        for (var name : peerUrls.keySet()) {
            var builder = onFreePorts(name).peerUrls(peerUrls.get(name)).release(Release.LATEST);
            peerUrls.forEach(builder::initialMember);
            reservedPorts.removeFirst().close();
            members.add(scope.closing(builder.start(Throwable::printStackTrace)));
        }
        var clients = new ArrayList<Client>();
        for (var member : members) {
            clients.add(clientOf(member));
        }

        await("a put", TIMEOUT, () -> clients.get(0).kv().put("k", "v").header().revision() > 0);
        members.getFirst().close();

        await(
                "a get after the first member has closed",
                TIMEOUT,
                () -> clients.get(2).kv().get("k").count() == 1);
    }

    @Test
    void twoMembersOfOneJvmShareNeitherDataNorADirectory() throws Exception {
        var first = clientOf(scope.closing(onFreePorts("a").start(Throwable::printStackTrace)));
        var second = clientOf(scope.closing(onFreePorts("b").start(Throwable::printStackTrace)));

        assertThatIOException()
                .isThrownBy(() -> onFreePorts("a").start(Throwable::printStackTrace))
                .withMessageContaining("lock");

        first.kv().put("k", "v");
        assertThat(second.kv().get("k").count()).isZero();
    }

    private MemberBuilder onFreePorts(String name) {
        var anyPort = URI.create("http://127.0.0.1:0");
        return Cetera.builder()
                .name(name)
                .dataDir(scope.directory().resolve(name))
                .clientUrls(anyPort)
                .peerUrls(anyPort);
    }

    private Client clientOf(Cetera member) throws Exception {
        member.awaitServing(TIMEOUT.toMillis());
        return scope.closing(Client.connect(
                "http://127.0.0.1:" + member.clientAddresses().getFirst().getPort()));
    }
}
