package dev.cetera.http2;

import dev.cetera.loop.BatchScope;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Batches the responses that other threads produce for one event loop. All responses of a [BatchScope] are handed over
/// together; otherwise the first would wake the event loop and be flushed alone.
///
/// Thread-safe; [#of] must be called on the event loop's thread.
final class ResponseBatcher {
    private static final FastThreadLocal<ResponseBatcher> CURRENT = new FastThreadLocal<>();

    private final EventExecutor loop;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    /// A single instance, so that a [BatchScope] can deduplicate it.
    private final Runnable scheduleSendTask = this::scheduleSend;

    private ResponseBatcher(EventExecutor loop) {
        this.loop = loop;
    }

    static ResponseBatcher of(EventExecutor loop) {
        var batcher = CURRENT.getIfExists();
        if (batcher == null || !batcher.loop.equals(loop)) {
            batcher = new ResponseBatcher(loop);
            CURRENT.set(batcher);
        }
        return batcher;
    }

    /// Runs a send task on the event loop when the caller's batch ends. Tasks from one thread run in order.
    void add(Runnable task) {
        tasks.add(task);
        if (Thread.currentThread() instanceof BatchScope batchScope) {
            batchScope.deferToBatchEnd(scheduleSendTask);
        } else {
            scheduleSend();
        }
    }

    private void scheduleSend() {
        if (!loop.isShuttingDown()) {
            loop.execute(this::sendAll);
        }
    }

    private void sendAll() {
        try {
            for (var task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
        } finally {
            if (!tasks.isEmpty()) {
                scheduleSend(); // a task threw; the remaining ones must still run
            }
        }
    }
}
