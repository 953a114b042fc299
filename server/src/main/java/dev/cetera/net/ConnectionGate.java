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
    private final Map<Channel, List<Runnable>> pendingTasks = new HashMap<>();

    @GuardedBy("this")
    private boolean open;

    public ConnectionGate(CompletableFuture<?> opened) {
        var _ = opened.whenComplete((_, _) -> open());
    }

    public synchronized boolean isOpen() {
        return open;
    }

    private void open() {
        Map<Channel, List<Runnable>> pending;
        synchronized (this) {
            open = true;
            pending = Map.copyOf(pendingTasks);
            pendingTasks.clear();
        }
        pending.forEach((connection, tasks) -> tasks.forEach(connection.eventLoop()::execute));
    }

    /// Suspends reading until the gate opens. Called on the channel's event loop while its pipeline is built.
    public void hold(Channel connection) {
        if (!isOpen()) {
            connection.config().setAutoRead(false);
            whenOpen(connection, () -> connection.config().setAutoRead(true));
        }
    }

    /// Runs a task on the connection's event loop once the gate is open, unless the connection closes while waiting.
    public void whenOpen(Channel connection, Runnable task) {
        if (!enqueueIfClosed(connection, task)) {
            connection.eventLoop().execute(task);
        }
    }

    private synchronized boolean enqueueIfClosed(Channel connection, Runnable task) {
        if (open) {
            return false;
        }
        var tasks = pendingTasks.get(connection);
        if (tasks == null) {
            tasks = new ArrayList<>();
            pendingTasks.put(connection, tasks);
            connection.closeFuture().addListener(_ -> removeConnection(connection));
        }
        tasks.add(task);
        return true;
    }

    private synchronized void removeConnection(Channel connection) {
        pendingTasks.remove(connection);
    }
}
