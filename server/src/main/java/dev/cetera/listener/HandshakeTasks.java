package dev.cetera.listener;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Runs the handshake tasks of one connection off the event loop. A TLS 1.3 client can send a request and half-close
/// while the last of them runs, so the end of the input is deferred until the request has been decrypted. Sits before
/// the TLS handler. Confined to the event loop.
final class HandshakeTasks extends ChannelInboundHandlerAdapter implements Executor {
    private final Channel channel;
    private final Executor workers;
    private int running;
    private boolean helloReceived;
    private boolean complete;
    private boolean endDeferred;

    HandshakeTasks(Channel channel, Executor workers) {
        this.channel = channel;
        this.workers = workers;
    }

    @Override
    public void execute(Runnable task) {
        if (helloReceived && !complete) {
            var _ = channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        }
        helloReceived = true;
        running++;
        workers.execute(() -> {
            // Skip the tasks of connections that closed while queued, so that they do not delay others.
            if (channel.isOpen()) {
                task.run(); // schedules the decoding of what has arrived since
                try {
                    channel.eventLoop().execute(this::onTaskEnded);
                } catch (RejectedExecutionException e) {
                    // The event loop has stopped and closed the connection.
                }
            }
        });
    }

    /// From now on, only a request in flight allows half-closure.
    void onHandshakeEnded() {
        complete = true;
        var _ = channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
    }

    private void onTaskEnded() {
        running--;
        if (endDeferred) {
            endDeferred = false;
            channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (!(event instanceof ChannelInputShutdownEvent)) {
            ctx.fireUserEventTriggered(event);
        } else if (running > 0) {
            endDeferred = true;
        } else if (complete && channel.config().getOption(ChannelOption.ALLOW_HALF_CLOSURE)) {
            ctx.fireUserEventTriggered(event);
        } else {
            var _ = ctx.close();
        }
    }
}
