package dev.cetera.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.cluster.Member;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerStateTest {
    private static Member member(long id, String peerUrl, String... clientUrls) {
        return new Member(id, List.of(peerUrl), "m" + id, List.of(clientUrls), false);
    }

    private static String listeningUrl(String peerUrl, String... clientUrls) {
        return PeerState.probe(member(1, peerUrl, clientUrls), "timeout", PortProbe::isListening)
                .join()
                .listeningUrl();
    }

    @Test
    void portThatNeverRespondsIsASignOfLifeAtAPeerOrClientUrl() throws Exception {
        try (var listener = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
                var bound = new Socket()) {
            bound.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            var open = "https://localhost:" + listener.getLocalPort();
            var closed = "http://127.0.0.1:" + bound.getLocalPort();
            assertThat(listeningUrl(open, closed)).isEqualTo(open);
            assertThat(listeningUrl(closed, closed, open)).isEqualTo(open);
            assertThat(listeningUrl(closed, "malformed")).isEmpty();
        }
    }

    @Test
    void leftoverUnixSocketIsSilent(@TempDir Path directory) throws Exception {
        var path = directory.resolve("m:1");
        try (var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            listener.bind(UnixDomainSocketAddress.of(path));
            assertThat(listeningUrl("unix://" + path)).isNotEmpty();
        }
        assertThat(listeningUrl("unix://" + path)).isEmpty();
    }

    @Test
    void clientUrlsThatMayLeadToTheSurvivorAreOmitted() {
        var members = List.of(
                member(1, "http://a:2380", "http://balancer:2379"),
                member(
                        2,
                        "http://b:2380",
                        "http://balancer:2379",
                        "http://localhost:2379",
                        "http://0.0.0.0:2379",
                        "http://b:2379"),
                member(3, "http://127.0.0.1:32380", "http://127.0.0.1:32379"));
        assertThat(PeerState.peersOf(1, members))
                .flatMap(Member::clientUrls)
                .containsExactly("http://b:2379", "http://127.0.0.1:32379");
    }
}
