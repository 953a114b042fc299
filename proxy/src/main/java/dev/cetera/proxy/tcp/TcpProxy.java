package dev.cetera.proxy.tcp;

import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.net.BindFailure;
import dev.cetera.net.Connections;
import dev.cetera.net.EventLoops;
import dev.cetera.peer.client.Dialer;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.tls.ClientTls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/// The gateway: forwards each TCP connection to one member, without looking at its bytes. TLS therefore runs between
/// the client and the member. Thread-safe.
public final class TcpProxy implements AutoCloseable {
    private static final Log LOG = Log.of("proxy/tcpproxy");
    private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(5);
    private static final int PROBE_SECONDS = 30;

    private final EndpointSelector selector;
    private final Duration retryDelay;
    private final Dialer dialer;
    private final ChannelGroup clients = Connections.newGroup();
    private final Channel listening;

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
                .group(eventLoops.acceptors(), eventLoops.workers())
                .channel(eventLoops.channelType(address))
                .handler(eventLoops.limit())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        clients.add(client);
                        client.pipeline().addLast(new Connecting(client));
                    }
                });
        EventLoops.probing().forEach(option -> bootstrap.childOption(option, PROBE_SECONDS));
        var binding = bootstrap.bind(address).awaitUninterruptibly();
        if (!binding.isSuccess()) {
            throw new BindFailure("tcp", NetUtil.toSocketAddressString(address), binding.cause());
        }
        listening = binding.channel();
        LOG.info("ready to proxy client requests to "
                + endpoints.stream().map(each -> each.url().address()).collect(Collectors.joining(" ", "[", "]")));
    }

    public InetSocketAddress address() {
        return (InetSocketAddress) listening.localAddress();
    }

    @Override
    public void close() {
        listening.close().awaitUninterruptibly();
        clients.close().awaitUninterruptibly();
    }

    /// Dials endpoints for one client until one accepts, then replaces itself with a [Relay]. Confined to the event
    /// loop.
    private final class Connecting extends ChannelInboundHandlerAdapter {
        private final Channel client;
        private final List<PeerUrl> tried = new ArrayList<>();

        /// Data received before a member is connected: epoll reads a socket closed by its peer even with
        /// auto-read off. Bounded by the receive buffer.
        private final List<Object> early = new ArrayList<>();

        Connecting(Channel client) {
            this.client = client;
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            dialNext();
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object bytes) {
            early.add(bytes);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            var _ = ctx.close();
        }

        private void dialNext() {
            var url = selector.next(tried);
            if (url == null || client.eventLoop().isShuttingDown()) {
                early.forEach(ReferenceCountUtil::release);
                early.clear();
                var _ = client.close();
                return;
            }
            tried.add(url);
            var dial = dialer.dial(
                    client.eventLoop(), url, member -> member.pipeline().addLast(new Relay(client)));
            var _ = dial.addListener(_ -> {
                if (dial.isSuccess()) {
                    if (selector.activate(url)) {
                        LOG.info("activated " + url.address());
                    }
                    relayTo(dial.getNow());
                } else {
                    if (selector.deactivate(url)) {
                        LOG.warning("deactivated endpoint [" + url.address() + "] due to "
                                + dial.cause().getMessage() + " for " + GoDuration.text(retryDelay));
                    }
                    dialNext();
                }
            });
        }

        private void relayTo(Channel member) {
            for (var bytes : early) {
                var _ = member.write(bytes);
            }
            early.clear();
            member.flush();
            if (client.isActive()) {
                client.pipeline().replace(this, null, new Relay(member));
                client.config().setAutoRead(true);
            } else {
                Relay.closeAfterWrites(member);
            }
        }
    }
}
