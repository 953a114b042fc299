package dev.cetera.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/// Accepts connections only as fast as their event loops set them up. Thousands that arrive at once would otherwise
/// queue ahead of the open connections, for longer than a lease lasts. They wait in the operating system's backlog.
///
/// A handler of one listening channel, and confined to its event loop.
public final class AcceptPacer extends ChannelInboundHandlerAdapter {
    /// Four for each client event loop, whose open connections wait while these are set up.
    static final int MAX_STARTING = Math.clamp(4L * Runtime.getRuntime().availableProcessors(), 8, 32);

    private final ConnectionLimit limit;

    /// The accepted connections whose event loops have not polled them yet.
    private int starting;

    public AcceptPacer(ConnectionLimit limit) {
        this.limit = limit;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object accepted) {
        ctx.fireChannelRead(accepted); // assigns the event loop
        if (++starting >= MAX_STARTING) {
            ctx.channel().config().setAutoRead(false);
        }
        try {
            // A delayed task follows the registration and, as a rule, the first read.
            var _ = ((Channel) accepted)
                    .eventLoop()
                    .schedule(() -> ctx.executor().execute(() -> onStarted(ctx.channel())), 1, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException _) {
            // The event loops are closing.
        }
    }

    private void onStarted(Channel serverChannel) {
        if (starting-- == MAX_STARTING) {
            limit.resumeUnlessReached(serverChannel);
        }
    }
}
