package dev.cetera.net;

import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;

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

    /// Returns the remote address as `address:port`, for log messages.
    public static String remoteAddress(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress address
                ? NetUtil.toSocketAddressString(address)
                : String.valueOf(channel.remoteAddress());
    }
}
