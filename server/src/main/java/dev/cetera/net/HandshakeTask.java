package dev.cetera.net;

import io.netty.channel.Channel;
import java.util.Comparator;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;

/// One step of a TLS handshake, queued for a handshake thread. Immutable.
///
/// Steps run in the order of their connections, so handshakes finish one after the other. In arrival order they would
/// all advance together, and with little CPU all time out. The steps of a closed connection are skipped.
public final class HandshakeTask implements Runnable {
    private static final AtomicLong CONNECTIONS = new AtomicLong();

    private final Channel channel;
    private final long connection;
    private final Runnable step;

    private HandshakeTask(Channel channel, long connection, Runnable step) {
        this.channel = channel;
        this.connection = connection;
        this.step = step;
    }

    /// Returns the executor for the handshake of a new connection.
    public static Executor executor(Executor pool, Channel channel) {
        long connection = CONNECTIONS.incrementAndGet();
        return step -> pool.execute(new HandshakeTask(channel, connection, step));
    }

    /// Returns a work queue for a handshake pool. Other tasks come first.
    static BlockingQueue<Runnable> newQueue() {
        return new PriorityBlockingQueue<>(
                16,
                Comparator.comparingLong(task -> task instanceof HandshakeTask handshake ? handshake.connection : 0));
    }

    @Override
    public void run() {
        if (channel.isOpen()) {
            step.run();
        }
    }
}
