package dev.cetera.recovery;

import dev.cetera.endpoint.Hosts;
import dev.cetera.endpoint.Ipv6Zones;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;

/// Tests whether a process listens at a URL. It sends nothing, so the result depends neither on certificates nor on
/// whether that process makes progress. Stateless.
public final class PortProbe {
    private static final int TIMEOUT_MILLIS = 2_000;

    private PortProbe() {}

    /// Connects on a new thread.
    public static CompletableFuture<Boolean> isListening(String url) {
        return CompletableFuture.supplyAsync(
                () -> connect(url), Thread.ofVirtual().name("port-probe")::start);
    }

    private static boolean connect(String url) {
        var address = url.replaceFirst("^\\w+:(//)?", "");
        try {
            if (url.startsWith("unix")) {
                try (var channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
                    channel.configureBlocking(false); // a full backlog would block it without a timeout
                    var _ = channel.connect(UnixDomainSocketAddress.of(address));
                    return true;
                }
            }
            int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
            for (var host : Hosts.addresses(Ipv6Zones.decode(address.replaceAll("^\\[|]?:\\d+$", "")))) {
                if (connect(new InetSocketAddress(host, port))) {
                    return true;
                }
            }
            return false;
        } catch (IOException | IllegalArgumentException _) {
            return false;
        }
    }

    private static boolean connect(InetSocketAddress address) {
        try (var socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(address, TIMEOUT_MILLIS);
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
