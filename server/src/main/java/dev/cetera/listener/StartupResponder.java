package dev.cetera.listener;

import dev.cetera.net.ConnectionDeadline;
import dev.cetera.net.ConnectionGate;
import dev.cetera.version.StartupResponse;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DuplexChannel;
import java.util.concurrent.CompletableFuture;

/// Sends the [StartupResponse] to the HTTP/1 requests that wait at a starting member. An HTTP client tries its next
/// endpoint only after a failure, whereas a gRPC client connects to all of them at once. Thread-safe.
public final class StartupResponder {
    /// The time that a client has to read the response.
    private static final long CLOSE_MILLIS = 1000;

    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final ConnectionGate gate = new ConnectionGate(started);
    private volatile boolean stopped;

    StartupResponder() {}

    /// Responds to the waiting requests and to later ones. Has no effect after [#stop].
    public void start() {
        started.complete(null);
    }

    /// Lets requests wait from now on, because the member is about to serve them.
    public void stop() {
        stopped = true;
    }

    /// Adds a request, which waits for as long as the handler of `ctx` is in its pipeline.
    void add(ChannelHandlerContext ctx, boolean isHead) {
        gate.whenOpen(ctx.channel(), () -> {
            if (!stopped && !ctx.isRemoved()) {
                ctx.pipeline().replace(ctx.name(), null, new ResponseHandler(isHead));
            }
        });
    }

    /// Responds, and discards the request. Closing with unread input would reset the connection, and the client could
    /// lose the response.
    private static final class ResponseHandler extends SimpleChannelInboundHandler<Object> {
        private final boolean isHead;

        ResponseHandler(boolean isHead) {
            this.isHead = isHead;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            var _ = ctx.writeAndFlush(Unpooled.wrappedBuffer(StartupResponse.encode(/* withBody= */ !isHead)))
                    .addListener(_ -> {
                        var _ = ((DuplexChannel) ctx.channel()).shutdownOutput();
                    });
            new ConnectionDeadline(CLOSE_MILLIS).start(ctx);
            ctx.channel().config().setAutoRead(true);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, Object discarded) {}

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            var _ = ctx.close();
        }
    }
}
