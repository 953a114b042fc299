package dev.cetera.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Closes a connection when its deadline expires. Confined to the event loop.
public final class ConnectionDeadline {
    private final long timeoutMillis;
    private @Nullable Future<?> timer;
    private boolean stopped;

    public ConnectionDeadline(long timeoutMillis) {
        this.timeoutMillis = timeoutMillis;
    }

    /// Starts or restarts the timer.
    public void start(ChannelHandlerContext ctx) {
        stop();
        stopped = false;
        timer = ctx.executor()
                .schedule(
                        () -> {
                            var _ = ctx.close();
                        },
                        timeoutMillis,
                        TimeUnit.MILLISECONDS);
    }

    /// Starts the timer when the gate opens, unless it has been stopped by then.
    public void startWhenOpen(ConnectionGate gate, ChannelHandlerContext ctx) {
        gate.whenOpen(ctx.channel(), () -> {
            if (!stopped && !ctx.isRemoved()) {
                start(ctx);
            }
        });
    }

    public void stop() {
        stopped = true;
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}
