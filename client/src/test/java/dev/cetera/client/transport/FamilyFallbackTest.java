package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.TestScope;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A handler delays the connection attempts, as a slow or silent network would. The probes are real.
class FamilyFallbackTest {
    private static final long SLOW_MILLIS = 700;
    private static final long SILENT_MILLIS = TimeUnit.HOURS.toMillis(1);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final FamilyFallback fallback = new FamilyFallback();

    @AfterEach
    void stopLoop() {
        var unused = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    @Test
    void aSilentFamilyIsGivenUpForOneThatRespondsAndIsTriedAgainLater() throws Exception {
        var first = listen("127.0.0.1");
        var second = listen("127.0.0.1");
        var other = listen("::1");
        fallback.setAddresses(List.of(first, second, refusing("::1"), other));

        assertThat(connect(first, SILENT_MILLIS).cause()).hasMessageContaining("other address family");
        assertThat(connect(second, 0).cause()).isInstanceOf(ConnectTimeoutException.class);
        assertThat(connect(other, 0).isSuccess()).isTrue();
        assertThat(connect(first, 0).isSuccess()).isTrue();
    }

    @Test
    void aSlowAddressIsKeptIfOnlyItsOwnFamilyResponds() throws Exception {
        var slow = listen("127.0.0.1");
        fallback.setAddresses(List.of(slow, listen("127.0.0.1"), refusing("::1")));

        assertThat(connect(slow, SLOW_MILLIS).isSuccess()).isTrue();
    }

    @Test
    void aSlowAddressIsKeptAfterTheOtherFamilysConnectionHasEndedAtOnce() throws Exception {
        var slow = listen("127.0.0.1");
        var broken = listen("::1");
        fallback.setAddresses(List.of(slow, broken));

        assertThat(connect(slow, SILENT_MILLIS).isSuccess()).isFalse();
        var unused = connect(broken, 0).channel().closeFuture().sync();

        assertThat(connect(slow, SLOW_MILLIS).isSuccess()).isTrue();
    }

    private InetSocketAddress listen(String host) throws IOException {
        return (InetSocketAddress) scope.closing(new ServerSocket(0, 10, InetAddress.getByName(host)))
                .getLocalSocketAddress();
    }

    /// A socket that is bound and does not listen keeps its port from other tests.
    private InetSocketAddress refusing(String host) throws IOException {
        var socket = scope.closing(new Socket());
        socket.bind(new InetSocketAddress(host, 0));
        return (InetSocketAddress) socket.getLocalSocketAddress();
    }

    private ChannelFuture connect(InetSocketAddress address, long delayMillis) throws InterruptedException {
        var network = new ChannelOutboundHandlerAdapter() {
            @Override
            public void connect(
                    ChannelHandlerContext ctx, SocketAddress remote, SocketAddress local, ChannelPromise attempt) {
                Runnable connect = () -> {
                    var unused = ctx.connect(remote, local, attempt);
                };
                var unused = ctx.executor().schedule(connect, delayMillis, TimeUnit.MILLISECONDS);
            }
        };
        var channel = fallback.install(new NioSocketChannel());
        channel.pipeline().addFirst(network);
        var attempt = loop.register(channel).sync().channel().connect(address);
        assertThat(attempt.await(20, TimeUnit.SECONDS)).as("the attempt ends").isTrue();
        var unused = channel.close();
        return attempt;
    }
}
