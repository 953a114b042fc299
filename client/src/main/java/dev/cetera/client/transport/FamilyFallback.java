package dev.cetera.client.transport;

import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Moves one gRPC channel on to the other address family of its host if the first is silent, as Go's dialer does.
///
/// gRPC dials one address at a time, and only a property of the whole JVM changes that. So if a TCP connection is still
/// pending after [#DELAY_MILLIS], a probe connects to the later addresses of the other family. If the probe is first,
/// the pending attempt fails, and gRPC continues with its list. A slow address is thus given up only for one that
/// responds, and the order within a family stays. Thread-safe.
final class FamilyFallback {
    private static final long DELAY_MILLIS = 300;

    /// The delay after a connection to the other family has ended within this time. A port forwarder without a backend
    /// accepts connections too, and must not displace a slow address for ever.
    private static final long CAUTIOUS_DELAY_MILLIS = 3000;

    private volatile long delayMillis = DELAY_MILLIS;

    private volatile List<InetSocketAddress> addresses = List.of();

    /// The address that a probe has reached, until gRPC dials its family. The other family is skipped meanwhile.
    private volatile @Nullable InetSocketAddress reachable;

    /// Records the host's addresses, in the order in which gRPC dials them.
    void setAddresses(List<InetSocketAddress> resolved) {
        addresses = resolved;
        reachable = null;
    }

    /// Watches the connection attempt of a new socket, and returns that socket.
    Channel install(Channel channel) {
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void connect(
                    ChannelHandlerContext ctx, SocketAddress remote, SocketAddress local, ChannelPromise attempt) {
                if (watch(channel, remote, attempt)) {
                    var unused = ctx.connect(remote, local, attempt);
                }
                ctx.pipeline().remove(this);
            }
        });
        return channel;
    }

    /// Schedules a probe if there is another family to try. Returns false if it has failed the attempt instead.
    private boolean watch(Channel channel, SocketAddress remote, ChannelPromise attempt) {
        var known = addresses;
        int index = known.indexOf(remote);
        var fallbacks = index < 0
                ? List.<InetSocketAddress>of()
                : known.subList(index, known.size()).stream()
                        .filter(address -> isIpv4(address) != isIpv4(known.get(index)))
                        .toList();
        var reached = reachable;
        if (reached != null && fallbacks.contains(reached)) {
            abandon(channel, attempt);
            return false;
        }
        reachable = null;
        if (reached != null) {
            long start = System.nanoTime();
            var unused = channel.closeFuture().addListener(future -> {
                boolean wasBrief = System.nanoTime() - start < TimeUnit.MILLISECONDS.toNanos(CAUTIOUS_DELAY_MILLIS);
                delayMillis = wasBrief && attempt.isSuccess() ? CAUTIOUS_DELAY_MILLIS : DELAY_MILLIS;
            });
        }
        if (!fallbacks.isEmpty()) {
            var timer = channel.eventLoop()
                    .schedule(() -> probe(channel, attempt, fallbacks.iterator()), delayMillis, TimeUnit.MILLISECONDS);
            var unused = attempt.addListener(future -> timer.cancel(false));
        }
        return true;
    }

    private void probe(Channel channel, ChannelPromise attempt, Iterator<InetSocketAddress> fallbacks) {
        if (attempt.isDone() || !fallbacks.hasNext()) {
            return;
        }
        var address = fallbacks.next();
        var probe = new Bootstrap()
                .group(channel.eventLoop())
                .channel(channel.getClass())
                .handler(new ChannelInboundHandlerAdapter())
                .connect(address);
        var unusedAttempt = attempt.addListener(future -> {
            if (!probe.isDone()) {
                var unused = probe.channel().close();
            }
        });
        var unusedProbe = probe.addListener(future -> {
            if (!future.isSuccess()) {
                probe(channel, attempt, fallbacks); // Netty has closed its socket
                return;
            }
            var unused = probe.channel().close();
            if (!attempt.isDone()) {
                reachable = address;
                abandon(channel, attempt);
            }
        });
    }

    private static void abandon(Channel channel, ChannelPromise attempt) {
        attempt.tryFailure(new ConnectTimeoutException("the other address family has responded first"));
        var unused = channel.close();
    }

    private static boolean isIpv4(InetSocketAddress address) {
        return address.getAddress() instanceof Inet4Address;
    }
}
