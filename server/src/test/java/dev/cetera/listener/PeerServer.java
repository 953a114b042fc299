package dev.cetera.listener;

import dev.cetera.metrics.Metrics;
import dev.cetera.net.BindFailure;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.node.FakeNode;
import dev.cetera.peer.api.PeerEndpoints;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.service.Services;
import dev.cetera.version.Releases;
import io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Supplier;

/// A real peer listener on a free port, backed by a [FakeNode].
public final class PeerServer implements AutoCloseable {
    private static final RpcLimits LIMITS = new RpcLimits(4, 1000);

    public final FakeNode node = new FakeNode();
    public final EventLoops eventLoops = EventLoops.create();
    private final MuxListener port;

    /// Creates a listener that serves at once.
    public PeerServer() throws BindFailure {
        this(MuxListener.StartupPolicy.REFUSE, List::of, ConnectionTimeouts.DEFAULT);
        serve();
    }

    /// Creates a listener that is only bound until [#serve].
    public PeerServer(
            MuxListener.StartupPolicy startupPolicy,
            Supplier<List<ChannelHandler>> frontHandlers,
            ConnectionTimeouts timeouts)
            throws BindFailure {
        this(startupPolicy, frontHandlers, timeouts, ListenerSecurity.NONE);
    }

    /// Creates a listener with TLS settings that is only bound until [#serve].
    public PeerServer(
            MuxListener.StartupPolicy startupPolicy,
            Supplier<List<ChannelHandler>> frontHandlers,
            ConnectionTimeouts timeouts,
            ListenerSecurity listenerSecurity)
            throws BindFailure {
        port = MuxListener.forPeers(
                eventLoops,
                List.of(new MuxListener.Address(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), "127.0.0.1:0", listenerSecurity)),
                LIMITS.maxMessageBytes(),
                startupPolicy,
                () -> Releases.OLDEST,
                frontHandlers,
                timeouts);
    }

    public void serve() throws BindFailure {
        port.serve(
                new Services(node, LIMITS, new Metrics(Metrics.Detail.BASIC), List.of()).forPeers(),
                PeerEndpoints.router(node));
    }

    public InetSocketAddress address() {
        return port.addresses().getFirst();
    }

    public String url() {
        return "http://127.0.0.1:" + address().getPort();
    }

    public Socket connect() throws IOException {
        var socket = new Socket(InetAddress.getLoopbackAddress(), address().getPort());
        socket.setSoTimeout(10_000);
        socket.setTcpNoDelay(true);
        return socket;
    }

    /// Sends text on a new connection, and returns all that arrives until the server closes it.
    public String sendRaw(String... chunks) throws IOException {
        try (var socket = connect()) {
            for (var chunk : chunks) {
                socket.getOutputStream().write(chunk.getBytes(StandardCharsets.ISO_8859_1));
                socket.getOutputStream().flush();
            }
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    @Override
    public void close() {
        port.close();
        eventLoops.close();
        node.close();
    }
}
