package dev.cetera.listener;

import dev.cetera.http.CorsAndHostFilter;
import dev.cetera.http.HttpPipeline;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.WebPolicy;
import dev.cetera.http2.DirectServices;
import dev.cetera.http2.ListenerContext;
import dev.cetera.net.BindFailure;
import dev.cetera.net.ConnectionDeadline;
import dev.cetera.net.ConnectionGate;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.Connections;
import dev.cetera.net.EventLoops;
import dev.cetera.net.SendBufferMeter;
import dev.cetera.net.SocketFiles;
import dev.cetera.tls.ServerTls.Protocols;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;

/// A listener that serves HTTP/1.1 only, used for metrics. Thread-safe.
public final class HttpListener implements AutoCloseable {
    private final Channel serverChannel;
    private final SocketAddress socketAddress;
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private final CompletableFuture<HttpRouter> routerFuture = new CompletableFuture<>();

    private HttpListener(
            EventLoops eventLoops, MuxListener.Address address, WebPolicy webPolicy, ConnectionTimeouts timeouts)
            throws BindFailure {
        socketAddress = address.socket();
        var gate = new ConnectionGate(routerFuture);
        var context = new ListenerContext(
                "client",
                gate,
                () -> routerFuture.getNow(null),
                gate,
                () -> CorsAndHostFilter.handlers(webPolicy),
                timeouts,
                connections,
                Connections.newGroup(),
                eventLoops.limit(),
                eventLoops.handshakeExecutor(),
                DirectServices.NONE,
                eventLoops.unsentBudget(),
                eventLoops.clientMemory());
        try {
            SocketFiles.prepare(socketAddress);
        } catch (IOException e) {
            throw new BindFailure(SocketFiles.network(socketAddress), address.displayAddress(), e);
        }
        var bootstrap = new ServerBootstrap()
                .group(eventLoops.acceptors(), eventLoops.clientLoops())
                .channel(eventLoops.channelType(socketAddress))
                .handler(context.connectionLimit())
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        connections.add(channel);
                        SendBufferMeter.installForHttp(
                                channel,
                                context.unsentBudget(),
                                context.timeouts().readMillis());
                        channel.pipeline()
                                .addLast(TlsDetector.of(
                                        address.security(), context, Protocols.HTTP_1, _ -> httpInitializer(context)));
                    }
                });
        if (socketAddress instanceof InetSocketAddress) {
            bootstrap.option(ChannelOption.SO_REUSEADDR, true);
            if (address.options().reusePort()) {
                bootstrap.option(EventLoops.reusePortOption(), true);
            }
        }
        var bindFuture = bootstrap.bind(socketAddress).awaitUninterruptibly();
        var failure = bindFuture.cause();
        if (failure != null) {
            throw new BindFailure(SocketFiles.network(socketAddress), address.displayAddress(), failure);
        }
        serverChannel = bindFuture.channel();
    }

    /// Returns a handler that replaces itself with the HTTP pipeline.
    private static ChannelHandler httpInitializer(ListenerContext context) {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext ctx) {
                StartupHold.install(context.readGate(), ctx.channel());
                var handlers = HttpPipeline.handlers(
                        context.router(),
                        context.handlers().get(),
                        context.timeouts().requestMillis());
                ctx.pipeline().addLast(new FirstByteTimeout(context));
                for (var handler : handlers) {
                    ctx.pipeline().addLast(handler);
                }
                ctx.pipeline().remove(this);
            }
        };
    }

    /// Closes a connection that sends no data in time. Confined to the event loop.
    private static final class FirstByteTimeout extends ChannelInboundHandlerAdapter {
        private final ListenerContext context;
        private final ConnectionDeadline deadline;

        FirstByteTimeout(ListenerContext context) {
            this.context = context;
            this.deadline = new ConnectionDeadline(context.timeouts().firstBytesMillis());
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            deadline.startWhenOpen(context.readGate(), ctx);
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ctx.fireChannelRead(message);
            ctx.pipeline().remove(this);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            deadline.stop();
        }
    }

    /// Binds an address; connections wait until [#serve].
    public static HttpListener bind(
            EventLoops eventLoops, MuxListener.Address address, WebPolicy webPolicy, ConnectionTimeouts timeouts)
            throws BindFailure {
        return new HttpListener(eventLoops, address, webPolicy, timeouts);
    }

    public void serve(HttpRouter router) {
        routerFuture.complete(router);
    }

    /// Returns the bound address.
    public SocketAddress address() {
        return serverChannel.localAddress();
    }

    @Override
    public void close() {
        serverChannel.close().awaitUninterruptibly();
        connections.close().awaitUninterruptibly();
        SocketFiles.remove(socketAddress);
    }
}
