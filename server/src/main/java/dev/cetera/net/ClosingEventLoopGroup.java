package dev.cetera.net;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/// An event loop group that always closes its remaining channels when it shuts down.
///
/// Netty 4.2 closes them only if it sees the shutdown between its I/O pass and its tasks. Without a quiet period,
/// a shutdown that begins while tasks run ends the loop first, which leaks their sockets and buffers.
///
/// Thread-safe.
final class ClosingEventLoopGroup extends MultiThreadIoEventLoopGroup {
    ClosingEventLoopGroup(int threads, ThreadFactory threadFactory, IoHandlerFactory ioHandlerFactory) {
        super(threads, threadFactory, ioHandlerFactory);
    }

    @Override
    protected IoEventLoop newChild(Executor executor, IoHandlerFactory ioHandlerFactory, Object... arguments) {
        return new SingleThreadIoEventLoop(this, executor, ioHandlerFactory) {
            @Override
            protected void run() {
                super.run();
                if (isShuttingDown()) {
                    ioHandler().prepareToDestroy(); // Netty still runs the tasks that this queues
                }
            }
        };
    }
}
