package dev.cetera.ctl.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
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
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class ListeningSocketsTest {
    @Test
    void anEndpointIsTheProcessOnlyIfThatListensThere(@TempDir Path directory) throws IOException {
        try (var server = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
                var client = new Socket(server.getInetAddress(), server.getLocalPort());
                var unix = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            unix.bind(UnixDomainSocketAddress.of(directory.resolve("socket")));

            var sockets = ListeningSockets.of(ProcessHandle.current().pid());

            assertThat(sockets.includes("https://localhost:" + server.getLocalPort()))
                    .isTrue();
            assertThat(sockets.includes("unix://" + directory.resolve("socket")))
                    .isTrue();
            assertThat(sockets.includes("127.0.0.2:" + server.getLocalPort())).isFalse();
            assertThat(sockets.includes("127.0.0.1:" + client.getLocalPort())).isFalse();
            assertThat(sockets.includes("unix://" + directory)).isFalse();
        }
    }

    @Test
    void aWildcardIncludesOnlyTheAddressesOfItsNetwork() {
        var wildcard = List.of(new InetSocketAddress(2379));

        assertThat(new ListeningSockets(wildcard, List.of(), true).includes("127.0.0.2:2379"))
                .isTrue();
        assertThat(new ListeningSockets(wildcard, List.of(), true).includes("192.0.2.254:2379"))
                .isFalse();
        assertThat(new ListeningSockets(wildcard, List.of(), false).includes("127.0.0.2:2379"))
                .isFalse();
    }
}
