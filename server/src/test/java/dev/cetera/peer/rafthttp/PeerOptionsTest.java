package dev.cetera.peer.rafthttp;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.net.EventLoops;
import dev.cetera.peer.client.Dialer;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.tls.ClientTls;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PeerOptionsTest {
    @Test
    void timeoutsCanOnlyGrowAndDoNotSlowTheLinkHeartbeats() {
        var defaults = PeerOptions.of(List.of(), 1);
        assertThat(defaults.withTimeouts(ofSeconds(1), ofSeconds(2))).isEqualTo(defaults);
        for (var longer : List.of(
                defaults.withTimeouts(ofSeconds(30), ofSeconds(5)),
                defaults.withTimeouts(ofSeconds(5), ofSeconds(30)))) {
            assertThat(longer.idleTimeoutNanos()).isEqualTo(ofSeconds(30).toNanos());
            assertThat(longer.peerIdleTimeoutNanos()).isEqualTo(defaults.idleTimeoutNanos());
        }
    }

    @Test
    void connectionsOriginateFromTheLocalAddress() throws Exception {
        var source = InetAddress.ofLiteral("127.0.0.79");
        try (var eventLoops = EventLoops.create();
                var peer = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            eventLoops.setSourceAddress(source);
            var dialer = new Dialer(
                    eventLoops,
                    ClientTls.withoutFiles(),
                    ofSeconds(30).toNanos(),
                    InetAddress::getAllByName,
                    Runnable::run);
            var url = new PeerUrl("http", "127.0.0.1", peer.getLocalPort());
            var channel =
                    dialer.dial(eventLoops.peerLoops().next(), url, _ -> {}).get();
            try (var accepted = peer.accept()) {
                assertThat(accepted.getInetAddress()).isEqualTo(source);
            }
            channel.close().sync();
        }
    }
}
