package dev.cetera.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Holds connections until the member can serve them: they are accepted but not read. Connections that close in the
/// meantime are not retained. Guarded by its own lock.
public final class ConnectionGate {
    /// The tasks to run for each connection when the gate opens.
    @GuardedBy("this")
    private final Map<Channel, List<Runnable>> waiting = new HashMap<>();

    @GuardedBy("this")
    private boolean open;

    public ConnectionGate(CompletableFuture<?> opened) {
        var _ = opened.whenComplete((_, _) -> open());
    }

    public synchronized boolean isOpen() {
        return open;
    }

    private void open() {
        Map<Channel, List<Runnable>> all;
        synchronized (this) {
            open = true;
            all = Map.copyOf(waiting);
            waiting.clear();
        }
        all.forEach((connection, tasks) -> tasks.forEach(connection.eventLoop()::execute));
    }

    /// Suspends reading until the gate opens. Called on the channel's event loop while its pipeline is built.
    public void hold(Channel connection) {
        if (!isOpen()) {
            connection.config().setAutoRead(false);
            whenOpen(connection, () -> connection.config().setAutoRead(true));
        }
    }

    /// Runs a task on the connection's event loop once the gate is open, unless the connection closes while waiting.
    public void whenOpen(Channel connection, Runnable what) {
        if (!enqueueIfClosed(connection, what)) {
            connection.eventLoop().execute(what);
        }
    }

    private synchronized boolean enqueueIfClosed(Channel connection, Runnable what) {
        if (open) {
            return false;
        }
        var tasks = waiting.get(connection);
        if (tasks == null) {
            tasks = new ArrayList<>();
            waiting.put(connection, tasks);
            connection.closeFuture().addListener(_ -> forget(connection));
        }
        tasks.add(what);
        return true;
    }

    private synchronized void forget(Channel connection) {
        waiting.remove(connection);
    }
}
