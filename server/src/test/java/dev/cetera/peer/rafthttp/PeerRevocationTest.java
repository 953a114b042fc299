package dev.cetera.peer.rafthttp;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.net.EventLoops;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.ServerTls.Protocols;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TestCa.SignedCertificate;
import dev.cetera.tls.TlsPolicy;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The connections that a member with a CRL has dialed. The listeners of these members check no CRL.
class PeerRevocationTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final CertificateSpec PEER = CertificateSpec.of("peer", "IP:127.0.0.1");

    @RegisterExtension
    final TestScope scope = new TestScope();

    private TestCa ca;
    private SignedCertificate peerCertificate;
    private TestMember reader;
    private TestMember writer;

    @BeforeEach
    void start() throws IOException {
        ca = new TestCa(scope.directory(), "ca");
        var eventLoops = scope.closing(EventLoops.create());
        peerCertificate = ca.sign("writer", PEER);
        reader = member(1, eventLoops, ca.sign("reader", PEER));
        writer = member(2, eventLoops, peerCertificate);
        reader.start(reader.asMember(), writer.asMember());
        writer.start(reader.asMember(), writer.asMember());
        await("the stream is established", TIMEOUT, () -> reader.peerTransport.receivesFrom(2));
    }

    private TestMember member(long id, EventLoops eventLoops, SignedCertificate certificate) throws IOException {
        var settings = certificate.tlsConfig(ca.file(), ca.revoke());
        var tls = ServerTls.open(settings, TlsPolicy.DEFAULT, ServerTls.Rules.NONE);
        return scope.closing(new TestMember(
                id,
                eventLoops,
                0,
                options -> options,
                "https",
                ClientTls.openForPeers(settings, TlsPolicy.DEFAULT, AllowedNames.ANY, ""),
                channel -> List.of(
                        tls.newHandler(channel.alloc(), Protocols.HTTP_1, eventLoops.handshakeExecutor(), 30_000))));
    }

    @Test
    void aRevokedPeerLosesTheConnectionsToItAndGetsNoNewOne() {
        var before = List.copyOf(writer.acceptedChannels);

        ca.revoke(peerCertificate);

        await("the connections are closed", TIMEOUT, () -> before.stream().noneMatch(Channel::isOpen));
        int attempts = writer.acceptedChannels.size();
        await("further attempts", TIMEOUT, () -> writer.acceptedChannels.size() > attempts + 6);
        assertThat(reader.peerTransport.receivesFrom(2)).isFalse();
    }

    @Test
    void streamsMoveToANewCertificateAndLoseNoProposal() {
        var proposal = new Message.Propose(1, 2, 0, List.of(new Message.Payload(EntryType.NORMAL, new byte[1])));
        var received = reader.raftReceiver.received;
        int sent = 0;
        for (int round = 0; round < 3; round++) {
            var renewed = ca.sign("reader", PEER).x509();
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            int laterBatches = 0;
            while (laterBatches < 100) {
                assertThat(deadline - System.nanoTime())
                        .as("the streams move, and every proposal arrives")
                        .isPositive();
                if (sent - reader.raftReceiver.offeredMessages.get() < 50) {
                    writer.peerTransport.send(List.of(proposal, proposal));
                    sent += 2;
                    received.clear();
                    long moved = writer.acceptedChannels.stream()
                            .filter(channel -> presents(channel, renewed))
                            .count();
                    laterBatches += moved >= 2 ? 1 : 0;
                }
            }
        }
        int total = sent;
        await("every proposal", TIMEOUT, () -> reader.raftReceiver.offeredMessages.get() == total);
    }

    /// Returns whether a connection was dialed with this certificate.
    private static boolean presents(Channel channel, X509Certificate certificate) {
        var handler = channel.pipeline().get(SslHandler.class);
        return handler != null
                && ServerTls.peerCertificates(handler.engine().getSession()).contains(certificate);
    }
}
