package dev.cetera.proxy.tcp;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.net.BindFailure;
import dev.cetera.net.Connections;
import dev.cetera.net.EventLoops;
import dev.cetera.peer.client.Dialer;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.tls.ClientTls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/// The gateway: forwards each TCP connection to one member that serves. It does not change the bytes, so TLS runs
/// between the client and the member. Thread-safe.
public final class TcpProxy implements AutoCloseable {
    private static final Log LOG = Log.of("proxy/tcpproxy");
    private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(5);
    private static final int KEEPALIVE_SECONDS = 30;

    /// The first bytes of a TLS handshake and of an HTTP/2 connection.
    private static final List<ByteString> HANDSHAKES =
            List.of(ByteString.copyFrom(new byte[] {22}), ByteString.copyFromUtf8("PRI "));

    private static final int HANDSHAKE_PREFIX_BYTES = 4;

    /// A member that has not responded to a handshake after this time is probably starting.
    private static final long HANDSHAKE_MILLIS = 1000;

    private final EndpointSelector selector;
    private final Duration retryDelay;
    private final Dialer dialer;
    private final ChannelGroup clients = Connections.newGroup();
    private final Channel serverChannel;

    /// A member's client address.
    ///
    /// @param url with the scheme `http`, because the gateway adds no TLS
    /// @param priority from its SRV record, or 0
    /// @param weight from its SRV record, or 0
    public record Endpoint(PeerUrl url, int priority, int weight) {}

    /// Starts accepting connections.
    public TcpProxy(EventLoops eventLoops, InetSocketAddress address, List<Endpoint> endpoints, Duration retryDelay)
            throws BindFailure {
        this.retryDelay = retryDelay;
        selector = new EndpointSelector(endpoints, retryDelay, System::nanoTime, new Random());
        dialer = Dialer.withSystemResolver(eventLoops, ClientTls.withoutFiles(), DIAL_TIMEOUT);
        var bootstrap = new ServerBootstrap()
                .group(eventLoops.acceptors(), eventLoops.clientLoops())
                .channel(eventLoops.channelType(address))
                .handler(eventLoops.limit())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        clients.add(client);
                        client.pipeline().addLast(new ConnectHandler(client));
                    }
                });
        EventLoops.keepAliveOptions().forEach(option -> bootstrap.childOption(option, KEEPALIVE_SECONDS));
        var bindFuture = bootstrap.bind(address).awaitUninterruptibly();
        if (!bindFuture.isSuccess()) {
            throw new BindFailure("tcp", NetUtil.toSocketAddressString(address), bindFuture.cause());
        }
        serverChannel = bindFuture.channel();
        LOG.info("ready to proxy client requests to "
                + endpoints.stream().map(endpoint -> endpoint.url().address()).collect(joining(" ", "[", "]")));
    }

    public InetSocketAddress address() {
        return (InetSocketAddress) serverChannel.localAddress();
    }

    @Override
    public void close() {
        serverChannel.close().awaitUninterruptibly();
        clients.close().awaitUninterruptibly();
    }

    private void activate(PeerUrl url) {
        if (selector.activate(url)) {
            LOG.info("activated " + url.address());
        }
    }

    private void deactivate(PeerUrl url, String reason) {
        if (selector.deactivate(url)) {
            LOG.warning("deactivated endpoint [" + url.address() + "] due to " + reason + " for "
                    + GoDuration.format(retryDelay));
        }
    }

    /// Dials endpoints for one client until one accepts, and adds a [Relay]. Confined to the event loop.
    private final class ConnectHandler extends ChannelInboundHandlerAdapter {
        private final Channel client;
        private final List<PeerUrl> triedUrls = new ArrayList<>();

        /// What the client has sent before the relay began, or else its first read. The receive buffer bounds it:
        /// epoll reads a socket closed by its peer even with auto-read off.
        private ByteString received = ByteString.EMPTY;

        private boolean relaying;

        ConnectHandler(Channel client) {
            this.client = client;
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            dialNext();
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            var bytes = (ByteBuf) message;
            if (!relaying || received.size() < HANDSHAKE_PREFIX_BYTES) {
                received = received.concat(ByteString.copyFrom(bytes.nioBuffer()));
            }
            ctx.fireChannelRead(bytes); // released at the end of the pipeline if there is no relay
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            var _ = ctx.close();
        }

        private void dialNext() {
            var url = selector.next(triedUrls);
            if (url == null || client.eventLoop().isShuttingDown()) {
                var _ = client.close();
                return;
            }
            triedUrls.add(url);
            var dial = dialer.dial(
                    client.eventLoop(),
                    url,
                    member -> member.pipeline().addLast(new FirstResponseHandler(url), new Relay(client)));
            var _ = dial.addListener(_ -> {
                if (dial.isSuccess()) {
                    activate(url);
                    relayTo(dial.getNow());
                } else {
                    deactivate(url, String.valueOf(dial.cause().getMessage()));
                    dialNext();
                }
            });
        }

        private void relayTo(Channel member) {
            var _ = member.writeAndFlush(Unpooled.wrappedBuffer(received.asReadOnlyByteBuffer()));
            if (client.isActive()) {
                relaying = true;
                client.pipeline().addLast(new Relay(member));
                client.config().setAutoRead(true);
            } else {
                Relay.closeAfterWrites(member);
            }
        }

        /// Recognizes a starting member, which holds a TLS or HTTP/2 handshake.
        private final class FirstResponseHandler extends ChannelInboundHandlerAdapter {
            private final PeerUrl url;

            FirstResponseHandler(PeerUrl url) {
                this.url = url;
            }

            @Override
            public void channelActive(ChannelHandlerContext ctx) {
                var _ = ctx.executor().schedule(() -> avoidIfSilent(ctx), HANDSHAKE_MILLIS, TimeUnit.MILLISECONDS);
                ctx.fireChannelActive();
            }

            /// Only later clients go elsewhere. This one stays, because the member may just be slow.
            private void avoidIfSilent(ChannelHandlerContext ctx) {
                if (!ctx.isRemoved() && ctx.channel().isActive() && hasSentHandshake()) {
                    deactivate(url, "no response to a handshake");
                }
            }

            private boolean hasSentHandshake() {
                return HANDSHAKES.stream().anyMatch(received::startsWith);
            }

            @Override
            public void channelRead(ChannelHandlerContext ctx, Object message) {
                activate(url);
                if (client.pipeline().context(ConnectHandler.this) != null) {
                    client.pipeline().remove(ConnectHandler.this);
                }
                ctx.fireChannelRead(message);
                ctx.pipeline().remove(this);
            }
        }
    }
}
