package dev.cetera.peer.client;

import dev.cetera.endpoint.Hosts;
import dev.cetera.endpoint.Ipv6Zones;
import dev.cetera.net.EventLoops;
import dev.cetera.net.RevocableChannel;
import dev.cetera.node.spi.PeerException;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.HandshakeErrors;
import dev.cetera.tls.TlsException;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Opens connections to peers, including the TLS handshake. Name lookups block, so they run on an executor.
///
/// A connection is closed once its server is revoked. Before that it gets a [dev.cetera.tls.RevocationMonitor.Cause]
/// as a user event, at which the owner of a long-lived connection should move to a new one. Thread-safe.
public final class Dialer {
    private static final long HANDSHAKE_MILLIS = 10_000;

    /// The TCP keepalive period, as in etcd. It detects a dead host during the wait for a slow response.
    private static final int KEEPALIVE_SECONDS = 30;

    private final EventLoops eventLoops;
    private final ClientTls tls;
    private final long timeoutNanos;
    private final AddressResolver addressResolver;
    private final Executor lookupExecutor;

    /// Creates a dialer.
    ///
    /// @param lookupExecutor runs the blocking name lookups
    public Dialer(
            EventLoops eventLoops,
            ClientTls tls,
            long timeoutNanos,
            AddressResolver addressResolver,
            Executor lookupExecutor) {
        this.eventLoops = eventLoops;
        this.tls = tls;
        this.timeoutNanos = timeoutNanos;
        this.addressResolver = addressResolver;
        this.lookupExecutor = lookupExecutor;
    }

    /// Creates a dialer that looks each name up on a virtual thread. The JDK runs one query for a name at a time, so
    /// however many dials wait for it, they block one platform thread.
    public static Dialer withSystemResolver(EventLoops eventLoops, ClientTls tls, Duration timeout) {
        return new Dialer(
                eventLoops,
                tls,
                timeout.toNanos(),
                Hosts::addresses,
                lookup -> Thread.ofVirtual().name("resolve").start(lookup));
    }

    /// Opens a connection, including the TLS handshake if there is one. The future fails with a [PeerException]
    /// whose message is suitable for the log.
    ///
    /// @param loop the event loop of the new connection and of the future's listeners
    /// @param setup builds the pipeline; may be called once for each address tried
    public Future<Channel> dial(EventLoop loop, PeerUrl url, Consumer<Channel> setup) {
        Promise<Channel> promise = loop.newPromise();
        if (url.isUnixSocket()) {
            connect(loop, url, new ArrayDeque<>(List.of(eventLoops.unixAddress(url.address()))), setup, promise);
        } else if (NetUtil.isValidIpV4Address(url.host()) || NetUtil.isValidIpV6Address(url.host())) {
            connect(
                    loop,
                    url,
                    new ArrayDeque<>(List.of(new InetSocketAddress(url.host(), url.port()))),
                    setup,
                    promise);
        } else {
            try {
                lookupExecutor.execute(() -> lookUp(loop, url, setup, promise));
            } catch (RejectedExecutionException e) {
                promise.setFailure(new PeerException("stopped", e));
            }
        }
        return promise;
    }

    private void lookUp(EventLoop loop, PeerUrl url, Consumer<Channel> setup, Promise<Channel> promise) {
        try {
            var addresses = addressResolver.addresses(url);
            loop.execute(() -> connect(loop, url, addresses, setup, promise));
        } catch (UnknownHostException e) {
            promise.tryFailure(new PeerException("dial tcp: lookup " + url.host() + ": no such host", e));
        } catch (RejectedExecutionException e) {
            // Event loops shut down after their clients have closed, so nothing waits for this dial.
            assert loop.isShuttingDown();
        }
    }

