package dev.cetera.peer.rafthttp;

import static io.netty.handler.codec.http.HttpVersion.HTTP_1_1;

import dev.cetera.cluster.Member;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.EventLoops;
import dev.cetera.tls.ClientTls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/// A transport with a port and nothing behind it but a [FakeRaftReceiver].
final class TestMember implements AutoCloseable {
    static final long CLUSTER_ID = 0x9ae45c0afb30b22dL;

    final long id;
    final FakeRaftReceiver raftReceiver;
    final PeerTransport peerTransport;
    private final Metrics metrics = new Metrics(Metrics.Detail.BASIC);
    final ConcurrentLinkedQueue<Channel> acceptedChannels = new ConcurrentLinkedQueue<>();
    private final Channel serverChannel;
    private final String scheme;

    TestMember(long id, EventLoops eventLoops, int port, UnaryOperator<PeerOptions> optionsCustomizer) {
        this(id, eventLoops, port, optionsCustomizer, "http", ClientTls.withoutFiles(), _ -> List.of());
    }

    /// @param leadingHandlers the handlers that precede the HTTP codec
    TestMember(
            long id,
            EventLoops eventLoops,
            int port,
            UnaryOperator<PeerOptions> optionsCustomizer,
            String scheme,
            ClientTls tls,
            Function<Channel, List<ChannelHandler>> leadingHandlers) {
        this.id = id;
        this.scheme = scheme;
        this.raftReceiver = new FakeRaftReceiver(id, CLUSTER_ID);
        var handlers = new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
                acceptedChannels.add(channel);
                leadingHandlers.apply(channel).forEach(channel.pipeline()::addLast);
                channel.pipeline()
                        .addLast(new HttpServerCodec())
                        .addLast(peerTransport().newHandler())
                        .addLast(new HttpObjectAggregator(1 << 20))
                        .addLast(new FallbackHandler());
            }
        };
        this.serverChannel = new ServerBootstrap()
                .group(eventLoops.acceptors(), eventLoops.peerLoops())
                .channel(eventLoops.channelType(new InetSocketAddress(0)))
                .childHandler(handlers)
                .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                .syncUninterruptibly()
                .channel();
        var options = PeerOptions.of(List.of(url()), 1_000_000_000L);
        this.peerTransport =
                new PeerTransport(eventLoops, tls, optionsCustomizer.apply(options), metrics, TimeSource.system());
    }

    private PeerTransport peerTransport() {
        return peerTransport;
    }

    int portNumber() {
        return ((InetSocketAddress) serverChannel.localAddress()).getPort();
    }

    String url() {
        return scheme + "://127.0.0.1:" + portNumber();
    }

    Member asMember() {
        return Member.of(id, List.of(url()), "m" + id);
    }

    /// Sets the membership, which includes this member.
    void setMembers(Member... members) {
        raftReceiver.setMembers(members);
        peerTransport.updateMembers(raftReceiver.membership());
    }

    void start(Member... members) {
        peerTransport.start(raftReceiver);
        setMembers(members);
    }

    /// Closes the port and the connections, as if the process were killed.
    @Override
    public void close() {
        if (!serverChannel.isOpen()) {
            return;
        }
        serverChannel.close().syncUninterruptibly();
        peerTransport.close();
        acceptedChannels.forEach(channel -> channel.close().syncUninterruptibly());
    }

    private static final class FallbackHandler extends SimpleChannelInboundHandler<FullHttpRequest> {
        @Override
        protected void channelRead0(ChannelHandlerContext ctx, FullHttpRequest request) {
            var text = "other " + request.uri() + " " + request.content().readableBytes() + "\n";
            var response = new DefaultFullHttpResponse(
                    HTTP_1_1, HttpResponseStatus.OK, Unpooled.wrappedBuffer(text.getBytes(StandardCharsets.US_ASCII)));
            response.headers().set("content-length", text.length());
            var _ = ctx.writeAndFlush(response);
        }
    }

    /// Returns whether the metrics report a snapshot in flight; `direction` is `send` or `receive`.
    boolean hasSnapshotInFlight(String direction) {
        var family = "etcd_network_snapshot_" + direction + "_inflights_total{";
        return metrics.registry().text().lines().anyMatch(line -> line.startsWith(family) && !line.endsWith(" 0"));
    }
}
