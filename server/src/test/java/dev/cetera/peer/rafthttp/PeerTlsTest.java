package dev.cetera.peer.rafthttp;

import static dev.cetera.testkit.Await.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.SECONDS;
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
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import dev.cetera.tls.TlsPolicy;
import dev.cetera.tls.WithEachCryptoProvider;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests peer connections over TLS.
@WithEachCryptoProvider
class PeerTlsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final ServerTls.Rules RULES = new ServerTls.Rules(AllowedNames.ANY, PeerAddress.MUST_BE_NAMED);

    @TempDir
    Path directory;

    private final List<AutoCloseable> closeables = new ArrayList<>();
    private final AtomicInteger mostStreamRequestsOnAConnection = new AtomicInteger();
    private EventLoops eventLoops;
    private TestCa ca;
    private SignedCertificate peerCertificate;

    @BeforeEach
    void open() {
        eventLoops = EventLoops.create();
        ca = new TestCa(directory, "ca");
        peerCertificate = ca.sign("peer", CertificateSpec.of("peer", "IP:127.0.0.1"));
    }

    @AfterEach
    void close() throws Exception {
        for (var closeable : closeables.reversed()) {
            closeable.close();
        }
        eventLoops.close();
    }

    private ClientTls clientTls(SignedCertificate certificate) throws IOException {
        return ClientTls.open(certificate.tlsConfig(ca.file()), TlsPolicy.DEFAULT, AllowedNames.ANY, "");
    }

    private ServerTls serverTls(ServerTls.Rules rules) throws IOException {
        return ServerTls.open(peerCertificate.tlsConfig(ca.file()), TlsPolicy.DEFAULT, rules);
    }

    private TestMember member(long id) throws IOException {
        var tls = serverTls(RULES);
        var member = new TestMember(
                id,
                eventLoops,
                0,
                options -> options,
                "https",
                clientTls(peerCertificate),
                channel -> List.of(
                        tls.newHandler(channel.alloc(), Protocols.HTTP_1, eventLoops.handshakeExecutor(), 5000),
                        new StreamRequestCounter()));
        closeables.add(member);
        return member;
    }

    private final class StreamRequestCounter extends ChannelInboundHandlerAdapter {
        private int requests;

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (((ByteBuf) message).toString(US_ASCII).startsWith("GET " + RequestFactory.STREAM_PATH)) {
                mostStreamRequestsOnAConnection.accumulateAndGet(++requests, Math::max);
            }
            ctx.fireChannelRead(message);
        }
    }

    private HttpPeerClient newClient(SignedCertificate certificate) throws IOException {
        var client = new HttpPeerClient(eventLoops, clientTls(certificate), 1000, () -> 0xc1);
        closeables.add(client);
        return client;
    }

    private PeerServer server(ServerTls.Rules rules) throws IOException {
        var server = new PeerServer(
                MuxListener.StartupPolicy.REFUSE,
                List::of,
                ConnectionTimeouts.DEFAULT,
                new ListenerSecurity(serverTls(rules), ListenerSecurity.Cleartext.REFUSED));
        closeables.add(server);
        server.serve();
        return server;
    }

    private static Member memberAt(PeerServer server) {
        return Member.of(2, List.of("https://127.0.0.1:" + server.address().getPort()), "two");
    }

    @Test
    void streamRequestWaitsForTheStartAndKeepsItsConnection() throws IOException {
        var starting = member(2);
        var connection = new EmbeddedChannel(starting.peerTransport.newHandler());
        closeables.add(connection::finishAndReleaseAll);
        // Without a cluster ID, so that a started member rejects it.
        var path = RequestFactory.STREAM_PATH + "message/1";

        connection.writeInbound(new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, path));
        assertThat(connection.outboundMessages()).isEmpty();
        starting.start(starting.asMember());
        connection.runPendingTasks();
        connection.writeInbound(new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, path));

        assertThat(connection.outboundMessages())
                .map(response -> ((HttpResponse) response).status().code())
                .containsExactly(412, 412);
    }

    @Test
    void streamThatIsRequestedBeforeTheStartIsEstablished() throws IOException {
        var member = member(1);
        var starting = member(2);
        member.start(member.asMember(), starting.asMember());
        await("a stream is requested", TIMEOUT, () -> mostStreamRequestsOnAConnection.get() > 0);

        starting.start(member.asMember(), starting.asMember());

        await("the stream is established", TIMEOUT, () -> member.peerTransport.receivesFrom(2));
    }

    @Test
    void refusedStreamIsRequestedAgainWithoutAHandshake() throws IOException {
        var member = member(1);
        var joiner = member(2);
        joiner.start(joiner.asMember());
        member.start(member.asMember(), joiner.asMember());

        await("a connection is reused", TIMEOUT, () -> mostStreamRequestsOnAConnection.get() > 2);

        joiner.setMembers(member.asMember(), joiner.asMember());
        await("the stream is established", TIMEOUT, () -> member.peerTransport.receivesFrom(2));
    }

    @Test
    void streamsCarryMessagesBothWays() throws IOException {
        var member1 = member(1);
        var member2 = member(2);
        member1.start(member1.asMember(), member2.asMember());
        member2.start(member1.asMember(), member2.asMember());

        await("streams", TIMEOUT, () -> {
            member1.peerTransport.send(List.of(new Message.AppendAccepted(2, 1, 3, 7)));
            member2.peerTransport.send(List.of(new Message.AppendAccepted(1, 2, 3, 8)));
            return !member2.raftReceiver.received.isEmpty() && !member1.raftReceiver.received.isEmpty();
        });

        assertThat(member2.raftReceiver.received).contains(new Message.AppendAccepted(2, 1, 3, 7));
        assertThat(member1.raftReceiver.received).contains(new Message.AppendAccepted(1, 2, 3, 8));
    }

    @Test
    void peerRequestsSucceedOverTls() throws Exception {
        var server = server(RULES);
        var client = newClient(peerCertificate);

        assertThat(client.versions(memberAt(server)).get(20, SECONDS).server()).isEqualTo("3.3.27");
        assertThat(client.members(memberAt(server).peerUrls().getFirst())
                        .get(20, SECONDS)
                        .members())
                .isNotNull();
    }

    /// Thousands of clients may reconnect at the same moment.
    @Test
    void handshakesOfMembersDoNotWaitBehindThoseOfClients() throws Exception {
        var server = server(RULES);
        int threads = Runtime.getRuntime().availableProcessors();
        try (var _ = new BusyThreads(Collections.nCopies(threads, eventLoops.handshakeExecutor()));
                var _ = new BusyThreads(Collections.nCopies(threads, server.eventLoops.handshakeExecutor()))) {
            assertThat(newClient(peerCertificate)
                            .versions(memberAt(server))
                            .get(20, SECONDS)
                            .server())
                    .isEqualTo("3.3.27");
        }
    }

    @Test
    void peerWhoseIpIsNotInItsCertificateIsRejected() throws IOException {
        var server = server(RULES);
        var otherIpCertificate = ca.sign("elsewhere", CertificateSpec.of("peer", "IP:10.0.0.1"));

        assertThatThrownBy(() -> newClient(otherIpCertificate)
                        .members(memberAt(server).peerUrls().getFirst())
                        .get(20, SECONDS))
                .hasMessageContaining("EOF");
    }

    @Test
    void peerWithADisallowedCommonNameIsRejected() throws IOException {
        var server = server(new ServerTls.Rules(new AllowedNames(List.of("other"), List.of()), PeerAddress.ANY));

        assertThatThrownBy(() -> newClient(peerCertificate)
                        .members(memberAt(server).peerUrls().getFirst())
                        .get(20, SECONDS))
                .hasMessageContaining("could not get cluster response");
    }

    @Test
    void serverCertificateFromAnUnknownCaIsRejected() throws IOException {
        var server = server(RULES);
        var otherCa = new TestCa(directory, "other");
        var tls = ClientTls.open(peerCertificate.tlsConfig(otherCa.file()), TlsPolicy.DEFAULT, AllowedNames.ANY, "");
        var client = new HttpPeerClient(eventLoops, tls, 1000, () -> 0xc1);
        closeables.add(client);

        assertThatThrownBy(() ->
                        client.members(memberAt(server).peerUrls().getFirst()).get(20, SECONDS))
                .hasMessageContaining("x509: certificate signed by unknown authority");
    }
}