    /// Tries the addresses in order until one connects.
    private void connect(
            EventLoop loop,
            PeerUrl url,
            Queue<SocketAddress> addresses,
            Consumer<Channel> setup,
            Promise<Channel> promise) {
        var address = addresses.remove();
        var connectFuture = bootstrap(eventLoops, loop, url, timeoutNanos)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) throws TlsException {
                        if (url.isSecure()) {
                            channel.pipeline()
                                    .addLast(newTlsHandler(eventLoops, tls, channel, url), new HandshakeErrorSink());
                        } else {
                            setup.accept(channel);
                        }
                    }
                })
                .connect(address);
        connectFuture.addListener(future -> {
            var channel = connectFuture.channel();
            if (future.isSuccess() && url.isSecure()) {
                completeAfterHandshake(channel, address, setup, promise);
            } else if (future.isSuccess()) {
                completeDial(channel, promise);
            } else if (addresses.isEmpty()) {
                promise.tryFailure(new PeerException(reason(address, future.cause()), future.cause()));
            } else {
                connect(loop, url, addresses, setup, promise);
            }
        });
    }

    /// Returns a bootstrap with the options that all peer connections share.
    public static Bootstrap bootstrap(EventLoops eventLoops, EventLoop loop, PeerUrl url, long timeoutNanos) {
        var bootstrap = new Bootstrap().group(loop).option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int)
                TimeUnit.NANOSECONDS.toMillis(timeoutNanos));
        if (url.isUnixSocket()) {
            return bootstrap.channel(eventLoops.outgoingUnixChannelType());
        }
        EventLoops.keepAliveOptions().forEach(option -> bootstrap.option(option, KEEPALIVE_SECONDS));
        return bootstrap
                .channel(eventLoops.outgoingChannelType())
                .localAddress(eventLoops.sourceAddress())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true);
    }

    /// Returns the TLS handler, which is first in the pipeline.
    private static ChannelHandler newTlsHandler(EventLoops eventLoops, ClientTls tls, Channel channel, PeerUrl url)
            throws TlsException {
        return tls.newHandler(
                channel.alloc(),
                eventLoops.peerHandshakeExecutor(),
                Ipv6Zones.withoutZone(url.host()),
                url.port(),
                HANDSHAKE_MILLIS);
    }

    private void completeAfterHandshake(
            Channel channel, SocketAddress address, Consumer<Channel> setup, Promise<Channel> promise) {
        var handler = channel.pipeline().get(SslHandler.class);
        if (handler == null) {
            promise.tryFailure(new PeerException(errorPrefix(address) + "no TLS"));
            return;
        }
        handler.handshakeFuture().addListener(future -> {
            var failure = future.isSuccess() ? monitor(channel, handler) : future.cause();
            if (failure == null) {
                channel.pipeline().remove(HandshakeErrorSink.class);
                setup.accept(channel);
                completeDial(channel, promise);
            } else {
                promise.tryFailure(new PeerException(HandshakeErrors.of(failure), failure));
                var _ = channel.close();
            }
        });
    }

    /// Ends a connection once its server is revoked. Returns the error if it is revoked already, and otherwise null.
    private @Nullable Throwable monitor(Channel channel, SslHandler handler) {
        try {
            var onClose = tls.monitor(
                    handler.engine().getSession(),
                    () -> new RevocableChannel(channel, channel.pipeline()::fireUserEventTriggered));
            var _ = channel.closeFuture().addListener(_ -> onClose.run());
            return null;
        } catch (TlsException e) {
            return e;
        }
    }

    /// The dial reports a failed handshake. Netty would also log it with a stack trace at every attempt.
    private static final class HandshakeErrorSink extends ChannelInboundHandlerAdapter {
        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            var _ = ctx.close();
        }
    }

    private static void completeDial(Channel channel, Promise<Channel> promise) {
        if (!promise.trySuccess(channel)) {
            var _ = channel.close();
        }
    }

    private static String errorPrefix(SocketAddress address) {
        return address instanceof InetSocketAddress socket
                ? "dial tcp " + NetUtil.toSocketAddressString(socket) + ": "
                : "dial unix " + address + ": ";
    }

    static String reason(SocketAddress address, @Nullable Throwable cause) {
        if (cause instanceof ConnectTimeoutException) {
            return errorPrefix(address) + "i/o timeout";
        }
        if (cause instanceof TlsException) {
            return errorPrefix(address) + cause.getMessage();
        }
        var text = String.valueOf(cause == null ? null : cause.getMessage()).toLowerCase(Locale.ROOT);
        return text.contains("connection refused")
                ? errorPrefix(address) + "connect: connection refused"
                : errorPrefix(address) + text;
    }
}
