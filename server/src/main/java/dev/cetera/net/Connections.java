package dev.cetera.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.AbstractNioChannel.NioUnsafe;
import io.netty.channel.unix.UnixChannel;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ReadableByteChannel;

/// Operations on accepted connections that do not depend on their protocol.
public final class Connections {
    private static final long POLL_MILLIS = 10;

    private Connections() {}

    public static ChannelGroup newGroup() {
        return new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    }

    /// Aborts connections until the group is empty; connections that were accepted earlier may still join it.
    public static void abortAll(ChannelGroup connections) {
        while (!connections.isEmpty()) {
            for (var connection : connections) {
                connection.eventLoop().execute(() -> abort(connection));
            }
            var _ = connections.newCloseFuture().awaitUninterruptibly(POLL_MILLIS);
        }
    }

    /// Closes the socket directly, bypassing handlers that would shut down gracefully or wait.
    public static void abort(Channel connection) {
        var firstContext = connection.pipeline().firstContext();
        if (firstContext != null) {
            var _ = firstContext.close();
        }
    }

    /// Reads what a socket has already received, without waiting and without passing it to the pipeline. Netty itself
    /// would read only at the next poll. Called on the connection's event loop.
    ///
    /// @param target a direct buffer
    /// @return the number of bytes that were appended, or -1 at the end of the input
    public static int readDelivered(Channel connection, ByteBuf target, int maxBytes) throws IOException {
        var space = target.ensureWritable(maxBytes).nioBuffer(target.writerIndex(), maxBytes);
        int count = connection instanceof UnixChannel unix
                ? unix.fd().read(space, space.position(), space.limit())
                : ((ReadableByteChannel) ((NioUnsafe) connection.unsafe()).ch()).read(space);
        target.writerIndex(target.writerIndex() + Math.max(0, count));
        return count;
    }

    /// Returns the remote address as `address:port`, for log messages.
    public static String remoteAddress(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress address
                ? NetUtil.toSocketAddressString(address)
                : String.valueOf(channel.remoteAddress());
    }
}
