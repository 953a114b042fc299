package dev.cetera.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.ServerSocketChannel;

/// Opens TCP server channels that listen before they have a server or [EventLoops]. Connections wait in the operating
/// system's backlog until a server bootstrap "binds" the channel. Stateless.
public final class ListeningChannels {
    /// The operating system lowers it to its own limit, which is also what Go uses.
    private static final int BACKLOG = 65_535;

    private ListeningChannels() {}

    /// Listens on an address.
    ///
    /// @param reusePort whether other sockets may listen on the same port
    public static ServerChannel open(InetSocketAddress address, boolean reusePort) throws IOException {
        if (address.isUnresolved()) {
            throw new UnknownHostException("no such host");
        }
        var channel = Epoll.isAvailable() ? openEpoll(address, reusePort) : openNio(address, reusePort);
        channel.config().setAutoRead(false);
        channel.pipeline().addLast(new ChannelOutboundHandlerAdapter() {
            @Override
            public void bind(ChannelHandlerContext ctx, SocketAddress boundAddress, ChannelPromise promise) {
                ctx.channel().config().setAutoRead(true);
                var _ = promise.setSuccess();
            }
        });
        return channel;
    }

    /// Closes a channel unless a server has taken it over.
    public static void closeIfUnused(ServerChannel channel) {
        if (channel.isOpen() && !channel.isRegistered()) {
            channel.unsafe().closeForcibly(); // close() needs an event loop
        }
    }

    private static ServerChannel openEpoll(InetSocketAddress address, boolean reusePort) throws IOException {
        var socket = Socket.newSocketStream();
        try {
            socket.setReuseAddress(true);
            if (reusePort) {
                socket.setReusePort(true);
            }
            socket.bind(address);
            socket.listen(BACKLOG);
            return new EpollServerSocketChannel(socket.intValue());
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    private static ServerChannel openNio(InetSocketAddress address, boolean reusePort) throws IOException {
        var socket = ServerSocketChannel.open();
        try {
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            if (reusePort) {
                socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            }
            return new NioServerSocketChannel(socket.bind(address, BACKLOG));
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }
}
