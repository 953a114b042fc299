package dev.cetera.peer.rafthttp;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.cluster.Member;
import dev.cetera.config.Config.PeerAddress;
import dev.cetera.http.BusyThreads;
import dev.cetera.listener.MuxListener;
import dev.cetera.listener.PeerServer;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.peer.client.HttpPeerClient;
import dev.cetera.raft.Message;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.ServerTls.Protocols;
import dev.cetera.tls.TestAuthority;
import dev.cetera.tls.TestAuthority.Signed;
import dev.cetera.tls.TestAuthority.Wish;
import dev.cetera.tls.TlsPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests peer connections over TLS.
class SecurePeersTest {
    private static final Duration SOON = Duration.ofSeconds(20);
    private static final ServerTls.Rules RULES = new ServerTls.Rules(AllowedNames.ANY, PeerAddress.MUST_BE_NAMED);

    @TempDir
    Path directory;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private EventLoops eventLoops;
    private TestAuthority authority;
    private Signed own;

    @BeforeEach
    void open() {
        eventLoops = EventLoops.best();
        authority = new TestAuthority(directory, "ca");
        own = authority.sign("peer", Wish.of("peer", "IP:127.0.0.1"));
    }

    @AfterEach
    void close() throws Exception {
        for (var one : opened.reversed()) {
            one.close();
        }
        eventLoops.close();
    }

    private ClientTls dialing(Signed shown) throws IOException {
        return ClientTls.open(shown.side(authority.file()), TlsPolicy.DEFAULT, AllowedNames.ANY, "");
    }

    private ServerTls accepting(ServerTls.Rules rules) throws IOException {
        return ServerTls.open(own.side(authority.file()), TlsPolicy.DEFAULT, rules);
    }

    private TestMember member(long id) throws IOException {
        var tls = accepting(RULES);
        var member = new TestMember(
                id,
                eventLoops,
                0,
                options -> options,
                "https",
                dialing(own),
                channel -> List.of(tls.newHandler(channel.alloc(), Protocols.HTTP_1, eventLoops.handshakes(), 5000)));
        opened.add(member);
        return member;
    }

    private HttpPeerClient calls(Signed shown) throws IOException {
        var calls = new HttpPeerClient(eventLoops, dialing(shown), 1000, () -> 0xc1);
        opened.add(calls);
        return calls;
    }

    private PeerServer server(ServerTls.Rules rules) throws IOException {
        var server = new PeerServer(
                MuxListener.StartupPolicy.REFUSE,
                List::of,
                ConnectionTimeouts.DEFAULT,
                new ListenerSecurity(accepting(rules), ListenerSecurity.Clear.REFUSED));
        opened.add(server);
        server.serve();
        return server;
    }

    private static Member at(PeerServer server) {
        return Member.of(2, List.of("https://127.0.0.1:" + server.address().getPort()), "two");
    }

    @Test
    void streamsCarryMessagesBothWays() throws IOException {
        var one = member(1);
        var two = member(2);
        one.start(one.asMember(), two.asMember());
        two.start(one.asMember(), two.asMember());

        await("streams", SOON, () -> {
            one.peers.send(List.of(new Message.AppendAccepted(2, 1, 3, 7)));
            two.peers.send(List.of(new Message.AppendAccepted(1, 2, 3, 8)));
            return !two.inbound.received.isEmpty() && !one.inbound.received.isEmpty();
        });

        assertThat(two.inbound.received).contains(new Message.AppendAccepted(2, 1, 3, 7));
        assertThat(one.inbound.received).contains(new Message.AppendAccepted(1, 2, 3, 8));
    }

    @Test
    void questionsAreAnswered() throws Exception {
        var server = server(RULES);
        var calls = calls(own);

        assertThat(calls.versions(at(server)).get(20, TimeUnit.SECONDS).server())
                .isEqualTo("3.3.27");
        assertThat(calls.members(at(server).peerUrls().getFirst())
                        .get(20, TimeUnit.SECONDS)
                        .members())
                .isNotNull();
    }

    /// Thousands of clients may reconnect at the same moment.
    @Test
    void handshakesOfMembersDoNotWaitBehindThoseOfClients() throws Exception {
        var server = server(RULES);
        int threads = Runtime.getRuntime().availableProcessors();
        try (var _ = new BusyThreads(Collections.nCopies(threads, eventLoops.handshakes()));
                var _ = new BusyThreads(Collections.nCopies(threads, server.transport.handshakes()))) {
            assertThat(calls(own).versions(at(server)).get(20, TimeUnit.SECONDS).server())
                    .isEqualTo("3.3.27");
        }
    }

    @Test
    void aMemberThatComesFromElsewhereIsRefused() throws IOException {
        var server = server(RULES);
        var elsewhere = authority.sign("elsewhere", Wish.of("peer", "IP:10.0.0.1"));

        assertThatThrownBy(() -> calls(elsewhere)
                        .members(at(server).peerUrls().getFirst())
                        .get(20, TimeUnit.SECONDS))
                .hasMessageContaining("EOF");
    }

    @Test
    void oneWithAnotherNameIsRefused() throws IOException {
        var server = server(new ServerTls.Rules(new AllowedNames(List.of("other"), List.of()), PeerAddress.ANY));

        assertThatThrownBy(() ->
                        calls(own).members(at(server).peerUrls().getFirst()).get(20, TimeUnit.SECONDS))
                .hasMessageContaining("could not get cluster response");
    }

    @Test
    void aServerOfAnotherAuthorityIsNotAsked() throws IOException {
        var server = server(RULES);
        var stranger = new TestAuthority(directory, "other");
        var tls = ClientTls.open(own.side(stranger.file()), TlsPolicy.DEFAULT, AllowedNames.ANY, "");
        var calls = new HttpPeerClient(eventLoops, tls, 1000, () -> 0xc1);
        opened.add(calls);

        assertThatThrownBy(() -> calls.members(at(server).peerUrls().getFirst()).get(20, TimeUnit.SECONDS))
                .hasMessageContaining("x509: certificate signed by unknown authority");
    }
}
